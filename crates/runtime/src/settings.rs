//! Connects the settings engine to files and to a server.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use serde_json::Value;
use vaultyard_manifest::Encoding;
use vaultyard_model::Secret;
use vaultyard_model::cluster::SettingsSpec;
use vaultyard_model::port::server::CallError;
use vaultyard_settings::api::{Api, Operation};
use vaultyard_settings::document::{self, Loaded, MAX_FILE_SIZE};
use vaultyard_settings::{Diagnostic, Origin};
use vaultyard_vault::Client;
use zeroize::Zeroizing;

use crate::failure::{Failure, Kind, bad_input};

/// The size limit of a secret, as for a Kubernetes Secret.
const MAX_SECRET_SIZE: usize = 1024 * 1024;

/// A server and a token. Concurrent requests each keep a connection alive.
pub struct ServerApi {
    server: Arc<Client>,
    idle: Mutex<Vec<Client>>,
    token: Secret,
}

impl ServerApi {
    /// Creates an API that sends requests to the server of this client.
    pub fn new(server: Arc<Client>, token: Secret) -> Self {
        Self { server, idle: Mutex::default(), token }
    }
}

#[async_trait]
impl Api for ServerApi {
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError> {
        let idle = || self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let client = idle().pop().unwrap_or_else(|| self.server.duplicate());
        let authorised = client.with_token(&self.token);
        let response = match operation {
            Operation::Read => authorised.get(path, "").await,
            Operation::List => authorised.get(path, "?list=true").await,
            Operation::Help => authorised.get(path, "?help=1").await,
            Operation::Write(body) => authorised.post(path, body).await,
            Operation::Delete => authorised.delete(path).await,
        };
        idle().push(client);
        response
    }
}

/// Loads the settings that a cluster's document lists, relative to `directory`. Returns `None` if it lists none.
///
/// # Errors
/// Fails if a file is missing or invalid.
pub fn load(spec: &SettingsSpec, directory: &Path) -> Result<Option<Loaded>, Failure> {
    if spec.files.is_empty() {
        return Ok(None);
    }
    let (mut files, mut nested) = (Vec::new(), Vec::new());
    for path in spec.files.iter().map(|it| directory.join(it)) {
        let entries = path.read_dir().into_iter().flatten().flatten().map(|it| it.path());
        nested.extend(entries.filter(|it| !is_hidden(it)).flat_map(|it| files_in(&it)).flatten());
        files.extend(if path.is_dir() { files_in(&path)? } else { vec![path] });
    }
    let overlay = spec.overlay.as_ref().map(|it| directory.join(it));
    files.retain(|file| Some(file) != overlay.as_ref());
    let read = |path: &Path| read_at_most(path, MAX_FILE_SIZE + 1);
    let mut loaded = document::load(&files, overlay.as_deref(), &read).map_err(bad_input)?;
    let is_settings = |file: &Path| {
        read(file).is_ok_and(|it| String::from_utf8_lossy(&it).contains(document::KIND))
    };
    for file in nested.iter().filter(|it| !loaded.files.contains(it) && is_settings(it)) {
        let message =
            format!("{} is ignored, because subdirectories are not searched", file.display());
        loaded.warnings.push(Diagnostic::new(&Origin::default(), message));
    }
    Ok(Some(loaded))
}

fn is_hidden(file: &Path) -> bool {
    file.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(b"."))
}

/// Returns the YAML and JSON files of a directory. Finding none is an error, because empty settings delete items.
fn files_in(directory: &Path) -> Result<Vec<PathBuf>, Failure> {
    let cannot = |reason: String| {
        Failure::text(Kind::BadInput, format!("cannot read {}: {reason}", directory.display()))
    };
    let entries =
        std::fs::read_dir(directory).and_then(|all| all.map(|it| Ok(it?.path())).collect());
    let mut files: Vec<PathBuf> = entries.map_err(|error| cannot(error.to_string()))?;
    let is_document = |file: &Path| {
        file.extension().is_some_and(|it| {
            ["yaml", "yml", "json"].iter().any(|known| it.eq_ignore_ascii_case(known))
        })
    };
    files.retain(|file| is_document(file) && !is_hidden(file));
    files.sort();
    if files.is_empty() {
        Err(cannot("it contains no .yaml, .yml or .json file".to_owned()))
    } else {
        Ok(files)
    }
}

fn read_at_most(path: &Path, limit: usize) -> std::io::Result<Vec<u8>> {
    use std::io::Read;
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(limit as u64).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Reads a secret from a file, without the line ending that an editor or `echo` adds to a single line.
///
/// # Errors
/// Fails if the file is unreadable, empty, too large or not text.
pub fn file_secret(name: &str, path: &Path) -> Result<Secret, Failure> {
    let cannot = |reason: &dyn std::fmt::Display| {
        Failure::text(
            Kind::BadInput,
            format!("cannot read the secret {name} from {}: {reason}", path.display()),
        )
    };
    let bytes =
        Zeroizing::new(read_at_most(path, MAX_SECRET_SIZE + 1).map_err(|error| cannot(&error))?);
    if bytes.len() > MAX_SECRET_SIZE {
        return Err(cannot(&"it is larger than 1 MiB"));
    }
    let text = Zeroizing::new(
        Encoding::detect(&bytes).decode(&bytes).ok_or_else(|| cannot(&"it is not text"))?,
    );
    let whole = text.trim_start_matches('\u{feff}');
    match whole.trim_end_matches(['\r', '\n']) {
        "" => Err(cannot(&"it is empty")),
        lines if lines.contains('\n') => Ok(whole.to_owned().into()),
        line => Ok(line.to_owned().into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_the_same_in_every_encoding() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for content in
            [&b"pw"[..], b"pw\n", b"pw\r\n", b"\xef\xbb\xbfpw\n", b"\xff\xfep\0w\0\r\0\n\0"]
        {
            std::fs::write(&file, content).unwrap();
            assert_eq!(file_secret("a", file.path()).ok().unwrap().expose(), b"pw");
        }
        std::fs::write(&file, "\n").unwrap();
        assert!(file_secret("a", file.path()).err().unwrap().message().ends_with("it is empty"));
    }
}
