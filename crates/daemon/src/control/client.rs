//! The client of the control socket.

use std::future::Future;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use http::{Method, Request, StatusCode};
use http_body_util::Full;
use serde::de::DeserializeOwned;
use tokio::net::UnixStream;
use vaultyard_api as api;
use vaultyard_certificates::authority::rotation::Asked;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::http1;

/// The request timeout. A request takes microseconds, so a process that exceeds this is hung.
const DEADLINE: Duration = Duration::from_secs(5);
/// The timeout for requests that run a binary to get its version, which is slow on a busy machine.
const PROGRAM_ASKED: Duration = Duration::from_secs(60);

/// A failed request to a running `up`.
#[derive(Debug, thiserror::Error)]
pub enum AskError {
    /// No process is listening.
    #[error("no `vaultyard up` is running on {}", .0.display())]
    NotRunning(PathBuf),
    /// It is running but has no state to report yet.
    #[error("`vaultyard up` on {} is still starting", .0.display())]
    TooEarly(PathBuf),
    /// It did not return a valid response.
    #[error("`vaultyard up` on {} is not responding: {why}", state.display())]
    Silent {
        /// The state directory.
        state: PathBuf,
        /// The underlying error.
        why: String,
    },
}

/// A failure to apply a document.
pub enum NotChanged {
    /// It was refused; nothing was changed.
    Refused(Failure),
    /// There was no response, so it may or may not have been applied.
    Unknown(AskError),
}

impl From<AskError> for NotChanged {
    fn from(error: AskError) -> Self {
        match error {
            AskError::Silent { .. } => Self::Unknown(error),
            AskError::NotRunning(_) | AskError::TooEarly(_) => Self::Refused(failed(error)),
        }
    }
}

/// The control socket of one state directory.
pub struct Control {
    state: PathBuf,
    socket: PathBuf,
    /// If set, any other process on the socket counts as not running.
    only: Option<u32>,
}

impl Control {
    /// Creates a client for this state directory without connecting.
    pub fn new(state: &Path, socket: &Path) -> Self {
        Self { state: state.to_owned(), socket: socket.to_owned(), only: None }
    }

    /// Restricts the client to this process.
    pub fn for_process(self, process: u32) -> Self {
        Self { only: Some(process), ..self }
    }

    /// Returns the cluster's status.
    pub async fn status(&self) -> Result<api::Status, AskError> {
        self.read("/v1/status").await
    }

    /// Returns the cluster's DNS records.
    pub async fn records(&self) -> Result<Vec<api::Record>, AskError> {
        self.read("/v1/dns").await
    }

    /// Returns the number of held requests, and the longest hold in the last `within`.
    pub async fn waits(&self, within: Duration) -> Result<api::Waits, AskError> {
        self.read(&format!("{}?{}", api::WAITS, within.as_millis())).await
    }

    /// Checks the stored keys with the credentials of the running process.
    pub async fn key_problem(&self) -> Result<Option<api::keys::KeyProblem>, AskError> {
        let request = self.ask(Method::GET, api::keys::KEY_CHECK, Bytes::new());
        self.parse(&self.success(self.within(PROGRAM_ASKED, request).await?)?)
    }

    /// Returns the version and start time of the running Vaultyard.
    pub async fn program(&self) -> Result<api::Program, AskError> {
        self.read(api::PROGRAM).await
    }

    /// Makes the process hand over to the binary now at its path.
    pub async fn exec_new_binary(&self) -> Result<(), Failure> {
        let asked = self.ask(Method::POST, api::PROGRAM, Bytes::new());
        self.accepted(self.within(PROGRAM_ASKED, asked).await.map_err(failed)?)
    }

    fn accepted(&self, answered: (StatusCode, Bytes)) -> Result<(), Failure> {
        match answered {
            (StatusCode::UNPROCESSABLE_ENTITY, refusal) => {
                let refusal: api::Refusal = self.parse(&refusal).map_err(failed)?;
                Err(refusal.into())
            }
            answered => self.success(answered).map(drop).map_err(failed),
        }
    }

    /// Makes the process run a CA rotation step and re-execute itself.
    pub async fn replace_authority(&self, step: &Asked) -> Result<(), Failure> {
        let body = Bytes::from(step.to_string());
        let asked = self.ask(Method::POST, api::AUTHORITY, body);
        self.accepted(self.within(PROGRAM_ASKED, asked).await.map_err(failed)?)
    }

    /// Requests a new ACME certificate. `now` identifies the request.
    pub async fn renew_certificate(&self, now: jiff::Timestamp) -> Result<(), Failure> {
        let asked = self.ask(Method::POST, api::RENEWAL, Bytes::from(now.to_string()));
        self.accepted(self.within(PROGRAM_ASKED, asked).await.map_err(failed)?)
    }

    /// Makes the process perform a repair step. There is no timeout, because a step may copy all data.
    pub async fn repair(&self, repair: &api::Repair) -> Result<(), Failure> {
        let body = Bytes::from(serde_json::to_vec(repair).map_err(failed)?);
        self.accepted(self.ask(Method::POST, api::REPAIR, body).await.map_err(failed)?)
    }

    /// Asks the process to stop the servers in order and exit.
    pub async fn stop(&self) -> Result<(), AskError> {
        let asked = self.ask(Method::POST, "/v1/down", Bytes::new());
        self.success(self.within(DEADLINE, asked).await?).map(drop)
    }

    /// Applies a document, optionally with a snapshot before a version change. Returns the affected servers.
    pub async fn change(
        &self,
        document: &str,
        snapshot: bool,
    ) -> Result<api::ChangedServers, NotChanged> {
        let body = Bytes::copy_from_slice(document.as_bytes());
        let place = match snapshot {
            true => api::CHANGE.to_owned(),
            false => format!("{}?{}", api::CHANGE, api::WITHOUT_SNAPSHOT),
        };
        let asked = self.ask(Method::POST, &place, body);
        match self.within(PROGRAM_ASKED, asked).await? {
            (StatusCode::UNPROCESSABLE_ENTITY, refusal) => {
                let refusal: api::Refusal = self.parse(&refusal)?;
                Err(NotChanged::Refused(refusal.into()))
            }
            answered => Ok(self.parse(&self.success(answered)?)?),
        }
    }

    async fn read<T: DeserializeOwned>(&self, path: &str) -> Result<T, AskError> {
        let asked = self.ask(Method::GET, path, Bytes::new());
        let answered = self.within(DEADLINE, asked).await?;
        self.parse(&self.success(answered)?)
    }

    fn parse<T: DeserializeOwned>(&self, bytes: &Bytes) -> Result<T, AskError> {
        serde_json::from_slice(bytes).map_err(|error| self.silent(&error))
    }

    /// Returns the body of a successful response.
    fn success(&self, (status, bytes): (StatusCode, Bytes)) -> Result<Bytes, AskError> {
        match status {
            status if status.is_success() => Ok(bytes),
            StatusCode::SERVICE_UNAVAILABLE => Err(AskError::TooEarly(self.state.clone())),
            status => Err(self.silent(&status)),
        }
    }

    async fn within<T>(
        &self,
        deadline: Duration,
        asked: impl Future<Output = Result<T, AskError>>,
    ) -> Result<T, AskError> {
        let late = |_| Err(self.silent(&format!("timed out after {deadline:?}")));
        tokio::time::timeout(deadline, asked).await.unwrap_or_else(late)
    }

    async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Bytes,
    ) -> Result<(StatusCode, Bytes), AskError> {
        let stream = UnixStream::connect(&self.socket)
            .await
            .map_err(|_| AskError::NotRunning(self.state.clone()))?;
        let answers = stream.peer_cred().ok().and_then(|peer| peer.pid());
        let wanted = self.only.and_then(|pid| i32::try_from(pid).ok());
        if wanted.is_some() && answers != wanted {
            return Err(AskError::NotRunning(self.state.clone()));
        }
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(http::header::HOST, "vaultyard")
            .body(Full::new(body))
            .map_err(|error| self.silent(&error))?;
        http1::ask(stream, request).await.map_err(|error| self.silent(&error))
    }

    fn silent(&self, why: &impl ToString) -> AskError {
        AskError::Silent { state: self.state.clone(), why: why.to_string() }
    }
}
