//! Moves mounts, groups and entities, which the server can rename. Any other item is copied and then deleted.
//!
//! A plan sees the cluster as it will be after these moves, so that nothing else needs to know about them.

mod pending;

use std::time::Duration;

use async_trait::async_trait;
use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use crate::api::{Api, Operation};
use crate::identity::{self, ALIASES, ENTITIES};
use crate::{Item, Kind, Move};

pub(crate) use pending::{follow_spellings, pending};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const REMOUNT_POLLS: usize = 3_000;

impl Move {
    /// Returns the common prefix and both names, if the server can rename the item.
    fn names(&self) -> Option<(&'static str, &str, &str)> {
        let prefixes =
            [Kind::Engine.prefix(), Kind::AuthMethod.prefix(), Kind::Group.prefix(), ENTITIES];
        prefixes.into_iter().find_map(|it| {
            Some((it, self.from.path.strip_prefix(it)?, self.to.path.strip_prefix(it)?))
        })
    }

    pub(crate) fn is_rename(&self) -> bool {
        self.names().is_some()
    }

    /// Returns the paths at which a mount is served before and afterwards.
    pub(crate) fn mounts(&self) -> Option<[String; 2]> {
        let (prefix, from, to) = self.names()?;
        let prefix = prefix.strip_prefix("sys/")?.trim_start_matches("mounts/");
        Some([from, to].map(|name| format!("{prefix}{name}")))
    }

    /// Updates an item that is renamed, or that belongs to the renamed one.
    pub(crate) fn relocate(&self, item: &mut Item) {
        let Some((prefix, from, to)) =
            self.names().filter(|_| item.address.namespace == self.from.namespace)
        else {
            return;
        };
        let below = |path: &str| {
            let [from, to] = self.mounts()?;
            Some(format!("{to}/{}", path.strip_prefix(&from)?.strip_prefix('/')?))
        };
        if let Some(signer) = item.text("signedBy").and_then(below) {
            item.fields.insert("signedBy".to_owned(), signer.into());
        }
        item.address.path = match identity::alias_parts(&item.address.path) {
            _ if item.address == self.from => self.to.path.clone(),
            Some((entity, mount)) if (prefix, entity) == (ENTITIES, from) => {
                format!("{ALIASES}{to}/{mount}")
            }
            Some((entity, mount)) if (prefix, mount) == (Kind::AuthMethod.prefix(), from) => {
                format!("{ALIASES}{entity}/{to}")
            }
            _ if (item.kind, prefix, item.name())
                == (Kind::GroupAlias, Kind::Group.prefix(), from) =>
            {
                format!("{}{to}", item.kind.prefix())
            }
            _ => below(&item.address.path).unwrap_or_else(|| item.address.path.clone()),
        };
    }

    /// Renames the item in the server.
    pub(crate) async fn execute(&self, api: &dyn Api) -> Result<(), CallError> {
        let Some((prefix, _, name)) = self.names() else { return Ok(()) };
        let Some([from, to]) = self.mounts() else {
            let object = api.read(&self.from).await?.unwrap_or_default();
            let path = prefix.replace("/name/", "/id/") + object["id"].as_str().unwrap_or_default();
            return api
                .write(&self.from.sibling(path), &json!({"name": name, "type": object["type"]}))
                .await
                .map(drop);
        };
        let started = api
            .write_once(&self.from.sibling("sys/remount"), &json!({"from": from, "to": to}))
            .await?;
        let status = format!(
            "sys/remount/status/{}",
            started["data"]["migration_id"].as_str().unwrap_or_default()
        );
        for _ in 0..REMOUNT_POLLS {
            match api.read(&self.from.sibling(&status)).await?.unwrap_or_default()["migration_info"]
                ["status"]
                .as_str()
            {
                Some("success") => return Ok(()),
                Some("in-progress") => tokio::time::sleep(POLL_INTERVAL).await,
                _ => break,
            }
        }
        Err(CallError::NoAnswer(format!("{from} was not moved to {to}; see the server's log")))
    }
}

/// A client for reads, which sees the cluster as if these moves had been made.
pub(crate) struct AfterMoves<'a> {
    pub(crate) api: &'a dyn Api,
    pub(crate) moves: &'a [Move],
}

#[async_trait]
impl Api for AfterMoves<'_> {
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError> {
        let former = self.moves.iter().find_map(|it| match it.mounts() {
            Some([from, to]) => Some(format!(
                "{}/{}",
                it.from.sibling(from),
                path.strip_prefix(&format!("{}/", it.to.sibling(to)))?
            )),
            None => (it.is_rename() && path == it.to.to_string()).then(|| it.from.to_string()),
        });
        let mut response = self.api.send(operation, former.as_deref().unwrap_or(path)).await?;
        for (it, (prefix, from, to)) in self.moves.iter().filter_map(|it| Some((it, it.names()?))) {
            let is_listing = it.from.sibling(prefix).to_string().trim_end_matches('/')
                == path.trim_end_matches('/');
            let Some(data) =
                response.get_mut("data").and_then(Value::as_object_mut).filter(|_| is_listing)
            else {
                continue;
            };
            let mount = data.remove(&format!("{from}/"));
            data.extend(mount.map(|it| (format!("{to}/"), it)));
            let keys = data.get_mut("keys").and_then(Value::as_array_mut).into_iter().flatten();
            keys.filter(|it| it.as_str().is_some_and(|it| it.eq_ignore_ascii_case(from)))
                .for_each(|it| *it = to.into());
        }
        Ok(response)
    }
}
