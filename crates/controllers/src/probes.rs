//! The read-only plain HTTP endpoint of every pod, for kubelet, metrics scrapers and controllers.

use std::future::Future;

use bytes::Bytes;
use http::{HeaderValue, Request, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::Incoming;
use tokio::net::TcpListener;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::http1;

/// The port, as declared in the manifests.
pub const PORT: u16 = vaultyard_render::kubernetes::pod::PROBES as u16;

/// An HTTP response.
pub(crate) type HttpResponse = Response<Full<Bytes>>;

/// Listens on all addresses of the pod.
pub async fn open() -> Result<TcpListener, Failure> {
    http1::listen_everywhere(PORT, "probes").await
}

/// Serves requests forever. The liveness probe succeeds whenever the process responds.
pub async fn answer<A, F>(listener: TcpListener, answer: A)
where
    A: Fn(String) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Option<HttpResponse>> + Send + 'static,
{
    let all = move |request: Request<Incoming>| {
        let path = request.uri().path().to_owned();
        let answer = answer.clone();
        async move {
            match path.as_str() {
                "/alive" => text(StatusCode::OK, "alive"),
                _ => answer(path).await.unwrap_or_else(not_found),
            }
        }
    };
    http1::serve(listener, all).await;
}

/// Returns the response for an unknown path.
pub(crate) fn not_found() -> HttpResponse {
    text(StatusCode::NOT_FOUND, "not found")
}

/// Returns the readiness response, with the reason if not ready.
pub(crate) fn readiness(lacks: Option<&str>) -> HttpResponse {
    match lacks {
        None => text(StatusCode::OK, "ready"),
        Some(why) => text(StatusCode::SERVICE_UNAVAILABLE, why),
    }
}

/// Returns a short response without a trailing newline.
pub fn word(word: &'static str) -> HttpResponse {
    Response::new(Full::new(Bytes::from_static(word.as_bytes())))
}

/// Returns a one-line response. Kubelet shows it in the pod's events.
pub fn text(status: StatusCode, line: &str) -> HttpResponse {
    let mut answer = Response::new(Full::new(Bytes::from(format!("{line}\n"))));
    *answer.status_mut() = status;
    answer
}

/// Returns a JSON response.
pub fn json(bytes: Vec<u8>) -> HttpResponse {
    let mut answer = Response::new(Full::new(Bytes::from(bytes)));
    let format = HeaderValue::from_static("application/json");
    answer.headers_mut().insert(header::CONTENT_TYPE, format);
    answer
}
