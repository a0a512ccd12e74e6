//! A prefix in a Blob Storage container, used as a key store or a snapshot store
//! (<https://learn.microsoft.com/en-us/rest/api/storageservices/blob-service-rest-api>).

mod snapshots;

use std::fmt::Display;

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{Method, header};
use md5::{Digest, Md5};
use vaultyard_http::Reply;
use vaultyard_model::cluster::{AzureAccount, AzureContainer, Prefix, Web};
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};

use crate::scope::domain_name;
use crate::service::{Api, Call, Service};
use crate::{Account, NoClient};

const NEEDS: &str = "the identity needs the role Storage Blob Data Contributor on the container, and the \
                     account's firewall must allow this client";
const ONLY_NEW: (&str, &str) = ("if-none-match", "*");
/// The version reported for every blob. Blobs are never overwritten, and Azure's version IDs are not numbers.
const VERSION: u64 = 1;

/// A prefix in a container. Blobs are created only if they do not exist (`If-None-Match: *`).
pub struct AzureBlob {
    service: Service,
    account: AzureAccount,
    container: AzureContainer,
    prefix: Prefix,
    /// The request path of the container.
    root: String,
}

impl AzureBlob {
    /// Creates a client for `prefix` in a container, in the public cloud or at `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(
        identity: Account,
        account: &AzureAccount,
        endpoint: Option<&Web>,
        container: AzureContainer,
        prefix: Prefix,
    ) -> Result<Self, NoClient> {
        let public = || Web::new(&format!("https://{account}.blob.core.windows.net"));
        let url = endpoint.cloned().or_else(public);
        let url = url.ok_or_else(|| NoClient(format!("{account} is not a valid host name")))?;
        // An emulator's host does not name the account, so the path does.
        let root = match domain_name(&url) {
            Some(_) => format!("/{container}"),
            None => format!("/{account}/{container}"),
        };
        let service = Service::new(Api::Storage(account.clone()), url, identity)?;
        Ok(Self { service, account: account.clone(), container, prefix, root })
    }

    fn location(&self) -> String {
        format!("container az://{}/{} in {}", self.container, self.prefix, self.account)
    }

    /// Returns the description of an action on a blob, and the blob's request path. Names need no escaping.
    fn place(&self, verb: &str, name: impl Display) -> (String, String) {
        let Self { account, container, prefix, root, .. } = self;
        let act = format!("{verb} az://{container}/{prefix}/{name} in {account}");
        (act, format!("{root}/{prefix}/{name}"))
    }

    /// Uploads a body with its checksum, which the service verifies.
    async fn upload(
        &self,
        act: &str,
        path: &str,
        headers: &[(&'static str, &str)],
        body: Bytes,
    ) -> Result<Reply, KeyStorageError> {
        let checksum = STANDARD.encode(Md5::digest(&body));
        let headers = &[headers, &[("content-md5", &checksum)]].concat();
        self.service.ask(Call { act, method: Method::PUT, path, headers, body, large: 0 }).await
    }

    /// Creates a blob in one request. Returns `false` if it already exists.
    async fn put(&self, name: impl Display, body: Bytes) -> Result<bool, KeyStorageError> {
        let (act, path) = self.place("create", name);
        let headers = [ONLY_NEW, ("x-ms-blob-type", "BlockBlob")];
        self.was_created(&act, &self.upload(&act, &path, &headers, body).await?)
    }

    fn was_created(&self, act: &str, response: &Reply) -> Result<bool, KeyStorageError> {
        match (response.status, error_code(response)) {
            (201, _) => Ok(true),
            // Both statuses have other causes too, so the code decides. Only an existing blob can be immutable or leased.
            (
                409,
                "BlobAlreadyExists" | "BlobImmutableDueToPolicy" | "BlobImmutableDueToLegalHold",
            )
            | (412, "ConditionNotMet" | "LeaseIdMissing") => Ok(false),
            _ => Err(self.refused(act, response)),
        }
    }

    /// Deletes a blob if it exists.
    async fn delete(&self, name: impl Display) -> Result<(), KeyStorageError> {
        let (act, path) = &self.place("delete", name);
        let call = Call { act, method: Method::DELETE, path, ..Call::default() };
        let response = self.service.ask(call).await?;
        if response.status == 202 || is_absent(&response) {
            return Ok(());
        }
        Err(self.refused(act, &response))
    }

    fn refused(&self, act: &str, response: &Reply) -> KeyStorageError {
        let needs = match error_code(response) {
            "ContainerNotFound" => "create the container: a missing one is not treated as empty",
            _ => NEEDS,
        };
        self.service.refused(act, response, needs)
    }
}

fn error_code(response: &Reply) -> &str {
    response.headers.get("x-ms-error-code").and_then(|code| code.to_str().ok()).unwrap_or_default()
}

/// Returns whether the blob does not exist. The status alone could also come from a missing container or a proxy.
fn is_absent(response: &Reply) -> bool {
    (response.status, error_code(response)) == (404, "BlobNotFound")
}

#[async_trait]
impl KeyStore for AzureBlob {
    fn describe(&self) -> String {
        self.location()
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let is_new = self.put(name, Bytes::copy_from_slice(bytes)).await?;
        Ok(if is_new { Create::Created(VERSION) } else { Create::Exists })
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        let (act, path) = &self.place("read", name);
        let response = self.service.ask(Call { act, path, ..Call::default() }).await?;
        match response.status {
            200 if response.headers.contains_key(header::ETAG) => {
                Ok(Some(Object { bytes: response.body.to_vec(), version: VERSION }))
            }
            200 => Err(self.service.odd(act, "the response has no ETag")),
            _ if is_absent(&response) => Ok(None),
            _ => Err(self.refused(act, &response)),
        }
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        self.delete(ObjectName::Probe(probe.to_owned())).await
    }
}
