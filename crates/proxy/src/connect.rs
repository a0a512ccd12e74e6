//! Opens connections to servers.
//!
//! If the servers have a [listener for proxies](crate::Forwarding), a connection goes there. A server that an earlier
//! version configured has none, so the API port is the fallback. That port ignores forwarded client information: the
//! fallback serves clients under the proxy's address, and lets no client pass as another.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use http::header::HOST;
use http::{HeaderValue, Method, Request, Uri};
use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls_pki_types::ServerName as TlsName;
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use vaultyard_model::Address;

use crate::body::RequestBody;
use crate::config::Config;
use crate::upstream::{ConnectError, Wire};

/// The TCP timeout for the listener for proxies, whose packets a firewall may drop. The kernel accepts connections even
/// for a busy server. Two attempts fit into the timeout of a health check.
const REACH: Duration = Duration::from_millis(300);

/// The settings for connections to all servers.
#[derive(Clone)]
pub(crate) struct Connector {
    /// The local address to connect from.
    source: Option<IpAddr>,
    api: TlsConnector,
    /// The port of the listener for proxies, and the TLS settings with the proxy's certificate.
    forwarding: Option<(u16, TlsConnector)>,
}

impl Connector {
    /// Creates a connector. `trust` specifies which server certificates are trusted.
    pub(crate) fn new(config: &Config, trust: &ClientConfig) -> Self {
        let mut api = trust.clone();
        api.alpn_protocols = vec![b"http/1.1".to_vec()];
        let forwarding = config.forwarding.as_ref().map(|forwarding| {
            let mut tls = api.clone();
            tls.client_auth_cert_resolver = Arc::clone(&forwarding.identity);
            // Sessions are stored by host name, which both listeners share.
            tls.resumption = Resumption::default();
            (forwarding.port, Arc::new(tls).into())
        });
        Self { source: config.source, api: Arc::new(api).into(), forwarding }
    }

    /// Connects to a server. If the connection is a fallback, also returns why the listener for proxies failed.
    pub(crate) async fn connect(
        &self,
        server: &Address,
        name: &TlsName<'static>,
    ) -> Result<(Wire, Option<ConnectError>), ConnectError> {
        let found: Vec<SocketAddr> = lookup_host(server.to_string()).await?.collect();
        let api = || async { handshake(self.tcp(&found).await?, &self.api, name).await };
        let Some((port, tls)) = &self.forwarding else { return Ok((api().await?, None)) };
        let listener: Vec<_> = found.iter().map(|it| SocketAddr::new(it.ip(), *port)).collect();
        let forwarding = || async {
            let tcp = timeout(REACH, self.tcp(&listener)).await.map_err(io::Error::from)??;
            confirm(handshake(tcp, tls, name).await?).await
        };
        if let Ok(wire) = forwarding().await {
            return Ok((wire, None));
        }
        let fallback = api().await?;
        // The server may have started since the first attempt. It opens all listeners before it serves any.
        Ok(forwarding().await.map_or_else(|error| (fallback, Some(error)), |wire| (wire, None)))
    }

    async fn tcp(&self, to: &[SocketAddr]) -> io::Result<TcpStream> {
        let Some(source) = self.source else { return TcpStream::connect(to).await };
        let to = to.iter().find(|to| to.is_ipv4() == source.is_ipv4());
        let socket = if source.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.bind((source, 0).into())?;
        socket.connect(*to.ok_or(io::ErrorKind::AddrNotAvailable)?).await
    }
}

async fn handshake(
    tcp: TcpStream,
    tls: &TlsConnector,
    name: &TlsName<'static>,
) -> Result<Wire, ConnectError> {
    tcp.set_nodelay(true)?;
    Wire::over(tls.connect(name.clone(), tcp).await?).await
}

/// Checks that the server accepted the proxy's certificate. In TLS 1.3 a rejection arrives only after the handshake,
/// where it would fail a client's request. Go's HTTP server answers `OPTIONS *` itself, so nothing is audited.
async fn confirm(mut wire: Wire) -> Result<Wire, ConnectError> {
    let mut request = Request::new(RequestBody::EMPTY);
    *request.method_mut() = Method::OPTIONS;
    *request.uri_mut() = Uri::from_static("*");
    request.headers_mut().insert(HOST, HeaderValue::from_static("localhost"));
    wire.exchange(request).await.map_err(|_| ConnectError::Rejected)?;
    Ok(wire)
}
