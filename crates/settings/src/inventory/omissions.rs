//! Names what an export leaves out.

use std::collections::BTreeSet;

use super::is_setting;
use crate::identity::{self, ENTITIES};
use crate::lint::is_reserved;
use crate::observe::Live;
use crate::schema::Schemas;
use crate::{Item, Kind};

/// The configuration below `sys/` that is not exported.
const SYSTEM: &str = "tokens, leases, audit devices, the plugin catalog, autopilot, key rotation, log levels and the \
    UI's headers and messages are not exported";

pub(super) fn list(items: &[Item], live: &Live, schemas: &Schemas) -> Vec<String> {
    let mut warnings = vec![SYSTEM.to_owned()];
    for (path, mount) in live.mounts.0.iter().filter(|it| !is_reserved(it.0)) {
        let lost = match mount.backend.as_str() {
            "engine/pki" | "engine/ssh" => "CAs, keys and certificates".to_owned(),
            "engine/totp" => "keys".to_owned(),
            "engine/transit" => "key versions, minimum versions and cache size".to_owned(),
            "engine/kv" | "engine/kv-v2" => "secrets".to_owned(),
            "auth/approle" => "role IDs, secret IDs and entity aliases".to_owned(),
            "engine/system" | "engine/identity" | "engine/cubbyhole" | "auth/token" => continue,
            backend => {
                let Some(schema) = schemas.get(backend) else {
                    warnings.push(format!(
                        "nothing below {path} is exported, because it has no schema"
                    ));
                    continue;
                };
                let stored = schema.0.iter().filter(|(name, it)| {
                    it.is_readable && it.is_deletable && !is_setting(mount, name)
                });
                Vec::from_iter(stored.map(|(name, _)| format!("paths {}", name.replace("{}", "*"))))
                    .join(", ")
            }
        };
        warnings
            .extend((!lost.is_empty()).then(|| format!("the {lost} of {path} are not exported")));
    }
    let exported: BTreeSet<_> = items.iter().map(|it| &it.address).collect();
    let generated =
        live.items.keys().filter(|it| it.path.starts_with(ENTITIES) && !exported.contains(it));
    if let count @ 1.. = generated.count() {
        warnings.push(format!(
            "{count} entities that logins have created, and that have no policies, are not exported"
        ));
    }
    for item @ Item { address, .. } in items {
        if let Some((_, name)) = identity::method_parts(&address.path) {
            warnings.push(format!("the enrolments in {address} are not exported"));
            warnings.extend(identity::is_uuid(name).then(|| {
                format!("{address} has no name; for another cluster, replace its ID with one")
            }));
        }
        for missing in crate::observe::referents(item).iter().filter(|it| !exported.contains(it)) {
            warnings.push(format!("{address} refers to {missing}, which is not exported"));
        }
        if item.kind == Kind::Path && item.text("issuer_ref").is_some_and(|it| it != "default") {
            warnings.push(format!(
                "issuer_ref of {address} names an issuer that another cluster must have too"
            ));
        }
    }
    warnings
}
