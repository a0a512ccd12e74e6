//! Server-side apply that reports the changed fields and refuses to take over other owners' objects.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_render::kubernetes::labels::{INSTANCE, MANAGED_BY, VAULTYARD};

use crate::client::Api;
use crate::error::{ApiError, FieldConflict, Reason};
use crate::object::{Apply, version};
use crate::reference::Reference;

mod additions;
mod difference;

pub use difference::Difference;

/// The number of attempts when the object is modified concurrently. A Deployment's controller updates it several times
/// a second during a rollout.
const TRIES: u32 = 5;
/// The delay before the second attempt. Each further delay grows by this amount.
const PAUSE: Duration = Duration::from_millis(20);

/// Options for an apply.
#[derive(Debug, Clone, Copy)]
pub struct Options<'a> {
    /// The field manager.
    pub manager: &'a str,
    /// Whether to take fields from other managers.
    pub force: bool,
    /// Whether to only report what would happen.
    pub dry_run: bool,
    /// The owner that an existing object must have.
    pub owner: Owner<'a>,
}

/// The required owner of an existing object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner<'a> {
    /// The cluster with this name.
    Cluster(&'a str),
    /// Any Vaultyard cluster, for shared objects.
    Vaultyard,
    /// Any owner: the object is adopted (`--adopt`).
    Anybody,
}

/// The result of an apply or a dry run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Applied {
    /// The object did not exist.
    Created,
    /// These fields changed, such as `.spec.replicas`. Values are omitted because the object may be a Secret.
    Changed(Vec<String>),
    /// The object already matched.
    Unchanged,
}

impl Applied {
    /// Combines two consecutive results.
    fn and(self, next: Self) -> Self {
        match (self, next) {
            (Self::Unchanged, other) | (other, Self::Unchanged) => other,
            (Self::Changed(mut fields), Self::Changed(more)) => {
                fields.extend(more);
                Self::Changed(fields)
            }
            (Self::Created, _) | (_, Self::Created) => Self::Created,
        }
    }
}

/// The result of a dry run, with field values.
pub enum Rehearsal {
    /// The object does not exist.
    Create,
    /// These fields would change. Empty if the object already matches.
    Change(Vec<Difference>),
}

/// Why an object was not applied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// Other field managers own some of its fields.
    #[error(
        "cannot apply {object}: {}; remove these fields from their managers, or take them over with --adopt",
        owners(fields)
    )]
    Conflict {
        /// The object's kind, namespace and name.
        object: String,
        /// The conflicting fields and their managers.
        fields: Vec<FieldConflict>,
    },
    /// An object with this name has another owner.
    #[error(
        "{object} already exists and belongs to {whose}; choose another name or namespace, \
         or take it over with --adopt"
    )]
    Foreign {
        /// The object's kind, namespace and name.
        object: String,
        /// The owner, according to its labels.
        whose: String,
    },
    /// Any other API error.
    #[error(transparent)]
    Api(#[from] ApiError),
}

fn owners(fields: &[FieldConflict]) -> String {
    let fields =
        fields.iter().map(|conflict| format!("{} owns {}", conflict.manager, conflict.field));
    fields.collect::<Vec<_>>().join(", ")
}

impl Owner<'_> {
    /// Returns the object's owner if it is not the required one.
    pub fn foreign(self, object: &Value) -> Option<String> {
        let label = |name: &str| object["metadata"]["labels"][name].as_str();
        if self == Self::Anybody {
            return None;
        }
        if label(MANAGED_BY) != Some(VAULTYARD) {
            let whose =
                label(MANAGED_BY).unwrap_or("an unknown owner (it has no managed-by label)");
            return Some(whose.to_owned());
        }
        match self {
            Self::Cluster(name) if label(INSTANCE) != Some(name) => {
                let other = label(INSTANCE).unwrap_or("unnamed");
                Some(format!("another Vaultyard cluster ({other})"))
            }
            _ => None,
        }
    }
}

impl Options<'_> {
    /// Returns whether this manager has applied the object before for the same owner. If so, the object is ours even if
    /// its labels were removed.
    fn made(&self, object: &Value) -> bool {
        let metadata = &object["metadata"];
        let applied =
            |entry: &Value| entry["manager"] == self.manager && entry["operation"] == "Apply";
        let fields = metadata["managedFields"].as_array();
        let instance = metadata["labels"][INSTANCE].as_str();
        let of_another = matches!(self.owner, Owner::Cluster(name)
            if instance.is_some_and(|instance| instance != name));
        !of_another && fields.is_some_and(|fields| fields.iter().any(applied))
    }
}

impl Api {
    /// Applies the whole object. Fields that this manager applied before and that are missing from `body` are removed.
    ///
    /// # Errors
    /// Fails on a field conflict, a different owner or an API error. Nothing has changed, unless the API server was
    /// unreachable.
    pub async fn apply(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
    ) -> Result<Applied, ApplyError> {
        self.apply_and_see(object, body, options).await.map(|(applied, _)| applied)
    }

    /// Like [`Api::apply`], but also returns the resulting object, including other managers' fields.
    ///
    /// # Errors
    /// Fails under the same conditions as [`Api::apply`].
    pub async fn apply_and_see(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
    ) -> Result<(Applied, Value), ApplyError> {
        Ok(match self.write(object, body, options).await? {
            WriteOutcome::New(object) => (Applied::Created, object),
            WriteOutcome::Same(object) => (Applied::Unchanged, object),
            WriteOutcome::Over { before, after } => {
                let changed: Vec<_> = difference::between(&before, &after)
                    .into_iter()
                    .map(|difference| difference.path)
                    .collect();
                let applied = match changed.is_empty() {
                    true => Applied::Unchanged,
                    false => Applied::Changed(changed),
                };
                (applied, after)
            }
        })
    }

    /// Like [`Api::apply_and_see`], but also removes fields that other managers added, except for labels, annotations
    /// and the marker of `kubectl rollout restart`.
    ///
    /// # Errors
    /// Fails under the same conditions as [`Api::apply`].
    pub async fn apply_alone(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
    ) -> Result<(Applied, Value), ApplyError> {
        let (mut all, mut now) = self.apply_and_see(object, body, options).await?;
        for tried in 1..=TRIES {
            let Some(fields) = additions::taken_over(&now, options.manager) else { break };
            let patch = json!({"metadata":
                {"resourceVersion": version(&now), "managedFields": fields}});
            match self.change(object, options.manager, &patch).await {
                Err(error) if error.is_conflict() && tried < TRIES => {
                    tokio::time::sleep(PAUSE * tried).await;
                }
                changed => drop(changed?),
            }
            let (applied, then) = self.apply_and_see(object, body, options).await?;
            (all, now) = (all.and(applied), then);
        }
        Ok((all, now))
    }

    /// Returns what [`Api::apply`] would change, from a server-side dry run with defaulting and admission. Do not use
    /// this for Secrets, because the result contains values.
    ///
    /// # Errors
    /// The [`ApplyError`] that a real apply would return.
    pub async fn dry_run(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
    ) -> Result<Rehearsal, ApplyError> {
        let options = Options { dry_run: true, ..options };
        Ok(match self.write(object, body, options).await? {
            WriteOutcome::New(_) => Rehearsal::Create,
            WriteOutcome::Same(_) => Rehearsal::Change(Vec::new()),
            WriteOutcome::Over { before, after } => {
                Rehearsal::Change(difference::between(&before, &after))
            }
        })
    }

    /// Returns the fields of `body` that differ from the live object, for use when a dry run is refused. Returns `None`
    /// if the object does not exist or may not be read.
    ///
    /// # Errors
    /// Fails if the API request fails for any other reason.
    pub async fn compare(
        &self,
        object: &Reference,
        body: &Value,
    ) -> Result<Option<Vec<Difference>>, ApiError> {
        match self.get(object).await {
            Ok(now) => Ok(now.map(|now| difference::declared_differences(&now, body))),
            Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Reads and writes the object, retrying on concurrent modification so that only this write's changes are reported.
    /// The last attempt is unconditional, because the write matters more than an exact report.
    async fn write(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
    ) -> Result<WriteOutcome, ApplyError> {
        for tried in 1..=TRIES {
            match self.write_over(object, body, options, true).await {
                Err(ApplyError::Api(error)) if error.is_conflict() => {
                    tokio::time::sleep(PAUSE * tried).await;
                }
                result => return result,
            }
        }
        self.write_over(object, body, options, false).await
    }

    /// Reads and writes the object once. If `alone`, the write is conditional on the version that was read.
    async fn write_over(
        &self,
        object: &Reference,
        body: &Value,
        options: Options<'_>,
        alone: bool,
    ) -> Result<WriteOutcome, ApplyError> {
        let before = self.get(object).await?;
        let of_others = before.as_ref().filter(|before| !options.made(before));
        if let Some(whose) = of_others.and_then(|before| options.owner.foreign(before)) {
            return Err(ApplyError::Foreign { object: object.to_string(), whose });
        }
        let Options { manager, force, dry_run, .. } = options;
        let mut body = body.clone();
        if let Some(version) = before.as_ref().filter(|_| alone).and_then(version) {
            body["metadata"]["resourceVersion"] = version.into();
        }
        let answer = self.apply_patch(object, &Apply { manager, force, dry_run }, &body).await;
        let answer = answer.map_err(|error| match error.reason {
            Reason::Conflict { fields, .. } if !fields.is_empty() => {
                ApplyError::Conflict { object: object.to_string(), fields }
            }
            _ => ApplyError::Api(error),
        })?;
        let after = answer.body;
        let Some(before) = before.filter(|_| !answer.created) else {
            return Ok(WriteOutcome::New(after));
        };
        let same = !dry_run && version(&before) == version(&after);
        Ok(if same { WriteOutcome::Same(after) } else { WriteOutcome::Over { before, after } })
    }
}

/// The outcome of a write, with the resulting object.
enum WriteOutcome {
    New(Value),
    Same(Value),
    Over { before: Value, after: Value },
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labelled(manager: &str, instance: &str) -> Value {
        json!({"metadata": {"labels": {MANAGED_BY: manager, INSTANCE: instance}}})
    }

    #[test]
    fn what_belongs_to_somebody_else_is_foreign() {
        let ours = Owner::Cluster("vault");
        assert_eq!(ours.foreign(&labelled("vaultyard", "vault")), None);
        let none = ours.foreign(&json!({"metadata": {}})).unwrap();
        assert!(none.contains("no managed-by label"), "{none}");
        assert_eq!(ours.foreign(&labelled("Helm", "vault")).as_deref(), Some("Helm"));
        let other = ours.foreign(&labelled("vaultyard", "other")).unwrap();
        assert!(other.contains("another Vaultyard cluster (other)"), "{other}");
    }

    #[test]
    fn what_clusters_share_may_be_of_any_of_them() {
        assert_eq!(Owner::Vaultyard.foreign(&labelled("vaultyard", "other")), None);
        assert!(Owner::Vaultyard.foreign(&labelled("Helm", "other")).is_some());
        assert_eq!(Owner::Anybody.foreign(&labelled("Helm", "other")), None);
    }

    #[test]
    fn what_was_applied_before_is_ours_whatever_became_of_its_labels() {
        let owner = Owner::Cluster("vault");
        let options = Options { manager: "us", force: true, dry_run: false, owner };
        let applied = |manager: &str, operation: &str, labels: Value| {
            let fields = json!([{"manager": manager, "operation": operation}]);
            json!({"metadata": {"managedFields": fields, "labels": labels}})
        };
        assert!(options.made(&applied("us", "Apply", json!({MANAGED_BY: "Helm"}))));
        assert!(!options.made(&applied("us", "Update", json!({}))));
        assert!(!options.made(&applied("helm", "Apply", json!({}))));
        assert!(!options.made(&applied("us", "Apply", json!({INSTANCE: "other"}))));
    }

    #[test]
    fn a_conflict_says_who_owns_what() {
        let fields =
            vec![FieldConflict { manager: "kubectl".into(), field: ".spec.replicas".into() }];
        let error = ApplyError::Conflict { object: "the StatefulSet a".into(), fields }.to_string();
        assert!(error.contains("kubectl owns .spec.replicas"), "{error}");
    }
}
