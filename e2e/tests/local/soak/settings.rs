//! Long random histories of settings.

use crate::settings::judged::server::Server;
use crate::settings::judged::{effects, verdicts};

#[test]
fn every_effect_is_in_the_plan_on_openbao() {
    effects::play(&Server::openbao(3), 1_000);
}

#[test]
fn every_effect_is_in_the_plan_on_vault() {
    effects::play(&Server::vault(4), 1_000);
}

#[test]
fn no_login_contradicts_a_verdict_on_openbao() {
    verdicts::play(&Server::openbao(3), 1_000);
}

#[test]
fn no_login_contradicts_a_verdict_on_vault() {
    verdicts::play(&Server::vault(4), 1_000);
}
