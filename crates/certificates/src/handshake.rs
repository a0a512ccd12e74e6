//! Fetches the certificate that a server serves. Only a handshake shows that it has loaded a new one.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rustls::client::{ClientConfig, Resumption};
use rustls_pki_types::ServerName;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::inspect::{Certificate, InspectError};

/// An error fetching a server's certificate.
#[derive(Debug, thiserror::Error)]
pub enum HandshakeError {
    /// The connection failed.
    #[error("cannot connect to {address}")]
    Connect {
        /// The server's address.
        address: SocketAddr,
        /// The OS error.
        source: io::Error,
    },
    /// The handshake failed. The source reports whether the certificate was untrusted, for another name, or outside its
    /// validity period.
    #[error("the TLS handshake with {address} failed")]
    Refused {
        /// The server's address.
        address: SocketAddr,
        /// The rustls error.
        source: io::Error,
    },
    /// The handshake timed out.
    #[error("{address} did not finish a TLS handshake within {}s", deadline.as_secs_f32())]
    Deadline {
        /// The server's address.
        address: SocketAddr,
        /// The timeout.
        deadline: Duration,
    },
    /// The handshake succeeded, but the certificate cannot be parsed.
    #[error("the certificate of {address} {source}")]
    Certificate {
        /// The server's address.
        address: SocketAddr,
        /// The parse error.
        source: InspectError,
    },
}

/// Returns the leaf that the server at `address` serves for `name`, verified against `trust`.
///
/// Always performs a full handshake, because a resumed session would report the original certificate.
///
/// # Errors
/// Returns [`HandshakeError`] within `deadline`.
pub async fn served(
    address: SocketAddr,
    name: ServerName<'static>,
    trust: &ClientConfig,
    deadline: Duration,
) -> Result<Certificate, HandshakeError> {
    let mut trust = trust.clone();
    trust.resumption = Resumption::disabled();
    timeout(deadline, shake_hands(address, name, trust))
        .await
        .unwrap_or(Err(HandshakeError::Deadline { address, deadline }))
}

async fn shake_hands(
    address: SocketAddr,
    name: ServerName<'static>,
    trust: ClientConfig,
) -> Result<Certificate, HandshakeError> {
    let connected = TcpStream::connect(address).await;
    let connected = connected.map_err(|source| HandshakeError::Connect { address, source })?;
    let mut stream = TlsConnector::from(Arc::new(trust))
        .connect(name, connected)
        .await
        .map_err(|source| HandshakeError::Refused { address, source })?;
    let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
    let leaf = chain.first().map_or(&[][..], |leaf| leaf.as_ref());
    let certificate = Certificate::from_der(leaf)
        .map_err(|source| HandshakeError::Certificate { address, source })?;
    // Shut down cleanly so that the server does not log a broken connection. A failure here does not matter.
    let _ = stream.shutdown().await;
    Ok(certificate)
}
