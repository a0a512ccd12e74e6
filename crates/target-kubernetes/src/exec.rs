//! Runs a command in a container through the API server. The WebSocket upgrade is a GET, so this requires `get` on
//! `pods/exec`, and since Kubernetes 1.35 also `create`
//! (kubernetes/kubernetes, feature gate `AuthorizePodWebsocketUpgradeCreatePermission`).

use std::future::pending;
use std::io;

use k8s_openapi::api::core::v1::Pod;
use kube::api::AttachParams;
use tokio::fs::File;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use vaultyard_model::{Secret, chain};

use crate::client::{ANSWER, Api};
use crate::error::ApiError;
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

impl Api {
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
        let act = format!("run `{}` in {pod}", command.join(" "));
        let pods: kube::Api<Pod> =
            kube::Api::namespaced(self.client().clone(), pod.namespace().unwrap_or_default());
        let how = AttachParams::default().container(container).stdin(given.is_some());
        let how = how.max_stdin_buf_size(PIECE);
        let begun =
            tokio::time::timeout(ANSWER, pods.exec(pod.name(), command.to_vec(), &how)).await;
        let late = || self.unreachable(&act, format!("no response within {} s", ANSWER.as_secs()));
        let mut process = begun.map_err(|_| late())?.map_err(|error| self.refused(&act, error))?;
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
