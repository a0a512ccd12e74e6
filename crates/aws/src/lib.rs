//! AWS backends: S3 or an S3-compatible service as a key and snapshot store, and AWS KMS for key encryption.
//!
//! The small [`service`] module sends the few documented REST calls that they need. A library provides credentials and
//! signatures: see [`Account`].

mod account;
mod hidden;
mod kms;
mod s3;
mod service;

pub use account::{Account, NoAccount};
pub use kms::AwsKms;
pub use s3::S3;
pub use service::NoClient;
