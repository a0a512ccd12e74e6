//! Downloads advisories from their publishers.

use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use reqwest::header::{
    ETAG, HeaderMap, HeaderName, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED,
};
use reqwest::{Client, StatusCode, Url};
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use vaultyard_model::chain;

use super::import::{Existing, ImportError, Imported, lock, take};
use super::source::Source;
use super::table::Table;

/// The base URL of OSV's archives.
const OSV: &str = "https://osv-vulnerabilities.storage.googleapis.com";
/// The URLs of the directories with CISA's and FIRST's files.
const CISA: &str = "https://www.cisa.gov/sites/default/files/feeds";
const FIRST: &str = "https://epss.empiricalsecurity.com";

const CONNECTING: Duration = Duration::from_secs(10);
/// The read timeout. A whole download may take longer.
const SILENCE: Duration = Duration::from_secs(60);
/// The download size limit, in bytes. Ubuntu's archive, the largest, has a few hundred megabytes.
const LARGEST: u64 = 4 << 30;
const IN_PATHS: &AsciiSet = &CONTROLS.add(b' ');

/// The download location of a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Feed {
    /// The source that this feed updates.
    pub source: Source,
    /// The file's URL.
    pub address: String,
}

/// The result of updating one source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Updated {
    /// The local advisories are current.
    Unchanged,
    /// New advisories were imported.
    Changed(Imported),
}

/// An error updating advisories. The database is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum UpdateError {
    /// The server did not respond, or the download was interrupted.
    #[error("cannot download {address}: {why}; the advisories are unchanged")]
    Lost {
        /// The download URL.
        address: String,
        /// The reason the download failed.
        why: String,
    },
    /// The server returned an error status.
    #[error(
        "cannot download {address}: the server returned {status}; the advisories are unchanged"
    )]
    Refused {
        /// The download URL.
        address: String,
        /// The response status.
        status: StatusCode,
    },
    /// The downloaded file cannot be imported.
    #[error(transparent)]
    Import(#[from] ImportError),
}

impl Source {
    /// Returns the source's official feed.
    pub fn feed(self) -> Feed {
        self.feed_below(match self {
            Self::Exploited => CISA,
            Self::Likelihood => FIRST,
            _ => OSV,
        })
    }

    /// Returns the feed in a mirror that uses the publishers' paths, such as `BASE/Red%20Hat/all.zip`.
    pub fn feed_below(self, base: &str) -> Feed {
        let path = match self {
            Self::Exploited => "known_exploited_vulnerabilities.json".to_owned(),
            Self::Likelihood => "epss_scores-current.csv.gz".to_owned(),
            _ => format!("{}/all.zip", utf8_percent_encode(self.as_str(), IN_PATHS)),
        };
        Feed { source: self, address: format!("{}/{path}", base.trim_end_matches('/')) }
    }
}

/// Downloads the feeds that have changed. A failed feed does not affect the others, and
/// [`Database::sources_to_update`](super::Database::sources_to_update) includes it from then on.
///
/// # Errors
/// Returns [`UpdateError`] if the directory cannot be locked or the HTTP client cannot be created.
pub async fn update(
    folder: &Path,
    feeds: &[Feed],
    now: Timestamp,
) -> Result<Vec<(Source, Result<Updated, UpdateError>)>, UpdateError> {
    let _lock = lock(folder)?;
    let http = client()?;
    let mut all = Vec::new();
    // Record all new sources first, because the process may be interrupted.
    for feed in feeds.iter().filter(|it| !it.source.path(folder).exists()) {
        let pending = feed.source.pending(folder);
        fs::write(&pending, "").await.map_err(ImportError::io(&pending))?;
    }
    for feed in feeds {
        let updated = update_one(&http, folder, feed, now).await;
        if updated.is_ok() {
            // A leftover file has no effect once the source is stored.
            let _ = fs::remove_file(feed.source.pending(folder)).await;
        }
        all.push((feed.source, updated));
    }
    Ok(all)
}

/// Downloads and imports a file written by [`export`](super::export). `known` is the result of the previous call, and
/// makes the request conditional.
///
/// # Errors
/// Fails if the file cannot be downloaded or imported.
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
    // The next update overwrites a leftover file.
    let _ = fs::remove_file(&download).await;
    taken.map_err(|error| lost(address)(error.to_string()))??;
    Ok(tag)
}

fn client() -> Result<Client, UpdateError> {
    vaultyard_http::builder()
        .redirect(reqwest::redirect::Policy::default())
        .connect_timeout(CONNECTING)
        .read_timeout(SILENCE)
        .build()
        .map_err(|error| UpdateError::Lost { address: "over HTTPS".into(), why: chain(&error) })
}

async fn update_one(
    http: &Client,
    folder: &Path,
    feed: &Feed,
    now: Timestamp,
) -> Result<Updated, UpdateError> {
    let path = feed.source.path(folder);
    // If the local file is unusable, download unconditionally.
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
            // This takes minutes for the largest archives.
            let work = move || take(&folder, (&file, Existing::Keep), Some(source), tag, now);
            match tokio::task::spawn_blocking(work).await {
                Ok(taken) => taken.map(Updated::Changed).map_err(UpdateError::from),
                Err(error) => Err(lost(&feed.address)(error.to_string())),
            }
        }
        Err(error) => Err(error),
    };
    // The next update overwrites a leftover file.
    let _ = fs::remove_file(&download).await;
    updated
}

/// Marks an unchanged file as fetched at `now`.
fn confirm(path: &Path, now: Timestamp) -> Result<(), UpdateError> {
    let table = Table::open(path).map_err(ImportError::from)?;
    table.map_or(Ok(()), |table| table.confirm(now.as_second())).map_err(ImportError::from)?;
    Ok(())
}

fn without_credentials(address: &str) -> String {
    let Ok(mut url) = Url::parse(address) else { return address.to_owned() };
    // Both fail only for a URL that cannot have credentials.
    let _ = (url.set_username(""), url.set_password(None));
    url.into()
}

fn lost(address: &str) -> impl Fn(String) -> UpdateError {
    |why| UpdateError::Lost { address: without_credentials(address), why }
}

/// Downloads a file. Returns `None` if it is unchanged, or else its `ETag` or `Last-Modified` value, if any.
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
        status => {
            return Err(UpdateError::Refused { address: without_credentials(address), status });
        }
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
