//! Renders the Google Cloud resources that a document needs before `up`, as a shell script or for Terraform: addresses,
//! policies, buckets, keys, and the permissions of the servers' account.

mod gcloud;
mod needs;
mod terraform;
#[cfg(test)]
mod tests;

pub use gcloud::gcloud;
pub use terraform::terraform;
