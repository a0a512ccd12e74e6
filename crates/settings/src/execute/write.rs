//! Sends the requests of one step.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use super::{issuer, request};
use crate::api::{Api, Operation, is_path_in_use, is_transient, was_not_executed};
use crate::class::Class;
use crate::compare::text;
use crate::mounts::{TUNE, nest};
use crate::plan::{Step, StepKind};
use crate::{Address, Fields, Item, Kind, Plan, Secrets};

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
    pub(super) plan: &'a Plan,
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
            _ => self.write(step, fields).await?,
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
            (Kind::GroupAlias, _) => {
                let group = address.sibling(format!("{}{}", Kind::Group.prefix(), item.name()));
                let missing =
                    || Failure::NotSent(format!("not attempted, because {group} does not exist"));
                fields.insert(
                    "canonical_id".into(),
                    self.plan.live.id(&group).ok_or_else(missing)?.into(),
                );
                fields.extend(self.plan.live.id(address).map(|id| ("id".into(), id.into())));
                api.write(&address.sibling("identity/group-alias"), &json!(fields)).await?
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
        let address = match (item.kind, self.plan.live.id(&item.address)) {
            (Kind::Issuer, _) => return Ok(issuer::delete(api, &item.address).await?),
            // Deleting a tuning path would disable a mount of that name.
            _ if item.kind == Kind::Path && item.address.path.ends_with("/tune") => {
                return self.reset(item).await;
            }
            (Kind::GroupAlias, Some(id)) => {
                item.address.sibling(format!("identity/group-alias/id/{id}"))
            }
            _ => item.address.clone(),
        };
        if *class == Class::TransitKey {
            api.write(&child(&address, "config"), &json!({"deletion_allowed": true})).await?;
        }
        match api.data(Operation::Delete, &address).await {
            Err(CallError::Refused { status: 405, .. }) => self.reset(item).await,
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

    /// Resets the declared fields of a path that cannot be deleted, such as most configurations.
    async fn reset(&self, item: &Item) -> Result<Value, Failure> {
        let mut fields = self.plan.schemas.fields(item, &self.plan.live.mounts);
        fields.retain(|name, _| item.fields.contains_key(name));
        // Without a readable state, a "default" could be an empty password or role ID.
        let is_readable = self.plan.live.items.contains_key(&item.address);
        let result = if is_readable {
            Some(self.api.write(&item.address, &json!(fields)).await)
        } else {
            None
        };
        match result {
            Some(Ok(response)) => Ok(response),
            Some(Err(error)) if is_transient(&error) => Err(error.into()),
            _ => Ok(
                json!({"warnings": ["the server ignores its deletion, so it keeps its values and is no longer managed"]}),
            ),
        }
    }
}

fn child(address: &Address, name: &str) -> Address {
    address.sibling(format!("{}/{name}", address.path))
}
