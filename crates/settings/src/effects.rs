//! Reduces a plan to statements that can be compared with those of an approved plan.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::access::Comparison;
use crate::{Action, Summary};

/// The note of an update that takes over another owner's item.
pub(crate) const ADOPTED: &str = "was created outside Vaultyard, and is managed from now on";

/// What a plan does. Each statement is stable while clients use the cluster, and readable in a message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effects {
    /// The effects that need an approval.
    pub planned: BTreeSet<String>,
    /// The lesser effects that this approval also covers, because an interrupted run can leave them to do.
    pub implied: BTreeSet<String>,
    /// The accessor of each mount that is deleted, by the statement that applies if another mount is there.
    #[serde(default)]
    pub mounts: BTreeMap<String, String>,
}

impl Effects {
    /// Returns the effects that an approval of `approved` does not cover.
    pub fn beyond<'a>(&'a self, approved: &'a Self) -> impl Iterator<Item = &'a String> {
        let replaced = self
            .mounts
            .iter()
            .filter(|(it, accessor)| approved.mounts.get(*it).is_some_and(|it| it != *accessor));
        self.planned
            .difference(&approved.planned)
            .filter(|it| !approved.implied.contains(*it))
            .chain(replaced.map(|it| it.0))
    }
}

impl Summary {
    /// Adds the access changes, and derives the effects. `is_resumed` is whether an earlier apply was interrupted.
    pub(crate) fn complete(mut self, access: Comparison, is_resumed: bool) -> Self {
        let Effects { planned, implied, .. } = &mut self.effects;
        for change in &self.changes {
            let path = &change.path;
            planned.insert(match change.action {
                Action::Create | Action::Update => format!("{path} is written"),
                Action::Delete => format!("{path} is deleted"),
                Action::Run => format!("{path} is run"),
                Action::Move => format!("{path} is the target of a move"),
            });
            let rewritten = format!("{path} is changed irreversibly");
            match (change.action, &change.irreversible) {
                (Action::Create, _) => implied.extend([rewritten]),
                (Action::Update, Some(_)) => {
                    planned.insert(rewritten);
                    let is_adopted = change.note.as_deref() == Some(ADOPTED);
                    planned.extend(is_adopted.then(|| {
                        format!("{path} was created outside Vaultyard, and is overwritten")
                    }));
                }
                _ => {}
            }
        }
        // Halfway through an apply, a principal can lack access that it has both before and after.
        let affects = |principal: &String| format!("the access of {principal} changes");
        implied.extend(
            access
                .affected
                .iter()
                .chain(access.changes.iter().map(|it| &it.principal))
                .filter(|it| !access.clients.contains(*it))
                .map(affects),
        );
        for change in access.changes.iter().filter(|it| !access.clients.contains(&it.principal)) {
            if is_resumed {
                planned.insert(affects(&change.principal));
                implied.extend(change.each());
            } else {
                planned.extend(change.each());
            }
        }
        Self { access: access.changes, token_gains: access.tokens, ..self }
    }
}
