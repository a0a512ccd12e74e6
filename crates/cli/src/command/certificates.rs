//! `vaultyard certificates`

pub(super) mod csr;
mod kubernetes;
pub(super) mod renew;
pub(super) mod rotation;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use jiff::Timestamp;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use vaultyard_api::ListedCertificate;
use vaultyard_certificates::{Certificate, handshake, tls};
use vaultyard_daemon as local;
use vaultyard_daemon::state::LocalState;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::reconcilers::public_certificate::is_shown;
use vaultyard_runtime::system::{self, SystemClock};

use crate::arguments::{Common, Output};
use crate::output;

pub(super) use kubernetes::run as on_kubernetes;

/// The timeout for a TLS handshake with a server.
const DEADLINE: Duration = Duration::from_secs(2);

/// The holder name of the publicly trusted certificate.
const PUBLIC: &str = "public";

/// The path of a certificate and the address that serves it.
struct CertificateFile {
    holder: String,
    file: PathBuf,
    address: Option<SocketAddr>,
}

pub(super) async fn run(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let rows = rows(&known).await?;
    output::print(arguments.output, &rows, |rows| show(rows))?;
    Ok(ExitCode::SUCCESS)
}

/// Lists all certificates of a local cluster.
async fn rows(known: &LocalState) -> Result<Vec<ListedCertificate>, Failure> {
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
async fn public(known: &LocalState, now: Timestamp) -> Result<Option<ListedCertificate>, Failure> {
    let file = local::public_certificate::folder(known.state.paths()).join("tls.crt");
    let host = &known.document.cluster.dns.host;
    if known.document.cluster.acme().is_none() || !file.exists() {
        return Ok(None);
    }
    let pem = system::read_text(&file)?;
    let certificate = read(&pem)?;
    let served = is_shown(known.layout.proxy, host, &pem, &certificate).await;
    Ok(Some(listed(PUBLIC.to_owned(), certificate, Some(served.map(|()| true)), now)))
}

fn read(pem: &str) -> Result<Certificate, Failure> {
    Certificate::from_pem(pem.as_bytes()).map_err(failed)
}

/// Builds a row of the list. `served` is whether a handshake returned this certificate, or the handshake error.
fn listed(
    holder: String,
    certificate: Certificate,
    served: Option<Result<bool, String>>,
    now: Timestamp,
) -> ListedCertificate {
    ListedCertificate {
        holder,
        subject: certificate.subject,
        issuer: certificate.issuer,
        days_left: certificate.not_after.duration_since(now).as_hours() / 24,
        not_after: certificate.not_after.to_string(),
        sans: certificate.sans.iter().map(ToString::to_string).collect(),
        served: served.as_ref().map(|served| served == &Ok(true)),
        error: served.and_then(Result::err),
        serial: certificate.serial,
    }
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
        file: local::certificates::proxy_folder(paths).join("tls.crt"),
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

fn show(rows: &[ListedCertificate]) -> String {
    let row = |row: &ListedCertificate| {
        let served = match (row.served, &row.error) {
            (None, _) => "-".to_owned(),
            (Some(true), _) => "yes".to_owned(),
            (_, Some(error)) => format!("no: {error}"),
            (Some(false), None) => "no: an older one".to_owned(),
        };
        vec![
            row.holder.clone(),
            // An ACME certificate may have no subject.
            if row.subject.is_empty() { "-".to_owned() } else { row.subject.clone() },
            row.issuer.clone(),
            row.serial.clone(),
            row.days_left.to_string(),
            served,
            row.sans.join(" "),
        ]
    };
    let headings = ["HOLDER", "SUBJECT", "ISSUER", "SERIAL", "DAYS LEFT", "SERVED", "NAMES"];
    output::table(&headings, rows.iter().map(row).collect())
}
