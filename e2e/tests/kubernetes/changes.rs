//! Changes to a running cluster, through its document or through pod disruptions.
//!
//! Tests start in name order. These take longest, so their names sort early: a long test that starts last leaves the
//! CPUs idle.

pub(crate) mod drains;
mod plans;
pub(crate) mod rollouts;
pub(crate) mod scale;
pub(crate) mod vault;
pub(crate) mod volumes;
pub(crate) mod zones;
