//! Forwards a local port to the proxies of a cluster or to one pod, through the API server.

use std::net::{Ipv4Addr, SocketAddr};

use serde_json::Value;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tracing::debug;
use vaultyard_model::layout::API_PORT;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::labels::{Component, selector};
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::pods::is_ready;
use vaultyard_target_kubernetes::port_forward::PodConnection;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

/// A local port and the cluster that it forwards to.
pub struct Forward {
    listener: TcpListener,
    address: SocketAddr,
    to: Destination,
}

/// The target of a port forward.
#[derive(Clone)]
struct Destination {
    api: Api,
    names: Names,
    /// One pod and its port, instead of any ready proxy.
    pod: Option<(Reference, u16)>,
}

impl Forward {
    /// Checks that a proxy is reachable, then listens on a free port.
    pub async fn open((api, names): (Api, Names)) -> Result<Self, Failure> {
        Self::listen(Destination { api, names, pod: None }).await
    }

    /// Like [`open`](Self::open), for a port of one of the cluster's pods.
    pub(crate) async fn to_pod(
        (api, names): (Api, Names),
        pod: Reference,
        port: u16,
    ) -> Result<Self, Failure> {
        Self::listen(Destination { api, names, pod: Some((pod, port)) }).await
    }

    async fn listen(to: Destination) -> Result<Self, Failure> {
        drop(connect(&to).await?);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
            .await
            .map_err(cannot("listen on", "127.0.0.1"))?;
        let address = listener.local_addr().map_err(cannot("listen on", "127.0.0.1"))?;
        Ok(Self { listener, address, to })
    }

    /// Returns the local address.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Forwards every connection, until the future is dropped.
    pub async fn run(&self) -> Failure {
        let mut carried = JoinSet::new();
        loop {
            tokio::select! {
                accepted = self.listener.accept() => match accepted {
                    Ok((near, _)) => drop(carried.spawn(carry(near, self.to.clone()))),
                    Err(error) => return cannot("accept connections on", "127.0.0.1")(error),
                },
                Some(_) = carried.join_next() => {}
            }
        }
    }
}

async fn carry(mut near: TcpStream, to: Destination) {
    match connect(&to).await {
        Ok(mut far) => {
            // The client sees connection errors itself.
            let carried = async {
                near.set_nodelay(true)?;
                copy_bidirectional(&mut near, &mut far).await
            };
            carried.await.ok();
        }
        Err(failure) => debug!("{}", failure.message()),
    }
}

/// An error connecting to a proxy.
#[derive(Debug, thiserror::Error)]
pub enum ForwardError {
    /// No proxy pod is ready.
    #[error("no proxy of {cluster} in {namespace} is ready")]
    NoProxy {
        /// The cluster name.
        cluster: String,
        /// Its namespace.
        namespace: String,
    },
    /// RBAC refuses port forwarding.
    #[error(
        "cannot connect to the proxies: you need the permissions get and create on \
         pods/portforward in the namespace {namespace}"
    )]
    Forbidden {
        /// The namespace of the proxies.
        namespace: String,
    },
}

impl Advice for ForwardError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::NoProxy { .. } => {
                "run `vaultyard status --target kubernetes` to check the cluster"
            }
            Self::Forbidden { .. } => {
                "ask for a Role in that namespace with the rule {apiGroups: [\"\"], resources: [pods/portforward], verbs: [get, create]}"
            }
        };
        Some(advice.to_owned())
    }
}

/// Connects to the destination's pod, or else to the first proxy that accepts.
async fn connect(Destination { api, names, pod }: &Destination) -> Result<PodConnection, Failure> {
    if let Some((pod, port)) = pod {
        return api.connect(pod, *port).await.map_err(failed);
    }
    let mut last = None;
    for pod in ready_proxies(api, names).await? {
        match api.connect(&pod, API_PORT).await {
            Ok(connection) => return Ok(connection),
            Err(error) => last = Some(error),
        }
    }
    let (cluster, namespace) = (names.cluster().to_owned(), names.namespace().to_owned());
    let none = || ForwardError::NoProxy { cluster, namespace }.failed();
    Err(last.map_or_else(none, |error| may_not(error, names)))
}

/// Names both permissions in the error, because the API server reports only the first missing one.
fn may_not(error: ApiError, names: &Names) -> Failure {
    match &error.reason {
        Reason::Forbidden { .. } => {
            ForwardError::Forbidden { namespace: names.namespace().to_owned() }.refused()
        }
        _ => failed(error),
    }
}

/// Returns the ready proxy pods.
pub async fn ready_proxies(api: &Api, names: &Names) -> Result<Vec<Reference>, Failure> {
    let labels = selector(names, Component::Proxy);
    let labels: Vec<_> = labels.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let narrowed = [("labelSelector", labels.join(","))];
    let narrowed = narrowed.each_ref().map(|(key, value)| (*key, value.as_str()));
    let pods = api.list(POD, Some(names.namespace()), &narrowed).await.map_err(failed)?;
    let name = |pod: &Value| pod["metadata"]["name"].as_str().map(str::to_owned);
    let ready = pods.iter().filter(|pod| is_ready(pod)).filter_map(name);
    Ok(ready.map(|name| Reference::within(POD, names.namespace(), &name)).collect())
}

#[cfg(test)]
mod tests {
    use vaultyard_target_kubernetes::error::Refused;

    use vaultyard_runtime::failure::Kind;

    use super::*;

    #[test]
    fn who_may_not_connect_is_told_which_rights_it_takes() {
        let name = vaultyard_model::ClusterName::new("login").unwrap();
        let names = Names::new(&name, &vaultyard_model::Namespace::new("here").unwrap());
        let (message, refused) = (String::new(), Refused::Admission);
        let reason = Reason::Forbidden { message, refused };
        let failure = may_not(ApiError { act: "connect".to_owned(), reason }, &names);
        assert!(failure.message().contains("in the namespace here"), "{}", failure.message());
        assert_eq!(failure.kind(), Kind::Refused);
    }
}
