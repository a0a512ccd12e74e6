//! Answers ACME HTTP-01 challenges on port 80 (RFC 8555, section 8.3). The port is open only while one is pending.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{Method, Response, StatusCode};
use http_body_util::Full;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};

use crate::http1;

/// The path prefix before the challenge token.
const PATH: &str = "/.well-known/acme-challenge/";

/// An HTTP-01 responder on one address.
pub struct HttpChallenges {
    address: SocketAddr,
    /// The responses by token.
    answers: Arc<Mutex<BTreeMap<String, String>>>,
    listening: Mutex<Option<JoinHandle<()>>>,
}

impl HttpChallenges {
    /// Creates a responder. It listens only once a challenge is presented.
    pub fn new(address: SocketAddr) -> Self {
        Self { address, answers: Arc::default(), listening: Mutex::default() }
    }
}

impl Drop for HttpChallenges {
    fn drop(&mut self) {
        self.close();
    }
}

impl HttpChallenges {
    fn close(&self) {
        let listening = self.listening.lock().unwrap_or_else(PoisonError::into_inner).take();
        listening.iter().for_each(JoinHandle::abort);
    }
}

#[async_trait]
impl Challenges for HttpChallenges {
    async fn present(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let new = proofs.iter().map(|it| (it.token.clone(), it.authorization.clone()));
        self.answers.lock().unwrap_or_else(PoisonError::into_inner).extend(new);
        if self.listening.lock().unwrap_or_else(PoisonError::into_inner).is_some() {
            return Ok(());
        }
        let listener = TcpListener::bind(self.address).await.map_err(|error| {
            ChallengeError::Retryable(format!(
                "cannot listen on {} for the ACME challenge: {error}; free that port, or set httpPort and \
                 forward port 80 to it",
                self.address
            ))
        })?;
        let answers = self.answers.clone();
        let serving = tokio::spawn(http1::serve(listener, move |request| {
            let token =
                request.uri().path().strip_prefix(PATH).filter(|_| request.method() == Method::GET);
            let answers = answers.lock().unwrap_or_else(PoisonError::into_inner);
            let found = token.and_then(|token| answers.get(token)).cloned();
            async move { answer(found) }
        }));
        *self.listening.lock().unwrap_or_else(PoisonError::into_inner) = Some(serving);
        Ok(())
    }

    async fn withdraw(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        for proof in proofs {
            answers.remove(&proof.token);
        }
        if answers.is_empty() {
            self.close();
        }
        Ok(())
    }
}

fn answer(found: Option<String>) -> Response<Full<Bytes>> {
    let status = if found.is_some() { StatusCode::OK } else { StatusCode::NOT_FOUND };
    let mut response = Response::new(Full::from(found.unwrap_or_default()));
    *response.status_mut() = status;
    let kind = http::HeaderValue::from_static("application/octet-stream");
    response.headers_mut().insert(CONTENT_TYPE, kind);
    response
}
