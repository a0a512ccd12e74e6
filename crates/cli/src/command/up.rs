//! `vaultyard up`

pub(super) mod kubernetes;
pub(super) mod local;
pub(super) mod summary;
