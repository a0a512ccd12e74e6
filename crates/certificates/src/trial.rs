//! Tests a certificate with an in-memory TLS handshake before it is used.

use std::sync::Arc;

use jiff::Timestamp;
use rustls::server::WebPkiClientVerifier;
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, ClientConnection, Connection, Error, ServerConfig, ServerConnection};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};

use crate::tls::{Pair, provider, root_store};

/// The name of the temporary server used to test a client certificate.
const SERVER: &str = "localhost";
/// The maximum number of round trips. TLS 1.3 needs two before the server accepts the client.
const ROUND_TRIPS: usize = 3;

#[derive(Debug)]
struct At(Timestamp);

impl TimeProvider for At {
    fn current_time(&self) -> Option<UnixTime> {
        self.0.as_duration().try_into().ok().map(UnixTime::since_unix_epoch)
    }
}

/// Tests `pair` as a server certificate, with a client that requests `name` and trusts `roots`.
pub(crate) fn as_server(
    pair: &Pair,
    roots: &[CertificateDer<'static>],
    name: &str,
    now: Timestamp,
) -> Result<(), Error> {
    handshake((pair, roots, name), None, now)
}

/// Tests `pair` as a client certificate, with a server that trusts `authorities`.
pub(crate) fn as_client(
    pair: &Pair,
    authorities: &[CertificateDer<'static>],
    now: Timestamp,
) -> Result<(), Error> {
    let made = rcgen::generate_simple_self_signed([SERVER.to_owned()]).map_err(general)?;
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let server = Pair { chain: vec![made.cert.der().clone()], key };
    handshake((&server, &server.chain, SERVER), Some((pair, authorities)), now)
}

fn handshake(
    (served, roots, name): (&Pair, &[CertificateDer<'static>], &str),
    identity: Option<(&Pair, &[CertificateDer<'static>])>,
    now: Timestamp,
) -> Result<(), Error> {
    let (provider, time) = (Arc::new(provider()), Arc::new(At(now)));
    let client = ClientConfig::builder_with_details(provider.clone(), time.clone())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(root_store(roots)?);
    let server = ServerConfig::builder_with_details(provider.clone(), time)
        .with_safe_default_protocol_versions()?;
    let (client, server) = match identity {
        None => (client.with_no_client_auth(), server.with_no_client_auth()),
        Some((shown, authorities)) => {
            let trusted = Arc::new(root_store(authorities)?);
            let verifier = WebPkiClientVerifier::builder_with_provider(trusted, provider).build();
            let client =
                client.with_client_auth_cert(shown.chain.clone(), shown.key.clone_key())?;
            (client, server.with_client_cert_verifier(verifier.map_err(general)?))
        }
    };
    let server = server.with_single_cert(served.chain.clone(), served.key.clone_key())?;
    let name = ServerName::try_from(name.to_owned()).map_err(general)?;
    let mut client = ClientConnection::new(Arc::new(client), name)?.into();
    let mut server = ServerConnection::new(Arc::new(server))?.into();
    for _ in 0..ROUND_TRIPS {
        deliver(&mut client, &mut server)?;
        deliver(&mut server, &mut client)?;
    }
    match client.is_handshaking() || server.is_handshaking() {
        true => Err(Error::HandshakeNotComplete),
        false => Ok(()),
    }
}

fn deliver(from: &mut Connection, to: &mut Connection) -> Result<(), Error> {
    let mut bytes = Vec::new();
    while from.wants_write() {
        from.write_tls(&mut bytes).map_err(general)?;
    }
    let mut rest = bytes.as_slice();
    while !rest.is_empty() {
        to.read_tls(&mut rest).map_err(general)?;
        to.process_new_packets()?;
    }
    Ok(())
}

/// Describes why a server certificate for these names was rejected.
pub(crate) fn explain(error: &Error, names: &[String]) -> String {
    let error = error.to_string();
    // rustls has no variant for the first, and prints all its algorithm ids for the second.
    if error.contains("NameConstraintViolation") {
        format!("the name constraints of the CA must permit all of {}", names.join(", "))
    } else if error.contains("UnsupportedSignatureAlgorithm") {
        "the CA's chain uses a signature algorithm that TLS clients reject, such as SHA-1"
            .to_owned()
    } else {
        error
    }
}

fn general(error: impl ToString) -> Error {
    Error::General(error.to_string())
}
