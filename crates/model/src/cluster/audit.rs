//! The audit log: the servers' file, and the devices to which Vaultyard forwards it.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use super::place::host_and_port;
use super::{CaBundle, SecretSource, Web};
use crate::ClusterName;
use crate::address::Address;

/// `spec.audit`. Changing it restarts nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Audit {
    /// The rotation of the file that every server writes.
    pub file: AuditFile,
    /// The devices that receive the entries of that file; at most one of each kind.
    pub devices: Vec<AuditDevice>,
}

impl Audit {
    /// Returns the device of this kind, if it is declared.
    pub fn device(&self, kind: AuditKind) -> Option<&AuditDevice> {
        self.devices.iter().find(|device| device.kind() == kind)
    }

    /// Returns the names of the Kubernetes Secrets that hold HTTP headers.
    pub fn kubernetes_secrets(&self) -> impl Iterator<Item = &str> {
        let headers = self.devices.iter().filter_map(|device| match device {
            AuditDevice::Http(http) => Some(http.headers.values()),
            _ => None,
        });
        headers.flatten().filter_map(SecretSource::kubernetes_secret)
    }
}

/// The rotation of a server's audit file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuditFile {
    /// The size above which the file is rotated, in bytes.
    pub max_bytes: u64,
    /// The number of rotated files to retain: 1 to [`Self::MOST_RETAINED`].
    pub retain: u32,
}

impl AuditFile {
    /// The upper bound of `retain`.
    pub const MOST_RETAINED: u32 = 100;

    /// Returns the size of the current file and all rotated ones when they are full, in bytes.
    pub fn total_bytes(self) -> u64 {
        self.max_bytes.saturating_mul(u64::from(self.retain) + 1)
    }
}

impl Default for AuditFile {
    fn default() -> Self {
        Self { max_bytes: 64 << 20, retain: 3 }
    }
}

/// A destination of audit entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuditDevice {
    /// The standard output of the unsealer, or of `vaultyard up`.
    Stdout,
    /// A socket that receives one entry per line or datagram.
    Socket(AuditSocket),
    /// A syslog server.
    Syslog {
        /// The server's socket.
        socket: AuditSocket,
        /// The facility's number (RFC 5424, section 6.2.1).
        facility: u8,
        /// The application name in each message.
        tag: ClusterName,
    },
    /// An HTTP endpoint.
    Http(AuditHttp),
}

impl AuditDevice {
    /// Returns its kind.
    pub fn kind(&self) -> AuditKind {
        match self {
            Self::Stdout => AuditKind::Stdout,
            Self::Socket(_) => AuditKind::Socket,
            Self::Syslog { .. } => AuditKind::Syslog,
            Self::Http(_) => AuditKind::Http,
        }
    }
}

/// Shows the destination. The path and query of a URL are left out, because some services put a token there.
impl fmt::Display for AuditDevice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stdout => f.write_str("standard output"),
            Self::Socket(socket) | Self::Syslog { socket, .. } => socket.address.fmt(f),
            Self::Http(http) => http.url.origin.fmt(f),
        }
    }
}

/// The kind of an [`AuditDevice`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditKind {
    /// `spec.audit.stdout`
    Stdout,
    /// `spec.audit.socket`
    Socket,
    /// `spec.audit.syslog`
    Syslog,
    /// `spec.audit.http`
    Http,
}

impl AuditKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Stdout, Self::Socket, Self::Syslog, Self::Http];

    /// Returns the name of its field, which metrics and file names use too.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Stdout => "stdout",
            Self::Socket => "socket",
            Self::Syslog => "syslog",
            Self::Http => "http",
        }
    }
}

/// The socket of a collector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditSocket {
    /// The transport and address.
    pub address: SocketUrl,
    /// The CAs to trust for TLS; `None` for the system's.
    pub ca_bundle: Option<CaBundle>,
}

/// The HTTP endpoint of a collector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditHttp {
    /// The URL to which entries are posted.
    pub url: HttpUrl,
    /// The format of a request's body.
    pub format: BatchFormat,
    /// The sources of additional headers, by header name.
    pub headers: BTreeMap<String, SecretSource>,
    /// The CAs to trust for TLS; `None` for the system's.
    pub ca_bundle: Option<CaBundle>,
}

/// The encoding of several entries in one HTTP request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BatchFormat {
    /// A JSON array.
    Json,
    /// One entry per line.
    Ndjson,
}

/// A transport and an address: `tcp://collector.example:5170`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SocketUrl {
    /// `tcp://HOST:PORT`
    Tcp(Address),
    /// `tls://HOST:PORT`
    Tls(Address),
    /// `udp://HOST:PORT`
    Udp(Address),
    /// `unix:///PATH`
    Unix(PathBuf),
}

impl SocketUrl {
    /// The longest path of a Unix socket, in bytes (unix(7)).
    const LONGEST_PATH: usize = 107;

    /// Parses the URL. The port is required.
    pub fn new(text: &str) -> Option<Self> {
        let (scheme, rest) = text.split_once("://")?;
        let address = || host_and_port(rest, 0).filter(|address| address.port != 0);
        match scheme {
            "tcp" => address().map(Self::Tcp),
            "tls" => address().map(Self::Tls),
            "udp" => address().map(Self::Udp),
            "unix" => {
                let fits = rest.len() <= Self::LONGEST_PATH && !rest.contains(char::is_control);
                (fits && rest.starts_with('/')).then(|| Self::Unix(rest.into()))
            }
            _ => None,
        }
    }
}

impl fmt::Display for SocketUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) => write!(f, "tcp://{address}"),
            Self::Tls(address) => write!(f, "tls://{address}"),
            Self::Udp(address) => write!(f, "udp://{address}"),
            Self::Unix(path) => write!(f, "unix://{}", path.display()),
        }
    }
}

/// An HTTP or HTTPS URL without a user name or password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HttpUrl {
    /// The scheme, host and port.
    pub origin: Web,
    /// The path and query, beginning with `/`.
    pub path: String,
}

impl HttpUrl {
    /// Parses the URL.
    pub fn new(text: &str) -> Option<Self> {
        let (scheme, rest) = text.split_once("://")?;
        let (place, path) = rest.split_once('/').unwrap_or((rest, ""));
        let origin = Web::parse(&format!("{scheme}://{place}"))?;
        path.chars()
            .all(super::place::is_url_character)
            .then(|| Self { origin, path: format!("/{path}") })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_socket_has_a_transport_and_a_port_or_an_absolute_path() {
        for right in ["tcp://a.b:1", "tls://[::1]:6514", "udp://10.0.0.1:514", "unix:///run/a"] {
            assert_eq!(SocketUrl::new(right).unwrap().to_string(), right);
        }
        let long = format!("unix:///{}", "a".repeat(107));
        for wrong in
            ["a.b:1", "tcp://a.b", "tcp://a.b:0", "tcp://a:1/b", "unix://a", "ftp://a:1", &long]
        {
            assert_eq!(SocketUrl::new(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_url_has_no_credentials() {
        let url = HttpUrl::new("http://a.b/in?c=d").unwrap();
        assert_eq!(format!("{}{}", url.origin, url.path), "http://a.b:80/in?c=d");
        for wrong in ["https://user:password@a.b/", "a.b/in", "tcp://a.b:1", "http://a.b/c d"] {
            assert_eq!(HttpUrl::new(wrong), None, "{wrong}");
        }
    }
}
