//! Tests of parsing, validation and the generated schemas.

mod clusters;
mod documents;
mod never_panics;
mod published;
