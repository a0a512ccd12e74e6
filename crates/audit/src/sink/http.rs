//! Posts entries to an HTTP endpoint.

use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Certificate, Client, StatusCode};
use vaultyard_model::chain;
use vaultyard_model::cluster::{AuditHttp, BatchFormat};

use super::{HeaderSecrets, lines};
use crate::entry::AuditEntry;

/// A client with the device's headers.
pub(crate) struct HttpSink {
    client: Client,
    url: String,
    format: BatchFormat,
}

impl HttpSink {
    pub(super) async fn new(http: &AuditHttp, secrets: &dyn HeaderSecrets) -> Result<Self, String> {
        let mut headers = HeaderMap::new();
        for (name, source) in &http.headers {
            let secret = secrets.read(name, source).await?;
            let mut value =
                HeaderValue::from_bytes(secret.expose().trim_ascii()).map_err(|_| {
                    format!("the value of the header {name} is not a single line of text")
                })?;
            value.set_sensitive(true);
            headers.append(HeaderName::try_from(name).map_err(|error| chain(&error))?, value);
        }
        let mut client = vaultyard_http::builder().default_headers(headers).no_proxy();
        if let Some(bundle) = &http.ca_bundle {
            let roots = Certificate::from_pem_bundle(bundle.as_str().as_bytes());
            client = client.tls_certs_only(roots.map_err(|error| chain(&error))?);
        } else if !http.url.origin.tls() {
            // The machine need not have any CAs.
            client = client.tls_certs_only([]);
        }
        let url = format!("{}{}", http.url.origin, http.url.path);
        Ok(Self {
            client: client.build().map_err(|error| chain(&error))?,
            url,
            format: http.format,
        })
    }

    /// Sends a batch. If the endpoint finds it too large, sends it in halves, and a single entry as an excerpt.
    pub(super) async fn send(&self, entries: &[AuditEntry]) -> Result<(), String> {
        let status = match (self.post(entries).await?, entries) {
            (StatusCode::PAYLOAD_TOO_LARGE, [AuditEntry { text, .. }]) => {
                self.post(&[AuditEntry::excerpt(text.as_bytes(), text.len() as u64)]).await?
            }
            (StatusCode::PAYLOAD_TOO_LARGE, [_, _, ..]) => {
                let (first, second) = entries.split_at(entries.len() / 2);
                Box::pin(self.send(first)).await?;
                return Box::pin(self.send(second)).await;
            }
            (status, _) => status,
        };
        status.is_success().then_some(()).ok_or_else(|| format!("it responded with {status}"))
    }

    async fn post(&self, entries: &[AuditEntry]) -> Result<StatusCode, String> {
        let (content_type, body) = match self.format {
            BatchFormat::Ndjson => ("application/x-ndjson", lines(entries)),
            BatchFormat::Json => {
                let texts: Vec<_> = entries.iter().map(|entry| entry.text.as_str()).collect();
                ("application/json", format!("[{}]", texts.join(",")))
            }
        };
        let request = self.client.post(&self.url).header(CONTENT_TYPE, content_type).body(body);
        let mut response =
            request.send().await.map_err(|error| root_cause(&error.without_url()))?;
        // The body is never reported, because it may repeat a header. Reading it lets the connection be reused.
        while let Ok(Some(_)) = response.chunk().await {}
        Ok(response.status())
    }
}

/// Returns the innermost error. The outer ones only name the layers of the client.
fn root_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}
