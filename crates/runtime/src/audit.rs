//! The parts of audit forwarding and of `logs --audit` that depend on this machine's files.

use async_trait::async_trait;
use vaultyard_audit::{AuditLog, HeaderSecrets, LogPage, LogPosition};
use vaultyard_model::Secret;
use vaultyard_model::cluster::SecretSource;

use crate::failure::{Failure, cannot};
use crate::settings::file_secret;

/// The size of a page, in bytes. A pod holds it in the memory of its unsealer's container.
const PAGE: u64 = 2 << 20;

/// Returns a page from this position on, or else from the last `tail` entries on.
///
/// # Errors
/// Fails if the log cannot be read.
pub fn page(log: &AuditLog, from: Option<LogPosition>, tail: usize) -> Result<LogPage, Failure> {
    let from = if from.is_some() { Ok(from) } else { log.start_of_last(tail) };
    from.and_then(|from| log.read(from, PAGE)).map_err(cannot("read", &log.0))
}

/// Reads the values of headers from files, on one machine.
pub struct HeaderFiles;

#[async_trait]
impl HeaderSecrets for HeaderFiles {
    async fn read(&self, header: &str, source: &SecretSource) -> Result<Secret, String> {
        let SecretSource::File(path) = source else {
            return Err(format!(
                "the header {header} refers to a Secret, which requires Kubernetes"
            ));
        };
        file_secret(header, path).map_err(|failure| failure.message().to_owned())
    }
}
