//! The servers known to the leader (`sys/ha-status`), with raft or with shared storage.

use serde::Deserialize;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;

/// An unsealed server. It stays listed for 15 seconds after it stops.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Node {
    /// Its configured API URL.
    pub(crate) api_address: String,
    #[serde(rename = "active_node")]
    pub(crate) leader: bool,
}

#[derive(Deserialize)]
struct NodesBody {
    nodes: Vec<Node>,
}

impl Authorised<'_> {
    pub(crate) async fn nodes(&self) -> Result<Vec<Node>, CallError> {
        let answer = self.ask(Call::get("sys/ha-status")).await?;
        answer.data::<NodesBody>().map(|body| body.nodes)
    }

    /// Checks that this token can list the servers.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn check_nodes(&self) -> Result<(), CallError> {
        self.nodes().await.map(drop)
    }
}
