//! Updates the configuration of the server in a pod from the mounted document.

use async_trait::async_trait;
use vaultyard_model::chain;
use vaultyard_model::port::host::HostError;
use vaultyard_runtime::reconcilers::reload::Configuration;
use vaultyard_target_kubernetes::pod::{Paths, files};

use super::pod::ServerPod;

/// The configuration of this pod's server.
pub(super) struct PodConfiguration {
    pub(crate) paths: Paths,
}

#[async_trait]
impl Configuration for PodConfiguration {
    async fn write(&self) -> Result<Option<String>, HostError> {
        let pod = ServerPod::this().map_err(|failure| failed(failure.message().to_owned()))?;
        let text = pod.configuration();
        let untold =
            files::reconfigure(&self.paths, &text).map_err(|error| failed(chain(&error)))?;
        Ok(untold.then_some(text))
    }

    async fn record_reload(&self, _: String) -> Result<(), HostError> {
        files::record_reload(&self.paths).map_err(|error| failed(chain(&error)))
    }
}

fn failed(why: String) -> HostError {
    HostError { what: "configure the server".to_owned(), why }
}
