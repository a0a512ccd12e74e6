//! The metrics that both targets export, and their HTTP responses.

#[cfg(test)]
mod manual;
pub mod server;
pub mod snapshots;

use std::fmt;
use std::net::SocketAddr;

use bytes::Bytes;
use http::{Response, StatusCode, header};
use http_body_util::Full;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::text::encode;
use prometheus_client::encoding::{DescriptorEncoder, EncodeLabelSet, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::sync::watch;
use vaultyard_model::status::{Condition, Status};

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure};

const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Binds the metrics listener.
pub async fn bind(address: SocketAddr) -> Result<TcpListener, Failure> {
    let (place, whom) = (address.to_string(), "metrics".to_owned());
    let taken = |error| RuntimeError::CannotListen { place, whom, error }.failed();
    TcpListener::bind(address).await.map_err(taken)
}

/// A collector that exports the cluster's current conditions:
/// `vaultyard_condition{type="RolledOut",status="False",reason="Frozen"} 1`.
#[derive(Debug)]
pub struct Conditions(pub watch::Receiver<Option<Status>>);

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    r#type: &'static str,
    status: &'static str,
    reason: &'static str,
}

impl Collector for Conditions {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let all = Family::<Labels, Gauge>::default();
        for Condition { kind, holds, reason, .. } in
            self.0.borrow().iter().flat_map(|status| &status.conditions)
        {
            let status = if *holds { "True" } else { "False" };
            all.get_or_create(&Labels { r#type: kind.name(), status, reason }).set(1);
        }
        let help = "The current status conditions of the cluster";
        all.encode(encoder.encode_descriptor("condition", help, None, MetricType::Gauge)?)
    }
}

/// Encodes all metrics as a response.
pub fn text(registry: &Registry) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::default());
    let mut text = String::new();
    match encode(&mut text, registry) {
        Ok(()) => {
            let format = header::HeaderValue::from_static(OPEN_METRICS);
            response.headers_mut().insert(header::CONTENT_TYPE, format);
            *response.body_mut() = Full::new(Bytes::from(text));
        }
        Err(_) => *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR,
    }
    response
}

/// Returns the response for an unknown path.
pub fn not_found() -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::default());
    *response.status_mut() = StatusCode::NOT_FOUND;
    response
}

#[cfg(test)]
mod tests {
    use vaultyard_model::ClusterName;
    use vaultyard_model::status::ConditionType;
    use vaultyard_model::status::Phase;

    use super::*;

    #[test]
    fn metrics_report_the_current_conditions() {
        let rolled_out = |holds, reason| {
            let message = "the rollout is frozen".to_owned();
            Some(Status {
                name: ClusterName::new("vault").unwrap(),
                target: "local",
                phase: Phase::Ready,
                reason: String::new(),
                address: String::new(),
                servers: Vec::new(),
                controllers: Vec::new(),
                conditions: vec![Condition::new(ConditionType::RolledOut, holds, reason, message)],
            })
        };
        let (status, seen) = watch::channel(None);
        let mut registry = Registry::with_prefix("vaultyard");
        registry.register_collector(Box::new(Conditions(seen)));
        let reported = || {
            let mut text = String::new();
            encode(&mut text, &registry).unwrap();
            let line = text.lines().find(|line| line.starts_with("vaultyard_condition{"));
            line.map(str::to_owned)
        };
        assert_eq!(reported(), None);
        for (holds, reason, expected) in [
            (false, "Frozen", r#"type="RolledOut",status="False",reason="Frozen""#),
            (true, "Complete", r#"type="RolledOut",status="True",reason="Complete""#),
        ] {
            status.send_replace(rolled_out(holds, reason));
            assert_eq!(reported(), Some(format!("vaultyard_condition{{{expected}}} 1")));
        }
    }
}
