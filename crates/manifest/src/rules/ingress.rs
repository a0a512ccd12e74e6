//! Validation rules for `spec.ingress`.

use vaultyard_model::cluster::{FrontTls, ObjectName, RouteKind};
use vaultyard_model::layout::is_loopback_port;

use super::{Rule, Rules};
use crate::cluster;
use crate::document::Ingress;
use crate::finding::Problem;
use crate::node::{Node, field};

const LISTEN: &str = "spec.ingress.listenAddress";
const ADVERTISE: &str = "spec.ingress.advertiseAddress";
const CLASS: &str = "spec.ingress.className";
const GATEWAY_API: &str = "spec.ingress.gatewayApi";
const TLS: &str = "spec.ingress.tls";
const GCE: &str = "spec.ingress.gce";
const ANNOTATIONS: &str = "spec.ingress.annotations";
const PRE_SHARED: &str = "spec.ingress.tls.preSharedCertificates";
const PASSTHROUGH: &str = "spec.ingress.tls.passthrough";
const PROXY_PROTOCOL: &str = "spec.ingress.proxy.proxyProtocol";

impl Rules<'_, '_> {
    pub(super) fn ingress(&mut self, ingress: &Ingress) {
        self.proxy_protocol(ingress);
        self.exposure(ingress);
        ingress.service.iter().for_each(|service| self.service(service));
        self.annotations();
        if ingress.class_name.is_some() && ingress.gateway_api.is_some() {
            let hint = "keep one of them";
            return self.broken(Rule::TwoFronts, &[CLASS, GATEWAY_API], hint);
        }
        // Invalid names have already been reported.
        let Ok(way) = cluster::way(ingress) else { return };
        let Ok(tls) = cluster::front_tls(&ingress.tls) else { return };
        let Some(way) = way else { return self.nothing_in_front() };
        if matches!(&tls, FrontTls::PreShared(names) if names.is_empty()) {
            let hint = "add one, or remove the field";
            self.broken(Rule::NoCertificates, &[PRE_SHARED], hint);
        }
        match &way {
            RouteKind::SharedGateway { .. } => self.check_gateway(ingress, &tls),
            RouteKind::Ingress { class } | RouteKind::Gateway { class } if way.is_of_google() => {
                self.check_google_ingress(ingress, &way, class.as_str(), &tls);
            }
            RouteKind::Ingress { class } | RouteKind::Gateway { class } => {
                self.not_of_google(ingress, class.as_str(), &tls);
            }
        }
        if matches!((&way, &tls), (RouteKind::Ingress { .. }, FrontTls::Passthrough)) {
            let hint = "use gatewayApi, or no Ingress: the proxies' Service passes TLS through";
            self.broken(Rule::PassthroughOfIngress, &[PASSTHROUGH, CLASS], hint);
        }
    }

    fn exposure(&mut self, ingress: &Ingress) {
        let is_advertised = ingress.advertise_address.is_some();
        match ingress.listen_address.as_ref().map(|it| it.value()) {
            None if is_advertised => {
                let hint = "set it to an address of this machine";
                self.broken(Rule::AdvertisedButClosed, &[ADVERTISE, LISTEN], hint);
            }
            Some(Ok(listen)) if listen.ip().is_unspecified() => {
                if is_loopback_port(listen.port()) {
                    let hint =
                        "use one address of this machine, or another port, such as 0.0.0.0:8443";
                    self.broken(Rule::LoopbackPort { port: listen.port() }, &[LISTEN], hint);
                } else if !is_advertised {
                    let hint = "set it to the IP address that clients connect to";
                    self.broken(Rule::NothingToAdvertise, &[LISTEN, ADVERTISE], hint);
                }
            }
            _ => {}
        }
    }

    fn proxy_protocol(&mut self, ingress: &Ingress) {
        if ingress.proxy.proxy_protocol && ingress.proxy.trusted_proxies.is_empty() {
            let involved = [PROXY_PROTOCOL, "spec.ingress.proxy.trustedProxies"];
            let hint = "list the networks of your load balancers or proxies";
            self.broken(Rule::NobodyTrusted, &involved, hint);
        }
        // Each cloud has its own annotation, such as `aws-load-balancer-proxy-protocol` or `uses-proxyprotocol`.
        let is_sent = ingress.service.iter().flat_map(|it| &it.annotations).any(|(key, value)| {
            key.replace('-', "").ends_with("proxyprotocol")
                && ["*", "true"].contains(&value.as_str())
        });
        if is_sent && !ingress.proxy.proxy_protocol {
            let involved = ["spec.ingress.service.annotations", PROXY_PROTOCOL];
            let hint = "set proxyProtocol and trustedProxies in spec.ingress.proxy, or remove the annotation";
            self.broken(Rule::UnexpectedProxyProtocol, &involved, hint);
        }
    }

    /// Rejects Ingress and Gateway settings when neither is declared.
    fn nothing_in_front(&mut self) {
        for (path, field) in [(TLS, "tls"), (GCE, "gce"), (ANNOTATIONS, "annotations")] {
            if self.root.at_path(path).is_some() {
                let hint = "add className or gatewayApi, or remove the field";
                self.broken(Rule::NothingInFront { field }, &[path, CLASS, GATEWAY_API], hint);
            }
        }
    }

    fn check_google_ingress(
        &mut self,
        ingress: &Ingress,
        way: &RouteKind,
        class: &str,
        tls: &FrontTls,
    ) {
        let class = || class.to_owned();
        if ingress.proxy.proxy_protocol {
            let rule = Rule::NotAtGoogle { field: "proxyProtocol", class: class() };
            let hint = "remove it: the client address is sent in X-Forwarded-For";
            self.broken(rule, &[PROXY_PROTOCOL, CLASS, GATEWAY_API], hint);
        }
        // (<https://docs.cloud.google.com/kubernetes-engine/docs/how-to/deploy-tls-passthrough-gateway>)
        if *tls == FrontTls::Passthrough && way.is_global() {
            let rule = Rule::NotAtGoogle { field: "tls.passthrough", class: class() };
            let hint = "use a regional class (gke-l7-regional-external-managed, gke-l7-rilb), or remove it: \
                        Google's global load balancers terminate TLS";
            self.broken(rule, &[PASSTHROUGH, CLASS, GATEWAY_API], hint);
        }
        self.policy_of_nothing(ingress, tls);
        if matches!(way, RouteKind::Ingress { .. }) && !way.is_global() {
            let gce = ingress.gce.as_ref();
            // GKE's Ingress controller rejects a security policy on any backend that is not global.
            for (given, path, field, hint) in [
                (
                    gce.is_some_and(|gce| gce.ssl_policy.is_some()),
                    "spec.ingress.gce.sslPolicy",
                    "gce.sslPolicy",
                    "use gatewayApi with an internal gke-l7 class",
                ),
                (
                    gce.is_some_and(|gce| gce.security_policy.is_some()),
                    "spec.ingress.gce.securityPolicy",
                    "gce.securityPolicy",
                    "remove it: only an external Ingress supports it",
                ),
            ] {
                if given {
                    let rule = Rule::NotAtGoogle { field, class: class() };
                    self.broken(rule, &[path, CLASS], hint);
                }
            }
        }
    }

    fn not_of_google(&mut self, ingress: &Ingress, class: &str, tls: &FrontTls) {
        let hint = "remove it, or use gce, gce-internal or a gke-l7-* Gateway class";
        if ingress.gce.is_some() {
            let rule = Rule::NotOfGoogle { field: "gce", class: class.to_owned() };
            self.broken(rule, &[GCE, CLASS, GATEWAY_API], hint);
        }
        if matches!(tls, FrontTls::PreShared(_)) {
            let field = "tls.preSharedCertificates";
            let rule = Rule::NotOfGoogle { field, class: class.to_owned() };
            self.broken(rule, &[PRE_SHARED, CLASS, GATEWAY_API], hint);
        }
    }

    /// Rejects settings that belong to a Gateway that Vaultyard does not manage.
    fn check_gateway(&mut self, ingress: &Ingress, tls: &FrontTls) {
        let gce = ingress.gce.as_ref();
        let certificate = matches!(tls, FrontTls::Secret(_) | FrontTls::PreShared(_));
        for (given, path, field) in [
            (certificate, TLS, "tls"),
            (self.root.at_path(ANNOTATIONS).is_some(), ANNOTATIONS, "annotations"),
            (
                gce.is_some_and(|gce| gce.static_ip_name.is_some()),
                "spec.ingress.gce.staticIpName",
                "gce.staticIpName",
            ),
            (
                gce.is_some_and(|gce| gce.ssl_policy.is_some()),
                "spec.ingress.gce.sslPolicy",
                "gce.sslPolicy",
            ),
        ] {
            if given {
                let hint = "remove it and set it on the Gateway";
                self.broken(Rule::OfTheGateway { field }, &[path, GATEWAY_API], hint);
            }
        }
    }

    /// Rejects an SSL policy with TLS passthrough, where the load balancer does not terminate TLS.
    fn policy_of_nothing(&mut self, ingress: &Ingress, tls: &FrontTls) {
        let given = ingress.gce.as_ref().is_some_and(|gce| gce.ssl_policy.is_some());
        if given && *tls == FrontTls::Passthrough {
            let rule =
                Rule::NotAtGoogle { field: "gce.sslPolicy", class: "tls.passthrough".to_owned() };
            let hint = "remove it: Vaultyard's proxy terminates TLS";
            self.broken(rule, &["spec.ingress.gce.sslPolicy", PASSTHROUGH], hint);
        }
    }

    fn annotations(&mut self) {
        let entries = self.root.at_path(ANNOTATIONS).and_then(Node::entries).unwrap_or_default();
        for entry in entries.iter().filter(|entry| entry.key == "kubernetes.io/ingress.class") {
            let path = field(ANNOTATIONS, &entry.key);
            let finding = self.report.add(entry.at, &path, Problem::SetByVaultyard);
            finding.found = Some(entry.key.clone());
            finding.hint = Some("use spec.ingress.className".to_owned());
        }
        self.annotations_at(ANNOTATIONS);
    }

    /// Rejects annotation keys that the API server would refuse.
    pub(super) fn annotations_at(&mut self, path: &str) {
        let entries = self.root.at_path(path).and_then(Node::entries).unwrap_or_default();
        for entry in entries.iter().filter(|entry| !is_key(&entry.key)) {
            let rule = Rule::NotAKey { name: entry.key.clone() };
            let finding = self.report.add(entry.at, &field(path, &entry.key), rule.into());
            finding.hint = Some(KEY_HINT.to_owned());
        }
    }
}

/// The hint for an invalid annotation or label key.
pub(super) const KEY_HINT: &str = "write it as NAME or DOMAIN/NAME";

/// Returns whether the text is a valid annotation or label key: at most 63 letters, digits, `-`, `_` and `.`, with an
/// optional `DOMAIN/` prefix.
pub(super) fn is_key(text: &str) -> bool {
    let (domain, name) = match text.split_once('/') {
        Some((domain, name)) => (Some(domain), name),
        None => (None, text),
    };
    let domain_is_right = |domain| ObjectName::new(domain).is_some();
    domain.is_none_or(domain_is_right) && !name.is_empty() && is_label(name)
}

/// Returns whether the text is a valid label value.
pub(super) fn is_label(text: &str) -> bool {
    let inner = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    let end = |c: char| c.is_ascii_alphanumeric();
    text.is_empty()
        || (text.len() <= 63
            && text.chars().all(inner)
            && text.starts_with(end)
            && text.ends_with(end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_those_that_kubernetes_takes() {
        for right in ["a", "a_b.C-1", "nginx.ingress.kubernetes.io/proxy-body-size"] {
            assert!(is_key(right), "{right}");
        }
        for wrong in ["", "/a", "a/", "a/b/c", "-a", "a b", "A.example/x", &"a".repeat(64)] {
            assert!(!is_key(wrong), "{wrong}");
        }
    }
}
