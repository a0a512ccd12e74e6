//! Authenticated API calls, with one module per topic.

mod audit;
pub(crate) mod certificate_role;
mod kv;
pub(crate) mod mount;
pub(crate) mod node;
mod plugin;
mod policy;
pub(crate) mod raft;
mod raw;
pub(crate) mod rotate;
pub(crate) mod service_account;
mod snapshot;
pub(crate) mod token;
mod transit;

use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use crate::Client;
use crate::call::{Call, VaultResponse};

/// A client of one server with a token.
#[derive(Clone, Copy)]
pub struct Authorised<'a> {
    client: &'a Client,
    token: &'a Secret,
}

impl<'a> Authorised<'a> {
    pub(crate) fn new(client: &'a Client, token: &'a Secret) -> Self {
        Self { client, token }
    }

    async fn ask(&self, call: Call<'_>) -> Result<VaultResponse, CallError> {
        self.client.ask(Call { token: Some(self.token), ..call }).await
    }
}
