//! Watches a single object.

use futures_util::future::ready;
use futures_util::stream::{Stream, StreamExt};
use serde_json::Value;

use crate::client::Api;
use crate::collection::{Change, follow_one};
use crate::error::ApiError;
use crate::object::version;
use crate::reference::Reference;

/// Streams the object's current state and each change, with `None` while it does not exist. Intermediate states may be
/// skipped, but never the latest. Each error is yielded and the watch then resumes, so the stream never ends.
///
/// Requires the `list` and `watch` permissions on the named object.
pub fn watch(
    api: Api,
    object: Reference,
) -> impl Stream<Item = Result<Option<Value>, ApiError>> + Send {
    let mut last_yield = LastYield::default();
    follow_one(api, &object).filter_map(move |change| ready(last_yield.news(change).transpose()))
}

/// The last yielded state: nothing yet, no object, or a resource version.
#[derive(Default)]
struct LastYield(Option<Option<String>>);

impl LastYield {
    /// Returns the state if it differs from the previous one.
    fn news(
        &mut self,
        change: Result<Change<Value>, ApiError>,
    ) -> Result<Option<Option<Value>>, ApiError> {
        let state = match change? {
            Change::All(all) => all.into_iter().next(),
            Change::Now(object) => Some(object),
            Change::Gone(_) => None,
        };
        let now = Some(state.as_ref().and_then(version).map(str::to_owned));
        let is_new = self.0 != now;
        self.0 = now;
        Ok(is_new.then_some(state))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_state_is_reported_once_however_often_it_is_read() {
        let object = |version: &str| json!({"metadata": {"resourceVersion": version}});
        let mut last_yield = LastYield::default();
        let mut news = |change| last_yield.news(Ok(change)).unwrap();
        assert_eq!(news(Change::All(Vec::new())), Some(None));
        assert_eq!(news(Change::All(Vec::new())), None);
        assert_eq!(news(Change::Now(object("7"))), Some(Some(object("7"))));
        assert_eq!(news(Change::All(vec![object("7")])), None);
        assert_eq!(news(Change::Gone(object("8"))), Some(None));
    }
}
