//! Requests to the Resource Manager: throttling and paging.

use http::Uri;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use vaultyard_http::{Reply, Throttle, json};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::zone::ZoneError;

use crate::service::{Api, Call, Service};
use crate::{Account, NoClient};

const ADDRESS: &str = "https://management.azure.com";

/// A client for the Resource Manager of one cloud.
pub(super) struct Requests {
    pub(super) service: Service,
    throttle: Throttle,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page<T> {
    value: Vec<T>,
    next_link: Option<String>,
}

impl Requests {
    pub(super) fn new(account: Account, endpoint: Option<&Web>) -> Result<Self, NoClient> {
        let url = endpoint.cloned().or_else(|| Web::new(ADDRESS));
        let url = url.ok_or_else(|| NoClient(format!("{ADDRESS} is not a valid URL")))?;
        Ok(Self { service: Service::new(Api::Dns, url, account)?, throttle: Throttle::default() })
    }

    /// Sends a request, and repeats it if it is throttled.
    pub(super) async fn ask(&self, call: Call<'_>) -> Result<Reply, ZoneError> {
        let blocked = |reason: &str| ZoneError::Retryable(self.service.cannot(call.act, reason));
        self.throttle.send(|| async { Ok(self.service.ask(call.clone()).await?) }, blocked).await
    }

    pub(super) async fn get(&self, act: &str, path: &str) -> Result<Reply, ZoneError> {
        self.ask(Call { act, path, ..Call::default() }).await
    }

    /// Parses a response, or converts a failed one into an error. `needs` states what the call requires.
    pub(super) fn parse<T: DeserializeOwned>(
        &self,
        act: &str,
        response: &Reply,
        needs: &str,
    ) -> Result<T, ZoneError> {
        if !matches!(response.status, 200 | 201) {
            return Err(self.service.refused(act, response, needs).into());
        }
        json(&response.body).map_err(|why| self.service.odd(act, &why).into())
    }

    /// Reads all pages of a list.
    pub(super) async fn list<T: DeserializeOwned>(
        &self,
        act: &str,
        mut path: String,
        needs: &str,
    ) -> Result<Vec<T>, ZoneError> {
        let mut all = Vec::new();
        loop {
            let page: Page<T> = self.parse(act, &self.get(act, &path).await?, needs)?;
            all.extend(page.value);
            let Some(link) = page.next_link.filter(|link| !link.is_empty()) else { return Ok(all) };
            // The link's host is ignored, so that the token is sent only to the configured endpoint.
            let next =
                link.parse::<Uri>().ok().and_then(|it| Some(it.path_and_query()?.to_string()));
            let next = next.filter(|next| next.starts_with('/'));
            path =
                next.ok_or_else(|| self.service.odd(act, "the link to the next page is invalid"))?;
        }
    }
}
