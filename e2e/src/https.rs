//! A small HTTPS client that distinguishes a response, a request that was never sent, and a request with an unknown
//! outcome.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Method, Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, ServerName};
use serde_json::Value;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// The timeout for connecting, as for the TLS handshake of the official Go client. New connections wait for several
/// seconds while Vaultyard restarts itself.
const CONNECT: Duration = Duration::from_secs(10);
/// The response timeout, which is longer than any test proxy holds a request.
const ANSWER: Duration = Duration::from_secs(300);

/// A connection over TLS.
pub type Tls = TlsStream<TcpStream>;

/// An address, trusted roots and a token. Does not implement `Debug`, because of the token.
#[derive(Clone)]
pub struct Access {
    address: SocketAddr,
    name: ServerName<'static>,
    tls: TlsConnector,
    token: String,
}

/// An HTTP response.
#[derive(Debug)]
pub struct Answer {
    /// The HTTP status.
    pub status: u16,
    /// Whether it has a `Retry-After` header.
    pub retry_after: bool,
    /// The body; `Null` when it is not JSON.
    pub body: Value,
}

/// Why no response was received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoAnswer {
    /// Nothing was sent: there was no connection.
    NotSent(String),
    /// The request may have been sent and executed.
    Unknown(String),
}

impl Access {
    /// Parses three lines: the URL, the path of the CA's PEM file, and the token.
    ///
    /// # Panics
    /// If the lines are invalid.
    #[must_use]
    #[track_caller]
    pub fn new(lines: &[&str]) -> Self {
        let [url, ca, token] = lines else {
            panic!("expected URL, CA and token: {} lines", lines.len())
        };
        let address = url.strip_prefix("https://").unwrap_or_else(|| panic!("not https: {url}"));
        let address: SocketAddr = address.trim_end_matches('/').parse().unwrap();
        let ca = std::fs::read(ca).unwrap();
        Self::with(address, ServerName::from(address.ip()), &ca, token)
    }

    /// Creates access to an address whose certificate is issued for `name` by this CA (PEM).
    ///
    /// # Panics
    /// If the name or the CA is invalid.
    #[must_use]
    #[track_caller]
    pub fn named(address: SocketAddr, name: &str, ca: &[u8], token: &str) -> Self {
        Self::with(address, ServerName::try_from(name.to_owned()).unwrap(), ca, token)
    }

    /// Returns a copy with another token.
    #[must_use]
    pub fn with_token(&self, token: &str) -> Self {
        Self { token: token.to_owned(), ..self.clone() }
    }

    fn with(address: SocketAddr, name: ServerName<'static>, ca: &[u8], token: &str) -> Self {
        let mut roots = RootCertStore::empty();
        for certificate in CertificateDer::pem_slice_iter(ca) {
            roots.add(certificate.unwrap()).unwrap();
        }
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        let tls = TlsConnector::from(Arc::new(config));
        Self { address, name, tls, token: token.to_owned() }
    }

    /// Opens a connection with this ALPN protocol and an optional client certificate.
    ///
    /// # Panics
    /// If the connection fails.
    pub async fn tls(&self, protocol: &str, own: Option<Arc<CertifiedKey>>) -> Tls {
        let mut config = ClientConfig::clone(self.tls.config());
        config.alpn_protocols = vec![protocol.as_bytes().to_vec()];
        if let Some(own) = own {
            config.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(own));
        }
        let tcp = TcpStream::connect(self.address).await.unwrap();
        tcp.set_nodelay(true).unwrap();
        TlsConnector::from(Arc::new(config)).connect(self.name.clone(), tcp).await.unwrap()
    }

    /// Returns a copy for another address of the same cluster.
    #[must_use]
    pub fn at(&self, address: SocketAddr) -> Self {
        Self { address, name: ServerName::from(address.ip()), ..self.clone() }
    }

    /// Returns the address that requests are sent to.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the `Host` header, by which a shared front end routes requests.
    fn host(&self) -> String {
        match &self.name {
            ServerName::DnsName(name) => name.as_ref().to_owned(),
            _ => self.address.to_string(),
        }
    }

    /// Returns the token, for use by other clients.
    #[must_use]
    pub fn token(&self) -> &str {
        &self.token
    }
}

/// A client with one connection, which it reopens when closed.
pub struct Client {
    access: Access,
    open: Option<SendRequest<Full<Bytes>>>,
}

impl Client {
    /// Creates a client that connects on its first request.
    #[must_use]
    pub fn new(access: &Access) -> Self {
        Self { access: access.clone(), open: None }
    }

    /// Uses another token for later requests.
    pub fn set_token(&mut self, token: &str) {
        token.clone_into(&mut self.access.token);
    }

    /// Sends `body` to `/v1/PATH` and waits for the response.
    ///
    /// # Errors
    /// Returns [`NoAnswer`] and drops the connection.
    pub async fn send(
        &mut self,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Result<Answer, NoAnswer> {
        let mut connection = match self.open.take() {
            Some(open) if !open.is_closed() => open,
            _ => self.connect().await.map_err(NoAnswer::NotSent)?,
        };
        let answer = timeout(ANSWER, exchange(&mut connection, self.request(method, path, body)));
        match answer.await {
            Ok(Ok(answer)) => {
                self.open = Some(connection);
                Ok(answer)
            }
            Ok(Err(error)) => Err(NoAnswer::Unknown(error.to_string())),
            Err(_) => Err(NoAnswer::Unknown(format!("no answer in {ANSWER:?}"))),
        }
    }

    fn request(&self, method: Method, path: &str, body: &Value) -> Request<Full<Bytes>> {
        let body = if body.is_null() { Bytes::new() } else { Bytes::from(body.to_string()) };
        Request::builder()
            .method(method)
            .uri(format!("/v1/{path}"))
            .header("host", self.access.host())
            .header("x-vault-token", &self.access.token)
            .body(Full::new(body))
            .unwrap()
    }

    async fn connect(&self) -> Result<SendRequest<Full<Bytes>>, String> {
        let opened = timeout(CONNECT, async {
            let tcp = TcpStream::connect(self.access.address).await?;
            tcp.set_nodelay(true)?;
            self.access.tls.connect(self.access.name.clone(), tcp).await
        });
        let tls = opened.await.map_err(|error| error.to_string())?.map_err(|e| e.to_string())?;
        let (sender, connection) =
            handshake(TokioIo::new(tls)).await.map_err(|error| error.to_string())?;
        // The task exits with the sender, and its errors surface in the current request.
        tokio::spawn(connection);
        Ok(sender)
    }
}

async fn exchange(
    connection: &mut SendRequest<Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> hyper::Result<Answer> {
    connection.ready().await?;
    let (head, body) = connection.send_request(request).await.map(Response::into_parts)?;
    let body = body.collect().await?.to_bytes();
    Ok(Answer {
        status: head.status.as_u16(),
        retry_after: head.headers.contains_key("retry-after"),
        body: serde_json::from_slice(&body).unwrap_or(Value::Null),
    })
}
