//! Sends entries to a socket, plain or as syslog messages.
//!
//! A successful write to a stream only means that the kernel has the data. Each batch therefore has its own connection,
//! and counts as delivered once the receiver has read to the end and closed it. Closing with unread data resets a
//! connection (RFC 2525, section 2.17), which is an error here.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use rustls_platform_verifier::BuilderVerifierExt;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket, UnixDatagram, UnixStream, lookup_host};
use tokio_rustls::TlsConnector;
use vaultyard_certificates::tls::client_config;
use vaultyard_model::address::Address;
use vaultyard_model::cluster::{AuditSocket, CaBundle, SocketUrl};
use vaultyard_model::{ClusterName, ServerName, chain};

use crate::entry::AuditEntry;

/// The length above which a datagram carries an excerpt, in bytes. UDP allows 65,507, including the syslog header.
const LONGEST_DATAGRAM: usize = 60 << 10;
/// How long to wait for "port unreachable" after a batch of datagrams. The pause also lets the receiver read them.
const REFUSAL_DELAY: Duration = Duration::from_millis(20);
/// The severity `info` (RFC 5424, section 6.2.1).
const INFO: u8 = 6;

/// The constant parts of a syslog message.
pub(super) struct SyslogHeader {
    pub(super) facility: u8,
    pub(super) host: ServerName,
    pub(super) tag: ClusterName,
}

/// A socket, and the form of its messages.
pub(crate) struct SocketSink {
    url: SocketUrl,
    tls: Option<TlsConnector>,
    syslog: Option<SyslogHeader>,
}

impl SocketSink {
    pub(super) fn new(socket: &AuditSocket, syslog: Option<SyslogHeader>) -> Result<Self, String> {
        let is_tls = matches!(socket.address, SocketUrl::Tls(_));
        let tls = is_tls.then(|| trusting(socket.ca_bundle.as_ref())).transpose()?;
        Ok(Self { url: socket.address.clone(), tls: tls.map(TlsConnector::from), syslog })
    }

    pub(super) fn sends_datagrams(&self) -> bool {
        matches!((&self.url, &self.syslog), (SocketUrl::Udp(_), _) | (SocketUrl::Unix(_), Some(_)))
    }

    pub(super) async fn send(&self, entries: &[AuditEntry]) -> io::Result<()> {
        let messages: Vec<_> = entries.iter().map(|entry| self.message(entry)).collect();
        match &self.url {
            SocketUrl::Tcp(to) | SocketUrl::Tls(to) => self.send_tcp(to, &messages.concat()).await,
            SocketUrl::Udp(to) => send_udp(to, &messages).await,
            SocketUrl::Unix(path) if self.sends_datagrams() => {
                let socket = UnixDatagram::unbound()?;
                socket.connect(path)?;
                for message in messages {
                    socket.send(message.as_bytes()).await?;
                }
                Ok(())
            }
            SocketUrl::Unix(path) => {
                write_and_close(UnixStream::connect(path).await?, &messages.concat()).await
            }
        }
    }

    /// Returns an entry with its header and framing.
    fn message(&self, entry: &AuditEntry) -> String {
        let excerpt = (self.sends_datagrams() && entry.text.len() > LONGEST_DATAGRAM)
            .then(|| AuditEntry::excerpt(entry.text.as_bytes(), entry.text.len() as u64));
        let text = &excerpt.as_ref().unwrap_or(entry).text;
        let Some(SyslogHeader { facility, host, tag }) = &self.syslog else {
            return format!("{text}\n");
        };
        let priority = facility * 8 + INFO;
        // RFC 5424, section 6: at most six digits of a second, and `-` for an absent field.
        let time = entry.time.map_or_else(|| "-".to_owned(), |time| format!("{time:.6}"));
        let message = format!("<{priority}>1 {time} {host} {tag} - - - {text}");
        match self.url {
            // The local daemon adds the time and host, and journald does not parse RFC 5424.
            SocketUrl::Unix(_) => format!("<{priority}>{tag}: {text}"),
            // RFC 5426, section 3.1.
            SocketUrl::Udp(_) => message,
            // RFC 6587, section 3.4.2.
            SocketUrl::Tcp(_) => message + "\n",
            // RFC 5425, section 4.3.
            SocketUrl::Tls(_) => format!("{} {message}", message.len()),
        }
    }

    async fn send_tcp(&self, to: &Address, text: &str) -> io::Result<()> {
        let mut stream = TcpStream::connect(to.to_string()).await?;
        stream.set_nodelay(true)?;
        match &self.tls {
            Some(tls) => {
                let name = TlsName::try_from(to.host.to_string()).map_err(io::Error::other)?;
                write_and_close(tls.connect(name, &mut stream).await?, text).await?;
            }
            None => write_and_close(&mut stream, text).await?,
        }
        // A receiver that closed before the data arrived resets the connection afterwards.
        stream.take_error()?.map_or(Ok(()), Err)
    }
}

async fn write_and_close(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    text: &str,
) -> io::Result<()> {
    stream.write_all(text.as_bytes()).await?;
    stream.shutdown().await?;
    match tokio::io::copy(&mut stream, &mut tokio::io::sink()).await {
        // Many receivers close without a TLS `close_notify`.
        Err(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error),
        _ => Ok(()),
    }
}

async fn send_udp(to: &Address, messages: &[String]) -> io::Result<()> {
    // Nothing confirms that an address works, so prefer the family that more receivers listen on.
    let to = lookup_host(to.to_string()).await?.min_by_key(|address| address.is_ipv6());
    let to = to.ok_or_else(|| io::Error::other("its name has no address"))?;
    let any: IpAddr =
        if to.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(to).await?;
    for message in messages {
        socket.send(message.as_bytes()).await?;
    }
    tokio::time::sleep(REFUSAL_DELAY).await;
    socket.take_error()?.map_or(Ok(()), Err)
}

/// Returns TLS settings that trust these CAs, or the system's.
fn trusting(bundle: Option<&CaBundle>) -> Result<Arc<ClientConfig>, String> {
    if let Some(bundle) = bundle {
        return client_config(bundle.as_str().as_bytes(), None, &[]).map_err(|error| chain(&error));
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.and_then(BuilderVerifierExt::with_platform_verifier);
    Ok(Arc::new(builder.map_err(|error| chain(&error))?.with_no_client_auth()))
}
