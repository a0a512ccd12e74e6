//! Lists and watches the objects of a kind.
//!
//! While nothing changes, this sends at most one request every three minutes. Bookmarks record the version from which
//! the next watch resumes.

use std::time::Duration;

use futures_util::stream::{self, Stream};
use http::{Method, StatusCode};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use crate::backoff::Backoff;
use crate::client::{Api, Call};
use crate::error::{ApiError, Reason};
use crate::events::Events;
use crate::kind::Kind;
use crate::object::{query, version};
use crate::reference::Reference;

/// The page size for lists.
const PAGE: &str = "250";
/// The server-side timeout of a watch in seconds, after which a new watch starts.
const LASTS: &str = "3600";
/// How long a watch may be idle before it is restarted, in case the connection has died silently. An API server that
/// has seen no change to a kind since it started sends no bookmarks either.
const SILENCE: Duration = Duration::from_secs(180);
/// A watch that closes sooner than this without an event counts as a failure.
const SHORT: Duration = Duration::from_secs(10);

/// A change to the watched objects.
#[derive(Debug, Clone, PartialEq)]
pub enum Change<T> {
    /// The complete list. Any previously known object that is not in it was deleted.
    All(Vec<T>),
    /// This object was added or modified.
    Now(T),
    /// This object was deleted.
    Gone(T),
}

/// Watches the objects of a kind in all namespaces, starting with the complete list. Each error is yielded and followed
/// by a re-list, so the stream never ends.
///
/// Only the result of `read` is retained for each object, because there may be many.
///
/// Requires the `list` and `watch` permissions.
pub fn follow<T: Send + 'static>(
    api: Api,
    kind: Kind,
    read: impl Fn(Value) -> T + Send + 'static,
) -> impl Stream<Item = Result<Change<T>, ApiError>> + Send {
    let followed = Followed {
        title: format!("the {}", kind.plural),
        kind,
        path: kind.path(None),
        selector: None,
    };
    changes(api, followed, read)
}

/// Like [`follow`], but for the objects with a label in one namespace.
pub fn follow_labelled(
    api: Api,
    kind: Kind,
    namespace: &str,
    label: String,
) -> impl Stream<Item = Result<Change<Value>, ApiError>> + Send + use<> {
    let (title, path) = (format!("the {} in {namespace}", kind.plural), kind.path(Some(namespace)));
    changes(api, Followed { title, kind, path, selector: Some(("labelSelector", label)) }, |it| it)
}

/// Like [`follow`], but for one object.
pub(crate) fn follow_one(
    api: Api,
    object: &Reference,
) -> impl Stream<Item = Result<Change<Value>, ApiError>> + Send + use<> {
    let kind = object.kind();
    let followed = Followed {
        title: object.to_string(),
        kind,
        path: object.collection(),
        selector: Some(("fieldSelector", format!("metadata.name={}", object.name()))),
    };
    changes(api, followed, move |mut object| {
        // List items omit their API version and kind.
        object["apiVersion"] = kind.api_version.into();
        object["kind"] = kind.kind.into();
        object
    })
}

/// The selection of objects to watch.
struct Followed {
    title: String,
    kind: Kind,
    path: String,
    /// A query parameter and its value.
    selector: Option<(&'static str, String)>,
}

fn changes<T: Send + 'static>(
    api: Api,
    followed: Followed,
    read: impl Fn(Value) -> T + Send + 'static,
) -> impl Stream<Item = Result<Change<T>, ApiError>> + Send {
    let backoff = Backoff::default();
    let follower =
        Follower { api, followed, read, version: None, events: None, backoff, wait: None };
    stream::unfold(follower, |mut follower| async {
        let item = follower.next().await;
        Some((item, follower))
    })
}

struct Follower<R> {
    api: Api,
    followed: Followed,
    read: R,
    /// The version from which the next watch resumes, or `None` to list first.
    version: Option<String>,
    events: Option<Events>,
    backoff: Backoff,
    wait: Option<Duration>,
}

impl<T, R: Fn(Value) -> T> Follower<R> {
    async fn next(&mut self) -> Result<Change<T>, ApiError> {
        loop {
            if let Some(wait) = self.wait.take() {
                sleep(wait).await;
            }
            match self.step().await {
                Ok(None) => {}
                Ok(Some(change)) => return Ok(change),
                Err(error) => {
                    // Discard the version too: an API server that was restored from a backup does not know it.
                    (self.events, self.version) = (None, None);
                    self.wait = Some(self.backoff.after(Some(&error)));
                    return Err(error);
                }
            }
        }
    }

    async fn step(&mut self) -> Result<Option<Change<T>>, ApiError> {
        let Some(version) = self.version.clone() else { return self.all().await.map(Some) };
        let Some(events) = &mut self.events else {
            let watch = [
                ("watch", "true"),
                ("allowWatchBookmarks", "true"),
                ("timeoutSeconds", LASTS),
                ("resourceVersion", &version),
            ];
            match self.api.stream(self.call("watch", &watch)).await {
                Ok(body) => self.events = Some(Events::new(body)),
                Err(ApiError { reason: Reason::Expired, .. }) => self.version = None,
                Err(error) => return Err(error),
            }
            return Ok(None);
        };
        match timeout(SILENCE, events.next()).await {
            Err(_) => self.events = None,
            Ok(Err(error)) => {
                return Err(self.api.unreachable(&self.act("watch"), error));
            }
            Ok(Ok(None)) => {
                if events.since.elapsed() < SHORT {
                    self.wait = Some(self.backoff.after(None));
                }
                self.events = None;
            }
            Ok(Ok(Some(event))) => {
                self.backoff.reset();
                return self.take(event);
            }
        }
        Ok(None)
    }

    fn take(&mut self, mut event: Value) -> Result<Option<Change<T>>, ApiError> {
        let object = event["object"].take();
        let kind = event["type"].as_str().unwrap_or_default();
        if kind == "ERROR" {
            (self.events, self.version) = (None, None);
            let error = failure(self.act("watch"), self.followed.kind.kind, &object);
            return if error.reason == Reason::Expired { Ok(None) } else { Err(error) };
        }
        if let Some(now) = version(&object) {
            self.version = Some(now.to_owned());
        }
        Ok(match kind {
            "ADDED" | "MODIFIED" => Some(Change::Now((self.read)(object))),
            "DELETED" => Some(Change::Gone((self.read)(object))),
            _ => None,
        })
    }

    /// Lists all objects page by page.
    async fn all(&mut self) -> Result<Change<T>, ApiError> {
        let mut all = Vec::new();
        let mut place = String::new();
        loop {
            let question = [("limit", PAGE), ("continue", &place)];
            let question = if place.is_empty() { &question[..1] } else { &question };
            let mut list = self.api.call(self.call("list", question)).await?.body;
            if let Value::Array(items) = list["items"].take() {
                all.extend(items.into_iter().map(&self.read));
            }
            match list["metadata"]["continue"].as_str().filter(|place| !place.is_empty()) {
                Some(next) => place = next.to_owned(),
                None => {
                    self.version = Some(version(&list).unwrap_or("0").to_owned());
                    return Ok(Change::All(all));
                }
            }
        }
    }

    fn act(&self, verb: &str) -> String {
        format!("{verb} {}", self.followed.title)
    }

    fn call(&self, verb: &str, question: &[(&str, &str)]) -> Call<'static> {
        let Followed { kind, path, selector, .. } = &self.followed;
        let selector = selector.as_ref().map(|(name, value)| (*name, value.as_str()));
        let question: Vec<_> = selector.into_iter().chain(question.iter().copied()).collect();
        Call {
            act: self.act(verb),
            kind: format!("{} {}", kind.api_version, kind.kind),
            method: Method::GET,
            path: format!("{path}{}", query(&question)),
            body: None,
        }
    }
}

/// Converts an `ERROR` watch event into an error.
fn failure(act: String, kind: &str, status: &Value) -> ApiError {
    let code = status["code"].as_u64().and_then(|code| u16::try_from(code).ok());
    let code = code.and_then(|code| StatusCode::from_u16(code).ok());
    let code = code.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    ApiError::from_answer(act, kind.to_owned(), code, None, status)
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::StreamExt;
    use http::Response;
    use http_body_util::{BodyExt, Full, StreamBody};
    use serde_json::json;

    use super::*;
    use crate::kind::SECRET;

    /// An API server that has seen no change to a kind since it started sends nothing, not even bookmarks.
    #[tokio::test(start_paused = true)]
    async fn an_idle_watch_restarts_without_an_error() {
        let watches = Arc::new(AtomicUsize::new(0));
        let counted = watches.clone();
        let api = Api::answered_by(move |request| {
            let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
            let body = if is_watch {
                counted.fetch_add(1, Ordering::Relaxed);
                StreamBody::new(stream::pending()).boxed_unsync()
            } else {
                let list = json!({"metadata": {"resourceVersion": "7"}, "items": []});
                Full::new(list.to_string().into()).boxed_unsync()
            };
            std::future::ready(Ok(Response::new(body)))
        });
        let mut seen = pin!(follow(api, SECRET, |object| object));
        assert_eq!(seen.next().await.unwrap().unwrap(), Change::All(Vec::new()));
        assert!(timeout(SILENCE * 3, seen.next()).await.is_err());
        assert_eq!(watches.load(Ordering::Relaxed), 3);
    }
}
