//! Finds the objects that give policies to clients, and how they are linked.

mod logins;

use std::collections::{BTreeMap, BTreeSet};

use super::Directory;
use super::methods::Entry;
use super::policies::{Policies, ROOT};
use crate::identity::{self, ALIASES, ENTITIES};
use crate::{Address, Kind};

pub(super) type Names = BTreeSet<String>;
/// The principals by name. A name starts with the namespace, as a request path does.
pub(super) type Principals<'a> = BTreeMap<String, Principal<'a>>;

/// The administrator's logins.
pub(super) const ADMINISTRATORS: [&str; 2] =
    ["auth/cert/certs/vaultyard-administrator", "auth/vaultyard-kubernetes/role/administrator"];

/// Returns whether a principal is one of the logins that Vaultyard sets up.
pub(super) fn is_own(name: &str) -> bool {
    ADMINISTRATORS.contains(&name)
        || ["auth/cert/certs/vaultyard", "auth/vaultyard-kubernetes/role/token-reviewer"]
            .contains(&name)
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Role<'a> {
    #[default]
    Group,
    Entity,
    /// An object of the auth method at this path.
    Login(&'a Address, Entry),
}

/// A role, user, group or entity.
#[derive(Debug, Clone, Default)]
pub(super) struct Principal<'a> {
    pub(super) namespace: &'a str,
    pub(super) role: Role<'a>,
    pub(super) is_declared: bool,
    /// Its policies, including inherited ones and `default`.
    pub(super) policies: Names,
    /// The policies that it does not inherit.
    pub(super) own: Names,
    /// Its policies without those of external groups, whose members change at every login; `None` if that is all.
    pub(super) lasting: Option<Names>,
    /// The principals that it inherits from.
    pub(super) sources: Names,
    /// The auth methods at which it, or its entity, has an alias, and that alias's name.
    pub(super) aliases: Vec<(Address, &'a str)>,
    /// Whether it is a login whose entity depends on the client.
    pub(super) has_any_entity: bool,
    /// Whether it is a login that can put its client into external groups.
    pub(super) reports_groups: bool,
    /// Whether it is a token role that passes on its caller's policies.
    pub(super) inherits_caller: bool,
    pub(super) is_disabled: bool,
    /// The reason why its policies are not known.
    pub(super) doubt: Option<&'a str>,
}

impl Principal<'_> {
    pub(super) fn lasting(&self) -> &Names {
        self.lasting.as_ref().unwrap_or(&self.policies)
    }

    pub(super) fn is_token_role(&self) -> bool {
        matches!(self.role, Role::Login(_, Entry::TokenRole))
    }

    /// Returns whether some tokens of this principal, which has this name, also have the policies of `other`.
    pub(super) fn can_also_be(&self, name: &str, other: &Self) -> bool {
        let is_at = |it: &Self, mount: &Address| it.aliases.iter().any(|alias| alias.0 == *mount);
        // GitHub reports a team both by its name and by its slug.
        let slug = |it: &str| it.to_lowercase().replace(|it: char| !it.is_alphanumeric(), "");
        match (self.role, other.role) {
            (Role::Group, Role::Login(_, Entry::Mapping))
            | (Role::Login(_, Entry::Mapping), Role::Group) => self.aliases.iter().any(|own| {
                other.aliases.iter().any(|it| it.0 == own.0 && slug(it.1) == slug(own.1))
            }),
            (Role::Group | Role::Login(_, Entry::Mapping), _) | (Role::Entity, Role::Entity) => {
                false
            }
            (Role::Login(mount, _), Role::Group) if self.reports_groups && is_at(other, mount) => {
                true
            }
            (_, Role::Group) => self.aliases.iter().any(|(mount, _)| is_at(other, mount)),
            (Role::Login(mount, _), Role::Entity) => self.has_any_entity && is_at(other, mount),
            (Role::Entity, Role::Login(mount, _)) => {
                other.sources.contains(name) || other.has_any_entity && is_at(self, mount)
            }
            (Role::Login(mount, _), Role::Login(same, entry)) => {
                mount == same && entry == Entry::Mapping
            }
        }
    }
}

pub(super) fn find<'a>(directory: &'a Directory, policies: &Policies<'_>) -> Principals<'a> {
    let mut principals = identities(directory);
    principals.extend(logins::find(directory, policies, &principals));
    for (address, reason) in &directory.doubts {
        // An unknown policy, group, entity or alias can concern any principal.
        if !address.path.starts_with("auth/") {
            principals.values_mut().for_each(|it| it.doubt = Some(reason));
        }
        let role = directory.mounts.find(address).map_or(address, |it| it.0);
        let role = Role::Login(role, Entry::Role);
        let unknown = Principal {
            namespace: &address.namespace,
            role,
            has_any_entity: true,
            ..Principal::default()
        };
        let role = address.to_string().strip_suffix("/role-id").map(str::to_owned);
        principals.entry(role.unwrap_or_else(|| address.to_string())).or_insert(unknown).doubt =
            Some(reason);
    }
    for principal in principals.values_mut() {
        if principal.is_disabled {
            (principal.policies, principal.own, principal.lasting) = Default::default();
        } else if principal.policies.contains(ROOT) {
            principal.policies.retain(|name| name == ROOT);
        }
    }
    principals
}

/// Returns `group/NAME` or `entity/NAME`, with the namespace, or the address of any other object.
pub(super) fn name(directory: &Directory, key: &Address) -> String {
    let path = directory.objects.get(key).map_or(&key.path, |it| &it.path);
    let short = path.strip_prefix("identity/").map(|it| it.replacen("/name/", "/", 1));
    key.sibling(short.unwrap_or_else(|| path.clone())).to_string()
}

fn identities(directory: &Directory) -> Principals<'_> {
    let (mut parents, mut aliases) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
    for (key, _, group) in directory.below(Kind::Group.prefix()) {
        let members =
            [group.values("member_group_ids"), group.values("member_entity_ids")].concat();
        for member in members.iter().filter_map(|it| directory.identity(key, it)) {
            parents.entry(member).or_default().push((key, group));
        }
    }
    for (key, _, alias) in directory.below(ALIASES) {
        if let Some((entity, mount)) = identity::alias_parts(&key.path) {
            let alias = (key.sibling(format!("auth/{mount}")), alias.text("name"));
            aliases.entry(key.sibling(identity::entity_path(entity))).or_default().push(alias);
        }
    }
    for (key, group, alias) in directory.below(Kind::GroupAlias.prefix()) {
        let mount = alias.fields.get("mount_accessor").and_then(|it| directory.method(key, it));
        let group = key.sibling(format!("{}{}", Kind::Group.prefix(), group.to_lowercase()));
        aliases.entry(group).or_default().extend(mount.map(|it| (it, alias.text("name"))));
    }
    let ancestors = |key: &Address, with_external: bool| {
        let (mut all, mut pending) = (BTreeMap::new(), vec![key.clone()]);
        while let Some(key) = pending.pop() {
            for &(parent, group) in parents.get(&key).into_iter().flatten() {
                if (with_external || group.text("type") != "external")
                    && all.insert(parent, group).is_none()
                {
                    pending.push(parent.clone());
                }
            }
        }
        all
    };
    let groups = directory.below(Kind::Group.prefix()).map(|it| (Role::Group, it));
    let mut principals = Principals::new();
    for (role, (key, _, object)) in
        groups.chain(directory.below(ENTITIES).map(|it| (Role::Entity, it)))
    {
        let (own, groups) = (object.names("policies"), [true, false].map(|it| ancestors(key, it)));
        let [policies, lasting] = groups.each_ref().map(|it| {
            Names::from_iter(it.values().flat_map(|it| it.names("policies")).chain(own.clone()))
        });
        let is_foreign = groups[0].keys().any(|it| it.namespace != key.namespace);
        let principal = Principal {
            namespace: &key.namespace,
            role,
            is_declared: object.is_declared,
            lasting: (lasting != policies).then_some(lasting),
            policies,
            own,
            sources: groups[0].keys().map(|it| name(directory, it)).collect(),
            aliases: aliases.remove(key).unwrap_or_default(),
            is_disabled: object.flag("disabled") == Some(true),
            doubt: is_foreign.then_some("it is a member of a group in another namespace"),
            ..Principal::default()
        };
        principals.insert(name(directory, key), principal);
    }
    principals
}
