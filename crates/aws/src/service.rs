//! An HTTPS client for one AWS service, with request signing.

use std::fmt::Display;

use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, Request};
use object_store::aws::AwsAuthorizer;
use object_store::client::HttpRequestBody;
use vaultyard_http::{NoClient, Reply, SendError, Transport};
use vaultyard_model::cluster::{AwsRegion, CaBundle, Web};
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use crate::Account;

/// A client for one service in one region.
pub(crate) struct Service {
    /// The name used in messages.
    pub(crate) name: &'static str,
    /// The name used in signatures.
    id: &'static str,
    region: AwsRegion,
    base: String,
    account: Account,
    http: Transport,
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

impl Service {
    /// Creates a client for the regional endpoint, or for `other`.
    pub(crate) fn new(
        (name, id): (&'static str, &'static str),
        region: AwsRegion,
        (other, roots): (Option<&Web>, Option<&CaBundle>),
        account: Account,
    ) -> Result<Self, NoClient> {
        let base = other.map_or_else(|| own_address(id, &region), Web::to_string);
        let http = Transport::new(other.is_none_or(Web::tls), roots)?;
        Ok(Self { name, id, region, base, account, http })
    }

    /// Creates a client for Route 53, which has one endpoint and one signing region in each partition.
    pub(crate) fn route53(
        region: &AwsRegion,
        other: Option<&Web>,
        account: Account,
    ) -> Result<Self, NoClient> {
        let (own, home) = route53_address(region);
        let service = Self::new(("Amazon Route 53", "route53"), home, (other, None), account)?;
        Ok(if other.is_some() { service } else { Self { base: own, ..service } })
    }

    /// Signs and sends a request, and reads the response.
    pub(crate) async fn ask(&self, call: Call<'_>) -> Result<Reply, KeyStorageError> {
        let Call { act, method, path, headers, body, piece } = call;
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let body = Bytes::from_owner(body);
        let mut request = request
            .body(HttpRequestBody::from(body.clone()))
            .map_err(|error| self.fatal(act, &error))?;
        let credential = self.account.credential().await?;
        AwsAuthorizer::new(&credential, self.id, self.region.as_str())
            .try_authorize(&mut request, None)
            .map_err(|error| self.fatal(act, &error))?;
        self.http.send(request.map(|_| body), piece).await.map_err(|error| match error {
            SendError::TooLarge => self.odd(act, &error.to_string()),
            // The HTTP client passes TLS errors on as text.
            _ if self.id == "s3" && error.to_string().contains("UnknownIssuer") => {
                KeyStorageError::Retryable(format!(
                    "{} cannot {act}: {error}; set the store's `caBundle` to the endpoint's CA",
                    self.name
                ))
            }
            _ => KeyStorageError::Retryable(format!("{} cannot {act}: {error}", self.name)),
        })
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
        if vaultyard_http::is_transient(status) || PASSES.contains(&code.as_str()) {
            KeyStorageError::Retryable(text)
        } else if ["InvalidAccessKeyId", "SignatureDoesNotMatch"].contains(&code.as_str()) {
            KeyStorageError::Fatal(format!(
                "{text}; correct the access key in `credentialsFile` or in the environment"
            ))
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
