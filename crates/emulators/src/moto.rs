//! moto, an AWS emulator.

use std::net::IpAddr;
use std::process::Command;

use bytes::Bytes;
use http::Request;
use http_body_util::{BodyExt, Full};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// The name of the bucket, which each test creates.
pub const BUCKET: &str = "vault-keys";
/// The region of all emulated resources.
pub const REGION: &str = "eu-central-1";

/// Returns a dummy `authorization` header. The emulator routes by the service name in it and verifies nothing.
pub fn signature(service: &str) -> String {
    let scope = format!("20260101/{REGION}/{service}/aws4_request");
    format!("AWS4-HMAC-SHA256 Credential=x/{scope}, SignedHeaders=host, Signature=x")
}

/// Returns the environment variables of an access key. Without one, clients would query the metadata service.
pub fn credentials() -> Vec<(String, String)> {
    let key = [("AWS_ACCESS_KEY_ID", "AKIATEST"), ("AWS_SECRET_ACCESS_KEY", "secret-of-the-test")];
    key.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
}

/// The emulator. It stops when dropped.
#[derive(Debug)]
pub struct Moto {
    /// The base URL.
    pub url: String,
    _process: Process,
}

impl Moto {
    /// Starts an empty emulator at this address.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn start(ip: IpAddr) -> Self {
        let packages = parts::path("moto", "moto-5.2.5");
        let address = reserve(ip);
        let mut command = Command::new("python3");
        command.args(["-m", "moto.server", "-H", &ip.to_string()]);
        command.args(["-p", &address.port().to_string()]).env("PYTHONPATH", packages);
        let process = Process::start(command, address).await;
        Self { url: format!("http://{address}"), _process: process }
    }

    /// Creates a Route 53 hosted zone and returns its ID. A public zone names real name servers, so a test that would
    /// query them must use a private one.
    pub async fn create_hosted_zone(&self, name: &str, is_private: bool) -> String {
        let reference = getrandom::u64().unwrap();
        let request = format!(
            "<CreateHostedZoneRequest><Name>{name}</Name><CallerReference>{reference}</CallerReference>\
             <HostedZoneConfig><PrivateZone>{is_private}</PrivateZone></HostedZoneConfig></CreateHostedZoneRequest>"
        );
        let response = self.route53("POST", "", request).await;
        response.split_once("<Id>/hostedzone/").unwrap().1.split_once('<').unwrap().0.to_owned()
    }

    /// Creates a record set in a hosted zone, from the XML content of a `ResourceRecordSet`.
    pub async fn create_record_set(&self, zone: &str, set: &str) {
        let request = format!(
            "<ChangeResourceRecordSetsRequest><ChangeBatch><Changes><Change><Action>CREATE</Action>\
             <ResourceRecordSet>{set}</ResourceRecordSet></Change></Changes></ChangeBatch>\
             </ChangeResourceRecordSetsRequest>"
        );
        self.route53("POST", &format!("/{zone}/rrset"), request).await;
    }

    /// Returns the `ResourceRecordSets` of a hosted zone, as XML.
    pub async fn record_sets(&self, zone: &str) -> String {
        let response = self.route53("GET", &format!("/{zone}/rrset"), String::new()).await;
        response.split("ResourceRecordSets>").nth(1).unwrap().to_owned()
    }

    async fn route53(&self, method: &str, path: &str, body: String) -> String {
        let request = Request::builder()
            .method(method)
            .uri(format!("{}/2013-04-01/hostedzone{path}", self.url));
        let request = request
            .header("authorization", signature("route53"))
            .header("content-type", "application/xml");
        let client = Client::builder(TokioExecutor::new()).build_http();
        let response =
            client.request(request.body(Full::new(Bytes::from(body))).unwrap()).await.unwrap();
        let (parts, body) = response.into_parts();
        let text = String::from_utf8(body.collect().await.unwrap().to_bytes().into()).unwrap();
        assert!(parts.status.is_success(), "{text}");
        text
    }
}
