//! AWS backends: S3 or an S3-compatible service as a key and snapshot store, AWS KMS for key encryption, and
//! Route 53 for DNS records.
//!
//! The small [`service`] module sends the few documented REST calls that they need. A library provides credentials and
//! signatures: see [`Account`].

mod account;
mod kms;
mod route53;
mod s3;
mod service;

pub use account::{Account, NoAccount};
pub use kms::AwsKms;
pub use route53::Route53;
pub use s3::S3;
pub use vaultyard_http::NoClient;
