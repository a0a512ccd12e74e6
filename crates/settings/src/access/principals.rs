//! Finds the items that give policies to clients.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::policies::{DEFAULT, Policies, ROOT};
use crate::reference::{Reference, references};
use crate::{Address, Item, Kind, Settings};

/// The directories of an auth method whose entries are principals even if they name no policy.
const LOGIN_DIRECTORIES: [&str; 5] = ["role", "roles", "users", "groups", "certs"];
const ENTITIES: &str = "identity/entity/name/";

/// A role, user, group or entity.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Principal<'a> {
    pub(super) namespace: &'a str,
    /// Its policies, including inherited ones and `default`.
    pub(super) policies: BTreeSet<String>,
    /// Whether a client can request a subset of the policies, as with a token role, and so omit a deny rule.
    pub(super) allows_subsets: bool,
}

/// Returns the principals by name. A name starts with the namespace, as a request path does.
pub(super) fn find<'a>(
    settings: &'a Settings,
    policies: &Policies<'_>,
) -> BTreeMap<String, Principal<'a>> {
    let parents = parent_groups(settings);
    let principals = settings.items.iter().filter_map(|item| {
        let allows_subsets = item.address.path.starts_with("auth/token/roles/");
        let (name, mut names) = match identity_name(item) {
            Some(name) => (name, identity_policies(item, &parents)),
            None if allows_subsets => (item.address.clone(), token_role_policies(item, policies)),
            None => (item.address.clone(), login_policies(item)?),
        };
        if names.contains(ROOT) {
            names.retain(|name| name == ROOT);
        }
        Some((
            name.to_string(),
            Principal { namespace: &item.address.namespace, policies: names, allows_subsets },
        ))
    });
    principals.collect()
}

/// Returns `group/NAME` or `entity/NAME`.
fn identity_name(item: &Item) -> Option<Address> {
    let name = match item.kind {
        Kind::Group => format!("group/{}", item.name()),
        _ => format!(
            "entity/{}",
            item.address.path.strip_prefix(ENTITIES).filter(|it| !it.contains('/'))?
        ),
    };
    Some(item.address.sibling(name))
}

/// Returns the groups that list each group or entity, by its name in lower case.
fn parent_groups(settings: &Settings) -> BTreeMap<String, Vec<&Item>> {
    let mut parents = BTreeMap::<_, Vec<_>>::new();
    for group in settings.items.iter().filter(|item| item.kind == Kind::Group) {
        let members =
            ["member_group_ids", "member_entity_ids"].map(|field| group.fields.get(field));
        for member in members.into_iter().flatten().flat_map(references) {
            let name = match member {
                Reference::Group(name) => format!("group/{name}"),
                Reference::Entity(name) => format!("entity/{name}"),
                Reference::Secret(_) | Reference::Accessor(_) => continue,
            };
            parents
                .entry(group.address.sibling(name).to_string().to_lowercase())
                .or_default()
                .push(group);
        }
    }
    parents
}

fn identity_policies(item: &Item, parents: &BTreeMap<String, Vec<&Item>>) -> BTreeSet<String> {
    let (mut names, mut visited, mut pending) = (BTreeSet::new(), BTreeSet::new(), vec![item]);
    while let Some(item) = pending.pop() {
        if visited.insert(&item.address) {
            names.extend(list(item, "policies").unwrap_or_default());
            let key = identity_name(item).unwrap_or_default().to_string().to_lowercase();
            pending.extend(parents.get(&key).into_iter().flatten());
        }
    }
    names
}

fn login_policies(item: &Item) -> Option<BTreeSet<String>> {
    let path = item.address.path.strip_prefix("auth/").filter(|_| item.kind == Kind::Path)?;
    let (directory, _) = path.rsplit_once('/')?;
    let is_entry =
        directory.rsplit_once('/').is_some_and(|(_, it)| LOGIN_DIRECTORIES.contains(&it));
    // The GitHub auth method maps teams and users to policies in the field `value`.
    let mapped = || list(item, "value").filter(|_| path.contains("/map/"));
    let names = list(item, "token_policies").or_else(|| list(item, "policies")).or_else(mapped);
    Some(with_default(item, names.or_else(|| is_entry.then(BTreeSet::new))?))
}

fn token_role_policies(item: &Item, policies: &Policies<'_>) -> BTreeSet<String> {
    let listed = |field| list(item, field).unwrap_or_default();
    let mut names = with_default(item, listed("allowed_policies"));
    for glob in listed("allowed_policies_glob") {
        let matching = policies.ids().filter(|(namespace, name)| {
            *namespace == item.address.namespace && *name != ROOT && matches_glob(&glob, name)
        });
        names.extend(matching.map(|(_, name)| name.to_owned()));
    }
    let (refused, globs) = (listed("disallowed_policies"), listed("disallowed_policies_glob"));
    names.retain(|name| {
        !refused.contains(name) && !globs.iter().any(|glob| matches_glob(glob, name))
    });
    names
}

fn with_default(item: &Item, mut names: BTreeSet<String>) -> BTreeSet<String> {
    let flag = item.fields.get("token_no_default_policy");
    if !flag.is_some_and(|flag| *flag == true || *flag == "true") {
        names.insert(DEFAULT.to_owned());
    }
    names
}

/// Reads a list or a comma-separated string of policy names, as the server normalises them.
fn list(item: &Item, field: &str) -> Option<BTreeSet<String>> {
    let values = match item.fields.get(field)? {
        Value::Array(values) => {
            values.iter().map(|it| it.as_str().map_or(it.to_string(), str::to_owned)).collect()
        }
        Value::String(text) => text.split(',').map(str::to_owned).collect(),
        Value::Null => return None,
        other => vec![other.to_string()],
    };
    Some(
        values
            .iter()
            .map(|name| name.trim().to_lowercase())
            .filter(|name| !name.is_empty())
            .collect(),
    )
}

/// Matches a name against a pattern in which each `*` stands for any text.
fn matches_glob(glob: &str, name: &str) -> bool {
    let Some((head, tail)) = glob.split_once('*') else { return glob == name };
    let (middle, last) = tail.rsplit_once('*').unwrap_or(("", tail));
    let inner = name.strip_prefix(head).and_then(|rest| rest.strip_suffix(last));
    inner
        .and_then(|inner| {
            middle.split('*').try_fold(inner, |rest, part| Some(rest.split_once(part)?.1))
        })
        .is_some()
}
