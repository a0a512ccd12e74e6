//! An HTTP server for tests, on a free port.

use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

/// A response of the service.
pub type HttpResponse = Response<Full<Bytes>>;

/// An HTTP server that runs until it is dropped.
#[derive(Debug)]
pub struct Service {
    /// The base URL.
    pub url: String,
    task: JoinHandle<()>,
}

impl Service {
    /// Serves requests on loopback with `answer`.
    pub async fn serve(
        answer: impl Fn(Request<Bytes>) -> HttpResponse + Send + Sync + 'static,
    ) -> Self {
        Self::serve_at((Ipv4Addr::LOCALHOST, 0).into(), answer).await
    }

    /// Serves requests on the given local address with `answer`.
    ///
    /// # Panics
    /// When it cannot listen there.
    pub async fn serve_at(
        address: SocketAddr,
        answer: impl Fn(Request<Bytes>) -> HttpResponse + Send + Sync + 'static,
    ) -> Self {
        Self::serve_async(address, move |request| std::future::ready(answer(request))).await
    }

    pub(crate) async fn serve_async<F: Future<Output = HttpResponse> + Send + 'static>(
        address: SocketAddr,
        answer: impl Fn(Request<Bytes>) -> F + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind(address).await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let answer = Arc::new(answer);
        let task = tokio::spawn(async move {
            while let Ok((stream, peer)) = listener.accept().await {
                let answer = answer.clone();
                let service = service_fn(move |request: Request<Incoming>| {
                    let answer = answer.clone();
                    async move {
                        let (mut parts, body) = request.into_parts();
                        parts.extensions.insert(peer);
                        let body = body.collect().await.unwrap().to_bytes();
                        Ok::<_, Infallible>(answer(Request::from_parts(parts, body)).await)
                    }
                });
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        Self { url, task }
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Builds a response with a JSON body.
///
/// # Panics
/// If `status` is invalid.
pub fn json(status: u16, body: &serde_json::Value) -> HttpResponse {
    let body = Full::new(Bytes::from(body.to_string()));
    Response::builder()
        .status(status)
        .header("content-type", "application/json")
        .body(body)
        .unwrap()
}

/// Returns the raw value of a query parameter.
pub(crate) fn parameter<'a>(request: &'a Request<Bytes>, name: &str) -> Option<&'a str> {
    request.uri().query()?.split('&').find_map(|it| it.strip_prefix(name)?.strip_prefix('='))
}
