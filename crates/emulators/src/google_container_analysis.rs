//! A fake of the documented Container Analysis API (v1: projects.occurrences.list), for one image of the project `p`
//! (<https://cloud.google.com/artifact-analysis/docs/investigate-vulnerabilities>).

use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use http::Request;
use serde_json::{Value, json};

use crate::google::error;
use crate::service::{HttpResponse, Service, json};

/// A state of the service and of the image's scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// The API is not enabled for the project.
    Disabled,
    /// The service is down.
    Unavailable,
    /// The image has no discovery occurrence.
    Unscanned,
    /// The scan is running.
    Scanning,
    /// The scan has finished. The vulnerabilities are listed only in this phase.
    Finished,
    /// The scan has failed.
    Failed,
    /// The image cannot be scanned.
    Unsupported,
}

/// Starts the service for `image` (`HOST/p/...@DIGEST`), with one page per vulnerability. Each request for the state of
/// the scan enters the next of `phases`, and the last one stays.
///
/// # Panics
/// On a request, if `phases` is empty.
pub async fn start(image: &str, phases: &[Phase], vulnerabilities: &[&str]) -> Service {
    let (url, phases, polls) = (format!("https://{image}"), phases.to_vec(), AtomicUsize::new(0));
    let vulnerabilities: Vec<_> =
        vulnerabilities.iter().map(|id| vulnerability(&url, id)).collect();
    Service::serve(move |request| {
        if request.uri().path() != "/v1/projects/p/occurrences" {
            return error(404, "NOT_FOUND", "Requested entity was not found.");
        }
        // The caller is a user (<https://cloud.google.com/docs/authentication/troubleshoot-adc#user-creds-client-based>).
        if request.headers().get("x-goog-user-project").is_none_or(|it| it != "p") {
            return error(403, "PERMISSION_DENIED", "The API requires a quota project.");
        }
        let filter = parameter(&request, "filter");
        let asks =
            |kind| filter == Some(&encoded(&format!("kind=\"{kind}\" AND resourceUrl=\"{url}\"")));
        polls.fetch_add(usize::from(asks("DISCOVERY")), Ordering::Relaxed);
        match phases[polls.load(Ordering::Relaxed).clamp(1, phases.len()) - 1] {
            Phase::Disabled => error(403, "PERMISSION_DENIED", "The API is disabled in project p."),
            Phase::Unavailable => {
                error(503, "UNAVAILABLE", "The service is currently unavailable.")
            }
            Phase::Finished if asks("VULNERABILITY") => page(&request, &vulnerabilities),
            phase if asks("DISCOVERY") => page(&request, discovery(&url, phase).as_slice()),
            _ => json(200, &json!({})),
        }
    })
    .await
}

fn discovery(url: &str, phase: Phase) -> Option<Value> {
    let discovery = match phase {
        Phase::Disabled | Phase::Unavailable | Phase::Unscanned => return None,
        Phase::Scanning => json!({"analysisStatus": "SCANNING"}),
        Phase::Finished => {
            json!({"analysisStatus": "FINISHED_SUCCESS", "continuousAnalysis": "ACTIVE"})
        }
        Phase::Unsupported => json!({"analysisStatus": "FINISHED_UNSUPPORTED"}),
        Phase::Failed => json!({
            "analysisStatus": "FINISHED_FAILED",
            "analysisStatusError": {"code": 13, "message": "the image cannot be unpacked"},
        }),
    };
    let note = "projects/goog-analysis/notes/PACKAGE_VULNERABILITY";
    Some(json!({"resourceUri": url, "noteName": note, "kind": "DISCOVERY", "discovery": discovery}))
}

fn vulnerability(url: &str, id: &str) -> Value {
    let issue = json!({"affectedPackage": "stdlib", "packageType": "GO_STDLIB"});
    json!({
        "resourceUri": url,
        "noteName": format!("projects/goog-vulnz/notes/{id}"),
        "kind": "VULNERABILITY",
        "vulnerability": {"severity": "HIGH", "packageIssue": [issue]},
    })
}

fn page(request: &Request<Bytes>, all: &[Value]) -> HttpResponse {
    let page: usize = parameter(request, "pageToken").map_or(0, |it| it.parse().unwrap());
    let mut answer = all.get(page).map_or_else(|| json!({}), |it| json!({"occurrences": [it]}));
    if page + 1 < all.len() {
        answer["nextPageToken"] = (page + 1).to_string().into();
    }
    json(200, &answer)
}

fn parameter<'a>(request: &'a Request<Bytes>, name: &str) -> Option<&'a str> {
    request.uri().query()?.split('&').find_map(|it| it.strip_prefix(name)?.strip_prefix('='))
}

fn encoded(text: &str) -> String {
    let one = |it: u8| match it.is_ascii_alphanumeric() {
        true => char::from(it).to_string(),
        false => format!("%{it:02X}"),
    };
    text.bytes().map(one).collect()
}
