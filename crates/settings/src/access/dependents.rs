//! What else a change affects: the principals that use an object, and whatever is attached to it.

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_access::Capability;

use super::evaluator::evaluate;
use super::policies::Policies;
use super::principals::{self, Principals, Role};
use super::question::Question;
use super::{AccessChange, Directory};
use crate::identity::ENFORCEMENTS;
use crate::{Item, Kind, Move};

/// The maximum number of names in one sentence.
const MAX_NAMED: usize = 20;

/// The principals before and after a plan.
pub(crate) struct Dependents<'a> {
    before: &'a Directory,
    old: Principals<'a>,
    /// The principals that name each policy, before and afterwards.
    users: [BTreeMap<(String, String), Vec<String>>; 2],
    /// The groups and entities that inherit from each group.
    members: BTreeMap<String, Vec<String>>,
}

impl<'a> Dependents<'a> {
    pub(crate) fn new(before: &'a Directory, after: &'a Directory) -> Self {
        let [old, new] = [before, after].map(|it| principals::find(it, &Policies::new(it)));
        let users = [&old, &new].map(|principals| {
            let mut users = BTreeMap::<_, Vec<_>>::new();
            for (name, it) in principals {
                it.own.iter().for_each(|policy| {
                    users
                        .entry((it.namespace.to_owned(), policy.clone()))
                        .or_default()
                        .push(name.clone())
                });
            }
            users
        });
        let mut members = BTreeMap::<_, Vec<_>>::new();
        for (name, it) in old.iter().filter(|it| matches!(it.1.role, Role::Group | Role::Entity)) {
            it.sources
                .iter()
                .for_each(|group| members.entry(group.clone()).or_default().push(name.clone()));
        }
        Self { before, old, users, members }
    }

    /// Describes the consequences of deleting an item.
    pub(crate) fn of_deletion(&self, item: &Item) -> Vec<String> {
        let key = self.before.key(&item.address);
        let name = principals::name(self.before, &key);
        let below =
            |prefix: String| self.old.keys().filter(move |it| it.starts_with(&prefix)).cloned();
        let sentences = match (item.kind, self.old.get(&name)) {
            (Kind::Policy, _) => {
                let id = (key.namespace, item.name().to_owned());
                let [before, after] =
                    self.users.each_ref().map(|it| it.get(&id).into_iter().flatten().cloned());
                let issuers = before.filter(|it| matches!(self.old[it].role, Role::Login(..)));
                let tokens = "tokens that were issued with it lose its access at once";
                vec![
                    list("it is still named by", after),
                    list(&format!("{tokens}, such as those of"), issuers)
                        .or(Some(tokens.to_owned())),
                ]
            }
            (Kind::AuthMethod, _) => {
                let mount = item.mount_path().unwrap_or_default();
                let aliased = self.old.iter().filter(|(_, it)| {
                    !matches!(it.role, Role::Login(..)) && it.aliases.iter().any(|it| it.0 == mount)
                });
                vec![
                    Some("its tokens are revoked, with their leases".to_owned()),
                    list("it is deleted with", below(format!("{mount}/"))),
                    list("it no longer serves the aliases of", aliased.map(|it| it.0.clone())),
                ]
            }
            (Kind::Engine | Kind::Namespace, _) => vec![
                Some(
                    "everything in it is deleted, declared or not, and its leases are revoked"
                        .to_owned(),
                ),
                list(
                    "it is deleted with",
                    below(format!("{}/", key.sibling(item.name())))
                        .filter(|_| item.kind == Kind::Namespace),
                ),
            ],
            (_, Some(principal)) if matches!(principal.role, Role::Login(..)) => {
                vec![Some(
                    "tokens that it has issued keep their policies until they expire".to_owned(),
                )]
            }
            (_, Some(principal)) => {
                let enforcements = self.before.below(ENFORCEMENTS).filter(|(at, _, it)| {
                    let ids = [it.values("identity_entity_ids"), it.values("identity_group_ids")]
                        .concat();
                    ids.iter().any(|id| self.before.identity(at, id).as_ref() == Some(&key))
                });
                vec![
                    list(
                        "it loses its members",
                        self.members.get(&name).into_iter().flatten().cloned(),
                    ),
                    list("it leaves", principal.sources.iter().cloned()),
                    list(
                        "it is deleted with the alias",
                        principal.aliases.iter().map(|(mount, it)| format!("{it:?} of {mount}")),
                    ),
                    list(
                        "MFA is no longer required of it by",
                        enforcements.map(|it| it.0.to_string()),
                    ),
                    (principal.role == Role::Entity)
                        .then(|| "its tokens and MFA enrolments stop working".to_owned()),
                ]
            }
_ if ["/role/", "/roles/"].iter().any(|it| key.path.contains(it)) && !key.path.starts_with("auth/") => vec![
Some("any leases that it has issued may no longer be renewable".to_owned()),
Some("lists that name it, such as a connection's allowed_roles or SSH's zeroaddress, do not apply to another role".to_owned()),
],
            _ => Vec::new(),
        };
        sentences.into_iter().flatten().collect()
    }
}

/// Returns the principals that gain or lose a capability on an engine's data, because their policies name only one of its
/// two paths.
pub(crate) fn moved(step: &Move, before: &Directory, after: &Directory) -> Vec<AccessChange> {
    let [from, to] =
        step.mounts().unwrap_or_default().map(|it| format!("{}/*", step.from.sibling(it)));
    let holders = |directory, pattern: &str| {
        evaluate(directory, |evaluator| {
            let mut all = BTreeSet::new();
            for question in
                Capability::GRANTS.iter().flat_map(|it| Question::new("", it.name(), pattern))
            {
                let names = evaluator.candidates(&question).unwrap_or_default().into_iter();
                let names = names.filter(|it| evaluator.witness(it, &question, true) != Ok(None));
                all.extend(names.map(|it| (it.to_owned(), question.capability)));
            }
            all
        })
    };
    let (old, new, mut changes) =
        (holders(before, &from), holders(after, &to), BTreeMap::<_, AccessChange>::new());
    for entry @ (principal, capability) in old.symmetric_difference(&new) {
        let change = changes.entry(principal).or_default();
        (change.principal, change.pattern) =
            (principal.clone(), format!("the data that moves to {to}"));
        if new.contains(entry) { &mut change.gains } else { &mut change.loses }
            .push(capability.to_string());
    }
    changes.into_values().collect()
}

fn list(start: &str, names: impl Iterator<Item = String>) -> Option<String> {
    let mut names: Vec<_> = names.collect();
    let more = names.split_off(MAX_NAMED.min(names.len())).len();
    names.extend((more > 0).then(|| format!("and {more} more")));
    (!names.is_empty()).then(|| format!("{start} {}", names.join(", ")))
}
