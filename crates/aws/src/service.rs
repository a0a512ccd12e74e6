//! An HTTPS client for one AWS service, with request signing.

use std::fmt::Display;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request};
use http_body_util::BodyExt;
use object_store::ClientOptions;
use object_store::aws::AwsAuthorizer;
use object_store::client::{HttpClient, HttpConnector, HttpRequestBody, ReqwestConnector};
use vaultyard_model::chain;
use vaultyard_model::cluster::{AwsRegion, Web};
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use crate::Account;
use crate::account::client_options;

/// The maximum response size, in bytes. The largest key object holds 255 shares.
const LARGEST_ANSWER: usize = 1024 * 1024;
/// The timeout for a call that transfers a chunk of a large object.
const DEADLINE_OF_PIECE: Duration = Duration::from_secs(120);
/// The initial capacity of the response buffer, so that a response with a key is never reallocated.
const ROOM: usize = 8 * 1024;

/// The HTTP client cannot be created, because the system has no trusted CAs.
#[derive(Debug, thiserror::Error)]
#[error("cannot create an HTTPS client: {0}")]
pub struct NoClient(String);

/// A client for one service in one region.
pub(crate) struct Service {
    /// The name used in messages.
    pub(crate) name: &'static str,
    /// The name used in signatures.
    id: &'static str,
    region: AwsRegion,
    base: String,
    account: Account,
    http: HttpClient,
    /// The client for calls that transfer a chunk of a large object.
    patient: HttpClient,
}

/// An API request.
pub(crate) struct Call<'a> {
    /// The action, for messages: `create s3://bucket/object`.
    pub(crate) act: &'a str,
    pub(crate) method: Method,
    pub(crate) path: &'a str,
    pub(crate) headers: &'a [(HeaderName, HeaderValue)],
    pub(crate) body: Zeroizing<Vec<u8>>,
    /// The size of the chunk to read from a large object, in bytes.
    pub(crate) piece: usize,
}

/// An API response.
pub(crate) struct AwsResponse {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Zeroizing<Vec<u8>>,
}

impl Service {
    /// Creates a client for the regional endpoint, or for `other`.
    pub(crate) fn new(
        (name, id): (&'static str, &'static str),
        region: AwsRegion,
        other: Option<&Web>,
        account: Account,
    ) -> Result<Self, NoClient> {
        let base = other.map_or_else(|| own_address(id, &region), Web::to_string);
        let client = |options: ClientOptions| {
            // `Web` allows plain HTTP only on the local machine.
            let options = match other.filter(|it| !it.tls()) {
                // A proxy would see the key. Naming one that excludes every host overrides `HTTP_PROXY`.
                Some(_) => options
                    .with_allow_http(true)
                    .with_proxy_url(&base)
                    .with_proxy_excludes("*,0.0.0.0/0,::/0"),
                None => options,
            };
            let http = ReqwestConnector::default().connect(&options);
            http.map_err(|error| NoClient(chain(&error)))
        };
        let http = client(client_options())?;
        let patient = client(client_options().with_timeout(DEADLINE_OF_PIECE))?;
        Ok(Self { name, id, region, base, account, http, patient })
    }

    /// Creates a client for Route 53, which has one endpoint and one signing region in each partition.
    pub(crate) fn route53(
        region: &AwsRegion,
        other: Option<&Web>,
        account: Account,
    ) -> Result<Self, NoClient> {
        let (own, home) = route53_address(region);
        let service = Self::new(("Amazon Route 53", "route53"), home, other, account)?;
        Ok(if other.is_some() { service } else { Self { base: own, ..service } })
    }

    /// Signs and sends a request, and reads the response.
    pub(crate) async fn ask(&self, call: Call<'_>) -> Result<AwsResponse, KeyStorageError> {
        let Call { act, method, path, headers, body, piece } = call;
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let is_small = body.len().max(piece) <= LARGEST_ANSWER;
        let http = if is_small { &self.http } else { &self.patient };
        let body = HttpRequestBody::from(Bytes::from_owner(body));
        let mut request = request.body(body).map_err(|error| self.fatal(act, &error))?;
        let credential = self.account.credential().await?;
        AwsAuthorizer::new(&credential, self.id, self.region.as_str())
            .try_authorize(&mut request, None)
            .map_err(|error| self.fatal(act, &error))?;

        let failed = |error: &dyn std::error::Error| {
            KeyStorageError::Retryable(format!("{} cannot {act}: {}", self.name, chain(error)))
        };
        let answer = http.execute(request).await.map_err(|error| failed(&error))?;
        let (parts, mut incoming) = answer.into_parts();
        let mut body = Zeroizing::new(Vec::with_capacity(ROOM));
        while let Some(frame) = incoming.frame().await {
            let Ok(data) = frame.map_err(|error| failed(&error))?.into_data() else { continue };
            if body.len() + data.len() > LARGEST_ANSWER.max(piece) {
                return Err(self.odd(act, "the response is too large"));
            }
            body.extend_from_slice(&data);
        }
        Ok(AwsResponse { status: parts.status.as_u16(), headers: parts.headers, body })
    }

    /// Converts a failed response into an error. `needs` states what the call requires.
    pub(crate) fn refused(
        &self,
        act: &str,
        status: u16,
        ErrorBody { code, message }: ErrorBody,
        needs: &str,
    ) -> KeyStorageError {
        let said = match (code.as_str(), message.as_str()) {
            ("", "") => "no reason given".to_owned(),
            (code, "") => code.to_owned(),
            (code, message) => format!("{code}: {message}"),
        };
        let text = format!("{} cannot {act}: HTTP {status}: {said}", self.name);
        if matches!(status, 408 | 429 | 500..) || PASSES.contains(&code.as_str()) {
            KeyStorageError::Retryable(text)
        } else {
            KeyStorageError::Fatal(format!("{text}; {needs}"))
        }
    }

    /// Returns the error for a response that the real service would not send.
    pub(crate) fn odd(&self, act: &str, why: &str) -> KeyStorageError {
        let Self { name, base, .. } = self;
        KeyStorageError::Fatal(format!(
            "{name} cannot {act}: {why}; check that {base} is the right endpoint"
        ))
    }

    fn fatal(&self, act: &str, why: &dyn Display) -> KeyStorageError {
        KeyStorageError::Fatal(format!("{} cannot {act}: {why}", self.name))
    }
}

/// The error code and message of a failed call.
#[derive(Default)]
pub(crate) struct ErrorBody {
    pub(crate) code: String,
    pub(crate) message: String,
}

/// Error codes that are transient even with a status below 500: throttling, rotated credentials, unavailable KMS
/// dependencies, and S3 errors sent after a 200 status.
const PASSES: &[&str] = &[
    "ConditionalRequestConflict",
    "DependencyTimeoutException",
    "ExpiredToken",
    "ExpiredTokenException",
    "InternalError",
    "KeyUnavailableException",
    "KMSInternalException",
    "OperationAborted",
    "PriorRequestNotComplete",
    "RequestTimeout",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
];

/// The region prefix, the domain and the signing region of Route 53 for each AWS partition (boto/botocore,
/// botocore/data/partitions.json and endpoints.json).
const PARTITIONS: [(&str, &str, &str); 7] = [
    ("cn-", "amazonaws.com.cn", "cn-northwest-1"),
    ("eusc-", "amazonaws.eu", "eusc-de-east-1"),
    (GOV_CLOUD, "amazonaws.com", "us-gov-west-1"),
    ("us-iso-", "c2s.ic.gov", "us-iso-east-1"),
    ("us-isob-", "sc2s.sgov.gov", "us-isob-east-1"),
    ("us-isof-", "csp.hci.ic.gov", "us-isof-south-1"),
    ("eu-isoe-", "cloud.adc-e.uk", "eu-isoe-west-1"),
];
const GOV_CLOUD: &str = "us-gov-";

fn partition(region: &AwsRegion) -> (&'static str, &'static str, &'static str) {
    let own = PARTITIONS.into_iter().find(|(prefix, ..)| region.as_str().starts_with(prefix));
    own.unwrap_or(("", "amazonaws.com", "us-east-1"))
}

/// Returns the regional endpoint of a service.
pub(crate) fn own_address(service: &str, region: &AwsRegion) -> String {
    format!("https://{service}.{region}.{}", partition(region).1)
}

/// Returns the endpoint and the signing region of Route 53 in the region's partition.
fn route53_address(region: &AwsRegion) -> (String, AwsRegion) {
    let (prefix, domain, home) = partition(region);
    let label = if prefix == GOV_CLOUD { "us-gov." } else { "" };
    (
        format!("https://route53.{label}{domain}"),
        AwsRegion::new(home).unwrap_or_else(|| region.clone()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_region_has_its_own_address() {
        let at = |region| own_address("kms", &AwsRegion::new(region).unwrap());
        assert_eq!(at("eu-central-1"), "https://kms.eu-central-1.amazonaws.com");
        assert_eq!(at("us-gov-west-1"), "https://kms.us-gov-west-1.amazonaws.com");
        assert_eq!(at("cn-north-1"), "https://kms.cn-north-1.amazonaws.com.cn");
        assert_eq!(at("eusc-de-east-1"), "https://kms.eusc-de-east-1.amazonaws.eu");
        assert_eq!(at("us-isob-east-1"), "https://kms.us-isob-east-1.sc2s.sgov.gov");
    }

    #[test]
    fn route53_has_one_address_in_each_partition() {
        for (region, address, home) in [
            ("eu-central-1", "https://route53.amazonaws.com", "us-east-1"),
            ("us-gov-east-1", "https://route53.us-gov.amazonaws.com", "us-gov-west-1"),
            ("cn-north-1", "https://route53.amazonaws.com.cn", "cn-northwest-1"),
        ] {
            let found = route53_address(&AwsRegion::new(region).unwrap());
            assert_eq!((found.0.as_str(), found.1.as_str()), (address, home));
        }
    }
}
