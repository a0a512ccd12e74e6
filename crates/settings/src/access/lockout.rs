//! Refuses settings after which the administrator, or Vaultyard itself, could not log in or could not undo them.

use std::collections::BTreeMap;

use vaultyard_access::{Acl, Policy, Verdict};

use super::Directory;
use super::policies::{DEFAULT, Policies};
use super::principals::{self, Names, Role};
use super::question::Question;
use crate::identity::ENFORCEMENTS;
use crate::{Address, Diagnostic, Item, Kind};

const EVERYTHING: &str =
    r#"path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }"#;
/// The requests without which the administrator cannot apply settings, take a snapshot or repair the logins.
const ESSENTIAL: [(&str, &str); 5] = [
    (
        "create update read delete",
        "sys/policies/acl/+ vaultyard/data/+ vaultyard-settings/key vaultyard-settings/receipts/+",
    ),
    ("read", "sys/mounts sys/auth sys/storage/raft/snapshot auth/token/lookup-self"),
    (
        "list",
        "sys/policies/acl/ sys/namespaces/ vaultyard-settings/receipts/ identity/entity/name/ \
        identity/group/name/ identity/mfa/method/+/",
    ),
    (
        "update",
        "sys/capabilities auth/token/create-orphan auth/token/revoke auth/token/revoke-self \
        sys/mounts/vaultyard-settings auth/cert/certs/vaultyard-administrator",
    ),
    ("sudo", "auth/token/create-orphan"),
];
const OWN_METHODS: [(&str, &str); 2] =
    [("auth/cert", "cert"), ("auth/vaultyard-kubernetes", "kubernetes")];

/// Returns an error for each lock-out that `after` has and `before` does not. Every plan reads the `items`.
pub(crate) fn lockouts(before: &Directory, after: &Directory, items: &[&Item]) -> Vec<Diagnostic> {
    let mut causes = causes(after, items);
    if !causes.is_empty() {
        let existing = self::causes(before, items);
        causes.retain(|reason, _| !existing.contains_key(reason));
    }
    let error = |(reason, (address, hint)): (String, (Address, &str))| {
        let origin =
            items.iter().find(|it| after.key(&it.address) == address).map(|it| it.origin.clone());
        Diagnostic::new(
            &origin.unwrap_or_default(),
            format!("cannot lock out the administrator: {reason}"),
        )
        .hint(hint)
    };
    causes.into_iter().map(error).collect()
}

/// Returns each cause, with the item at fault and a hint.
fn causes(directory: &Directory, items: &[&Item]) -> BTreeMap<String, (Address, &'static str)> {
    let (policies, mut causes) = (Policies::new(directory), BTreeMap::new());
    let everything = Policy::parse(EVERYTHING).unwrap_or_default();
    let acl = Acl::literal([&everything].into_iter().chain(policies.get(("", DEFAULT))));
    let essential = ESSENTIAL.iter().flat_map(|(capabilities, paths)| {
        capabilities
            .split(' ')
            .flat_map(|it| paths.split(' ').flat_map(move |path| Question::new("", it, path)))
    });
    let read = items
        .iter()
        .filter(|it| matches!(it.kind, Kind::Path | Kind::Group | Kind::Issuer | Kind::Namespace));
    for question in
        essential.chain(read.flat_map(|it| Question::new("", "read", &it.address.to_string())))
    {
        for path in question.samples(&acl, true).unwrap_or_default() {
            let rule = match acl.verdict(question.capability, &path) {
                Verdict::Denied(Some(rule)) => rule.pattern.to_string(),
                Verdict::Unknown(_) => path,
                _ => continue,
            };
            let reason = format!(
                "the rule for {rule} in the policy `default` outranks the administrator's own"
            );
            let default = Address::new("", format!("{}{DEFAULT}", Kind::Policy.prefix()));
            causes.insert(
                reason,
                (default, "put the rule into another policy, and give that to the roles"),
            );
        }
    }
    let is_own = |(mount, name): &(Address, &str)| match mount.to_string().as_str() {
        "auth/cert" => {
            ["vaultyard", "vaultyard-administrator"].contains(&name.to_lowercase().as_str())
        }
        other => other == OWN_METHODS[1].0,
    };
    let mut own = Names::new();
    for (name, entity) in principals::find(directory, &policies) {
        if entity.role == Role::Entity && entity.aliases.iter().any(is_own) {
            let address = Address::new(
                "",
                name.replacen("entity/", crate::identity::ENTITIES, 1).to_lowercase(),
            );
            let effects = entity.policies.iter().map(|it| format!("get the policy {it}"));
            for effect in effects.chain(entity.is_disabled.then(|| "be disabled".to_owned())) {
                let reason = format!(
                    "{name} is the entity of one of Vaultyard's logins, and would {effect}"
                );
                causes.insert(
                    reason,
                    (address.clone(), "leave that entity and its alias out of the settings"),
                );
            }
            own.extend(entity.sources.into_iter().chain([name]));
        }
    }
    for (key, _, object) in directory.below(ENFORCEMENTS).filter(|it| it.0.namespace.is_empty()) {
        let accessors: Vec<_> = object
            .values("auth_method_accessors")
            .iter()
            .filter_map(|it| directory.method(key, it))
            .collect();
        let by_method = OWN_METHODS.iter().any(|(path, kind)| {
            let exists = *kind == "cert" || directory.mounts.0.contains_key(&key.sibling(*path));
            accessors.contains(&key.sibling(*path))
                || exists && object.names("auth_method_types").contains(*kind)
        });
        let identities =
            [object.values("identity_entity_ids"), object.values("identity_group_ids")].concat();
        let mut identities = identities.iter().filter_map(|it| directory.identity(key, it));
        if by_method || identities.any(|it| own.contains(&principals::name(directory, &it))) {
            let hint =
                "name other auth methods in auth_method_accessors, as in [$(accessor userpass)]";
            causes.insert(
                format!("{key} would require MFA of Vaultyard's own logins"),
                (key.clone(), hint),
            );
        }
    }
    causes
}
