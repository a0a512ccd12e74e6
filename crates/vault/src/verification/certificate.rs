//! Checks the certificate that the cluster presents to clients.

use std::io;
use std::time::Duration;

use jiff::Timestamp;
use rustls::CertificateError;
use rustls::client::danger::ServerCertVerifier;
use rustls_pki_types::{CertificateDer, UnixTime};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use super::compared::Came;
use super::limit::Limit;
use super::reason::{Distrust, Reason};
use super::target::{Target, unix};

/// Why there is no TLS connection.
enum NoHandshake {
    /// The certificate is not trusted, or TLS cannot be set up. A retry would not help.
    For(Reason),
    /// The connection failed or was interrupted.
    Broken(Came),
}

/// Checks that the certificate is valid for the cluster's name, now and for `valid_for`.
///
/// The whole chain is validated at the later time too, because the leaf depends on its issuers.
pub(super) async fn holds(
    of: &Target,
    now: Timestamp,
    valid_for: Duration,
    limit: Limit,
) -> Result<(), Reason> {
    let chain = loop {
        let came = match timeout(limit.left(), shake_hands(of, now)).await {
            Ok(Ok(chain)) => break chain,
            Ok(Err(NoHandshake::For(reason))) => return Err(reason),
            Ok(Err(NoHandshake::Broken(came))) => came,
            Err(_) => Came::NoAnswer("the handshake timed out".to_owned()),
        };
        if !limit.allows_another_try().await {
            let (address, within) = (of.address.clone(), limit.within);
            return Err(Reason::NoHandshake { address, came, within, took: limit.took() });
        }
    };
    let wanted = now.checked_add(valid_for).unwrap_or(Timestamp::MAX);
    let [leaf, above @ ..] = &*chain else {
        return Err(distrusted(of, Distrust::Other("it is missing".to_owned())));
    };
    let verifier = of.verifier().map_err(|wrong| Reason::Tls(wrong.to_string()))?;
    match verifier.verify_server_cert(leaf, above, &of.name, &[], unix(wanted)) {
        Ok(_) => Ok(()),
        Err(error) => Err(distrusted(
            of,
            match distrust(of, &error) {
                Distrust::Ended(ends) => Distrust::EndsSoon { ends, wanted },
                other => other,
            },
        )),
    }
}

/// Fails if a handshake presents an untrusted certificate. Ignores connection errors.
pub(super) async fn is_believed(of: &Target, now: Timestamp, limit: Limit) -> Result<(), Reason> {
    match timeout(limit.left(), shake_hands(of, now)).await {
        Ok(Err(NoHandshake::For(reason))) => Err(reason),
        _ => Ok(()),
    }
}

async fn shake_hands(
    of: &Target,
    now: Timestamp,
) -> Result<Vec<CertificateDer<'static>>, NoHandshake> {
    let tls = of.tls(None, now);
    let tls = tls.map_err(|wrong| NoHandshake::For(Reason::Tls(wrong.to_string())))?;
    let connected = TcpStream::connect(of.address.to_string()).await;
    let connected =
        connected.map_err(|error| NoHandshake::Broken(Came::NoConnection(error.to_string())))?;
    let shaken = TlsConnector::from(tls).connect(of.name.clone(), connected).await;
    let mut stream = shaken.map_err(|error| match certificate_error(&error) {
        Some(error) => NoHandshake::For(distrusted(of, distrust(of, error))),
        None => NoHandshake::Broken(Came::NoAnswer(format!("TLS: {error}"))),
    })?;
    let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
    let chain = chain.iter().map(|certificate| certificate.clone().into_owned()).collect();
    // Close cleanly so that the server does not log a broken connection. The result does not matter.
    let _ = stream.shutdown().await;
    Ok(chain)
}

/// Returns the rustls error if the handshake failed because of the server's certificate.
fn certificate_error(error: &io::Error) -> Option<&rustls::Error> {
    let error = error.get_ref()?.downcast_ref::<rustls::Error>()?;
    matches!(error, rustls::Error::InvalidCertificate(_)).then_some(error)
}

fn distrusted(of: &Target, distrust: Distrust) -> Reason {
    Reason::Certificate { address: of.address.clone(), distrust }
}

fn distrust(of: &Target, error: &rustls::Error) -> Distrust {
    let rustls::Error::InvalidCertificate(wrong) = error else {
        return Distrust::Other(error.to_string());
    };
    match wrong {
        CertificateError::ExpiredContext { not_after, .. } => Distrust::Ended(moment(*not_after)),
        CertificateError::NotValidYetContext { not_before, .. } => {
            Distrust::NotYet(moment(*not_before))
        }
        CertificateError::NotValidForNameContext { presented, .. } => Distrust::OtherName {
            name: of.name.to_str().into_owned(),
            presented: presented.iter().map(|name| bare(name)).collect(),
        },
        CertificateError::UnknownIssuer => Distrust::Stranger,
        other => Distrust::Other(other.to_string()),
    }
}

/// Extracts the name from rustls's notation, such as `DnsName("vault.example")`.
fn bare(name: &str) -> String {
    let name = name.split_once('(').map_or(name, |(_, name)| name.trim_end_matches(')'));
    name.trim_matches('"').to_owned()
}

fn moment(time: UnixTime) -> Timestamp {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX)
}
