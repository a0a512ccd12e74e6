//! Converts `spec.ingress` and `spec.monitoring` to the model.

use vaultyard_model::cluster::{
    self, Collector, Exposure, Front, GoogleLoadBalancer, GoogleName, Guarded, Network, RouteKind,
};

use super::{optional, values};
use crate::document::{
    FrontTls, Gce, Ingress, Monitoring, Proxy, Service, ServiceType, SharedGateway, TrafficPolicy,
};
use crate::scalar::Misread;

pub(super) fn ingress(ingress: &Ingress) -> Result<cluster::Ingress, Misread> {
    let proxy: &Proxy = &ingress.proxy;
    let advertised = optional(&ingress.advertise_address)?;
    Ok(cluster::Ingress {
        exposure: optional(&ingress.listen_address)?
            .map(|listen| Exposure { listen, advertised: advertised.unwrap_or(listen.ip()) }),
        proxy: cluster::Proxy {
            max_in_flight: proxy.max_in_flight,
            hold: proxy.hold.value()?,
            max_held: proxy.max_held,
            max_held_bytes: proxy.max_held_bytes.value()?.0,
            trusted_proxies: values::<Network>(&proxy.trusted_proxies)?,
            proxy_protocol: proxy.proxy_protocol,
            open: values::<Guarded>(&proxy.open)?,
        },
        service: ingress.service.as_ref().map(service).transpose()?.unwrap_or_default(),
        front: way(ingress)?.map(|way| front(ingress, way)).transpose()?,
    })
}

/// Converts the proxies' Service.
pub(crate) fn service(service: &Service) -> Result<cluster::Service, Misread> {
    Ok(cluster::Service {
        kind: match service.kind {
            ServiceType::ClusterIp => cluster::ServiceType::ClusterIp,
            ServiceType::NodePort => cluster::ServiceType::NodePort,
            ServiceType::LoadBalancer => cluster::ServiceType::LoadBalancer,
        },
        annotations: service.annotations.clone(),
        is_local_traffic: service.external_traffic_policy == Some(TrafficPolicy::Local),
        node_port: service.node_port,
        class: service.load_balancer_class.clone(),
        source_ranges: values::<Network>(&service.load_balancer_source_ranges)?,
    })
}

/// Returns the Ingress or Gateway in front of the proxies, if any.
pub(crate) fn way(ingress: &Ingress) -> Result<Option<RouteKind>, Misread> {
    if let Some(class) = &ingress.class_name {
        return Ok(Some(RouteKind::Ingress { class: class.value()? }));
    }
    let Some(gateway_api) = &ingress.gateway_api else {
        return Ok(None);
    };
    if let Some(class) = &gateway_api.gateway_class_name {
        return Ok(Some(RouteKind::Gateway { class: class.value()? }));
    }
    let shared = |gateway: &SharedGateway| {
        Ok(RouteKind::SharedGateway {
            name: gateway.name.value()?,
            namespace: optional(&gateway.namespace)?,
            listener: optional(&gateway.listener)?,
        })
    };
    gateway_api.gateway.as_ref().map(shared).transpose()
}

/// Returns the source of the certificate served to clients.
pub(crate) fn front_tls(tls: &FrontTls) -> Result<cluster::FrontTls, Misread> {
    Ok(if let Some(name) = &tls.secret_name {
        cluster::FrontTls::Secret(name.value()?)
    } else if let Some(names) = &tls.pre_shared_certificates {
        cluster::FrontTls::PreShared(values::<GoogleName>(names)?)
    } else if tls.passthrough.is_some() {
        cluster::FrontTls::Passthrough
    } else {
        cluster::FrontTls::OwnCertificate
    })
}

fn front(ingress: &Ingress, way: RouteKind) -> Result<Front, Misread> {
    let google = way.is_of_google() || ingress.gce.is_some();
    let default = Gce::default();
    let gce = ingress.gce.as_ref().unwrap_or(&default);
    Ok(Front {
        tls: match front_tls(&ingress.tls)? {
            // An Application Load Balancer cannot use a Secret.
            cluster::FrontTls::OwnCertificate if way.is_of_aws() => {
                cluster::FrontTls::AwsCertificateManager
            }
            tls => tls,
        },
        annotations: ingress.annotations.clone(),
        google: google.then(|| load_balancer(gce)).transpose()?,
        way,
    })
}

fn load_balancer(gce: &Gce) -> Result<GoogleLoadBalancer, Misread> {
    Ok(GoogleLoadBalancer {
        static_address: optional(&gce.static_ip_name)?,
        ssl_policy: optional(&gce.ssl_policy)?,
        security_policy: optional(&gce.security_policy)?,
        connection_draining: optional(&gce.connection_draining)?,
    })
}

pub(super) fn monitoring(monitoring: &Monitoring) -> Result<cluster::Monitoring, Misread> {
    let collector =
        match (&monitoring.pod_monitoring, &monitoring.pod_monitor, &monitoring.prometheus) {
            (Some(_), ..) => Some(Collector::Google),
            (None, Some(monitor), _) => Some(Collector::Operator {
                labels: monitor.labels.clone(),
                namespace: optional(&monitor.namespace)?,
            }),
            (None, None, Some(plain)) => {
                Some(Collector::Plain { namespace: optional(&plain.namespace)? })
            }
            (None, None, None) => None,
        };
    Ok(cluster::Monitoring {
        collector,
        alerts: monitoring.alerts,
        dashboard: monitoring.dashboard,
        runbooks: optional(&monitoring.runbook_url)?,
    })
}
