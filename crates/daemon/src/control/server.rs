//! Serves the control socket while `up` prepares and runs the cluster.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use serde::Serialize;
use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot, watch};
use vaultyard_api as api;
use vaultyard_api::keys::KEY_CHECK;
use vaultyard_api::{AUTHORITY, CHANGE, PROGRAM, RENEWAL, REPAIR, WAITS, WITHOUT_SNAPSHOT};
use vaultyard_certificates::authority::rotation::{Asked, Step};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status;
use vaultyard_proxy::Handle;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::http1::{NO_ROOM, converse};
use vaultyard_runtime::key_store::verifier::KeyVerifier;
use vaultyard_runtime::system::{self, SystemClock};

use crate::assemble::channels::End;
use crate::renewal::RenewalRequests;
use crate::server_repair::Repairer;
use crate::state::LocalState;
use crate::{change, prepare, restart, rotation};

/// The state behind the control socket.
pub(crate) struct Desk {
    /// The status as the watcher publishes it.
    pub(crate) status: watch::Receiver<Option<status::Status>>,
    /// The DNS records at the provider and in the embedded server.
    pub(crate) records: [watch::Receiver<Vec<api::Record>>; 2],
    /// The proxy; `None` while nothing runs yet.
    pub(crate) proxy: Option<Handle>,
    /// Receives shutdown requests.
    pub(crate) end: watch::Sender<Option<End>>,
    /// Receives documents to apply; `None` while nothing runs yet.
    pub(crate) change: Option<mpsc::Sender<change::Request>>,
    /// The cluster whose CA can be rotated; `None` while nothing runs yet.
    pub(crate) authority: Option<LocalState>,
    /// Checks the stored keys; `None` while nothing runs yet.
    pub(crate) key_verifier: Option<Arc<KeyVerifier>>,
    /// Repairs servers; `None` while nothing runs yet.
    pub(crate) repairer: Option<Repairer>,
    /// Stores requests for a new ACME certificate; `None` while nothing runs yet.
    pub(crate) renewals: Option<RenewalRequests>,
    /// The identity of this process.
    pub(crate) program: api::Program,
}

/// Returns this binary's version, with the current time as its start.
pub fn own_program() -> api::Program {
    api::Program {
        version: prepare::VERSION.to_owned(),
        began: SystemClock.now().to_string(),
        path: system::own_program(),
    }
}

/// Binds the socket, replacing any leftover file: holding the state directory's lock shows that it is stale. Only the
/// owner may connect. Until the mode is set, the directory's permissions keep others out.
pub fn bind(path: &Path) -> std::io::Result<UnixListener> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(path)?;
    std::fs::set_permissions(path, Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// The time that a caller gets to read the response to a stop request.
const LAST_ANSWER: Duration = Duration::from_secs(1);

/// The size limit of a rotation or repair request, which is one word and a name.
const LONGEST_STEP: usize = 256;

/// Serves during preparation, until a stop is requested.
pub(crate) async fn serve_until_told_to_stop(listener: &UnixListener) {
    let (_, status) = watch::channel(None);
    let records = [watch::channel(Vec::new()).1, watch::channel(Vec::new()).1];
    let (end, mut stop_requested) = watch::channel(None);
    let stop_requested = async move {
        // The sender is in the `Desk`, which outlives this wait.
        let _ = stop_requested.wait_for(Option::is_some).await;
    };
    let program = own_program();
    let desk = Desk {
        status,
        records,
        proxy: None,
        end,
        change: None,
        authority: None,
        key_verifier: None,
        repairer: None,
        renewals: None,
        program,
    };
    serve_until(listener, desk, stop_requested).await;
}

/// Serves forever.
pub(crate) async fn serve(listener: UnixListener, desk: Desk) {
    serve_until(&listener, desk, std::future::pending()).await;
}

async fn serve_until(listener: &UnixListener, desk: Desk, end: impl Future<Output = ()>) {
    let desk = Arc::new(desk);
    let mut callers = tokio::task::JoinSet::new();
    tokio::pin!(end);
    loop {
        tokio::select! {
            () = &mut end => break,
            accepted = listener.accept() => {
                let Ok((stream, _)) = accepted else {
                    tokio::time::sleep(NO_ROOM).await;
                    continue;
                };
                let desk = desk.clone();
                callers.spawn(async move {
                    converse(stream, true, |request| answer(request, &desk)).await;
                });
            }
            Some(_) = callers.join_next() => {}
        }
    }
    let answered = async { while callers.join_next().await.is_some() {} };
    // Do not wait longer for slow callers.
    tokio::time::timeout(LAST_ANSWER, answered).await.ok();
}

async fn answer(request: Request<Incoming>, desk: &Desk) -> Response<Full<Bytes>> {
    match (request.method(), request.uri().path()) {
        (&Method::GET, "/v1/status") => match desk.status.borrow().as_ref() {
            Some(status) => json(&api::Status::from(status)),
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::GET, "/v1/dns") => {
            json(&desk.records.each_ref().map(|all| all.borrow().clone()).concat())
        }
        (&Method::GET, WAITS) => match &desk.proxy {
            Some(proxy) => waits(proxy, request.uri().query()),
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::GET, KEY_CHECK) => match &desk.key_verifier {
            Some(verifier) => json(&verifier.problem(Duration::ZERO).await),
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::POST, "/v1/down") => end_by(&desk.end, End::Stop),
        (&Method::GET, PROGRAM) => json(&desk.program),
        (&Method::POST, PROGRAM) => match &desk.authority {
            Some(known) => exec_new_binary(known, &desk.end).await,
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::POST, AUTHORITY) => match &desk.authority {
            Some(known) => replace_authority(request, known, &desk.end).await,
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::POST, RENEWAL) => match &desk.renewals {
            Some(renewals) => renew(request, renewals).await,
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::POST, REPAIR) => match &desk.repairer {
            Some(repairer) => repair(request, repairer.clone()).await,
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        (&Method::POST, CHANGE) => match &desk.change {
            Some(change) => follow(request, change).await,
            None => plain(StatusCode::SERVICE_UNAVAILABLE),
        },
        _ => plain(StatusCode::NOT_FOUND),
    }
}

fn waits(proxy: &Handle, within: Option<&str>) -> Response<Full<Bytes>> {
    let within = within.and_then(|text| text.parse().ok());
    let Some(within) = within.map(Duration::from_millis) else {
        return plain(StatusCode::BAD_REQUEST);
    };
    json(&vaultyard_runtime::proxy::waits(&proxy.waits(within)))
}

/// Hands over to the new binary, if it can run.
async fn exec_new_binary(
    known: &LocalState,
    end: &watch::Sender<Option<End>>,
) -> Response<Full<Bytes>> {
    if let Err(failure) = restart::check_successor(known).await {
        return refused(&failure);
    }
    end_by(end, End::ExecNewBinary)
}

/// Requests a shutdown. Only the first kind requested takes effect, so a caller that requests the other must retry.
fn end_by(end: &watch::Sender<Option<End>>, how: End) -> Response<Full<Bytes>> {
    let mut accepted = false;
    end.send_modify(|end| accepted = *end.get_or_insert(how) == how);
    plain(if accepted { StatusCode::ACCEPTED } else { StatusCode::SERVICE_UNAVAILABLE })
}

/// Runs the requested rotation step, then re-executes to load the new set of trusted CAs.
async fn replace_authority(
    request: Request<Incoming>,
    known: &LocalState,
    end: &watch::Sender<Option<End>>,
) -> Response<Full<Bytes>> {
    let body = Limited::new(request.into_body(), LONGEST_STEP).collect().await;
    let text = body.ok().and_then(|body| String::from_utf8(body.to_bytes().into()).ok());
    let Some(asked) = text.and_then(|text| text.parse::<Asked>().ok()) else {
        return plain(StatusCode::BAD_REQUEST);
    };
    // A step that is undone may be what is wrong with the CA.
    if !matches!(asked.step, Step::Revert | Step::Discard)
        && let Err(failure) = restart::check_successor(known).await
    {
        return refused(&failure);
    }
    let (known, end) = (known.clone(), end.clone());
    // A separate task, because a step on disk must be followed by the restart even if the client disconnects.
    let step = tokio::spawn(async move {
        let local = known.clone();
        let done = tokio::task::spawn_blocking(move || rotation::advance(&local, &asked)).await;
        match done.map_err(failed).and_then(|done| done) {
            Ok(()) => exec_new_binary(&known, &end).await,
            Err(failure) => refused(&failure),
        }
    });
    step.await.unwrap_or_else(|error| refused(&failed(error)))
}

/// Stores the request for a new ACME certificate.
async fn renew(request: Request<Incoming>, renewals: &RenewalRequests) -> Response<Full<Bytes>> {
    let body = Limited::new(request.into_body(), LONGEST_STEP).collect().await;
    let time = body.ok().and_then(|body| String::from_utf8_lossy(&body.to_bytes()).parse().ok());
    let Some(time) = time else { return plain(StatusCode::BAD_REQUEST) };
    match renewals.store(time).await {
        Ok(()) => plain(StatusCode::ACCEPTED),
        Err(failure) => refused(&failure),
    }
}

/// Performs the requested repair step.
async fn repair(request: Request<Incoming>, repairer: Repairer) -> Response<Full<Bytes>> {
    let body = Limited::new(request.into_body(), LONGEST_STEP).collect().await;
    let Some(repair) = body.ok().and_then(|body| serde_json::from_slice(&body.to_bytes()).ok())
    else {
        return plain(StatusCode::BAD_REQUEST);
    };
    // A separate task, so that the step completes even if the client disconnects.
    match tokio::spawn(repairer.perform(repair)).await.map_err(failed).flatten() {
        Ok(()) => plain(StatusCode::OK),
        Err(failure) => refused(&failure),
    }
}

/// Applies the document in the request.
async fn follow(
    request: Request<Incoming>,
    change: &mpsc::Sender<change::Request>,
) -> Response<Full<Bytes>> {
    let snapshot = request.uri().query() != Some(WITHOUT_SNAPSHOT);
    let body = Limited::new(request.into_body(), vaultyard_manifest::LARGEST).collect().await;
    let text = body.ok().and_then(|body| String::from_utf8(body.to_bytes().into()).ok());
    let Some(text) = text else { return plain(StatusCode::BAD_REQUEST) };
    let (answer, answered) = oneshot::channel();
    // The receiving task lives as long as the process.
    change.send(change::Request { text, snapshot, answer }).await.ok();
    match answered.await {
        Ok(Ok(accepted)) => json(&change::accepted(&accepted)),
        Ok(Err(failure)) => refused(&failure),
        Err(_) => plain(StatusCode::SERVICE_UNAVAILABLE),
    }
}

fn refused(failure: &Failure) -> Response<Full<Bytes>> {
    let mut response = json(&api::Refusal::from(failure));
    *response.status_mut() = StatusCode::UNPROCESSABLE_ENTITY;
    response
}

fn json(value: &impl Serialize) -> Response<Full<Bytes>> {
    match serde_json::to_vec(value) {
        Ok(bytes) => Response::new(Full::new(Bytes::from(bytes))),
        Err(_) => plain(StatusCode::INTERNAL_SERVER_ERROR),
    }
}

fn plain(status: StatusCode) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::default());
    *response.status_mut() = status;
    response
}
