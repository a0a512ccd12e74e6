//! The principals of auth methods.

use std::collections::BTreeMap;

use super::{Names, Principal, Principals, Role, name};
use crate::access::Directory;
use crate::access::methods::{self, Entry};
use crate::access::object::Object;
use crate::access::policies::{DEFAULT, Policies, ROOT};

/// The fields with `polic` in their names that are modelled, or give no policies.
const POLICY_FIELDS: &str = "allowed_policies allowed_policies_glob disallowed_policies disallowed_policies_glob \
    password_policy policies rotation_policy token_no_default_policy token_policies token_policies_template_claims \
    unregistered_user_policies";

/// The fields that list an object's policies. The GitHub auth method has them in `value`.
const LISTS: [&str; 3] = ["token_policies", "policies", "value"];

pub(super) fn find<'a>(
    directory: &'a Directory,
    policies: &Policies<'_>,
    identities: &Principals<'a>,
) -> Principals<'a> {
    let mut entities = BTreeMap::new();
    for entity in identities.iter().filter(|it| it.1.role == Role::Entity) {
        entities.extend(
            entity.1.aliases.iter().map(|(mount, alias)| ((mount, alias.to_lowercase()), entity)),
        );
    }
    let mut principals = Principals::new();
    for (key, path, object) in directory.below("auth/") {
        let Some((mount, backend, entry)) = directory.entry(key) else { continue };
        let at = |path: &str| {
            directory.objects.get_key_value(&mount.sibling(format!("{}/{path}", mount.path)))
        };
        let config = methods::entries(backend)
            .into_iter()
            .flatten()
            .find(|it| it.1 == Entry::Config)
            .and_then(|it| at(it.0));
        let own = match entry {
            Entry::TokenRole => token_role_policies(object, &key.namespace, policies),
            _ => with_default(config.map_or(object, |it| it.1), listed(object)),
        };
        // A document's configuration without policies says nothing about who logs in.
        if entry == Entry::Config && !directory.is_complete && listed(object).is_empty() {
            continue;
        }
        let alias = match entry {
            Entry::User => path.rsplit('/').next(),
            Entry::AppRole => Some(object.text("role_id")).filter(|it| !it.contains("$(")),
            Entry::TokenRole if object.names("allowed_entity_aliases").is_empty() => Some(""),
            _ => None,
        };
        let entity = alias.and_then(|it| entities.get(&(mount, it.to_lowercase())));
        let mut principal = entity.map(|it| it.1.clone()).unwrap_or_default();
        principal.sources.extend(entity.map(|it| it.0.clone()));
        if entry == Entry::Mapping {
            let group = path.split_once("/groups/").or_else(|| path.rsplit_once('/'));
            principal.aliases.extend(group.map(|it| (mount.clone(), it.1)));
        }
        let mut added = own.clone();
        let groups = object.values("groups").into_iter().filter_map(|it| {
            let path = format!("groups/{}", it.as_str()?);
            at(&path).or_else(|| at(&path.to_lowercase()))
        });
        // The GitHub auth method looks up `default` in both of its maps at every login.
        let defaults = ["map/teams/default", "map/users/default"].into_iter().filter_map(at);
        for (source, other) in groups.chain(config).chain(defaults).filter(|it| it.0 != key) {
            principal.sources.insert(name(directory, source));
            added.extend(LISTS.into_iter().flat_map(|it| other.names(it)));
        }
        principal
            .lasting
            .iter_mut()
            .chain([&mut principal.policies])
            .for_each(|it| it.extend(added.clone()));
        let is_known = |field: &String| {
            !field.contains("polic") || POLICY_FIELDS.split(' ').any(|it| it == field)
        };
        let doubt = (!object.fields.keys().all(is_known))
            .then_some("it has a policy field that Vaultyard does not know");
        let allowed = &object.names("allowed_policies") | &object.names("allowed_policies_glob");
        let principal = Principal {
            namespace: &key.namespace,
            role: Role::Login(mount, entry),
            is_declared: object.is_declared,
            own,
            has_any_entity: alias.is_none(),
            reports_groups: backend != "auth/jwt" || !object.text("groups_claim").is_empty(),
            inherits_caller: entry == Entry::TokenRole && allowed.is_empty(),
            doubt: doubt.or(principal.doubt),
            ..principal
        };
        principals.insert(name(directory, key), principal);
    }
    principals
}

/// Returns the policies that an object names.
fn listed(object: &Object) -> Names {
    let field = LISTS.into_iter().find(|it| object.fields.contains_key(*it));
    &object.names(field.unwrap_or_default()) | &object.names("unregistered_user_policies")
}

fn token_role_policies(role: &Object, namespace: &str, policies: &Policies<'_>) -> Names {
    let mut names = with_default(role, role.names("allowed_policies"));
    let mut allowed = role.names("allowed_policies_glob");
    // With only disallowed policies, a client can request any others (`token_store.go`).
    let has = |list: &str| {
        !role.names(list).is_empty() || !role.names(&format!("{list}_glob")).is_empty()
    };
    allowed
        .extend((has("disallowed_policies") && !has("allowed_policies")).then(|| "*".to_owned()));
    for glob in allowed {
        let matching = policies
            .ids()
            .filter(|(at, name)| *at == namespace && *name != ROOT && matches_glob(&glob, name));
        names.extend(matching.map(|(_, name)| name.to_owned()));
    }
    let (refused, globs) =
        (role.names("disallowed_policies"), role.names("disallowed_policies_glob"));
    names.retain(|name| {
        !refused.contains(name) && !globs.iter().any(|glob| matches_glob(glob, name))
    });
    names
}

fn with_default(object: &Object, mut names: Names) -> Names {
    names
        .extend((object.flag("token_no_default_policy") != Some(true)).then(|| DEFAULT.to_owned()));
    names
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
