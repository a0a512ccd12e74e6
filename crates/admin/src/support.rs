//! Support bundles: one archive with the state of a cluster, and none of its secrets.
//!
//! Each target reads a fixed list of sources, which excludes everything that is meant to hold a secret: keys, Secrets,
//! data, audit logs and server configuration. [`redact`] then removes the secrets that appear elsewhere. A source that
//! cannot be read is listed as missing, because bundles are needed most when a cluster is broken.

mod archive;
mod kubernetes;
mod local;

use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::Empty;
use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncWrite};
use vaultyard_api::Status;
use vaultyard_daemon::prepare::VERSION;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::http1;

pub use self::archive::Missing;
use crate::{Location, Result};

/// The timeout for reading one source.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The size limit of one file. A longer log loses its oldest lines.
const FILE_LIMIT: usize = 1 << 20;

/// The content of a file, before redaction.
enum Content {
    /// A document that users wrote. The secrets in it are also removed from all other files.
    Document(Value),
    /// Other structured data.
    Json(Value),
    /// A log or metrics.
    Lines(String),
}

impl Content {
    fn json(value: impl Serialize) -> Self {
        Self::Json(json!(value))
    }
}

/// A file of the bundle, or the reason why it is missing.
struct Entry {
    path: String,
    content: Result<Content, String>,
}

impl Entry {
    fn new(path: impl Into<String>, content: Result<Content, impl Display>) -> Self {
        Self { path: path.into(), content: content.map_err(|error| error.to_string()) }
    }
}

/// Waits for a source for at most [`TIMEOUT`].
async fn in_time<T>(source: impl Future<Output = Result<T, impl Display>>) -> Result<T, String> {
    match tokio::time::timeout(TIMEOUT, source).await {
        Ok(read) => read.map_err(|error| error.to_string()),
        Err(_) => Err(format!("no response within {} s", TIMEOUT.as_secs())),
    }
}

/// Reads the metrics of a Vaultyard process from a connection to it.
async fn scrape(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Result<Content, String> {
    let request = Request::get("/metrics").header(header::HOST, "vaultyard");
    let request = request.body(Empty::<Bytes>::new()).map_err(|error| error.to_string())?;
    match http1::ask(stream, request).await.map_err(|error| error.to_string())? {
        (StatusCode::OK, body) => Ok(Content::Lines(String::from_utf8_lossy(&body).into_owned())),
        (status, _) => Err(format!("the process responded with {status}")),
    }
}

/// Returns the status, and the versions of this binary, of the servers and of what the `target` adds.
fn status_and_versions(status: Result<Status, String>, mut target: Value) -> [Entry; 2] {
    target["cli"] = json!({"version": VERSION, "architecture": std::env::consts::ARCH});
    let servers = status.iter().flat_map(|status| &status.servers);
    target["servers"] = servers.map(|it| (it.name.clone(), json!(it.version))).collect();
    let versions = Entry { path: "versions.json".to_owned(), content: Ok(Content::Json(target)) };
    [Entry::new("status.json", status.map(Content::json)), versions]
}

/// Writes a support bundle of the cluster at `location` to a new file, which only its owner can read. Returns the files
/// that could not be collected. Changes nothing in the cluster, so protected environments allow it.
pub async fn write_bundle(
    location: &Location,
    file: &Path,
    now: Timestamp,
) -> Result<Vec<Missing>> {
    let entries = match location {
        Location::Local(state) => local::collect(state.as_deref()).await?,
        Location::Kubernetes(at) => kubernetes::collect(at).await?,
    };
    let (bytes, missing) = archive::pack(entries, now).map_err(cannot("write", file))?;
    if !vaultyard_durable::create(file, &bytes).map_err(cannot("write", file))? {
        let what = format!("cannot write {}: it already exists", file.display());
        return Err(Failure::text(Kind::BadInput, what).hint("choose another file with --out"));
    }
    Ok(missing)
}
