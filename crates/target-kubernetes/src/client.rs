//! The connection to one API server.

#[cfg(test)]
use std::convert::Infallible;
use std::error::Error;
use std::iter::successors;
use std::path::PathBuf;
use std::time::Duration;

use http::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_TYPE, RETRY_AFTER};
use http::{Method, Request, Response, StatusCode};
use http_body_util::BodyExt;
use kube::client::Body;
use kube::config::{AuthInfo, KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::{Client, Config};
use serde_json::Value;
use vaultyard_model::{Secret, chain};

use crate::error::{ApiError, Reason};

/// The timeout for a non-streaming response, including its body. The API server's own timeout is one minute.
pub(crate) const ANSWER: Duration = Duration::from_secs(30);

/// An API server client for one identity. Clones share connections.
#[derive(Clone)]
pub struct Api {
    client: Client,
    address: String,
}

/// The response body of a mock API server.
#[cfg(test)]
pub(crate) type AnyBody = http_body_util::combinators::UnsyncBoxBody<bytes::Bytes, Infallible>;

/// Why a client cannot be configured.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// No kubeconfig was specified, or none of the specified files exists.
    #[error("found no kubeconfig ({}); specify one with --kubeconfig or $KUBECONFIG", list(looked))]
    NoKubeconfig {
        /// The paths that were checked.
        looked: Vec<PathBuf>,
    },
    /// A file cannot be read or parsed.
    #[error("cannot load the kubeconfig {}; fix it, or specify another", path.display())]
    Kubeconfig {
        /// The path of the kubeconfig.
        path: PathBuf,
        /// The cause.
        source: Box<KubeconfigError>,
    },
    /// The requested context does not exist.
    #[error(
        "the kubeconfig {} has no context {wanted}; it has: {}",
        list(paths), contexts.join(", ")
    )]
    UnknownContext {
        /// The paths of the kubeconfig files.
        paths: Vec<PathBuf>,
        /// The requested context.
        wanted: String,
        /// The available contexts.
        contexts: Vec<String>,
    },
    /// No context was requested, and the kubeconfig has no current context.
    #[error(
        "the kubeconfig {} has no current context; choose one with --context: {}",
        list(paths), contexts.join(", ")
    )]
    NoContext {
        /// The paths of the kubeconfig files.
        paths: Vec<PathBuf>,
        /// The available contexts.
        contexts: Vec<String>,
    },
    /// The context is unusable, for example because its cluster is missing or a certificate is unreadable.
    #[error(
        "cannot use the context of the kubeconfig {}; fix it, or choose another with --context",
        list(paths)
    )]
    Context {
        /// The paths of the kubeconfig files.
        paths: Vec<PathBuf>,
        /// The cause.
        source: Box<KubeconfigError>,
    },
    /// The pod has no service account, or the process is not in a pod.
    #[error(
        "cannot use this pod's service account; it needs a token and ca.crt in \
         /var/run/secrets/kubernetes.io/serviceaccount, and the variables KUBERNETES_SERVICE_*"
    )]
    InCluster {
        /// The cause.
        source: Box<kube::config::InClusterError>,
    },
    /// A certificate, key or credential plugin is unusable.
    #[error("cannot use the Kubernetes credentials; log in again")]
    Credentials {
        /// The cause.
        source: Box<kube::Error>,
    },
}

fn list(paths: &[PathBuf]) -> String {
    let names: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
    if names.is_empty() { "none was specified".to_owned() } else { names.join(", ") }
}

/// A successful response.
pub(crate) struct ApiResponse {
    /// Whether this request created the object.
    pub(crate) created: bool,
    /// The response body.
    pub(crate) body: Value,
}

/// An API request.
pub(crate) struct Call<'a> {
    /// The description for error messages: `read the Secret a in the namespace b`.
    pub(crate) act: String,
    /// The object's API version and kind, for the error if the server does not know it.
    pub(crate) kind: String,
    pub(crate) method: Method,
    /// The path, including the query.
    pub(crate) path: String,
    /// The media type and the body.
    pub(crate) body: Option<(&'static str, &'a Value)>,
}

impl Api {
    /// Creates a client from kubeconfig files, which are merged as for `$KUBECONFIG`. Missing files are skipped. Sends
    /// no request.
    ///
    /// # Errors
    /// Fails if no kubeconfig can be loaded, or the context is missing or unusable.
    pub async fn from_kubeconfig(
        paths: &[PathBuf],
        context: Option<&str>,
    ) -> Result<Self, ConnectError> {
        let kubeconfig = read(paths)?;
        let contexts = kubeconfig.contexts.iter().map(|context| context.name.clone()).collect();
        let options =
            KubeConfigOptions { context: context.map(str::to_owned), ..Default::default() };
        let config = Config::from_custom_kubeconfig(kubeconfig, &options).await;
        let config = config.map_err(|error| match error {
            // Tools write an empty name when there is no current context.
            KubeconfigError::LoadContext(wanted) if wanted.is_empty() => {
                ConnectError::NoContext { paths: paths.to_vec(), contexts }
            }
            KubeconfigError::LoadContext(wanted) => {
                ConnectError::UnknownContext { paths: paths.to_vec(), wanted, contexts }
            }
            KubeconfigError::CurrentContextNotSet => {
                ConnectError::NoContext { paths: paths.to_vec(), contexts }
            }
            error => ConnectError::Context { paths: paths.to_vec(), source: Box::new(error) },
        })?;
        Self::with(config)
    }

    /// Returns the names of the contexts in these kubeconfig files; none if they cannot be read.
    pub fn contexts(paths: &[PathBuf]) -> Vec<String> {
        read(paths).into_iter().flat_map(|it| it.contexts).map(|context| context.name).collect()
    }

    /// Returns the current context of these kubeconfig files.
    pub fn current_context(paths: &[PathBuf]) -> Option<String> {
        read(paths).ok()?.current_context
    }

    /// Creates an in-cluster client with the pod's service account.
    ///
    /// # Errors
    /// Fails if the pod's service account credentials are missing or unusable.
    pub fn in_cluster() -> Result<Self, ConnectError> {
        let config = Config::incluster()
            .map_err(|source| ConnectError::InCluster { source: Box::new(source) })?;
        Self::with(config)
    }

    /// Creates an in-cluster client with another account's token.
    ///
    /// # Errors
    /// Fails if the in-cluster configuration or the token is unusable.
    pub fn in_cluster_as(token: &Secret) -> Result<Self, ConnectError> {
        let mut config = Config::incluster()
            .map_err(|source| ConnectError::InCluster { source: Box::new(source) })?;
        let token = token.expose_text().unwrap_or_default().to_owned().into();
        config.auth_info = AuthInfo { token: Some(token), ..AuthInfo::default() };
        Self::with(config)
    }

    fn with(mut config: Config) -> Result<Self, ConnectError> {
        // Callers decide whether and when to retry, and a watch may be idle for a long time.
        config.default_retry = false;
        config.read_timeout = None;
        config.connect_timeout = Some(Duration::from_secs(10));
        let address = config.cluster_url.to_string();
        let client = Client::try_from(config)
            .map_err(|source| ConnectError::Credentials { source: Box::new(source) })?;
        Ok(Self { client, address })
    }

    pub(crate) fn client(&self) -> &Client {
        &self.client
    }

    /// Returns the address of the API server.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Returns whether the API server serves an API group.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub async fn has_group(&self, name: &str) -> Result<bool, ApiError> {
        let (act, kind) = ("list the API groups".to_owned(), "APIGroupList".to_owned());
        let call = Call { act, kind, method: Method::GET, path: "/apis".to_owned(), body: None };
        let groups = self.call(call).await?.body;
        Ok(groups["groups"].as_array().into_iter().flatten().any(|group| group["name"] == name))
    }

    /// Returns the version of the API server. This also checks the credentials.
    ///
    /// # Errors
    /// Fails if the API server is unreachable, rejects the credentials or returns no version.
    pub async fn version(&self) -> Result<String, ApiError> {
        let call = Call {
            act: "get the API server's version".to_owned(),
            kind: "version".to_owned(),
            method: Method::GET,
            path: "/version".to_owned(),
            body: None,
        };
        let act = call.act.clone();
        match self.call(call).await?.body["gitVersion"].as_str() {
            Some(version) => Ok(version.to_owned()),
            None => {
                let reason = Reason::Strange { what: "it has no version".to_owned() };
                Err(ApiError { act, reason })
            }
        }
    }

    /// Sends a request and reads the whole response.
    pub(crate) async fn call(&self, call: Call<'_>) -> Result<ApiResponse, ApiError> {
        let act = call.act.clone();
        let answer = tokio::time::timeout(ANSWER, async {
            let response = self.send(call).await?;
            let created = response.status() == StatusCode::CREATED;
            let bytes = response.into_body().collect().await;
            let bytes = bytes.map_err(|error| self.unreachable(&act, chain(&error)))?.to_bytes();
            let body = serde_json::from_slice(&bytes).map_err(|_| ApiError {
                act: act.clone(),
                reason: Reason::Strange { what: "it is not JSON".to_owned() },
            })?;
            Ok(ApiResponse { created, body })
        });
        let late = || format!("no response within {} s", ANSWER.as_secs());
        answer.await.unwrap_or_else(|_| Err(self.unreachable(&act, late())))
    }

    /// Sends a request and returns the response as a stream. The timeout applies only to the headers.
    pub(crate) async fn stream(&self, call: Call<'_>) -> Result<Body, ApiError> {
        let act = call.act.clone();
        let response = tokio::time::timeout(ANSWER, self.send(call)).await;
        let late = || format!("no response within {} s", ANSWER.as_secs());
        let response = response.unwrap_or_else(|_| Err(self.unreachable(&act, late())))?;
        Ok(response.into_body())
    }

    async fn send(&self, call: Call<'_>) -> Result<Response<Body>, ApiError> {
        let Call { act, kind, method, path, body } = call;
        // Disable compression, because compressed streams cannot be decoded here.
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .header(ACCEPT, "application/json")
            .header(ACCEPT_ENCODING, "identity");
        let mut bytes = Vec::new();
        if let Some((media_type, value)) = body {
            request = request.header(CONTENT_TYPE, media_type);
            bytes = value.to_string().into_bytes();
        }
        let request = request.body(Body::from(bytes)).map_err(|error| ApiError {
            act: act.clone(),
            reason: Reason::Invalid { message: error.to_string() },
        })?;
        let response = self.client.send(request).await;
        let response = response.map_err(|error| match error {
            kube::Error::Auth(error) => ApiError {
                act: act.clone(),
                reason: Reason::Credentials { message: chain(&error) },
            },
            // The outer errors only name the layers of the HTTP client.
            error => {
                let causes = successors(Some(&error as &dyn Error), |&it| it.source());
                self.unreachable(&act, causes.last().unwrap_or(&error).to_string())
            }
        })?;
        if response.status().is_success() {
            return Ok(response);
        }
        let (head, body) = response.into_parts();
        let bytes = body.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
        let body = serde_json::from_slice(&bytes).unwrap_or_default();
        let wait = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        let wait = wait.and_then(|seconds| seconds.parse().ok()).map(Duration::from_secs);
        Err(ApiError::from_answer(act, kind, head.status, wait, &body))
    }

    /// Creates a client whose requests are answered by a function.
    #[cfg(test)]
    pub(crate) fn answered_by<F>(
        answer: impl Fn(Request<Body>) -> F + Clone + Send + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Response<AnyBody>, Infallible>> + Send + 'static,
    {
        let client = Client::new(tower::service_fn(answer), "default");
        Self { client, address: "of a test".to_owned() }
    }

    pub(crate) fn unreachable(&self, act: &str, error: String) -> ApiError {
        let reason = Reason::Unreachable { address: self.address.clone(), error };
        ApiError { act: act.to_owned(), reason }
    }
}

/// Reads and merges the files that exist.
fn read(paths: &[PathBuf]) -> Result<Kubeconfig, ConnectError> {
    let mut whole: Option<Kubeconfig> = None;
    for path in paths.iter().filter(|path| path.exists()) {
        let wrong =
            |source| ConnectError::Kubeconfig { path: path.clone(), source: Box::new(source) };
        let next = Kubeconfig::read_from(path).map_err(wrong)?;
        whole = Some(match whole {
            Some(before) => before.merge(next).map_err(wrong)?,
            None => next,
        });
    }
    whole.ok_or_else(|| ConnectError::NoKubeconfig { looked: paths.to_vec() })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    const KUBECONFIG: &str = "
apiVersion: v1
kind: Config
current-context: here
clusters: [{name: c, cluster: {server: 'http://127.0.0.1:1'}}]
contexts: [{name: here, context: {cluster: c, user: u}}, {name: nowhere, context: {cluster: x, user: u}}]
users: [{name: u, user: {token: t}}]
";

    fn written(folder: &Path, text: &str) -> Vec<PathBuf> {
        let path = folder.join("config");
        std::fs::write(&path, text).unwrap();
        vec![folder.join("absent"), path]
    }

    async fn error(paths: &[PathBuf], context: Option<&str>) -> ConnectError {
        Api::from_kubeconfig(paths, context).await.err().unwrap()
    }

    #[tokio::test]
    async fn a_kubeconfig_that_is_missing_is_named() {
        let paths = [PathBuf::from("/nowhere/config")];
        let error = error(&paths, None).await.to_string();
        assert!(error.contains("no kubeconfig (/nowhere/config)"), "{error}");
    }

    #[tokio::test]
    async fn a_missing_context_is_reported_with_the_available_ones() {
        let folder = tempfile::tempdir().unwrap();
        let paths = written(folder.path(), KUBECONFIG);
        let unknown = error(&paths, Some("there")).await.to_string();
        assert!(unknown.contains("no context there; it has: here, nowhere"), "{unknown}");
        let broken = error(&paths, Some("nowhere")).await;
        assert!(matches!(broken, ConnectError::Context { .. }), "{broken}");
        let paths = written(folder.path(), &KUBECONFIG.replace("current-context: here", ""));
        assert!(matches!(error(&paths, None).await, ConnectError::NoContext { .. }));
        let paths = written(folder.path(), &KUBECONFIG.replace("context: here", "context: \"\""));
        assert!(matches!(error(&paths, None).await, ConnectError::NoContext { .. }));
        let paths = written(folder.path(), "[");
        assert!(matches!(error(&paths, None).await, ConnectError::Kubeconfig { .. }));
    }

    #[tokio::test]
    async fn an_absent_api_server_is_unreachable() {
        let folder = tempfile::tempdir().unwrap();
        let paths = written(folder.path(), KUBECONFIG);
        let api = Api::from_kubeconfig(&paths, None).await.unwrap();
        let error = api.version().await.unwrap_err();
        assert!(matches!(error.reason, Reason::Unreachable { .. }), "{error}");
        assert!(error.again_after().is_some());
    }
}
