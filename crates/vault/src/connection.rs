//! One HTTP/1.1 connection to a server.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls_pki_types::ServerName as TlsName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinHandle;
use tokio_rustls::TlsConnector;
use vaultyard_model::Address;

/// A request body: buffered JSON or a streamed file.
pub(crate) type Carried = UnsyncBoxBody<Bytes, io::Error>;

/// The transport to a server.
#[derive(Clone)]
pub(crate) enum Transport {
    Tls { address: Address, name: TlsName<'static>, config: Arc<ClientConfig> },
    Unix { socket: PathBuf },
}

impl Transport {
    /// Returns the value of the `Host` header.
    pub(crate) fn host(&self) -> String {
        match self {
            // Most of Google's load balancers match the port too, and their rules have none.
            Self::Tls { address, .. } => address.to_string().trim_end_matches(":443").to_owned(),
            Self::Unix { .. } => "localhost".to_owned(),
        }
    }

    pub(crate) async fn connect(&self) -> Result<Connection, ConnectError> {
        match self {
            Self::Tls { address, name, config } => {
                let stream =
                    TcpStream::connect(address.to_string()).await.map_err(ConnectError::Connect)?;
                stream.set_nodelay(true).map_err(ConnectError::Connect)?;
                let tls = TlsConnector::from(Arc::clone(config));
                let stream =
                    tls.connect(name.clone(), stream).await.map_err(ConnectError::Handshake)?;
                Connection::over(stream).await
            }
            Self::Unix { socket } => {
                let stream = UnixStream::connect(socket).await.map_err(ConnectError::Connect)?;
                Connection::over(stream).await
            }
        }
    }
}

/// Why connecting failed. Nothing was sent.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error("{0}")]
    Connect(io::Error),
    #[error("TLS: {0}")]
    Handshake(io::Error),
    #[error("HTTP: {0}")]
    Http(hyper::Error),
}

/// An open connection. Dropping it aborts the task that drives it.
pub(crate) struct Connection {
    sender: SendRequest<Carried>,
    driver: JoinHandle<()>,
}

impl Connection {
    async fn over(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    ) -> Result<Self, ConnectError> {
        let (sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(ConnectError::Http)?;
        // Connection errors surface in the request.
        let driver = tokio::spawn(async move { drop(connection.await) });
        Ok(Self { sender, driver })
    }

    /// Returns whether the connection is still open, as far as the client knows.
    pub(crate) async fn is_usable(&mut self) -> bool {
        self.sender.ready().await.is_ok()
    }

    pub(crate) async fn send(
        &mut self,
        request: Request<Carried>,
    ) -> Result<Response<Incoming>, SendError> {
        self.sender.try_send_request(request).await.map_err(|mut failed| {
            match failed.take_message() {
                Some(_) => SendError::NotSent(failed.into_error()),
                None => SendError::Sent(failed.into_error()),
            }
        })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

/// Why a request got no response.
pub(crate) enum SendError {
    /// No part of the request was written.
    NotSent(hyper::Error),
    /// The request may have reached the server.
    Sent(hyper::Error),
}
