//! Advisories from those who publish them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use reqwest::header::{
    ETAG, HeaderMap, HeaderName, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED,
};
use reqwest::{Client, StatusCode};
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use vaultyard_model::chain;

use super::import::{Existing, ImportError, Imported, lock, take};
use super::source::Source;
use super::table::Table;

/// Where OSV has its archives.
const OSV: &str = "https://osv-vulnerabilities.storage.googleapis.com";
const KEV: &str =
    "https://www.cisa.gov/sites/default/files/feeds/known_exploited_vulnerabilities.json";
const EPSS: &str = "https://epss.empiricalsecurity.com/epss_scores-current.csv.gz";

const CONNECTING: Duration = Duration::from_secs(10);
/// How long a server may be silent. A whole archive may take longer.
const SILENCE: Duration = Duration::from_secs(60);
/// The largest archive that is fetched, in bytes. Ubuntu's, the largest, has some hundred million.
const LARGEST: u64 = 4 << 30;
const IN_PATHS: &AsciiSet = &CONTROLS.add(b' ');

/// Where the advisories of somebody are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Feed {
    /// Whose they are.
    pub source: Source,
    /// The address of the file.
    pub address: String,
}

/// What became of one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Updated {
    /// There are no others than those that are here.
    Unchanged,
    /// These are new.
    Changed(Imported),
}

/// Nothing new has come, and all is as it was.
#[derive(Debug, thiserror::Error)]
pub enum UpdateError {
    /// The server does not answer, or breaks off.
    #[error("{address}: {why}; the advisories are as they were")]
    Lost {
        /// What was asked for.
        address: String,
        /// What happened.
        why: String,
    },
    /// It does not give the file.
    #[error("{address}: the server says {status}; the advisories are as they were")]
    Refused {
        /// What was asked for.
        address: String,
        /// Its answer.
        status: StatusCode,
    },
    /// What it gives cannot be used.
    #[error(transparent)]
    Import(#[from] ImportError),
}

impl Source {
    /// Where it publishes.
    pub fn feed(self) -> Feed {
        let address = match self {
            Self::Exploited => KEV.to_owned(),
            Self::Likelihood => EPSS.to_owned(),
            _ => return self.feed_below(OSV),
        };
        Feed { source: self, address }
    }

    /// In a copy of OSV's storage: `BASE/Red%20Hat/all.zip`.
    pub fn feed_below(self, base: &str) -> Feed {
        let name = utf8_percent_encode(self.as_str(), IN_PATHS);
        Feed { source: self, address: format!("{}/{name}/all.zip", base.trim_end_matches('/')) }
    }
}

/// Fetches what has changed. One that fails is in nobody's way.
///
/// # Errors
/// [`UpdateError`]: nothing can be fetched at all.
pub async fn update(
    folder: &Path,
    feeds: &[Feed],
    now: Timestamp,
) -> Result<Vec<(Source, Result<Updated, UpdateError>)>, UpdateError> {
    let _lock = lock(folder)?;
    let http = client()?;
    let mut all = Vec::new();
    for feed in feeds {
        all.push((feed.source, update_one(&http, folder, feed, now).await));
    }
    Ok(all)
}

/// Fetches what [`export`](super::export) has written elsewhere. `known` is what the last call has returned: by that the server
/// says that nothing has changed.
///
/// # Errors
/// [`UpdateError`]
pub async fn update_from_export(
    folder: &Path,
    address: &str,
    known: Option<String>,
    now: Timestamp,
) -> Result<Option<String>, UpdateError> {
    let _lock = lock(folder)?;
    let download = folder.join("export.download");
    let Some(tag) = fetch(&client()?, address, known.clone(), &download).await? else {
        return Ok(known);
    };
    let (folder, file) = (folder.to_owned(), download.clone());
    let taken = tokio::task::spawn_blocking(move || {
        take(&folder, (&file, Existing::Replace), None, None, now)
    })
    .await;
    // One that is left is overwritten by the next update.
    let _ = fs::remove_file(&download).await;
    taken.map_err(|error| lost(address)(error.to_string()))??;
    Ok(tag)
}

fn client() -> Result<Client, UpdateError> {
    Client::builder()
        .user_agent(concat!("vaultyard/", env!("CARGO_PKG_VERSION")))
        .connect_timeout(CONNECTING)
        .read_timeout(SILENCE)
        .build()
        .map_err(|error| UpdateError::Lost { address: "HTTPS".into(), why: chain(&error) })
}

async fn update_one(
    http: &Client,
    folder: &Path,
    feed: &Feed,
    now: Timestamp,
) -> Result<Updated, UpdateError> {
    let path = feed.source.path(folder);
    // One that cannot be used is fetched anew, whatever it was.
    let known = Table::open(&path).ok().flatten().and_then(|table| table.about.tag);
    let download = path.with_extension("download");
    let fetched = fetch(http, &feed.address, known, &download).await;
    let updated = match fetched {
        Ok(None) => {
            let work = move || confirm(&path, now).map(|()| Updated::Unchanged);
            let confirmed = tokio::task::spawn_blocking(work).await;
            confirmed.unwrap_or_else(|error| Err(lost(&feed.address)(error.to_string())))
        }
        Ok(Some(tag)) => {
            let (folder, file, source) = (folder.to_owned(), download.clone(), feed.source);
            // Minutes of work for the largest ones.
            let work = move || take(&folder, (&file, Existing::Keep), Some(source), tag, now);
            match tokio::task::spawn_blocking(work).await {
                Ok(taken) => taken.map(Updated::Changed).map_err(UpdateError::from),
                Err(error) => Err(lost(&feed.address)(error.to_string())),
            }
        }
        Err(error) => Err(error),
    };
    // One that is left is overwritten by the next update.
    let _ = fs::remove_file(&download).await;
    updated
}

/// What has not changed is as good as fetched now.
fn confirm(path: &Path, now: Timestamp) -> Result<(), UpdateError> {
    let table = Table::open(path).map_err(ImportError::from)?;
    table.map_or(Ok(()), |table| table.confirm(now.as_second())).map_err(ImportError::from)?;
    Ok(())
}

fn lost(address: &str) -> impl Fn(String) -> UpdateError {
    |why| UpdateError::Lost { address: address.to_owned(), why }
}

/// `None`: nothing has changed. Else what the server calls this version, if it says so.
async fn fetch(
    http: &Client,
    address: &str,
    known: Option<String>,
    to: &PathBuf,
) -> Result<Option<Option<String>>, UpdateError> {
    let lost = lost(address);
    let broken = |error: reqwest::Error| lost(chain(&error.without_url()));
    let mut request = http.get(address);
    if let Some(known) = known {
        let is_tag = known.ends_with('"');
        request = request.header(if is_tag { IF_NONE_MATCH } else { IF_MODIFIED_SINCE }, known);
    }
    let mut answer = request.send().await.map_err(broken)?;
    match answer.status() {
        StatusCode::NOT_MODIFIED => return Ok(None),
        status if status.is_success() => {}
        status => return Err(UpdateError::Refused { address: address.to_owned(), status }),
    }
    let tag = [ETAG, LAST_MODIFIED].into_iter().find_map(|it| text(answer.headers(), &it));
    let io = |error| UpdateError::Import(ImportError::io(to)(error));
    let mut file = File::create(to).await.map_err(io)?;
    let mut size = 0;
    while let Some(chunk) = answer.chunk().await.map_err(broken)? {
        size += chunk.len() as u64;
        if size > LARGEST {
            return Err(lost("the file is larger than 4 GiB".to_owned()));
        }
        file.write_all(&chunk).await.map_err(io)?;
    }
    file.flush().await.map_err(io)?;
    Ok(Some(tag))
}

fn text(headers: &HeaderMap, name: &HeaderName) -> Option<String> {
    headers.get(name)?.to_str().ok().map(str::to_owned)
}
