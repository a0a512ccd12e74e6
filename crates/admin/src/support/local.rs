//! The sources of a support bundle on this machine. Files are read directly, so `up` need not be running.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

use futures_util::future::join_all;
use serde_json::json;
use tokio::net::TcpStream;
use vaultyard_daemon::state;
use vaultyard_runtime::failure::{Failure, bad_input, cannot, failed};
use vaultyard_runtime::system::read_text;
use vaultyard_target_local::{ServerFolder, StateDirectory};
use vaultyard_vault::Client;

use super::archive::last_lines;
use super::{Content, Entry, FILE_LIMIT, in_time, scrape, status_and_versions};
use crate::local::Local;
use crate::{Caller, ClusterAdmin, Result};

pub(super) async fn collect(state: Option<&Path>) -> Result<Vec<Entry>> {
    let directory = StateDirectory::open(&state::folder(state)?).map_err(bad_input)?;
    let (paths, control) = (directory.paths(), state::control(state)?);
    let admin = Local::new(state.map(Path::to_owned), Caller::User);
    let mut folders = paths.server_folders();
    folders.sort_by(|one, other| one.path().cmp(other.path()));
    let (status, program, servers) = tokio::join!(
        in_time(admin.status_with_snapshots()),
        in_time(control.program()),
        join_all(folders.iter().map(server)),
    );
    // While `up` is not running, another process may be listening on its address.
    let metrics = match &program {
        Ok(_) => in_time(own_metrics(state)).await,
        Err(reason) => Err(reason.clone()),
    };
    let kernel = read_text(Path::new("/proc/sys/kernel/osrelease")).ok();
    let versions = json!({"up": program.ok(), "kernel": kernel.as_deref().map(str::trim)});
    let mut entries = Vec::from(status_and_versions(status, versions));
    entries.push(Entry::new("documents/cluster.json", document(&paths.document())));
    if paths.former_document().exists() {
        entries.push(Entry::new("documents/previous.json", document(&paths.former_document())));
    }
    let records =
        [paths.record(), paths.replicas_file(), paths.last_unsealed(), paths.version_change()];
    for record in records.iter().filter(|record| record.exists()) {
        let content =
            read_text(record).and_then(|text| serde_json::from_str(&text).map_err(failed));
        entries.push(Entry::new(format!("state/{}", name(record)), content.map(Content::Json)));
    }
    entries.push(Entry::new("metrics/vaultyard.txt", metrics));
    entries.extend(logs("vaultyard", &paths.log()));
    entries.extend(servers.into_iter().flatten());
    Ok(entries)
}

fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

async fn own_metrics(state: Option<&Path>) -> Result<Content, String> {
    let address = state::known(state).map_err(|failure| failure.to_string())?.layout.metrics;
    let stream = TcpStream::connect(address).await;
    scrape(stream.map_err(|error| format!("cannot connect to {address}: {error}"))?).await
}

async fn server(folder: &ServerFolder) -> Vec<Entry> {
    let name = name(folder.path());
    let metrics = in_time(Client::unix(folder.admin_socket()).metrics()).await;
    let mut entries = vec![Entry::new(format!("metrics/{name}.txt"), metrics.map(Content::Lines))];
    entries.extend(logs(&name, &folder.log()));
    entries
}

/// Parses a document without validating it. That drops its comments, and lets redaction work on its fields.
fn document(path: &Path) -> Result<Content> {
    // A syntax error quotes the source, which may contain a secret.
    let invalid = |_| cannot("parse", path)(io::Error::other("it is not valid YAML"));
    serde_saphyr::from_str(&read_text(path)?).map(Content::Document).map_err(invalid)
}

/// Returns a log, and the one from before its last rotation if there is one.
fn logs(name: &str, path: &Path) -> Vec<Entry> {
    let read = |path: &Path| -> Result<_, Failure> { tail(path).map_err(cannot("read", path)) };
    let mut entries = vec![Entry::new(format!("logs/{name}.log"), read(path))];
    let rotated = path.with_extension("log.1");
    if rotated.exists() {
        entries.push(Entry::new(format!("logs/{name}.previous.log"), read(&rotated)));
    }
    entries
}

fn tail(path: &Path) -> io::Result<Content> {
    // One more byte shows whether the first line is whole.
    let (mut file, most, mut bytes) = (File::open(path)?, FILE_LIMIT as u64 + 1, Vec::new());
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(most)))?;
    file.take(most).read_to_end(&mut bytes)?;
    Ok(Content::Lines(last_lines(&String::from_utf8_lossy(&bytes), FILE_LIMIT).to_owned()))
}
