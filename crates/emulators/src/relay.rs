//! An HTTP relay in front of an emulator. It records requests, and injects the errors that the emulator cannot produce.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http::{Method, Request, Response};
use http_body_util::{BodyExt, Full};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;

use crate::service::{HttpResponse, Service};

/// A response that the relay sends instead of forwarding a request.
#[derive(Debug, Clone, Default)]
pub struct Refusal {
    status: u16,
    body: String,
    retry_after: Option<u32>,
}

impl Refusal {
    /// Creates a response with this status and body.
    pub fn new(status: u16, body: impl ToString) -> Self {
        Self { status, body: body.to_string(), retry_after: None }
    }

    /// Adds the header `Retry-After`.
    #[must_use]
    pub fn retry_after(self, seconds: u32) -> Self {
        Self { retry_after: Some(seconds), ..self }
    }

    fn response(&self) -> HttpResponse {
        let mut response = Response::builder().status(self.status);
        if let Some(seconds) = self.retry_after {
            response = response.header("retry-after", seconds);
        }
        response.body(Full::new(self.body.clone().into())).unwrap()
    }
}

#[derive(Debug, Default)]
struct State {
    refusal: Refusal,
    /// The numbers of the reads and of the writes to refuse.
    refused: [Range<usize>; 2],
    /// The number of reads and of writes so far.
    counts: [usize; 2],
    requests: Vec<String>,
}

impl State {
    fn intercept(&mut self, request: &Request<Bytes>) -> Option<HttpResponse> {
        self.requests.push(format!("{} {}", request.method(), request.uri()));
        let class = usize::from(request.method() != Method::GET);
        let is_refused = self.refused[class].contains(&self.counts[class]);
        self.counts[class] += 1;
        is_refused.then(|| self.refusal.response())
    }
}

/// The relay. It stops when dropped.
#[derive(Debug)]
pub struct Relay {
    state: Arc<Mutex<State>>,
    service: Service,
}

impl Relay {
    /// Starts a relay to the HTTP server at this base URL.
    pub async fn start(upstream: &str) -> Self {
        let state = Arc::<Mutex<State>>::default();
        let (shared, upstream) = (state.clone(), upstream.to_owned());
        let service = Service::serve_async((Ipv4Addr::LOCALHOST, 0).into(), move |request| {
            let refusal = shared.lock().unwrap().intercept(&request);
            forward(refusal.map_or(Ok(upstream.clone()), |it| Err(it.into())), request)
        });
        Self { state, service: service.await }
    }

    /// Returns the base URL.
    pub fn url(&self) -> &str {
        &self.service.url
    }

    /// Refuses these reads (`GET`) and these writes, each counted from now, and forgets the requests so far.
    pub fn fail(&self, reads: Range<usize>, writes: Range<usize>, refusal: &Refusal) {
        let (refusal, refused) = (refusal.clone(), [reads, writes]);
        *self.state.lock().unwrap() = State { refusal, refused, ..State::default() };
    }

    /// Returns the method, path and query of each request so far.
    pub fn requests(&self) -> Vec<String> {
        self.state.lock().unwrap().requests.clone()
    }
}

/// Sends a request to a base URL, or returns the response that replaces it.
pub(crate) async fn forward(
    upstream: Result<String, Box<HttpResponse>>,
    mut request: Request<Bytes>,
) -> HttpResponse {
    *request.uri_mut() = match upstream {
        Ok(upstream) => format!("{upstream}{}", request.uri()).parse().unwrap(),
        Err(response) => return *response,
    };
    // Some emulators close their connections without notice, so none is reused.
    let client = Client::builder(TokioExecutor::new()).build_http();
    let (mut parts, body) = client.request(request.map(Full::new)).await.unwrap().into_parts();
    parts.headers.remove("transfer-encoding");
    Response::from_parts(parts, Full::new(body.collect().await.unwrap().to_bytes()))
}
