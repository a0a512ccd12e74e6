//! Rejects reserved paths, and paths that are declared in the wrong section.

use std::collections::BTreeMap;

use super::inventory::{Inventory, Mount};
use crate::document::report::Report;
use crate::{Address, Item, Kind};

/// Vaultyard's own objects in the root namespace. A pattern also covers everything below it.
const OWN: [&str; 11] = [
    "vaultyard",
    "vaultyard-settings",
    "sys/mounts/vaultyard",
    "sys/mounts/vaultyard-settings",
    "auth/vaultyard-kubernetes",
    "sys/auth/vaultyard-kubernetes",
    "sys/auth/cert",
    "auth/cert/config",
    "auth/cert/certs/vaultyard*",
    "sys/policies/acl/vaultyard",
    "sys/policies/acl/vaultyard-*",
];
/// The objects that the server reserves in every namespace.
const SERVER: [&str; 7] = [
    "sys/policies/acl/root",
    "sys/policies/acl/response-wrapping",
    "sys/mounts/sys",
    "sys/mounts/identity",
    "sys/mounts/cubbyhole",
    "sys/mounts/auth",
    "sys/auth/token",
];
/// The token auth method always exists, so it is tuned as a plain path.
const TOKEN_TUNING: &str = "sys/auth/token/tune";

/// Paths that another section manages, and that section.
const SECTIONS: [(&str, &str); 8] = [
    ("sys/policies/acl", "policies"),
    ("sys/policy", "policies"),
    ("sys/mounts/auth", "auth"),
    ("sys/auth", "auth"),
    ("sys/mounts", "engines"),
    ("sys/namespaces", "namespaces"),
    ("identity/group", "groups"),
    ("identity/group-alias", "groups"),
];
/// Operations on the cluster, which are not settings.
const OPERATIONS: &str = "sys/remount sys/raw sys/seal sys/unseal sys/init sys/step-down sys/rekey* \
    sys/generate-root* sys/leases sys/revoke* sys/storage/raft/snapshot sys/storage/raft/snapshot-force \
    sys/storage/raft/join sys/storage/raft/remove-peer sys/rotate/root sys/rotate/recovery \
    auth/token/create* auth/token/revoke*";
/// Actions below a mount of any type.
const ACTIONS: &str = "rotate-root config/rotate-root rotate-role tidy login role/+/secret-id \
    role/+/custom-secret-id keys/+/rotate keys/+/trim oidc/key/+/rotate reset/+ issue/+ sign/+ revoke* delete/+ destroy/+ \
    undelete/+ role/+/secret-id-accessor restore reload/+ keys/rotate/+ keys/trim/+ keys/deregister/+ entity/merge \
    entity/batch-delete mfa/method/totp/admin-* roleset/+/rotate* static-account/+/rotate* library/+/check-* creds/+";
/// Paths of a PKI engine that create or replace issuers and keys.
const PKI: &str = "root intermediate issuer issuers key keys config/ca";

/// Returns whether `path` or one of its ancestors matches. `+` is any segment, and a final `*` any suffix.
fn covers(pattern: &str, path: &str) -> bool {
    let mut segments = path.split('/');
    pattern.split('/').all(|expected| {
        segments.next().is_some_and(|segment| match expected.strip_suffix('*') {
            Some(start) => segment.starts_with(start),
            None => expected == "+" || expected == segment,
        })
    })
}

fn any_covers(patterns: &str, path: &str) -> bool {
    patterns.split_whitespace().any(|pattern| covers(pattern, path))
}

/// Returns whether an object belongs to Vaultyard or to the server.
pub(crate) fn is_reserved(address: &Address) -> bool {
    let own = if address.namespace.is_empty() { &OWN[..] } else { &[] };
    let path = address.path.to_lowercase();
    path != TOKEN_TUNING && own.iter().chain(&SERVER).any(|pattern| covers(pattern, &path))
}

/// Checks the path of an item, and returns whether it is allowed.
pub(super) fn check(item: &Item, inventory: &Inventory<'_>, report: &mut Report) -> bool {
    let Some((reason, hint)) = refusal(item, inventory) else { return true };
    let address = item.mount_path().unwrap_or_else(|| item.address.clone());
    report.hinted(&item.origin, format!("cannot declare {address}: {reason}"), hint);
    false
}

/// Returns the reason an item cannot be declared, and a hint.
pub(crate) fn refusal(item: &Item, inventory: &Inventory<'_>) -> Option<(String, String)> {
    let refuse = |reason: &str, hint: &str| Some((reason.to_owned(), hint.to_owned()));
    let Address { namespace, path } = &item.address;
    let is_plain = item.kind.prefix().is_empty();
    let section = SECTIONS.iter().find(|(pattern, _)| covers(pattern, path));
    if let Some((_, section)) =
        section.filter(|_| is_plain && path != TOKEN_TUNING && !covers("sys/auth/cert", path))
    {
        return refuse(
            "another section manages this path",
            &format!("use the section `{section}`"),
        );
    }
    if is_reserved(&item.address) {
        return refuse("it is reserved for Vaultyard or the server", "choose another name");
    }
    if let Some(own) = item.mount_path() {
        let outer = inventory.mount_of(namespace, &own.path).filter(|it| it.rest.is_some());
        let first = own.path.split('/').next().unwrap_or_default();
        let child = own.sibling(format!("{}{first}", Kind::Namespace.prefix()));
        return match outer {
            Some(outer) => refuse(&format!("it is inside the mount {}", outer.path), "move it"),
            None => inventory.get(&child).and(refuse("a namespace has that name", "rename one")),
        };
    }
    if !is_plain {
        return None;
    }
    let mount = inventory.mount_of(namespace, path);
    let is_foreign =
        |it: Mount<'_>| it.item.is_none() && it.rest.is_some_and(|it| covers("sys", it));
    if any_covers(OPERATIONS, path) || path == "sys/rotate" {
        refuse("it is an operation, not a setting", "run it with the `bao` command")
    } else if mount.is_some_and(is_foreign) {
        refuse("it is in another namespace", "use the section `namespaces`")
    } else {
        below_mount(item.kind, mount?).and_then(|(reason, hint)| refuse(reason, hint))
    }
}

fn below_mount(kind: Kind, mount: Mount<'_>) -> Option<(&'static str, &'static str)> {
    let Some(rest) = mount.rest else {
        return Some(("it is the path of a mount", "declare a path below it, such as `config`"));
    };
    let is_pki = mount.engine_type().map(|it| it == "pki");
    let generates = any_covers("root/generate root/rotate intermediate issuers/generate", rest);
    match kind {
        Kind::Issuer if is_pki == Some(false) => {
            Some(("the mount is not a PKI engine", "only mounts of the type pki have `issuers`"))
        }
        Kind::Issuer if rest.split('/').count() != 2 || rest == "issuer/default" => Some((
            "the name of the issuer is invalid",
            "use a name without `/`, other than `default`",
        )),
        // The path of a KV secret can have any name.
        Kind::Path
            if mount
                .kv_version()
                .is_some_and(|it| it == 1 || any_covers("data metadata", rest)) =>
        {
            None
        }
        Kind::Path if generates || (is_pki == Some(true) && any_covers(PKI, rest)) => Some((
            "writing it creates or changes a certificate authority",
            "use the mount's `issuers`, or its `once` for an import",
        )),
        Kind::Path if any_covers(ACTIONS, rest) => {
            Some(("it is an action, which must not be repeated", "list it in the mount's `once`"))
        }
        _ => None,
    }
}

/// Reports names that differ only in case where the server treats them as one.
pub(super) fn check_spellings(items: &[Item], inventory: &Inventory<'_>, report: &mut Report) {
    let mut seen = BTreeMap::new();
    for item in items {
        let Address { namespace, path } = &item.address;
        let mount = inventory.mount_of(namespace, path);
        let in_mount = mount.filter(|it| matches!(it.engine_type(), Some("approle" | "userpass")));
        let key = match in_mount {
            Some(mount) => (mount.path, mount.rest.unwrap_or_default().to_lowercase()),
            None if any_covers("identity/group identity/entity", path) => ("", path.to_lowercase()),
            None => continue,
        };
        if let Some(first) = seen.insert((namespace, key), item) {
            let subject = format!("{}, whose name is case-insensitive,", item.address);
            report.duplicate(&subject, &first.origin, &item.origin);
        }
    }
}
