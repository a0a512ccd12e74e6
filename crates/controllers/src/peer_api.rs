//! The API between the components of a cluster. Its requests have side effects, so it requires mutual TLS.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::HOST;
use http::{Method, Request, StatusCode};
use http_body_util::Empty;
use hyper::body::Incoming;
use rustls::pki_types::ServerName as TlsName;
use rustls::{ClientConfig, ServerConfig};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_rustls::{TlsAcceptor, TlsConnector};
use vaultyard_certificates::Certificate;
use vaultyard_model::chain;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::http1;

use super::probes::HttpResponse;

/// The port, as declared in the manifests.
const PORT: u16 = vaultyard_render::kubernetes::pod::UNSEALER as u16;
/// The TLS handshake timeout.
const HANDSHAKE: Duration = Duration::from_secs(5);
/// The connection limit. Each proxy and each other unsealer has one open request.
const MOST_CALLERS: usize = 64;

/// Listens on all addresses of the pod.
pub async fn open() -> Result<TcpListener, Failure> {
    http1::listen_everywhere(PORT, "the peer API").await
}

/// Serves requests forever. `answer` receives the common name of the caller's certificate.
pub async fn answer<A, F>(listener: TcpListener, tls: Arc<ServerConfig>, answer: A)
where
    A: Fn(String, Request<Incoming>) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = HttpResponse> + Send + 'static,
{
    let acceptor = TlsAcceptor::from(tls);
    let one = |stream| one(acceptor.clone(), stream, answer.clone());
    http1::attend(listener, MOST_CALLERS, one).await;
}

async fn one<A, F>(acceptor: TlsAcceptor, stream: TcpStream, answer: A)
where
    A: Fn(String, Request<Incoming>) -> F,
    F: Future<Output = HttpResponse>,
{
    // Drop callers without a valid client certificate.
    let Ok(Ok(stream)) = timeout(HANDSHAKE, acceptor.accept(stream)).await else { return };
    let shown = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
    let shown = shown.and_then(|leaf| Certificate::from_der(leaf).ok());
    let Some(caller) = shown.and_then(|leaf| leaf.common_name) else { return };
    http1::converse(stream, false, |request| answer(caller.clone(), request)).await;
}

/// Sends a request to a server's unsealer and reads the response.
pub async fn ask(
    host: &str,
    tls: &Arc<ClientConfig>,
    method: Method,
    path: &str,
    within: Duration,
) -> Result<(StatusCode, Bytes), String> {
    let asked = async {
        let name = TlsName::try_from(host.to_owned()).map_err(|error| chain(&error))?;
        let stream = TcpStream::connect((host, PORT)).await.map_err(|error| chain(&error))?;
        let stream = TlsConnector::from(tls.clone()).connect(name, stream).await;
        let stream = stream.map_err(|error| chain(&error))?;
        let request = Request::builder().method(method).uri(path).header(HOST, host);
        let request = request.body(Empty::new()).map_err(|error| chain(&error))?;
        http1::ask(stream, request).await.map_err(|error| chain(&error))
    };
    timeout(within, asked).await.unwrap_or_else(|_| Err(format!("no response within {within:?}")))
}
