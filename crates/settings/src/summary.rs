//! The description of a plan, as text and as JSON. Changes to the JSON must be additive.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use similar::TextDiff;

use crate::access::AccessChange;

/// A summary of the changes in a plan.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Summary {
    /// The items that change.
    pub changes: Vec<Change>,
    /// The changes in effective access.
    pub access: Vec<AccessChange>,
    /// The number of items that exist as declared, and are managed from now on.
    pub adopted: usize,
    /// The undeclared items that are retained because they hold data, in the format of the `remove` list.
    pub kept: Vec<String>,
    /// The undeclared items that are no longer managed but not deleted, each with the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub released: Vec<String>,
    /// Non-blocking warnings.
    pub warnings: Vec<String>,
    /// What any token gains that has one of the edited policies.
    #[serde(skip)]
    pub token_gains: Vec<AccessChange>,
    /// The same changes, for a comparison with an approved plan.
    #[serde(skip)]
    pub effects: crate::Effects,
}

/// The change of one item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Change {
    /// The API path, prefixed with the namespace.
    pub path: String,
    /// The action applied to the item.
    pub action: Action,
    /// The fields that change.
    pub fields: Vec<FieldChange>,
    /// Whether the item was changed or deleted outside Vaultyard.
    pub drift: bool,
    /// A remark for the reviewer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The effect that a rollback cannot undo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub irreversible: Option<String>,
    /// The path that the item is moved or copied from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The effects beyond its fields, on other objects and on clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub consequences: Vec<String>,
}

/// The action that a plan applies to an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Action {
    /// The item is created.
    Create,
    /// The item is updated in place.
    Update,
    /// The item is deleted.
    Delete,
    /// A one-time action runs.
    Run,
    /// The item gets another path, and keeps its data and its ID.
    Move,
}

/// The change of one field. A secret appears as its reference, or as `(sensitive)`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FieldChange {
    /// The server's name of the field.
    pub name: String,
    /// The current value, if it is set.
    pub before: Option<Value>,
    /// The new value; `None` if the field is reset.
    pub after: Option<Value>,
}

impl FieldChange {
    /// Returns whether a duration or a count is known to be lowered. Zero stands for a default, which may be any value.
    pub fn is_lowered(&self) -> bool {
        self.amounts().is_some_and(|(before, after)| after <= before)
    }

    pub(crate) fn amounts(&self) -> Option<(u64, u64)> {
        let amount =
            |it: &Option<Value>| crate::compare::seconds(it.as_ref()?).filter(|it| *it > 0);
        amount(&self.before).zip(amount(&self.after))
    }
}

impl Summary {
    /// Returns the path of the first change that a confirmed summary does not have.
    pub(crate) fn first_beyond(&self, confirmed: &Self) -> Option<&str> {
        let confirmed: BTreeMap<_, _> =
            confirmed.changes.iter().map(|it| ((&it.path, it.action), &it.fields)).collect();
        let is_new = |it: &&Change| {
            !confirmed
                .get(&(&it.path, it.action))
                .is_some_and(|all| it.fields.iter().all(|it| all.contains(it)))
        };
        self.changes.iter().find(is_new).map(|it| it.path.as_str())
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let irreversible =
            |it: &Change| Some(format!("{}: {}", it.path, it.irreversible.as_ref()?));
        let (administrators, access): (Vec<_>, Vec<_>) =
            self.access.iter().partition(|it| it.makes_administrator());
        section(f, "New administrators", &administrators)?;
        section(f, "Settings", &self.changes)?;
        section(f, "Access", &access)?;
        section(
            f,
            "Cannot be undone",
            &self.changes.iter().filter_map(irreversible).collect::<Vec<_>>(),
        )?;
        section(f, "No longer declared, but kept until `remove` names them", &self.kept)?;
        section(f, "No longer managed, and not deleted", &self.released)?;
        section(f, "Warnings", &self.warnings)?;
        let count = |action| self.changes.iter().filter(|it| it.action == action).count();
        if self.changes.is_empty() {
            f.write_str("No changes to the settings.")?;
        } else {
            let [create, update, delete] =
                [Action::Create, Action::Update, Action::Delete].map(count);
            write!(f, "Settings plan: {create} to create, {update} to update, {delete} to delete")?;
            for (action, verb) in [(Action::Move, "move"), (Action::Run, "run")]
                .into_iter()
                .filter(|it| count(it.0) > 0)
            {
                write!(f, ", {} to {verb}", count(action))?;
            }
            f.write_str(".")?;
        }
        match self.adopted {
            0 => Ok(()),
            1 => f.write_str(" 1 existing item is adopted as it is."),
            count => write!(f, " {count} existing items are adopted as they are."),
        }
    }
}

/// Writes a list under a heading, unless it is empty. Control characters from the server do not reach the terminal.
fn section(
    f: &mut fmt::Formatter<'_>,
    heading: &str,
    entries: &[impl fmt::Display],
) -> fmt::Result {
    if entries.is_empty() {
        return Ok(());
    }
    writeln!(f, "{heading}:")?;
    for entry in entries {
        for line in entry.to_string().lines() {
            writeln!(f, "  {}", line.replace(|c: char| c.is_control() && c != '\t', "\u{fffd}"))?;
        }
    }
    writeln!(f)
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, drift) = match self.action {
            Action::Create => ('+', "deleted outside Vaultyard"),
            Action::Update => ('~', "changed outside Vaultyard"),
            Action::Delete => ('-', ""),
            Action::Run => ('!', ""),
            Action::Move => ('>', ""),
        };
        let from = self.from.as_ref().map(|it| format!("moved from {it}"));
        let remarks: Vec<_> = self
            .drift
            .then_some(drift)
            .into_iter()
            .chain(from.as_deref())
            .chain(self.note.as_deref())
            .collect();
        write!(f, "{sign} {}", self.path)?;
        if !remarks.is_empty() {
            write!(f, " ({})", remarks.join("; "))?;
        }
        for field in &self.fields {
            field.to_string().lines().try_for_each(|line| write!(f, "\n    {line}"))?;
        }
        self.consequences.iter().try_for_each(|it| write!(f, "\n    # {it}"))
    }
}

impl fmt::Display for FieldChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.replacen(crate::mounts::TUNE, "tune.", 1);
        let [old, new] = [&self.before, &self.after]
            .map(|it| it.as_ref().and_then(Value::as_str).unwrap_or_default());
        match (&self.before, &self.after) {
            (before, after) if before == after => write!(
                f,
                "{name}: the value of {} has changed",
                self.after.as_ref().unwrap_or(&Value::Null)
            ),
            _ if old.contains('\n') || new.contains('\n') => {
                writeln!(f, "{name}:")?;
                let diff = TextDiff::configure()
                    .timeout(std::time::Duration::from_secs(1))
                    .diff_lines(old, new);
                let lines = diff
                    .grouped_ops(2)
                    .into_iter()
                    .flatten()
                    .flat_map(|op| diff.iter_changes(&op).collect::<Vec<_>>());
                lines.into_iter().try_for_each(|line| {
                    writeln!(f, "  {} {}", line.tag(), line.value().trim_end())
                })
            }
            (None, Some(after)) => write!(f, "{name}: {after}"),
            (Some(before), Some(after)) => write!(f, "{name}: {before} -> {after}"),
            (before, None) => {
                write!(f, "{name}: {} -> (default)", before.as_ref().unwrap_or(&Value::Null))
            }
        }
    }
}
