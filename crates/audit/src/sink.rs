//! Sends entries to one device.

mod http;
mod socket;

use std::io::{self, Write};

use async_trait::async_trait;
use tokio::sync::oneshot;
use vaultyard_model::cluster::{AuditDevice, SecretSource};
use vaultyard_model::{Secret, ServerName, chain};

use self::http::HttpSink;
use self::socket::{SocketSink, SyslogHeader};
use crate::entry::AuditEntry;

/// The size at which a batch is complete, in bytes.
const BATCH: u64 = 256 << 10;
/// The size of a batch of datagrams. Linux gives a receiver a buffer of 208 KiB, which includes their overhead.
const DATAGRAM_BATCH: u64 = 32 << 10;

/// The target's access to the values of HTTP headers.
#[async_trait]
pub trait HeaderSecrets: Send + Sync {
    /// Returns the value of this header.
    ///
    /// # Errors
    /// Returns the reason, which names the source.
    async fn read(&self, header: &str, source: &SecretSource) -> Result<Secret, String>;
}

/// A device, with its secrets and CAs loaded.
pub(crate) enum Sink {
    Stdout,
    Socket(SocketSink),
    Http(HttpSink),
}

impl Sink {
    /// Prepares the device without contacting it.
    pub(crate) async fn open(
        device: &AuditDevice,
        server: &ServerName,
        secrets: &dyn HeaderSecrets,
    ) -> Result<Self, String> {
        Ok(match device {
            AuditDevice::Stdout => Self::Stdout,
            AuditDevice::Socket(socket) => Self::Socket(SocketSink::new(socket, None)?),
            AuditDevice::Syslog { socket, facility, tag } => {
                let header =
                    SyslogHeader { facility: *facility, host: server.clone(), tag: tag.clone() };
                Self::Socket(SocketSink::new(socket, Some(header))?)
            }
            AuditDevice::Http(http) => Self::Http(HttpSink::new(http, secrets).await?),
        })
    }

    /// Returns the size at which a batch is complete, in bytes.
    pub(crate) fn batch_bytes(&self) -> u64 {
        match self {
            Self::Socket(socket) if socket.sends_datagrams() => DATAGRAM_BATCH,
            _ => BATCH,
        }
    }

    /// Sends a batch. After an error, the device may have received any part of it.
    pub(crate) async fn send(&self, entries: &[AuditEntry]) -> Result<(), String> {
        match self {
            Self::Stdout => print(lines(entries)).await.map_err(|error| chain(&error)),
            Self::Socket(socket) => socket.send(entries).await.map_err(|error| chain(&error)),
            Self::Http(http) => http.send(entries).await,
        }
    }
}

fn lines(entries: &[AuditEntry]) -> String {
    entries.iter().flat_map(|entry| [entry.text.as_str(), "\n"]).collect()
}

/// Prints in a thread of its own: the runtime would wait for a blocked `spawn_blocking` when the process exits.
async fn print(text: String) -> io::Result<()> {
    let (done, result) = oneshot::channel();
    std::thread::Builder::new().spawn(move || {
        let mut output = io::stdout().lock();
        // One write per line, so that standard error cannot split an entry if both share a pipe.
        let mut lines = text.split_inclusive('\n');
        done.send(lines.try_for_each(|line| output.write_all(line.as_bytes()))).ok();
    })?;
    result.await.map_err(io::Error::other)?
}

#[cfg(test)]
pub(crate) mod tests;
