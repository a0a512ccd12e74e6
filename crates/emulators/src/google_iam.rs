//! A metadata server, and a gateway to the Google emulators that enforces the IAM bindings of a Terraform module. Both
//! fail now and then.

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http::Request;
use percent_encoding::percent_decode_str;
use serde_json::json;

use crate::google::error;
use crate::relay::forward;
use crate::service::{HttpResponse, Service, json, parameter};

/// The permissions of each role (<https://cloud.google.com/storage/docs/access-control/iam-roles>).
const ROLES: [(&str, &[&str]); 6] = [
    ("storage.objectCreator", &["objects.create"]),
    ("storage.objectViewer", &["objects.get", "objects.list"]),
    ("storage.objectUser", &["objects.create", "objects.get", "objects.list", "objects.delete"]),
    ("storage.legacyBucketReader", &["buckets.get", "objects.list"]),
    ("cloudkms.cryptoKeyEncrypterDecrypter", &["encrypt", "decrypt"]),
    ("dns.admin", &["dns"]),
];
/// Every so many tokens get a 404, and so many storage requests a 503.
const FAILURE_INTERVALS: [usize; 2] = [7, 97];

#[derive(Default)]
struct IamState {
    /// The `*_iam_member` blocks.
    bindings: Vec<String>,
    requests: [usize; 2],
}

/// The gateway. It stops when dropped.
pub struct IamGateway {
    state: Arc<Mutex<IamState>>,
    /// The server.
    pub service: Service,
}

impl IamGateway {
    /// Starts without any binding. `identify` names a client as the module does: `/ns/NAMESPACE/sa/NAME`, or `var.deliverers`.
    pub async fn start(
        address: SocketAddr,
        upstreams: [String; 3],
        identify: fn(IpAddr) -> String,
    ) -> Self {
        let state = Arc::<Mutex<IamState>>::default();
        let shared = state.clone();
        let service = Service::serve_async(address, move |request| {
            let (state, upstreams) = (shared.clone(), upstreams.clone());
            async move {
                if !request.uri().path().starts_with("/computeMetadata/") {
                    let upstream =
                        state.lock().unwrap().authorize(&request).map(|it| upstreams[it].clone());
                    return forward(upstream, request).await;
                }
                if !request.uri().path().ends_with("/token") || state.lock().unwrap().fails(0) {
                    return error(404, "NOT_FOUND", "Not Found");
                }
                let client = request.extensions().get::<SocketAddr>().unwrap().ip();
                let token = tokio::task::spawn_blocking(move || identify(client)).await.unwrap();
                json(
                    200,
                    &json!({"access_token": token, "expires_in": 300, "token_type": "Bearer"}),
                )
            }
        });
        Self { state, service: service.await }
    }

    /// Replaces the bindings with those of a module.
    pub fn apply(&self, module: &str) {
        let blocks = module.split("\nresource ").filter(|it| it.contains("_iam_member\" "));
        self.state.lock().unwrap().bindings = blocks.map(|it| it.replace('"', "")).collect();
    }

    /// Returns how many token requests and storage requests were made to fail.
    pub fn failures(&self) -> [usize; 2] {
        [0, 1].map(|it| self.state.lock().unwrap().requests[it] / FAILURE_INTERVALS[it])
    }
}

impl IamState {
    fn fails(&mut self, kind: usize) -> bool {
        self.requests[kind] += 1;
        self.requests[kind].is_multiple_of(FAILURE_INTERVALS[kind])
    }

    /// Returns the index of the emulator: storage, KMS or DNS.
    fn authorize(&mut self, request: &Request<Bytes>) -> Result<usize, Box<HttpResponse>> {
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let segments = Vec::from_iter(
            request.uri().path().trim_start_matches("/upload").split(['/', ':']).map(decode),
        );
        let segments = Vec::from_iter(segments.iter().skip(1).map(String::as_str));
        let (upstream, permission, resource, object) = match segments[..] {
            ["storage", ..] if self.fails(1) => {
                return Err(error(503, "UNAVAILABLE", "Backend Error").into());
            }
            // The URL of an upload session is its own credential.
            ["storage", ..] if parameter(request, "upload_id").is_some() => return Ok(0),
            ["storage", _, _, bucket, ref rest @ ..] => {
                let (permission, object) = match (request.method().as_str(), rest) {
                    ("GET", [_, object]) => ("objects.get", (*object).to_owned()),
                    ("DELETE", [_, object]) => ("objects.delete", (*object).to_owned()),
                    ("POST", _) => ("objects.create", decode(parameter(request, "name").unwrap())),
                    (_, [_]) => ("objects.list", String::new()),
                    _ => ("buckets.get", String::new()),
                };
                (0, permission, format!("google_storage_bucket.{bucket}.name"), object)
            }
            ["v1", _, project, _, _, _, ring, _, key, verb] => {
                (1, verb, format!("google_kms_crypto_key.{project}_{ring}_{key}.id"), String::new())
            }
            ["dns", _, _, _, _, zone, ..] => {
                (2, "dns", format!("managed_zone = {zone}"), String::new())
            }
            _ => (0, "unknown", request.uri().to_string(), String::new()),
        };
        let token = request
            .headers()
            .get("authorization")
            .and_then(|it| it.to_str().ok()?.strip_prefix("Bearer "));
        let member = token.unwrap_or("anonymous");
        let allows = |binding: &String| {
            let has = |value: &str| binding.lines().any(|it| it.ends_with(value));
            let prefix = binding.split_once("/objects/").and_then(|it| it.1.split('\\').next());
            has(member)
                && has(&resource)
                && prefix.is_none_or(|it| object.starts_with(it))
                && ROLES
                    .iter()
                    .any(|(role, permissions)| has(role) && permissions.contains(&permission))
        };
        let denied = || {
            error(
                403,
                "PERMISSION_DENIED",
                &format!("{member} does not have {permission} access to {resource}"),
            )
        };
        self.bindings.iter().any(allows).then_some(upstream).ok_or_else(|| denied().into())
    }
}
