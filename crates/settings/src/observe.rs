//! Reads items from the server, with as few requests as it allows.

mod references;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use crate::api::{Api, Operation, concurrently};
use crate::class::Class;
use crate::mounts::{Mounts, to_fields};
use crate::{Address, Fields, Item, Kind, SettingsError};

pub(crate) use references::referents;

/// The policy count at which one list request is cheaper than individual reads.
const LIST_POLICIES_FROM: usize = 8;

/// The observed state of the server.
#[derive(Default)]
pub(crate) struct Live {
    /// The existing mounts, and the declared ones that do not exist yet.
    pub(crate) mounts: Mounts,
    /// The fields of the items that exist and can be read.
    pub(crate) items: BTreeMap<Address, Fields>,
    /// The reference for each ID of a group or an entity.
    references: BTreeMap<String, String>,
}

impl Live {
    /// Returns a state in which only the mounts that the items declare are known.
    pub(crate) fn new(items: &[&Item]) -> Self {
        Self { mounts: Mounts::declared(items.iter().copied()), ..Self::default() }
    }

    /// Reads the mount tables of the items' namespaces.
    pub(crate) async fn read_mounts(
        &mut self,
        api: &dyn Api,
        items: &[&Item],
    ) -> Result<(), SettingsError> {
        let namespaces: BTreeSet<_> =
            items.iter().map(|it| it.address.namespace.as_str()).collect();
        let tables = |it| {
            [
                (Kind::AuthMethod, Address::new(it, "sys/auth")),
                (Kind::Engine, Address::new(it, "sys/mounts")),
            ]
        };
        let tables: Vec<_> = namespaces.into_iter().flat_map(tables).collect();
        let responses =
            concurrently(tables.iter().map(|(_, table)| api.read(table)).collect()).await;
        for ((kind, address), response) in tables.iter().zip(responses) {
            let table = response.map_err(SettingsError::reading(address))?.unwrap_or_default();
            self.mounts.insert_table(&address.namespace, *kind, &table);
        }
        Ok(())
    }

    /// Reads the items, and the groups and entities that they refer to. The mount tables must be current.
    pub(crate) async fn read(
        &mut self,
        api: &dyn Api,
        items: &[&Item],
    ) -> Result<(), SettingsError> {
        let mut policies = list_policies(api, items).await?;
        let known: BTreeSet<_> = items.iter().map(|item| &item.address).collect();
        let referents: BTreeSet<_> = items.iter().flat_map(|item| referents(item)).collect();
        let referents =
            referents.into_iter().filter(|it| !known.contains(it) && !self.items.contains_key(it));
        let referents: Vec<_> =
            referents.map(|it| Item::new(it, Kind::Path, Fields::new())).collect();
        let mut separately = Vec::new();
        for item in items.iter().copied().chain(&referents) {
            self.items.remove(&item.address);
            let listed =
                policies.get_mut(&item.address.namespace).filter(|_| item.kind == Kind::Policy);
            let fields = match (item.mount_path(), listed) {
                (Some(path), _) => self
                    .mounts
                    .0
                    .get(&path)
                    .filter(|it| it.accessor.is_some())
                    .map(|it| it.fields.clone()),
                (_, Some(listed)) => listed.remove(item.name()).map(to_fields),
                _ if item.kind == Kind::Once
                    || self.mounts.accessor_of(&item.address).is_none() =>
                {
                    None
                }
                _ => {
                    separately.push(item);
                    None
                }
            };
            self.items.extend(fields.map(|fields| (item.address.clone(), fields)));
        }
        let reads =
            separately.iter().map(|item| read_item(api, item, Class::for_item(item, &self.mounts)));
        for (item, fields) in separately.iter().zip(concurrently(reads.collect()).await) {
            if let Some(fields) = fields.map_err(SettingsError::reading(&item.address))? {
                self.insert(&item.address, fields);
            }
        }
        Ok(())
    }
}

/// Returns all policies of each namespace that has many. Only OpenBao can list them with their text.
async fn list_policies(
    api: &dyn Api,
    items: &[&Item],
) -> Result<BTreeMap<String, Fields>, SettingsError> {
    let mut counts = BTreeMap::<_, usize>::new();
    for item in items.iter().filter(|item| item.kind == Kind::Policy) {
        *counts.entry(&item.address.namespace).or_default() += 1;
    }
    let mut policies = BTreeMap::new();
    for (namespace, count) in counts {
        let list = Address::new(namespace, "sys/policies/detailed/acl");
        // If the response is too large or the path unsupported, the policies are read one by one.
        if count >= LIST_POLICIES_FROM
            && let Ok(mut body) = api.send(Operation::List, &list.to_string()).await
            && let Some(details) = body.pointer_mut("/data/key_info")
        {
            policies.insert(namespace.clone(), to_fields(details.take()));
        }
    }
    Ok(policies)
}

/// Returns an item's fields as they are declared; `None` if it does not exist or cannot be read.
async fn read_item(api: &dyn Api, item: &Item, class: Class) -> Result<Option<Fields>, CallError> {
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
    Ok(data.map(|data| {
        let mut fields = to_fields(data);
        // An audited header is returned below its name.
        if let Some(header) = item.address.path.strip_prefix("sys/config/auditing/request-headers/")
        {
            let named = fields.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(header));
            fields = to_fields(named.unwrap_or_default().1);
        }
        if class == Class::Connection {
            let details = to_fields(fields.remove("connection_details").unwrap_or_default());
            fields.extend(details);
        }
        fields
    }))
}

/// Splits the path of an issuer into its mount and its name.
pub(crate) fn issuer_parts(path: &str) -> (&str, &str) {
    path.rsplit_once("/issuer/").unwrap_or_default()
}

/// Returns the issuers in the mount of this issuer, by ID. Reading a missing one would give the status 500.
pub(crate) async fn issuers(api: &dyn Api, issuer: &Address) -> Result<Fields, CallError> {
    let list = issuer.sibling(format!("{}/issuers", issuer_parts(&issuer.path).0));
    let mut data = api.data(Operation::List, &list).await?.unwrap_or_default();
    Ok(to_fields(data.get_mut("key_info").map(Value::take).unwrap_or_default()))
}
