//! A fake of the documented Container Analysis API (v1: projects.occurrences.list), for one image of the project `p`.

use bytes::Bytes;
use http::Request;
use serde_json::{Value, json};

use crate::google::error;
use crate::service::{HttpResponse, Service, json};

/// The image, as filters name it, encoded: `https://europe-docker.pkg.dev/p/vault/openbao@sha256:...`.
const IMAGE: &str = "https%3A%2F%2Feurope%2Ddocker%2Epkg%2Edev%2Fp%2Fvault%2Fopenbao%40sha256%3A";

/// Starts the service with one page per vulnerability. `None` means that the API is not enabled for the project.
pub async fn start(vulnerabilities: Option<Vec<Value>>) -> Service {
    Service::serve(move |request| answer(&request, vulnerabilities.as_deref())).await
}

fn answer(request: &Request<Bytes>, vulnerabilities: Option<&[Value]>) -> HttpResponse {
    let Some(all) = vulnerabilities else {
        let why = "Container Analysis API has not been used in project p before or it is disabled.";
        return error(403, "PERMISSION_DENIED", why);
    };
    if request.uri().path() != "/v1/projects/p/occurrences" {
        return error(404, "NOT_FOUND", "Requested entity was not found.");
    }
    let query = request.uri().query().unwrap_or_default();
    let filter = format!("filter=kind%3D%22VULNERABILITY%22%20AND%20resourceUrl%3D%22{IMAGE}");
    if !query.split('&').any(|it| it.starts_with(&filter)) {
        return json(200, &json!({}));
    }
    let page = query.split('&').find_map(|it| it.strip_prefix("pageToken="));
    let page: usize = page.map_or(0, |it| it.parse().unwrap());
    let mut answer = json!({"occurrences": all.get(page).into_iter().collect::<Vec<_>>()});
    if page + 1 < all.len() {
        answer["nextPageToken"] = (page + 1).to_string().into();
    }
    json(200, &answer)
}
