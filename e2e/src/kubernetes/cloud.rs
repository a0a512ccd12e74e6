//! Stand-ins for a Google Cloud project and Let's Encrypt. Each listens on the port of the real service, so a cluster's
//! NetworkPolicies need no additional rule.

use std::net::{Ipv4Addr, SocketAddr};
use std::process::Command;

use vaultyard_emulators::bind::Bind;
use vaultyard_emulators::google::Storage;
use vaultyard_emulators::google_dns::FakeCloudDns;
use vaultyard_emulators::google_iam::IamGateway;
use vaultyard_emulators::google_kms::FakeKms;
use vaultyard_emulators::pebble::Pebble;

use super::{BRIDGE, More};
use crate::home::Said;
use crate::journal::runtime;

/// The services, which stop when this is dropped. Only one test can use them at a time.
pub struct Cloud {
    /// The authoritative server of `example.test`, whose managed zone is `everybody`.
    pub name_server: Ipv4Addr,
    /// The ACME server.
    pub pebble: Pebble,
    /// The only way to the Google services.
    pub iam: IamGateway,
    _services: (Storage, FakeKms, FakeCloudDns),
}

/// Adds an address to the test cluster's bridge, and returns it.
pub(super) fn bridge_address(last: u8) -> Ipv4Addr {
    let [a, b, c, _] = BRIDGE.octets();
    let address = Ipv4Addr::new(a, b, c, last);
    let words = ["addr", "replace", &format!("{address}/24"), "dev", "bridge"];
    let _ = Said::from_command(Command::new("ip").args(words)).done();
    address
}

/// Identifies a pod by its address, as Workload Identity does. The user is one of the deliverers.
fn identity(client: std::net::IpAddr) -> String {
    if !client.to_string().starts_with("10.244.") {
        return "var.deliverers".to_owned();
    }
    let template =
        "jsonpath=/ns/{.items[0].metadata.namespace}/sa/{.items[0].spec.serviceAccountName}";
    let selector = format!("--field-selector=status.podIP={client}");
    crate::wait("the pod has reported its address", std::time::Duration::from_secs(60), || {
        let output = Said::from_command(
            Command::new("kubectl").args(["get", "pods", "-A", &selector, "-o", template]),
        );
        (output.code == Some(0)).then_some(output.stdout)
    })
}

impl Cloud {
    /// Starts a project with these buckets and KMS keys. No caller has a role yet.
    ///
    /// # Panics
    /// If a service cannot be started.
    #[must_use]
    pub fn start(project: &str, buckets: &[&str], keys: &[&str]) -> Self {
        let https = |last| SocketAddr::from((bridge_address(last), 443));
        let name_server = bridge_address(200);
        runtime().block_on(async {
            let bind = Bind::start_at((name_server, 53).into(), "example.test").await;
            let pebble = Pebble::start(BRIDGE.into(), bind.address).await;
            let dns = FakeCloudDns::start_at(https(201), project, Some(bind)).await;
            let storage = Storage::start_at(https(202), buckets).await;
            let kms = FakeKms::start_at(https(203), keys).await;
            let upstreams = [&storage.url, kms.url(), dns.url()].map(str::to_owned);
            let iam = IamGateway::start(https(204), upstreams, identity).await;
            Self { name_server, pebble, iam, _services: (storage, kms, dns) }
        })
    }

    /// Returns the environment variables that point clients at the services.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let url = self.iam.service.url.as_str();
        let all = [
            ("GCE_METADATA_HOST", url.trim_start_matches("http://")),
            ("STORAGE_EMULATOR_HOST", url),
            ("CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS", url),
            ("CLOUDSDK_API_ENDPOINT_OVERRIDES_DNS", url),
        ];
        all.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    /// Returns what Vaultyard's image needs in order to use the services and to trust the ACME server.
    ///
    /// # Panics
    /// If the ACME server's CA cannot be read.
    #[must_use]
    pub fn for_image(&self) -> More {
        let mut environment = self.environment();
        environment.push(("SSL_CERT_FILE".to_owned(), "/acme.pem".to_owned()));
        let authority = std::fs::read_to_string(self.pebble.authority_file()).unwrap();
        More { environment, files: vec![("acme.pem".to_owned(), authority)] }
    }
}
