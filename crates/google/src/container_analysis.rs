//! A client for Container Analysis, which reports vulnerabilities of images in Google's registries
//! (<https://cloud.google.com/artifact-analysis/docs/investigate-vulnerabilities>).

use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::key_storage::KeyStorageError;

use crate::service::{Call, Service};
use crate::{Account, NoClient};

const NAME: &str = "Google Container Analysis";
const ADDRESS: &str = "https://containeranalysis.googleapis.com";
const NEEDS: &str = "the API containeranalysis.googleapis.com must be enabled, and the account needs the role \
                     roles/containeranalysis.occurrences.viewer on the project; a user or an account of another \
                     project also needs roles/serviceusage.serviceUsageConsumer";
/// The maximum page size, in bytes. A page has up to 1000 occurrences of a few kilobytes each.
const LARGEST_PAGE: usize = 32 << 20;

/// A kind of record about an image.
#[derive(Debug, Clone, Copy)]
pub enum OccurrenceKind {
    /// The state of the image's scan.
    Discovery,
    /// A vulnerability that the scan has found so far.
    Vulnerability,
}

/// A Container Analysis client.
pub struct ContainerAnalysis(Service);

impl ContainerAnalysis {
    /// Creates a client for Google's endpoint or for `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(account: Account, endpoint: Option<&Web>) -> Result<Self, NoClient> {
        Service::new(NAME, ADDRESS, endpoint, account).map(Self)
    }

    /// Returns one page of an image's occurrences as JSON (`projects.occurrences.list`). `page` is the page token.
    /// `image` is `HOST/PROJECT/...@sha256:DIGEST`.
    ///
    /// # Errors
    /// Fails if the request fails, including when the project has not enabled the API.
    pub async fn occurrences(
        &self,
        kind: OccurrenceKind,
        image: &str,
        page: Option<&str>,
    ) -> Result<Vec<u8>, KeyStorageError> {
        let (kind, act) = match kind {
            OccurrenceKind::Discovery => ("DISCOVERY", format!("read the scan status of {image}")),
            OccurrenceKind::Vulnerability => {
                ("VULNERABILITY", format!("list the vulnerabilities of {image}"))
            }
        };
        let filter = format!("kind=\"{kind}\" AND resourceUrl=\"https://{image}\"");
        let mut path = format!(
            "/v1/projects/{}/occurrences?pageSize=1000&filter={}",
            encoded(&project(image)),
            encoded(&filter)
        );
        if let Some(page) = page {
            path += &format!("&pageToken={}", encoded(page));
        }
        let call = |headers| Call {
            act: &act,
            method: Method::GET,
            path: &path,
            headers,
            body: None,
            piece: LARGEST_PAGE,
        };
        // The API must be enabled in the caller's project, which a user lacks. Naming another needs one more role
        // (<https://cloud.google.com/docs/quotas/set-quota-project>), so that is the second choice.
        let quota_project =
            [(http::HeaderName::from_static("x-goog-user-project"), project(image))];
        let mut answer = self.0.call(call(&[])).await?;
        if answer.status == 403 && !crate::service::is_transient(&answer) {
            answer = self.0.call(call(&quota_project)).await?;
        }
        match answer.status {
            200 => Ok(std::mem::take(&mut *answer.body)),
            _ => Err(self.0.refused(&act, &answer, NEEDS)),
        }
    }
}

/// Returns an image's project, which follows the host. Domain-scoped projects start with the organisation's domain.
fn project(image: &str) -> String {
    let mut parts = image.split('/').skip(1);
    let first = parts.next().unwrap_or_default();
    match parts.next().filter(|_| first.contains('.')) {
        Some(second) => format!("{first}:{second}"),
        None => first.to_owned(),
    }
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_project_is_read_from_the_image_name() {
        assert_eq!(project("europe-docker.pkg.dev/vaults/all/openbao@sha256:0"), "vaults");
        assert_eq!(project("gcr.io/example.com/vaults/openbao@sha256:0"), "example.com:vaults");
    }
}
