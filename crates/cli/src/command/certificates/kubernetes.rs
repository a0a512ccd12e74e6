//! `vaultyard certificates --target kubernetes`

use std::process::ExitCode;

use vaultyard_api::{ListedCertificate, Status};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::SECRET;

use super::{PUBLIC, listed, read, show};
use crate::arguments::{Common, Output};
use crate::output;
use vaultyard_admin::kubernetes::connect::ClusterHandle;

/// The result for a server whose last handshake returned a different certificate.
const ANOTHER: Result<bool, String> = Ok(false);

/// Lists the certificates in the cluster's Secrets. The controllers report whether each is served.
pub(in crate::command) async fn run(
    common: &Common,
    arguments: &Output,
) -> Result<ExitCode, Failure> {
    let found = common.cluster().await?;
    let rows = rows(&found).await?;
    output::print(arguments.output, &rows, |rows| show(rows))?;
    Ok(ExitCode::SUCCESS)
}

/// Lists all certificates of a cluster.
pub(super) async fn rows(found: &ClusterHandle) -> Result<Vec<ListedCertificate>, Failure> {
    let (names, status) = (&found.names, found.written_status().await?);
    let now = SystemClock.now();
    let mut rows: Vec<ListedCertificate> = Vec::new();
    for (namespace, secret) in [
        (names.operations(), names.authority()),
        (names.namespace(), names.server_certificates()),
        (names.namespace(), names.proxy_certificate()),
        (names.namespace(), names.identities()),
        (names.namespace(), names.public_certificate()),
    ] {
        let object = Reference::within(SECRET, namespace, &secret);
        let all = found.api.certificates(&object).await.map_err(failed)?.unwrap_or_default();
        for (entry, pem) in all {
            let leaf = entry.trim_end_matches(".crt");
            let holder = match leaf {
                // Skip the trusted CAs that are stored with a leaf certificate.
                "ca" | "clients" | "forwarding-ca" if secret != names.authority() => continue,
                _ if secret == names.authority() => format!("{} CA", leaf.replace('-', " ")),
                "tls" if secret == names.public_certificate() => PUBLIC.to_owned(),
                "tls" => "proxy".to_owned(),
                "client" => "proxy to unsealer".to_owned(),
                "forwarding" => "proxy to server".to_owned(),
                other => other.to_owned(),
            };
            let certificate = read(&pem)?;
            let served = served(&status, &holder, &certificate.serial);
            rows.push(listed(holder, certificate, served, now));
        }
    }
    Ok(rows)
}

/// Returns the result of the last handshake, from the status.
fn served(status: &Status, holder: &str, serial: &str) -> Option<Result<bool, String>> {
    if holder == PUBLIC {
        let condition = status.conditions.iter().find(|it| it.kind == "PublicCertificate")?;
        let holds = condition.status == "True";
        return Some(if holds { Ok(true) } else { Err(condition.message.clone()) });
    }
    let server = status.servers.iter().find(|server| server.name == holder)?;
    let shown = server.certificate.as_ref();
    Some(shown.map_or(ANOTHER, |shown| Ok(shown.serial == serial)))
}
