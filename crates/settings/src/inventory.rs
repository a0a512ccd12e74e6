//! Reads all settings of a cluster, whether Vaultyard manages them or not.

mod fields;
mod omissions;

use vaultyard_model::port::server::CallError;

use self::fields::{as_declared, declarable, token_tuning};
use crate::api::{Api, concurrently};
use crate::lint::paths::is_reserved;
use crate::marker::Marker;
use crate::mounts::Mount;
use crate::observe::{Live, details};
use crate::receipt::Store;
use crate::schema::Schemas;
use crate::{Address, Fields, Item, Kind, Settings, SettingsError, identity};

/// The paths of the system and identity backends that hold settings.
const CORE: &str = "config/cors policies/password/{} quotas/config quotas/rate-limit/{} entity/name/{} oidc/assignment/{} \
    oidc/client/{} oidc/config oidc/key/{} oidc/provider/{} oidc/role/{} oidc/scope/{} \
    mfa/login-enforcement/{}";
/// The paths of other backends that can be read and written, but hold keys or state.
const NOT_SETTINGS: &str = "issuer/{} key/{} code/{} data/{} metadata/{} {} config/issuers config/keys config/ca crls/{} \
    creds/{} sts/{} token/{}";

/// A mount that Vault 2 creates in every namespace. Other servers let users choose its path.
const AGENT_REGISTRY: &str = "engine/agent_registry";

/// The settings of a cluster, without secrets.
pub struct Inventory {
    /// The items, with the fields that differ from their defaults.
    pub settings: Settings,
    /// Warnings about omitted items and fields.
    pub warnings: Vec<String>,
}

/// Reads every policy, group and mount, and the paths below them that the server's schemas describe as settings.
///
/// # Errors
/// Fails if the cluster cannot be read.
pub async fn inventory(api: &dyn Api) -> Result<Inventory, SettingsError> {
    let (mut live, mut schemas, mut items) = (Live::default(), Schemas::default(), Vec::new());
    let mut namespaces = vec![String::new()];
    while let Some(namespace) = namespaces.pop() {
        let found = discover(api, &namespace, &mut live, &mut schemas).await?;
        let children = found.iter().filter(|it| it.kind == Kind::Namespace);
        namespaces.extend(children.map(|it| it.address.sibling(it.name()).to_string()));
        items.extend(found.into_iter().filter(|it| !is_reserved(&it.address)));
    }
    let store = Store::load(api).await?;
    let managed = store.receipts.values().filter(|it| !it.pending);
    items.retain(|item| store.receipts.get(&item.address).is_none_or(|it| it.pending));
    let all: Vec<_> = items.iter().chain(managed.clone().map(|it| &it.item)).collect();
    schemas.fetch(api, &live.mounts, &all).await?;
    live.read(api, &all).await?;
    let mut warnings = Vec::new();
    items.retain_mut(|item| {
        let fields = declarable(item, &live, &schemas, &mut warnings);
        fields.map(|fields| item.fields = fields).is_some()
    });
    let entities = items.iter().chain(managed.clone().map(|it| &it.item));
    let aliases: Vec<_> = entities.flat_map(|it| fields::aliases(it, &live)).collect();
    items.extend(aliases.into_iter().filter(|it| !store.receipts.contains_key(&it.address)));
    for (path, mount) in live.mounts.0.iter().filter(|it| it.1.backend == "auth/token") {
        items.extend(
            token_tuning(path, &mount.fields)
                .filter(|it| !store.receipts.contains_key(&it.address)),
        );
    }
    items.extend(managed.filter_map(|receipt| as_declared(receipt, &live, &store)));
    items.sort_by(|a, b| a.address.cmp(&b.address));
    warnings.extend(omissions::list(&items, &live, &schemas));
    let drift = Marker::read(api).await?.map(|marker| marker.mode).unwrap_or_default();
    Ok(Inventory { settings: Settings { drift, items, ..Settings::default() }, warnings })
}

/// Returns the items of one namespace that may exist, without their fields.
async fn discover(
    api: &dyn Api,
    namespace: &str,
    live: &mut Live,
    schemas: &mut Schemas,
) -> Result<Vec<Item>, SettingsError> {
    let item = |kind: Kind, name: &str| {
        Item::new(Address::new(namespace, format!("{}{name}", kind.prefix())), kind, Fields::new())
    };
    live.read_mounts(api, &[&item(Kind::Path, "sys")]).await?;
    let mounts = || {
        let declarable = live
            .mounts
            .0
            .iter()
            .filter(|(path, mount)| !is_reserved(path) && mount.backend != AGENT_REGISTRY);
        declarable.filter(|(path, _)| path.namespace == namespace)
    };
    let below: Vec<_> =
        mounts().map(|(path, _)| item(Kind::Path, &format!("{}/config", path.path))).collect();
    schemas.fetch(api, &live.mounts, &below.iter().collect::<Vec<_>>()).await?;

    let mut items = Vec::new();
    let mut lists: Vec<_> =
        [Kind::Namespace, Kind::Policy, Kind::Group].map(|kind| item(kind, "")).into();
    for (path, mount) in mounts() {
        items.push(
            path.path
                .strip_prefix("auth/")
                .map_or_else(|| item(Kind::Engine, &path.path), |it| item(Kind::AuthMethod, it)),
        );
        let endpoints = schemas.get(&mount.backend).into_iter().flat_map(|schema| &schema.0);
        for (template, _) in
            endpoints.filter(|(template, it)| it.is_readable && is_setting(mount, template))
        {
            match template.strip_suffix("{}") {
                Some(parent) => lists.push(item(Kind::Path, &format!("{}/{parent}", path.path))),
                None => items.push(item(Kind::Path, &format!("{}/{template}", path.path))),
            }
        }
    }
    for kind in identity::METHOD_TYPES {
        let list = Address::new(namespace, format!("{}{kind}", identity::METHODS));
        for (id, method) in details(api, &list).await.map_err(SettingsError::reading(&list))? {
            // A namespace also lists the methods of its parents.
            if method["namespace_path"].as_str().is_some_and(|it| it.trim_matches('/') != namespace)
            {
                continue;
            }
            let name = method["name"].as_str().filter(|it| !it.is_empty()).unwrap_or(&id);
            items.push(item(Kind::Path, &format!("{}/{name}", list.path)));
        }
    }
    if namespace.is_empty() {
        let list = Address::new("", "sys/config/auditing/request-headers");
        let data =
            api.read(&list).await.map_err(SettingsError::reading(&list))?.unwrap_or_default();
        let headers = data["headers"].as_object().into_iter().flatten();
        items.extend(headers.map(|(name, _)| item(Kind::Path, &format!("{}/{name}", list.path))));
    }
    let keys = concurrently(lists.iter().map(|it| api.list(&it.address)).collect()).await;
    for (list, keys) in lists.iter().zip(keys) {
        let keys = match keys {
            Err(CallError::Refused { status: 400 | 405, .. }) => continue,
            keys => keys.map_err(SettingsError::reading(&list.address))?,
        };
        for key in keys.iter().map(|key| key.trim_end_matches('/')) {
            items.push(item(list.kind, &format!("{}{key}", list.name())));
            items.extend((list.kind == Kind::Group).then(|| item(Kind::GroupAlias, key)));
        }
    }
    Ok(items)
}

fn is_setting(mount: &Mount, template: &str) -> bool {
    let is_in = |list: &str| list.split_whitespace().any(|it| it == template);
    let is_collection = template.strip_suffix("/{}").is_some_and(|parent| !parent.contains("{}"));
    match mount.backend.as_str() {
        "engine/system" | "engine/identity" => is_in(CORE),
        "engine/totp" => false,
        "engine/transit" if template == "config/keys" => true,
        _ => {
            !is_in(NOT_SETTINGS)
                && (is_collection || (template.starts_with("config") && !template.contains("{}")))
        }
    }
}
