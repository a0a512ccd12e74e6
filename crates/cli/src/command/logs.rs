//! `vaultyard logs`

pub(super) mod audit;
pub(super) mod kubernetes;
pub(super) mod local;
