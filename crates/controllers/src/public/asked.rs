//! Reads the DNS records that another application's object requests, like the `source` package of external-dns. Pure.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_dns::plan::Wanted;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::SourceKind;
use vaultyard_model::duration;
use vaultyard_model::port::zone::{RecordKind, RecordName};

use super::addresses;

/// The annotation prefixes, in order of precedence. external-dns read the second one up to 0.21.
const PREFIXES: [&str; 2] = ["external-dns.kubernetes.io/", "external-dns.alpha.kubernetes.io/"];
/// The value of the `controller` annotation that selects this controller.
const CONTROLLER: &str = "dns-controller";

/// The host names that an object requests, and their targets. Nothing else is stored, as there may be thousands.
#[derive(Debug)]
pub(super) struct Asked {
    names: Vec<RecordName>,
    targets: Targets,
    ttl: Option<u32>,
    resource: String,
}

/// The targets of DNS records.
#[derive(Debug)]
enum Targets {
    /// These addresses or host names.
    Known(Vec<String>),
    /// The addresses of these Gateways.
    Through(Vec<Key>),
}

/// The namespace and name of an object.
pub(super) type Key = (String, String);

impl Asked {
    /// Returns the records, using `gateway` to look up Gateway addresses. If the object has no address yet, its records
    /// have no value and are neither created nor deleted.
    pub(super) fn records<'a>(&self, gateway: &dyn Fn(&Key) -> &'a [String]) -> Vec<Wanted> {
        let through: Vec<String>;
        let targets = match &self.targets {
            Targets::Known(targets) => targets,
            Targets::Through(gateways) => {
                through = gateways.iter().flat_map(gateway).cloned().collect();
                &through
            }
        };
        let mut all = Vec::new();
        for name in &self.names {
            let mut records = addresses::records_for_targets(targets, name, &self.resource);
            if records.is_empty() {
                let (kind, values) = (RecordKind::A, BTreeSet::new());
                let (name, resource) = (name.clone(), self.resource.clone());
                records.push(Wanted { name, kind, ttl: None, values, resource });
            }
            all.extend(records.into_iter().map(|one| Wanted { ttl: self.ttl, ..one }));
        }
        all
    }
}

/// Returns the host names that an object requests within this zone.
pub(super) fn read(kind: SourceKind, object: &Value, zone: &DnsName) -> Vec<Asked> {
    if annotation(object, "controller").is_some_and(|who| who != CONTROLLER) {
        return Vec::new();
    }
    let targets = match annotation(object, "target") {
        Some(listed) => Targets::Known(list(listed)),
        None => targets(kind, object),
    };
    let mut all = vec![(names(kind, object), targets)];
    if kind == SourceKind::Service {
        let internal = annotation(object, "internal-hostname").map(list).unwrap_or_default();
        let own = addresses::texts(&object["spec"]["clusterIPs"], &[]);
        all.push((internal, Targets::Known(own)));
    }
    let title = match kind {
        SourceKind::Ingress => "ingress",
        SourceKind::Service => "service",
        SourceKind::HttpRoute => "httproute",
    };
    let (namespace, name) = key(object);
    let ttl = annotation(object, "ttl").and_then(seconds);
    let zone = RecordName::from_host(zone);
    let asked = all.into_iter().map(|(names, targets)| {
        let names: BTreeSet<_> =
            names.iter().filter_map(|name| RecordName::new(name).ok()).collect();
        let names = names.into_iter().filter(|name| name.is_in(&zone)).collect();
        Asked { names, targets, ttl, resource: format!("{title}/{namespace}/{name}") }
    });
    asked.filter(|asked| !asked.names.is_empty()).collect()
}

/// Returns an object's namespace and name.
pub(super) fn key(object: &Value) -> Key {
    let part = |name: &str| object["metadata"][name].as_str().unwrap_or_default().to_owned();
    (part("namespace"), part("name"))
}

/// Returns the value of an annotation. The newer prefix takes precedence.
fn annotation<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    let all = &object["metadata"]["annotations"];
    let found = PREFIXES.map(|prefix| all[format!("{prefix}{key}")].as_str());
    if let [Some(newer), Some(older)] = found
        && newer != older
    {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        tracing::warn!(
            "{name}: the annotation {key} differs between its two prefixes: using {newer}, not {older}"
        );
    }
    found.into_iter().flatten().next()
}

fn list(text: &str) -> Vec<String> {
    let parts = text.split(',').map(|part| part.trim().trim_end_matches('.'));
    parts.filter(|part| !part.is_empty()).map(str::to_owned).collect()
}

fn names(kind: SourceKind, object: &Value) -> Vec<String> {
    let spec = &object["spec"];
    let annotated = annotation(object, "hostname").map(list).unwrap_or_default();
    let defined = match kind {
        SourceKind::Service => Vec::new(),
        SourceKind::HttpRoute => addresses::texts(&spec["hostnames"], &[]),
        SourceKind::Ingress => {
            let tls = spec["tls"].as_array().into_iter().flatten();
            let tls = tls.flat_map(|tls| addresses::texts(&tls["hosts"], &[]));
            addresses::texts(&spec["rules"], &["host"]).into_iter().chain(tls).collect()
        }
    };
    match annotation(object, "ingress-hostname-source").filter(|_| kind == SourceKind::Ingress) {
        Some("annotation-only") => annotated,
        Some("defined-hosts-only") => defined,
        _ => defined.into_iter().chain(annotated).collect(),
    }
}

fn targets(kind: SourceKind, object: &Value) -> Targets {
    let (spec, metadata) = (&object["spec"], &object["metadata"]);
    let balancer =
        || addresses::texts(&object["status"]["loadBalancer"]["ingress"], &["ip", "hostname"]);
    Targets::Known(match kind {
        SourceKind::Ingress => balancer(),
        SourceKind::HttpRoute => {
            let parents = spec["parentRefs"].as_array().into_iter().flatten();
            let own = metadata["namespace"].as_str().unwrap_or_default();
            let gateways = parents.map(|parent| {
                let namespace = parent["namespace"].as_str().unwrap_or(own);
                (namespace.to_owned(), parent["name"].as_str().unwrap_or_default().to_owned())
            });
            return Targets::Through(gateways.collect());
        }
        SourceKind::Service => match spec["type"].as_str() {
            Some("LoadBalancer") => {
                let external = addresses::texts(&spec["externalIPs"], &[]);
                if external.is_empty() { balancer() } else { external }
            }
            Some("ExternalName") => list(spec["externalName"].as_str().unwrap_or_default()),
            _ => Vec::new(),
        },
    })
}

/// Parses seconds or a Go duration: `300`, `5m`, `1h30m`.
fn seconds(text: &str) -> Option<u32> {
    let written = || u32::try_from(duration::parse(text).ok()?.as_secs()).ok();
    text.parse().ok().or_else(written).filter(|seconds| *seconds > 0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn asked(kind: SourceKind, object: &Value) -> Vec<String> {
        let edge = ["192.0.2.9".to_owned()];
        let gateway = |(namespace, name): &Key| {
            if (&**namespace, &**name) == ("shop", "edge") { &edge[..] } else { &[] }
        };
        let zone = DnsName::new("example.com").unwrap();
        let show = |it: Wanted| {
            let values: Vec<_> = it.values.into_iter().collect();
            format!("{} {} {} {:?} {}", it.name, it.kind, values.join("+"), it.ttl, it.resource)
        };
        let asked = read(kind, object, &zone);
        asked.iter().flat_map(|it| it.records(&gateway)).map(show).collect()
    }

    #[test]
    fn an_ingress_requests_records_that_point_its_hosts_to_its_load_balancer() {
        let mut ingress = json!({
            "metadata": {"namespace": "shop", "name": "web", "annotations": {
                "external-dns.alpha.kubernetes.io/hostname": "more.example.com, other.org",
                "external-dns.kubernetes.io/ttl": "1m30s"}},
            "spec": {"rules": [{"host": "www.example.com"}, {}], "tls": [{"hosts": ["www.example.com"]}]},
            "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}, {"ip": "2001:db8::1"}]}},
        });
        assert_eq!(
            asked(SourceKind::Ingress, &ingress),
            [
                "more.example.com A 192.0.2.1 Some(90) ingress/shop/web",
                "more.example.com AAAA 2001:db8::1 Some(90) ingress/shop/web",
                "www.example.com A 192.0.2.1 Some(90) ingress/shop/web",
                "www.example.com AAAA 2001:db8::1 Some(90) ingress/shop/web",
            ]
        );
        // An empty status neither adds nor removes records.
        ingress["status"] = json!({});
        assert_eq!(
            asked(SourceKind::Ingress, &ingress)[0],
            "more.example.com A  Some(90) ingress/shop/web"
        );
        ingress["metadata"]["annotations"]["external-dns.kubernetes.io/controller"] =
            "another".into();
        assert!(asked(SourceKind::Ingress, &ingress).is_empty());
    }

    #[test]
    fn the_newer_annotation_prefix_takes_precedence() {
        let service = json!({
            "metadata": {"namespace": "shop", "name": "db", "annotations": {
                "external-dns.alpha.kubernetes.io/hostname": "old.example.com",
                "external-dns.kubernetes.io/hostname": "new.example.com",
                "external-dns.kubernetes.io/internal-hostname": "inside.example.com"}},
            "spec": {"type": "ExternalName", "externalName": "db.example.net.", "clusterIPs": ["10.96.0.4"]},
        });
        assert_eq!(
            asked(SourceKind::Service, &service),
            [
                "new.example.com CNAME db.example.net None service/shop/db",
                "inside.example.com A 10.96.0.4 None service/shop/db",
            ]
        );
    }

    #[test]
    fn a_route_resolves_to_its_gateway() {
        let route = json!({
            "metadata": {"namespace": "shop", "name": "api"},
            "spec": {"hostnames": ["*.api.example.com"], "parentRefs": [{"name": "edge"}]},
        });
        assert_eq!(
            asked(SourceKind::HttpRoute, &route),
            ["*.api.example.com A 192.0.2.9 None httproute/shop/api"]
        );
    }
}
