//! `vaultyard apply`, `upgrade` and `rollback`, and `plan` for a local cluster

pub(super) mod kubernetes;
pub(super) mod local;
