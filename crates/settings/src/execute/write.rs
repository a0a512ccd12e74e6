//! Sends the requests of one step.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use super::{issuer, request};
use crate::api::{Api, Operation, is_path_in_use, is_transient, was_not_executed};
use crate::class::Class;
use crate::compare::text;
use crate::mounts::{TUNE, nest};
use crate::observe::referents;
use crate::plan::{Ending, Step, StepKind, Work, undeclared};
use crate::{Address, Fields, Item, Kind, Secrets, identity};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const NAMESPACE_POLLS: usize = 300;

/// An error executing a step.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    /// The cluster has not recovered in time, so the apply stops.
    #[error(transparent)]
    Unavailable(CallError),
    #[error("the server {}", .0.to_string().split_whitespace().collect::<Vec<_>>().join(" "))]
    Refused(CallError),
    #[error("{0}")]
    NotSent(String),
    #[error("not rehearsed")]
    Rehearsal,
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        if is_transient(&error) { Self::Unavailable(error) } else { Self::Refused(error) }
    }
}

impl Failure {
    pub(super) fn had_no_effect(&self) -> bool {
        match self {
            Self::Unavailable(error) | Self::Refused(error) => was_not_executed(error),
            Self::NotSent(_) | Self::Rehearsal => true,
        }
    }
}

pub(super) struct Writer<'a> {
    pub(super) api: &'a dyn Api,
    pub(super) plan: &'a Work,
    pub(super) secrets: &'a Secrets,
}

impl Writer<'_> {
    /// Executes a step, and returns the server's warnings about ignored values.
    pub(super) async fn execute(&self, step: &Step) -> Result<Vec<String>, Failure> {
        let fields = match step.operation {
            StepKind::Record | StepKind::Forget => return Ok(Vec::new()),
            StepKind::Delete => Fields::new(),
            _ => request::fields(step, self.plan, self.secrets).map_err(Failure::NotSent)?,
        };
        if self.plan.options.rehearsal && request::contacts_other_system(step, &fields) {
            return Err(Failure::Rehearsal);
        }
        let response = match step.operation {
            StepKind::Delete => self.delete(step).await?,
            _ => match self.write(step, fields).await {
                Err(Failure::Refused(_)) if step.ending == Some(Ending::Reset) => stays(),
                response => response?,
            },
        };
        let warnings =
            response["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str);
        // Most warnings are general advice, which would be repeated for every item.
        Ok(warnings
            .filter(|it| it.contains("ignor") || it.contains("capp"))
            .map(str::to_owned)
            .collect())
    }

    async fn write(&self, step: &Step, mut fields: Fields) -> Result<Value, Failure> {
        let (Step { item, class, .. }, api) = (step, self.api);
        let (address, is_new) = (&item.address, step.operation == StepKind::Create);
        Ok(match (item.kind, class) {
            (Kind::AuthMethod | Kind::Engine, _) => self.mount(step, fields).await?,
            (Kind::Issuer, _) => issuer::write(api, item, fields, is_new).await?,
            (Kind::GroupAlias, _) | (_, Class::Alias) => {
                let owner = referents(item).pop().unwrap_or_default();
                let missing =
                    || Failure::NotSent(format!("not attempted, because {owner} does not exist"));
                fields
                    .entry("canonical_id".into())
                    .or_insert(self.plan.live.id(&owner).ok_or_else(missing)?.into());
                let collection =
                    address.sibling(Vec::from_iter(address.path.split('/').take(2)).join("/"));
                api.write(&self.by_id(step).unwrap_or(collection), &json!(fields)).await?
            }
            (_, Class::MfaMethod)
                if let Some((collection, name)) = identity::method_parts(&address.path) =>
            {
                fields.extend(is_new.then(|| ("method_name".into(), name.into())));
                api.write(&self.by_id(step).unwrap_or(address.sibling(collection)), &json!(fields))
                    .await?
            }
            (Kind::Once, _) => api.write_once(address, &json!(fields)).await?,
            (_, Class::Generated) if is_new => api.write_once(address, &json!(fields)).await?,
            (_, Class::Generated) => {
                return Err(Failure::NotSent(
                    "cannot be reverted without generating a new key".into(),
                ));
            }
            (_, Class::TransitKey) => {
                if is_new {
                    api.write(address, &json!(fields)).await?;
                }
                fields.retain(|name, _| !class.is_immutable(item.kind, name));
                api.write(&child(address, "config"), &json!(fields)).await?
            }
            _ => api.write(address, &json!(fields)).await?,
        })
    }

    /// Enables or tunes a mount.
    async fn mount(&self, step: &Step, mut fields: Fields) -> Result<Value, Failure> {
        let Step { item, class, .. } = step;
        // The server reads a mount's TTLs only as strings.
        let ttls = fields.iter_mut().filter(|(name, _)| name.ends_with("_ttl"));
        ttls.for_each(|(_, value)| *value = text(value).into());
        if step.operation == StepKind::Create {
            // Only tuning sets the lockout.
            let mut initial = fields.clone();
            let lockout = initial.remove("config.user_lockout_config");
            match self.api.write(&item.address, &json!(nest(initial))).await {
                Ok(response) if lockout.is_none() => return Ok(response),
                Ok(_) => {}
                // A request that was repeated after a leader change may have been executed the first time.
                Err(error) if is_path_in_use(&error) && self.has_type(item).await => {}
                Err(error) => return Err(error.into()),
            }
        }
        let tunable = fields.into_iter().filter(|(name, _)| !class.is_immutable(item.kind, name));
        let tuning = tunable
            .map(|(name, value)| (name.strip_prefix(TUNE).unwrap_or(&name).to_owned(), value));
        Ok(self.api.write(&child(&item.address, "tune"), &json!(nest(tuning.collect()))).await?)
    }

    async fn has_type(&self, mount: &Item) -> bool {
        matches!(self.api.read(&mount.address).await, Ok(Some(live)) if live["type"].as_str() == mount.text("type"))
    }

    async fn delete(&self, step: &Step) -> Result<Value, Failure> {
        let (Step { item, class, .. }, api) = (step, self.api);
        if item.kind == Kind::Issuer {
            return Ok(issuer::delete(api, &item.address).await?);
        }
        if let Some((record, fields)) = undeclared::before_removal(step, self.plan) {
            api.write(&record, &fields).await?;
        }
        let address = self.by_id(step).unwrap_or_else(|| item.address.clone());
        if *class == Class::TransitKey {
            api.write(&child(&address, "config"), &json!({"deletion_allowed": true})).await?;
        }
        match api.data(Operation::Delete, &address).await {
            Err(CallError::Refused { status: 405, .. }) => Ok(stays()),
            Err(CallError::Refused { status, mut errors })
                if errors.iter().any(|it| it.contains("failed to revoke")) =>
            {
                errors.push(format!(
                    "to discard its leases, run `bao lease revoke -force -prefix {}/`",
                    item.name()
                ));
                Err(CallError::Refused { status, errors }.into())
            }
            Ok(_) if item.kind == Kind::Namespace => self.until_deleted(&address).await,
            result => Ok(result.map(|_| Value::Null)?),
        }
    }

    /// Waits for a namespace, which the server deletes in the background.
    async fn until_deleted(&self, namespace: &Address) -> Result<Value, Failure> {
        for _ in 0..NAMESPACE_POLLS {
            if self.api.read(namespace).await?.is_none() {
                return Ok(Value::Null);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Err(Failure::NotSent("the server is still deleting it".to_owned()))
    }

    /// Returns the address of an existing item that the server knows only by its ID.
    fn by_id(&self, Step { item, class, .. }: &Step) -> Option<Address> {
        let collection = match (item.kind, class) {
            (Kind::GroupAlias, _) => "identity/group-alias/id",
            (_, Class::Alias) => "identity/entity-alias/id",
            _ => identity::method_parts(&item.address.path)?.0,
        };
        Some(item.address.sibling(format!("{collection}/{}", self.plan.live.id(&item.address)?)))
    }
}

fn stays() -> Value {
    json!({"warnings": ["the server ignores its deletion, so it keeps its values and is no longer managed"]})
}

fn child(address: &Address, name: &str) -> Address {
    address.sibling(format!("{}/{name}", address.path))
}
