//! `vaultyard controller probe`: tests the services that a component needs, with the identity of its pod.

use std::io::{self, Read};

use vaultyard_manifest::Target;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_render::kubernetes::pod::PROVIDER_FOLDER;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::{document, services, system};

/// Reads a document of this size from standard input, and prints the results as JSON.
pub async fn print(component: &str, bytes: u64) -> Result<(), Failure> {
    let text =
        io::read_to_string(io::stdin().take(bytes)).map_err(cannot("read", "the document"))?;
    let cluster = document::parse("the document", text, Target::Kubernetes)?.cluster;
    let results = if component == Component::Server.as_str() {
        services::of_servers(&crate::key_store::mounted(&cluster)).await
    } else if component == Component::CertificatesController.as_str() {
        services::of_dns(&cluster.with_provider_files_in(PROVIDER_FOLDER.as_ref())).await
    } else {
        Vec::from_iter(services::of_scans(&cluster).await)
    };
    system::print(serde_json::json!(results))
}
