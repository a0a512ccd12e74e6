//! Random histories, judged by the server. Nothing here uses Vaultyard's crates.
//!
//! A step is one change to the document or to the cluster. `SEED` and `STEPS` override a test's own values.

pub(crate) mod effects;
mod objects;
pub(crate) mod server;
pub(crate) mod verdicts;

use server::Server;

#[test]
fn every_effect_is_in_the_plan_on_openbao() {
    effects::play(&Server::openbao(1), 60);
}

#[test]
fn every_effect_is_in_the_plan_on_vault() {
    effects::play(&Server::vault(2), 60);
}

#[test]
fn no_login_contradicts_a_verdict_on_openbao() {
    verdicts::play(&Server::openbao(1), 40);
}

#[test]
fn no_login_contradicts_a_verdict_on_vault() {
    verdicts::play(&Server::vault(2), 40);
}
