//! Access to registries and advisories with the credentials and settings of the current user.

pub mod gate;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_google::{Account, ContainerAnalysis};
use vaultyard_images::Finding;
use vaultyard_images::container_analysis;
use vaultyard_model::chain;
use vaultyard_model::cluster::is_registry_of_google;
use vaultyard_registry::Digest;
use vaultyard_registry::client::{Registries, Settings};
use vaultyard_registry::logins::{Login, LoginError, LoginFiles, Logins};

use crate::failure::{Failure, Kind, bad_input, cannot, failed};
use crate::key_store::google;
use crate::system;

/// The user name that Google's registries require with a token
/// (<https://cloud.google.com/artifact-registry/docs/docker/authentication>).
const GOOGLE_USER: &str = "oauth2accesstoken";

/// Returns registry clients that use docker and podman credentials, and ambient credentials for Google.
///
/// # Errors
/// Fails if the CA file cannot be used.
pub fn registries(
    plain_http: &[String],
    authorities: Option<&Path>,
) -> Result<Registries, Failure> {
    let authorities = match authorities {
        Some(file) => std::fs::read(file).map_err(cannot("read", file))?,
        None => Vec::new(),
    };
    let files = LoginFiles::new(|name| std::env::var_os(name), system::home().as_deref());
    let uploads = system::default_cache().map(|folder| folder.join("uploads"));
    let settings =
        Settings { plain_http: plain_http.to_vec(), authorities, uploads, ..Settings::default() };
    registries_with(settings, files)
}

/// Returns registry clients that use the credentials in these files, and ambient credentials for Google.
///
/// # Errors
/// Fails if no CA is trusted.
pub fn registries_with(settings: Settings, files: LoginFiles) -> Result<Registries, Failure> {
    let logins: Vec<Arc<dyn Logins>> = vec![Arc::new(files), Arc::new(AtGoogle)];
    Registries::new(settings, Arc::new(logins)).map_err(bad_input)
}

/// Returns the advisories directory: `named`, or else the default.
///
/// # Errors
/// Fails if the default is needed and the home directory is unknown.
pub fn advisories(named: Option<&Path>) -> Result<PathBuf, Failure> {
    let usual = || system::default_cache().map(|folder| folder.join("advisories"));
    named.map(Path::to_owned).or_else(usual).ok_or_else(|| {
        let what =
            "cannot locate the advisories: no directory is specified, and there is no home directory";
        Failure::text(Kind::BadInput, what)
    })
}

/// The variable with which Google's tools override the Container Analysis endpoint.
const ANALYSIS: &str = "CLOUDSDK_API_ENDPOINT_OVERRIDES_CONTAINERANALYSIS";
/// The page limit. A page holds up to 1000 vulnerabilities, so no image reaches it.
const MOST_PAGES: usize = 20;

/// Returns Google's findings for an image. Queries only the `places` (`HOST/REPOSITORY`) in Google's registries.
///
/// # Errors
/// Returns a one-line reason. The image can still be evaluated without these findings.
async fn known_to_google(places: &[String], image: Digest) -> Result<Vec<Finding>, String> {
    let is_there = |place: &&String| {
        place.split_once('/').is_some_and(|(host, _)| is_registry_of_google(host))
    };
    let places: BTreeSet<_> = places.iter().filter(is_there).collect();
    if places.is_empty() {
        return Ok(Vec::new());
    }
    let (account, emulator) = google(ANALYSIS).map_err(|why| why.message().to_owned())?;
    let service = ContainerAnalysis::new(account, emulator.as_ref()).map_err(|why| chain(&why))?;
    let mut all = Vec::new();
    for place in places {
        all.extend(all_pages(&service, place, image).await?);
    }
    Ok(all)
}

async fn all_pages(
    service: &ContainerAnalysis,
    place: &str,
    image: Digest,
) -> Result<Vec<Finding>, String> {
    let name = format!("{place}@{image}");
    let (mut all, mut next) = (Vec::new(), None);
    for _ in 0..MOST_PAGES {
        let answer = service.vulnerabilities(&name, next.as_deref()).await;
        let answer = answer.map_err(|why| chain(&why))?;
        let page = container_analysis::read(&answer, image).map_err(|why| chain(&why))?;
        all.extend(page.findings);
        next = page.next;
        if next.is_none() {
            return Ok(all);
        }
    }
    Err(format!("Google Container Analysis has more than {MOST_PAGES} pages about {name}"))
}

/// Ambient Google credentials, used if no file has credentials for the registry.
struct AtGoogle;

#[async_trait]
impl Logins for AtGoogle {
    async fn login(&self, host: &str, _: &str) -> Result<Option<Login>, LoginError> {
        if !is_registry_of_google(host) {
            return Ok(None);
        }
        let Ok(account) = Account::ambient().map_err(failed) else { return Ok(None) };
        // Public images can be pulled without an account.
        let Ok(password) = account.token().await else { return Ok(None) };
        Ok(Some(Login::Password { user: GOOGLE_USER.to_owned(), password }))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_emulators::google_container_analysis;
    use vaultyard_model::cluster::Web;

    use super::*;

    #[tokio::test]
    async fn all_of_googles_findings_for_an_image_are_read() {
        let (place, image) = ("europe-docker.pkg.dev/p/vault/openbao", Digest::compute(b"image"));
        let occurrence = |id: &str| {
            json!({
                "resourceUri": format!("https://{place}@{image}"),
                "noteName": format!("projects/goog-vulnz/notes/{id}"),
                "vulnerability": {"severity": "HIGH", "packageIssue": [
                    {"affectedPackage": "stdlib", "packageType": "GO_STDLIB"},
                ]},
            })
        };
        let known = vec![occurrence("CVE-2026-1"), occurrence("CVE-2026-2")];
        let service = google_container_analysis::start(Some(known)).await;
        let at = Web::new(&service.url).unwrap();
        let client = ContainerAnalysis::new(Account::anonymous(), Some(&at)).unwrap();
        let found = all_pages(&client, place, image).await.unwrap();
        let ids: Vec<_> = found.iter().map(|it| it.id.as_str()).collect();
        assert_eq!(ids, ["CVE-2026-1", "CVE-2026-2"]);
    }

    /// Nothing is sent anywhere, or this would fail without an account.
    #[tokio::test]
    async fn google_is_asked_only_about_images_in_its_registries() {
        let places = ["docker.io/openbao/openbao", "pkg.dev.example.com/a/b", "oci:folder"];
        let found = known_to_google(&places.map(str::to_owned), Digest::compute(b"")).await;
        assert_eq!(found, Ok(Vec::new()));
    }
}
