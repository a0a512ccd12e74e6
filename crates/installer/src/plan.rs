//! Computes what `up` would change: [`dry_run`] queries the API server, and [`proposal`] derives the consequences.

pub mod dry_run;
pub mod proposal;
