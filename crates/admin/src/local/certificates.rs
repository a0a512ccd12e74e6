//! The certificates of a local cluster.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use vaultyard_api::ListedCertificate;
use vaultyard_certificates::{handshake, tls};
use vaultyard_daemon as daemon;
use vaultyard_daemon::state::LocalState;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::public_certificate::is_shown;
use vaultyard_runtime::system::{self, SystemClock};

use super::Local;
use crate::Result;
use crate::certificates::renewal::require_acme;
use crate::certificates::{CertificateAdmin, Goal, PUBLIC, listed, read};
use crate::guard::perform;

/// The timeout for a TLS handshake with a server.
const DEADLINE: Duration = Duration::from_secs(2);

/// The path of a certificate and the address that serves it.
struct CertificateFile {
    holder: String,
    file: PathBuf,
    address: Option<SocketAddr>,
}

#[async_trait(?Send)]
impl CertificateAdmin for Local {
    async fn list_certificates(&self) -> Result<Vec<ListedCertificate>> {
        rows(&self.known()?).await
    }

    async fn request_renewal(&self, now: Timestamp) -> Result<()> {
        require_acme(&self.known()?.document.cluster)?;
        self.control()?.renew_certificate(now).await
    }

    async fn rotate_ca(&self, goal: Goal, progress: &Progress) -> Result<Option<String>> {
        perform(self, Operation::RotateCa, super::rotation::rotate(self, goal, progress)).await
    }
}

/// Lists all certificates of a local cluster.
pub(super) async fn rows(known: &LocalState) -> Result<Vec<ListedCertificate>> {
    let root = system::read_text(&known.state.paths().pki().join("ca/root.crt"))?;
    let trust = tls::client_config(root.as_bytes(), None, &[]).map_err(failed)?;
    let now = SystemClock.now();
    let mut rows = Vec::new();
    for place in places(known) {
        let certificate = read(&system::read_text(&place.file)?)?;
        let served = match place.address {
            Some(address) => {
                let shown = serial_shown(address, &trust).await;
                Some(shown.map(|serial| serial == certificate.serial))
            }
            None => None,
        };
        rows.push(listed(place.holder, certificate, served, now));
    }
    rows.extend(public(known, now).await?);
    Ok(rows)
}

/// Returns the public certificate for the host name, once the ACME server has issued it.
async fn public(known: &LocalState, now: Timestamp) -> Result<Option<ListedCertificate>> {
    let file = daemon::public_certificate::folder(known.state.paths()).join("tls.crt");
    let host = &known.document.cluster.dns.host;
    if known.document.cluster.acme().is_none() || !file.exists() {
        return Ok(None);
    }
    let pem = system::read_text(&file)?;
    let certificate = read(&pem)?;
    let served = is_shown(known.layout.proxy, host, &pem, &certificate).await;
    Ok(Some(listed(PUBLIC.to_owned(), certificate, Some(served.map(|()| true)), now)))
}

fn places(known: &LocalState) -> Vec<CertificateFile> {
    let paths = known.state.paths();
    let pki = paths.pki();
    let authorities = ["root", "servers", "clients"].map(|name| CertificateFile {
        holder: format!("{name} CA"),
        file: pki.join(format!("ca/{name}.crt")),
        address: None,
    });
    let servers = known.layout.servers.iter().map(|place| CertificateFile {
        holder: place.name.to_string(),
        file: paths.server(&place.name).certificate(),
        address: Some(place.api),
    });
    let proxy = CertificateFile {
        holder: "proxy".to_owned(),
        file: daemon::certificates::proxy_folder(paths).join("tls.crt"),
        address: Some(known.layout.proxy),
    };
    let logins = Identity::ALL.map(|identity| CertificateFile {
        holder: identity.as_str().to_owned(),
        file: identities::folder(&pki, identity).join("tls.crt"),
        address: None,
    });
    authorities.into_iter().chain(servers).chain([proxy]).chain(logins).collect()
}

async fn serial_shown(address: SocketAddr, trust: &ClientConfig) -> Result<String, String> {
    let name = TlsName::from(address.ip());
    let shown = handshake::served(address, name, trust, DEADLINE).await;
    shown.map(|certificate| certificate.serial).map_err(|error| error.to_string())
}
