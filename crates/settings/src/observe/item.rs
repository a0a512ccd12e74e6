//! Reads one item, in the form in which it is declared.

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use crate::api::{Api, Operation};
use crate::class::Class;
use crate::mounts::{Mounts, to_fields};
use crate::{Address, Fields, Item, Kind, identity};

/// Returns an item's fields as they are declared; `None` if it does not exist or cannot be read.
pub(super) async fn read(
    api: &dyn Api,
    item: &Item,
    mounts: &Mounts,
) -> Result<Option<Fields>, CallError> {
    let data = match item.kind {
        Kind::Issuer => {
            let issuers = issuers(api, &item.address).await?;
            let name = issuer_parts(&item.address.path).1;
            let found = issuers.values().find(|issuer| issuer["issuer_name"] == name);
            found.map(|issuer| json!({"default": issuer["is_default"]}))
        }
        Kind::GroupAlias => {
            let group = item.address.sibling(format!("{}{}", Kind::Group.prefix(), item.name()));
            api.read(&group)
                .await?
                .map(|group| group["alias"].clone())
                .filter(|it| it["id"].is_string())
        }
        _ if let Some((entity, method)) = identity::alias_parts(&item.address.path) => {
            let entity = api
                .read(&item.address.sibling(identity::entity_path(entity)))
                .await?
                .unwrap_or_default();
            let accessor =
                mounts.accessor_of(&item.address.sibling(format!("auth/{method}/login")));
            entity["aliases"]
                .as_array()
                .into_iter()
                .flatten()
                .find(|it| it["mount_accessor"].as_str() == accessor)
                .cloned()
        }
        _ if let Some((collection, name)) = identity::method_parts(&item.address.path) => {
            let methods = details(api, &item.address.sibling(collection)).await?;
            methods.into_values().find(|it| it["name"] == name || it["id"] == name)
        }
        _ if let Some(key) = key_of(item, mounts) => api.read(&key).await?,
        _ => match api.read(&item.address).await {
            Err(CallError::Refused { status: 405, .. }) => None,
            // Several backends report a missing configuration as a bad request, and so do namespaces.
            Err(CallError::Refused { status: 400, errors })
                if errors
                    .iter()
                    .any(|it| it.contains("config") || it.contains("root namespace")) =>
            {
                None
            }
            other => other?,
        },
    };
    let role_id = match role_id_of(item, mounts).filter(|_| data.is_some()) {
        // The reader's policy of an earlier version lacks this path.
        Some(path) => match api.read(&path).await {
            Err(CallError::Refused { status: 403, .. }) => None,
            other => other?,
        },
        None => None,
    };
    Ok(data.map(|data| {
        let mut fields = to_fields(data);
        fields.extend(to_fields(role_id.unwrap_or_default()));
        // An audited header is returned below its name.
        if let Some(header) = item.address.path.strip_prefix("sys/config/auditing/request-headers/")
        {
            let named = fields.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(header));
            fields = to_fields(named.unwrap_or_default().1);
        }
        let class = Class::for_item(item, mounts);
        if class == Class::Connection {
            let details = to_fields(fields.remove("connection_details").unwrap_or_default());
            fields.extend(details);
        }
        let renamed = match class {
            Class::Connection => {
                Some(("root_credentials_rotate_statements", "root_rotation_statements"))
            }
            Class::MfaMethod => Some(("pushinfo", "push_info")),
            _ => None,
        };
        let renamed = renamed
            .and_then(|(returned, written)| Some((written.to_owned(), fields.remove(returned)?)));
        fields.extend(renamed);
        fields
    }))
}

/// Returns where the role ID of an AppRole is read, if the item declares one.
pub(crate) fn role_id_of(item: &Item, mounts: &Mounts) -> Option<Address> {
    let (_, mount, rest) = item.fields.get("role_id").and(mounts.find(&item.address))?;
    let is_role = mount.backend == "auth/approle" && rest.split('/').count() == 2;
    is_role.then(|| item.address.sibling(format!("{}/role-id", item.address.path)))
}

/// Returns the transit key that an item configures.
pub(crate) fn key_of(item: &Item, mounts: &Mounts) -> Option<Address> {
    let path = item.address.path.strip_suffix("/config")?;
    (Class::for_item(item, mounts) == Class::TransitKeyConfig).then(|| item.address.sibling(path))
}

/// Splits the path of an issuer into its mount and its name.
pub(crate) fn issuer_parts(path: &str) -> (&str, &str) {
    path.rsplit_once("/issuer/").unwrap_or_default()
}

/// Returns the issuers in the mount of this issuer, by ID. Reading a missing one would give the status 500.
pub(crate) async fn issuers(api: &dyn Api, issuer: &Address) -> Result<Fields, CallError> {
    details(api, &issuer.sibling(format!("{}/issuers", issuer_parts(&issuer.path).0))).await
}

/// Returns the details that a listing has for each key.
pub(crate) async fn details(api: &dyn Api, list: &Address) -> Result<Fields, CallError> {
    let mut data = api.data(Operation::List, list).await?.unwrap_or_default();
    Ok(to_fields(data.get_mut("key_info").map(Value::take).unwrap_or_default()))
}
