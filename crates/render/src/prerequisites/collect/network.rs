//! The resources of Google's load balancer, and access to Cloud DNS.

use vaultyard_model::cluster::{DnsProvider, FrontTls, GoogleCloudDns, RouteKind};

use super::collector::Collector;
use crate::kubernetes::controllers::CERTIFICATES;
use crate::prerequisites::grant::{Grant, Target};
use crate::prerequisites::resource::{Project, Reach, Resource};

pub(super) fn load_balancer(collector: &mut Collector<'_>) {
    let Some(front) = &collector.cluster.ingress.front else { return };
    if let FrontTls::PreShared(names) = &front.tls {
        let notes = names.iter().map(|name| format!("The certificate {name}, with its key."));
        collector.all.by_hand.extend(notes);
    }
    let Some(google) = &front.google else { return };
    let reach = reach(&front.way);
    collector.all.enable(Project::Gke, "compute");
    if let Some(name) = &google.static_address {
        collector.create("clients", Resource::Address(name.clone(), reach));
    }
    if let Some(name) = &google.ssl_policy {
        collector.create("clients", Resource::SslPolicy(name.clone(), reach));
    }
    if let Some(name) = &google.security_policy {
        let note = format!("Cloud Armor: the security policy {name}, with the rules you want.");
        collector.all.by_hand.insert(note);
    }
    if reach != Reach::Global {
        let note = "A proxy-only subnet in the region, in the network of the nodes.";
        collector.all.by_hand.insert(note.to_owned());
    }
}

fn reach(route: &RouteKind) -> Reach {
    match route {
        route if route.is_global() => Reach::Global,
        RouteKind::Gateway { class } if class.as_str().contains("external") => Reach::Regional,
        // A shared Gateway already has its own address.
        RouteKind::SharedGateway { .. } => Reach::Global,
        RouteKind::Ingress { .. } | RouteKind::Gateway { .. } => Reach::Internal,
    }
}

/// Lets the certificates controller change records. Without the zone's name, it must list the project's zones.
pub(super) fn dns(collector: &mut Collector<'_>) {
    let dns = &collector.cluster.dns;
    let DnsProvider::GoogleCloudDns(GoogleCloudDns { project, zone, .. }) = &dns.provider else {
        return;
    };
    let named = Project::Named(project.to_string());
    let (target, what) = match zone {
        Some(name) => {
            let target = Target::Zone { project: project.clone(), name: name.clone() };
            (target, format!("The managed zone {name}"))
        }
        None => (Target::Project(named.clone()), format!("A managed zone for {}", dns.zone)),
    };
    let grant = Grant::new(&collector.controller(&CERTIFICATES), "dns.admin", &target);
    collector.all.by_hand.insert(format!("{what} in the project {project}."));
    collector.all.enable(named, "dns");
    collector.all.grant(None, grant);
}
