//! Audit devices that are managed through the API.

use std::collections::BTreeSet;

use serde::Serialize;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;

#[derive(Serialize)]
struct Enable<'a> {
    r#type: &'a str,
    description: &'a str,
    options: Options<'a>,
}

#[derive(Serialize)]
struct Options<'a> {
    file_path: &'a str,
    mode: &'a str,
}

impl Authorised<'_> {
    /// Returns the paths of all audit devices, without the trailing slash.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn audit_devices(&self) -> Result<BTreeSet<String>, CallError> {
        self.paths("sys/audit").await
    }

    /// Enables a file audit device with mode 0600. `file` is relative to each server's working directory.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the path is in use, or the file cannot be
    /// written.
    pub async fn enable_audit_file(&self, path: &str, file: &str) -> Result<(), CallError> {
        let options = Options { file_path: file, mode: "0600" };
        let body = Enable { r#type: "file", description: "Made by Vaultyard.", options };
        self.ask(Call::put(format!("sys/audit/{path}")).json(&body)?).await.map(drop)
    }
}
