//! Traefik, as the test cluster's ingress controller for the class `traefik`.

use std::net::Ipv4Addr;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use vaultyard_testkit::parts;

use super::Kube;
use super::cloud::bridge_address;

/// The kinds that Traefik lists at startup, although Vaultyard creates none of them.
const OTHER_KINDS: [&str; 9] = [
    "IngressRoute",
    "IngressRouteTCP",
    "IngressRouteUDP",
    "Middleware",
    "MiddlewareTCP",
    "ServersTransportTCP",
    "TLSOption",
    "TLSStore",
    "TraefikService",
];

/// A running Traefik, which stops when dropped. Only one test can use it at a time.
#[derive(Debug)]
pub struct Traefik {
    /// The address of its ports 80 and 443.
    pub address: Ipv4Addr,
    process: Child,
}

impl Traefik {
    /// Installs its CRDs and its IngressClass with the `kubectl` of `kube`, and starts it.
    ///
    /// # Panics
    /// If Traefik is missing.
    #[must_use]
    pub fn start(kube: &Kube) -> Self {
        kube.define_all_kinds();
        let class = json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": {"name": "traefik"},
            "spec": {"controller": "traefik.io/ingress-controller"},
        });
        let items: Vec<_> = OTHER_KINDS.into_iter().map(definition).chain([class]).collect();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        let _ = kube.kubectl(&["apply", "-f", &kube.write("traefik.json", &list.to_string())]);

        let address = bridge_address(210);
        let program = parts::path("traefik", "traefik/traefik");
        let mut traefik = Command::new(program);
        traefik.args(["--global.checknewversion=false", "--global.sendanonymoususage=false"]);
        traefik.arg(format!("--entrypoints.web.address={address}:80"));
        traefik.arg(format!("--entrypoints.websecure.address={address}:443"));
        traefik.arg(format!("--providers.kubernetesingress.ingressendpoint.ip={address}"));
        traefik.arg("--providers.kubernetescrd").stdin(Stdio::null()).stdout(Stdio::null());
        let process = traefik.spawn().unwrap();
        Self { address, process }
    }
}

impl Drop for Traefik {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Returns a CRD without fields.
fn definition(kind: &str) -> Value {
    let plural = format!("{}s", kind.to_lowercase());
    let version = json!({"name": "v1alpha1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.traefik.io")},
        "spec": {"group": "traefik.io", "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": [version]},
    })
}
