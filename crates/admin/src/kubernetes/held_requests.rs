//! Queries a cluster's proxies for held requests, with the user's permissions.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::Empty;
use serde::de::DeserializeOwned;
use tokio::time::timeout;
use vaultyard_api::Waits;
use vaultyard_controllers::probes;
use vaultyard_controllers::proxy::WAITS;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::{http1, waits};
use vaultyard_target_kubernetes::{Api, Reference};

use super::port_forward;

/// The timeout for a pod's response.
const ANSWER: Duration = Duration::from_secs(3);

/// The response of each proxy, by pod name.
type HeldByProxy = BTreeMap<String, Waits>;

/// Returns the requests that the proxies held in the last `within`. Returns `None` rather than an error if one cannot
/// be queried, for example without permission to connect to pods.
pub(crate) async fn ask(api: &Api, names: &Names, within: Duration) -> Option<HeldByProxy> {
    let mut all = HeldByProxy::new();
    for pod in port_forward::ready_proxies(api, names).await.ok()? {
        let held_by_proxy = ask_pod(api, &pod, &format!("{WAITS}{}", within.as_millis())).await?;
        all.insert(pod.name().to_owned(), held_by_proxy);
    }
    Some(all)
}

/// Sends a GET to the probe port of a proxy or an unsealer. Returns `None` on any failure.
pub async fn ask_pod<T: DeserializeOwned>(api: &Api, pod: &Reference, question: &str) -> Option<T> {
    let asked = async {
        let stream = api.connect(pod, probes::PORT).await.ok()?;
        let request = Request::get(question).header(header::HOST, "vaultyard");
        let request = request.body(Empty::<Bytes>::new()).ok()?;
        let (status, body) = http1::ask(stream, request).await.ok()?;
        (status == StatusCode::OK).then(|| serde_json::from_slice(&body).ok()).flatten()
    };
    timeout(ANSWER, asked).await.ok()?
}

/// Describes the impact on clients between two queries. Returns `None` if the set of proxies has changed.
pub(crate) fn said(before: &HeldByProxy, now: &HeldByProxy) -> Option<String> {
    let same = before.keys().eq(now.keys());
    let held = before.values().map(|before| before.held);
    same.then(|| waits::said(held.zip(now.values().copied()))).flatten()
}
