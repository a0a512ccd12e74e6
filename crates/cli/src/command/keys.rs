//! `vaultyard keys`

mod adopt;
mod copy;
mod export;
mod generate_root;
pub(crate) mod kubernetes;
pub(super) mod local;
mod rekey;
mod rewrap;
mod take_over;
mod verify;
