//! Checks which certificate a server presents. Only a handshake confirms that a renewed certificate is served.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::handshake::{self, HandshakeError};
use vaultyard_model::chain;
use vaultyard_model::port::host::Host;
use vaultyard_model::status::CertificateStatus;

/// The delay before signalling a server again. It normally loads its certificate within milliseconds.
const RESIGNAL_INTERVAL: Duration = Duration::from_secs(2);
/// The TLS handshake timeout.
const DEADLINE: Duration = Duration::from_secs(2);

/// The result of a handshake.
pub enum Shown {
    /// The server presented the expected certificate.
    Fresh(Certificate),
    /// The server presented another certificate, or one that is invalid because it expired or the clock jumped.
    Stale(Option<Certificate>, String),
    /// There was no response.
    Nobody(String),
}

impl Shown {
    /// Returns the presented certificate in the form that `status` reports.
    pub fn status(&self) -> Option<CertificateStatus> {
        let (Self::Fresh(shown) | Self::Stale(Some(shown), _)) = self else { return None };
        Some(CertificateStatus { serial: shown.serial.clone(), not_after: shown.not_after })
    }
}

/// Checks whether `address` presents the certificate with this serial number.
pub async fn look(
    address: SocketAddr,
    name: TlsName<'static>,
    serial: &str,
    trust: &ClientConfig,
) -> Shown {
    match handshake::served(address, name, trust, DEADLINE).await {
        Ok(shown) if shown.serial == serial => Shown::Fresh(shown),
        Ok(shown) => {
            Shown::Stale(Some(shown), "it does not serve its new certificate yet".to_owned())
        }
        Err(error @ HandshakeError::Refused { .. }) => Shown::Stale(None, chain(&error)),
        Err(error) => Shown::Nobody(chain(&error)),
    }
}

/// The state of a server's certificate reload.
#[derive(Default)]
pub struct Loading {
    /// When the server was last signalled, while the reload is pending.
    signalled_at: Option<Instant>,
}

impl Loading {
    /// Signals the server to reload if it presents a stale certificate.
    pub async fn go_on(&mut self, shown: Shown, host: &dyn Host) -> Result<(), String> {
        match shown {
            Shown::Fresh(_) => {
                self.signalled_at = None;
                Ok(())
            }
            Shown::Nobody(why) => Err(why),
            Shown::Stale(_, why) => {
                if self
                    .signalled_at
                    .is_none_or(|signalled_at| signalled_at.elapsed() >= RESIGNAL_INTERVAL)
                {
                    self.signalled_at = Some(Instant::now());
                    host.reload().await.map_err(|error| error.to_string())?;
                }
                Err(why)
            }
        }
    }
}
