//! Converts server responses into declarable fields.

use serde_json::{Value, json};

use crate::class::Class;
use crate::compare::{is_empty, satisfies, twin};
use crate::lint::secrets::unreturned_secrets;
use crate::mounts::{TUNE, flatten, nest, writable};
use crate::observe::Live;
use crate::receipt::{Receipt, Store, is_sensitive};
use crate::schema::Schemas;
use crate::{Address, Fields, Item, Kind, identity};

/// Returns a managed item's declaration, including its secret references, with later changes applied.
pub(super) fn as_declared(receipt: &Receipt, live: &Live, store: &Store) -> Option<Item> {
    let Receipt { item, observed, .. } = receipt;
    let Some(current) = live.items.get(&item.address) else {
        return (observed.is_none()
            && receipt.mount.as_deref() == live.mounts.accessor_of(&item.address))
        .then(|| item.clone());
    };
    let (mut fields, class) =
        (flatten(item.kind, &item.fields), Class::for_item(item, &live.mounts));
    for name in receipt.drifted(current, &store.key) {
        let value = current.get(&name).filter(|it| !is_sensitive(item, class, &name, it));
        fields.extend(value.map(|it| (name, live.unresolve(&item.address.namespace, it))));
    }
    Some(Item::new(
        item.address.clone(),
        item.kind,
        if item.mount_path().is_some() { nest(fields) } else { fields },
    ))
}

/// Returns the fields that recreate an item, or `None` if it does not exist or needs no declaration.
pub(super) fn declarable(
    item: &Item,
    live: &Live,
    schemas: &Schemas,
    warnings: &mut Vec<String>,
) -> Option<Fields> {
    let (address, class) = (&item.address, Class::for_item(item, &live.mounts));
    let (current, schema) = (live.items.get(address)?, schemas.fields(item, &live.mounts));
    let deprecated = schemas.deprecated(item, &live.mounts);
    let is_external = current.get("type") == Some(&json!("external"));
    let password = (class == Class::Connection && current.contains_key("username"))
        .then(|| "password".to_owned());
    for name in unreturned_secrets(&schema, current).chain(&password) {
        warnings.push(format!("{name} of {address} is not exported, because the server does not return it; if it is set, declare it as $(secret NAME)"));
    }
    let mut fields = Fields::new();
    for (name, value) in current {
        let is_declarable = match (item.kind, name.as_str()) {
            (Kind::Policy, "expiration") => {
                warnings.push(format!("the expiration of {address} is not exported"));
                false
            }
            (Kind::Policy, name) => name == "policy",
            (Kind::GroupAlias, name) => name == "name" || name == "mount_accessor",
            (Kind::Group, "member_entity_ids") => !is_external,
            (Kind::AuthMethod | Kind::Engine, name) if name.starts_with("options.") => true,
            (_, "id" | "name") => false,
            (_, name) => {
                (schema.contains_key(name) || class == Class::Connection)
                    && !(deprecated.iter().any(|it| it == name)
                        && (current.contains_key(&twin(name)) || name.ends_with("_list")))
            }
        };
        let default = schema.get(name).unwrap_or(&Value::Null);
        let is_unset = is_empty(value) && (is_empty(default) || item.mount_path().is_some())
            || (*value == json!(0) && default == "system");
        if !is_declarable
            || is_derived(class, name, value)
            || is_unset
            || (satisfies(default, value) && name != "type" && name != "hmac")
        {
            continue;
        }
        if name == "allowed_client_ids" && *value != json!(["*"]) {
            warnings
                .push(format!("{name} of {address} has IDs that are valid only in this cluster"));
        }
        if is_sensitive(item, class, name, value) {
            warnings.push(format!("{name} of {address} is a secret; declare it as $(secret NAME)"));
        } else {
            fields.insert(name.clone(), live.unresolve(&address.namespace, &writable(name, value)));
        }
    }
    let name = address.path.rsplit('/').next().unwrap_or_default();
    // The server creates these itself. A login creates an entity, which matters only if it has policies.
    let is_stock = (address.path.starts_with("identity/oidc/")
        && ["default", "allow_all"].contains(&name))
        || (address.path.starts_with("identity/entity/")
            && name.starts_with("entity_")
            && !fields.contains_key("policies")
            && !fields.contains_key("disabled"))
        || (item.kind == Kind::Path
            && fields.is_empty()
            && !address.path.starts_with(identity::ENTITIES)
            && (class == Class::Configuration || address.path.contains("/config")));
    (!is_stock).then(|| if item.mount_path().is_some() { nest(fields) } else { fields })
}

/// Returns the aliases of an entity. Those of AppRoles are their role IDs, which are not exported.
pub(super) fn aliases(entity: &Item, live: &Live) -> Vec<Item> {
    let fields = live
        .items
        .get(&entity.address)
        .filter(|_| entity.address.path.starts_with(identity::ENTITIES));
    let (aliases, namespace) =
        (fields.and_then(|it| it.get("aliases")?.as_array()), &entity.address.namespace);
    let item = |alias: &Value| {
        let method = live.mounts.with_accessor(namespace, alias["mount_accessor"].as_str()?)?;
        let names = ["name", "mount_accessor", "custom_metadata"]
            .into_iter()
            .filter(|it| !is_empty(&alias[it]));
        let fields =
            names.map(|it| (it.to_owned(), live.unresolve(namespace, &alias[it]))).collect();
        Some(Item::new(identity::alias_address(&entity.address, method), Kind::Path, fields))
    };
    aliases
        .into_iter()
        .flatten()
        .filter(|it| it["mount_type"] != "approle")
        .filter_map(item)
        .collect()
}

/// Returns whether the server derives a field from state that another cluster does not have, and refuses it there.
fn is_derived(class: Class, name: &str, value: &Value) -> bool {
    let is_provider_url = name == "issuer" && value.as_str().is_some_and(|it| it.contains("/v1/"));
    is_provider_url || (class == Class::TransitKey && name.starts_with("min_"))
}

/// Returns the tuning of the token auth method, which cannot be declared as a mount.
pub(super) fn token_tuning(path: &Address, mount: &Fields) -> Option<Item> {
    let ttls = mount.iter().filter(|(name, value)| name.ends_with("_ttl") && **value != json!(0));
    let fields: Fields = ttls
        .map(|(name, value)| (name.trim_start_matches(TUNE).to_owned(), value.to_string().into()))
        .collect();
    (!fields.is_empty()).then(|| Item::new(path.sibling("sys/auth/token/tune"), Kind::Path, fields))
}
