//! How the proxies of a cluster have held requests, asked by the rights of a person.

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

use super::forward;

/// How long a pod may take for its answer.
const ANSWER: Duration = Duration::from_secs(3);

/// What each proxy has told, by its pod's name.
type Told = BTreeMap<String, Waits>;

/// What the proxies held in the last `within`. `None` where one of them cannot be asked, which takes the right to connect to
/// pods: nobody is kept from his work by that.
pub async fn ask(api: &Api, names: &Names, within: Duration) -> Option<Told> {
    let mut all = Told::new();
    for pod in forward::ready_proxies(api, names).await.ok()? {
        let told = ask_pod(api, &pod, &format!("{WAITS}{}", within.as_millis())).await?;
        all.insert(pod.name().to_owned(), told);
    }
    Some(all)
}

/// What a proxy or an unsealer answers to a question at its door for probes; `None` when it does not, or says no.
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

/// What clients noticed between two answers; nothing where other proxies have come meanwhile.
pub fn said(before: &Told, now: &Told) -> Option<String> {
    let same = before.keys().eq(now.keys());
    let held = before.values().map(|before| before.held);
    same.then(|| waits::said(held.zip(now.values().copied()))).flatten()
}
