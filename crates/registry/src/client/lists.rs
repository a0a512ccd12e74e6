//! Reads paginated lists from a registry (distribution specification, "Content Discovery").

use http::{Method, StatusCode, header};
use serde::Deserialize;

use super::Repository;
use super::ask::{Failed, Question};
use crate::manifest::LARGEST_MANIFEST;
use crate::store::StoreError;

/// The maximum number of pages to read.
const MOST_PAGES: usize = 20;

#[derive(Deserialize)]
struct Tags {
    tags: Vec<String>,
}

impl Repository {
    /// Returns all tags, or none if the registry does not list them.
    ///
    /// # Errors
    /// Fails if the registry is unavailable, denies access or returns an invalid list.
    pub async fn tags(&self) -> Result<Vec<String>, StoreError> {
        let read = |body: &[u8]| Some(serde_json::from_slice::<Tags>(body).ok()?.tags);
        let listed = self.list("list tags", "tags/list?n=1000", "application/json", read);
        Ok(listed.await?.unwrap_or_default())
    }

    /// Returns the items of all pages, or `None` if the registry has no such list.
    pub(super) async fn list<T>(
        &self,
        act: &str,
        path: &str,
        media_type: &str,
        read: impl Fn(&[u8]) -> Option<Vec<T>>,
    ) -> Result<Option<Vec<T>>, StoreError> {
        let (mut path, scope) = (self.path(path), self.pull());
        let headers = [(header::ACCEPT, super::manifests::value(media_type))];
        let mut found = Vec::new();
        for _ in 0..MOST_PAGES {
            let question = Question {
                act,
                method: Method::GET,
                path: &path,
                headers: &headers,
                body: None,
                scope: &scope,
            };
            let answer = self.ask(&question).await?;
            match answer.status() {
                StatusCode::OK => {}
                // Registries report an unsupported endpoint with different statuses.
                status if status.is_client_error() || status == StatusCode::NOT_IMPLEMENTED => {
                    return Ok(None);
                }
                _ => return Err(self.refused(act, answer).await),
            }
            let next =
                answer.headers().get(header::LINK).and_then(|it| next_page(it.to_str().ok()?));
            let next = next.and_then(|next| answer.url().join(next).ok());
            let next = next.filter(|next| next.origin() == answer.url().origin());
            let body = self.whole(act, answer, LARGEST_MANIFEST).await;
            let body = body.map_err(|failed| match failed {
                Failed::Final(error) => error,
                Failed::Passing(why, _) => self.unavailable(act, why),
            })?;
            // Some registries return an HTML page for unknown paths.
            let Some(page) = read(&body) else { return Ok(None) };
            found.extend(page);
            match next {
                Some(next) => path = next.to_string(),
                None => return Ok(Some(found)),
            }
        }
        Err(self.odd(act, format!("the list has more than {MOST_PAGES} pages")))
    }
}

/// Parses the next page's URL from a `Link` header: `<URL>; rel="next"` (RFC 8288).
fn next_page(link: &str) -> Option<&str> {
    let (url, rest) = link.trim().strip_prefix('<')?.split_once('>')?;
    rest.contains("next").then_some(url)
}
