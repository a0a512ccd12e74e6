//! Runs a command in a container through the API server. The WebSocket upgrade is a GET, so this requires `get` on
//! `pods/exec`, and since Kubernetes 1.35 also `create`
//! (kubernetes/kubernetes, feature gate `AuthorizePodWebsocketUpgradeCreatePermission`).

use std::future::pending;
use std::io;

use k8s_openapi::api::core::v1::Pod;
use kube::api::{AttachParams, AttachedProcess};
use tokio::fs::File;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use vaultyard_model::{Secret, chain};

use crate::client::{ANSWER, Api};
use crate::error::{ApiError, Reason};
use crate::reference::Reference;

/// The chunk size for standard input, in bytes.
const PIECE: usize = 1 << 16;

/// The result of a command.
pub struct Ran {
    /// Whether it succeeded.
    pub done: bool,
    /// Its standard output.
    pub said: Secret,
    /// Its standard error.
    pub complaint: String,
}

/// The streams of a running command. Dropping them closes the connection, which may not stop the command.
pub struct RemoteCommand {
    /// Its standard input.
    pub stdin: Box<dyn AsyncWrite + Send + Unpin>,
    /// Its standard output.
    pub stdout: Box<dyn AsyncRead + Send + Unpin>,
    /// Its standard error. While it is not read, the standard output can stall.
    pub stderr: Box<dyn AsyncRead + Send + Unpin>,
    _process: AttachedProcess,
}

impl Api {
    /// Starts a command in this container.
    ///
    /// # Errors
    /// [`ApiError`] if the command could not be started.
    pub async fn start_in(
        &self,
        pod: &Reference,
        container: &str,
        command: &[&str],
    ) -> Result<RemoteCommand, ApiError> {
        let (act, mut process) = self.attach(pod, container, command, true).await?;
        let (Some(to), Some(out), Some(err)) =
            (process.stdin(), process.stdout(), process.stderr())
        else {
            let reason = Reason::Strange { what: "a stream is missing".to_owned() };
            return Err(ApiError { act, reason });
        };
        let (stdin, stdout, stderr) = (Box::new(to), Box::new(out), Box::new(err));
        Ok(RemoteCommand { stdin, stdout, stderr, _process: process })
    }

    /// Runs a command in this container and waits for it to exit. The command must know the length of its input,
    /// because not every API server forwards end-of-file.
    ///
    /// # Errors
    /// [`ApiError`] if the command could not be started or its result is unknown.
    pub async fn run_in(
        &self,
        pod: &Reference,
        container: &str,
        command: &[&str],
        given: Option<File>,
    ) -> Result<Ran, ApiError> {
        let (act, mut process) = self.attach(pod, container, command, given.is_some()).await?;
        let (to, out, err) = (process.stdin(), process.stdout(), process.stderr());
        // Ignore write errors: a command that has exited reports the reason in its output.
        let ended = tokio::select! {
            error = give(given, to) => Err(error),
            said = async { tokio::try_join!(all_of(out), all_of(err)) } => said,
        };
        let (said, complaint) = ended.map_err(|error| self.unreachable(&act, chain(&error)))?;
        let status = match process.take_status() {
            Some(status) => status.await,
            None => None,
        };
        let done = status.is_some_and(|it| it.status.as_deref() == Some("Success"));
        let complaint = String::from_utf8_lossy(&complaint).into_owned();
        Ok(Ran { done, said: Secret::new(said), complaint })
    }

    /// Starts a command. Returns its description for errors, and the process.
    async fn attach(
        &self,
        pod: &Reference,
        container: &str,
        command: &[&str],
        has_input: bool,
    ) -> Result<(String, AttachedProcess), ApiError> {
        let act = format!("run `{}` in {pod}", command.join(" "));
        let pods: kube::Api<Pod> =
            kube::Api::namespaced(self.client().clone(), pod.namespace().unwrap_or_default());
        let how = AttachParams::default().container(container).stdin(has_input);
        let how = how.max_stdin_buf_size(PIECE);
        let begun =
            tokio::time::timeout(ANSWER, pods.exec(pod.name(), command.to_vec(), &how)).await;
        let late = || self.unreachable(&act, format!("no response within {} s", ANSWER.as_secs()));
        let process = begun.map_err(|_| late())?.map_err(|error| self.refused(&act, error))?;
        Ok((act, process))
    }
}

async fn all_of(stream: Option<impl AsyncRead + Unpin>) -> io::Result<Vec<u8>> {
    let mut all = Vec::new();
    if let Some(mut stream) = stream {
        stream.read_to_end(&mut all).await?;
    }
    Ok(all)
}

/// Copies the file to the command's input, and returns only on a read error. The stream stays open afterwards, because
/// closing it would close the connection and lose the remaining output.
async fn give(given: Option<File>, to: Option<impl AsyncWrite + Unpin>) -> io::Error {
    if let (Some(mut given), Some(mut to)) = (given, to) {
        let mut piece = vec![0; PIECE];
        loop {
            match given.read(&mut piece).await {
                Ok(0) => return pending().await,
                Ok(length) if to.write_all(&piece[..length]).await.is_err() => break,
                Ok(_) => {}
                Err(error) => return error,
            }
        }
    }
    pending().await
}
