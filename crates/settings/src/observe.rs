//! Reads items from the server, with as few requests as it allows.

mod item;
mod references;

use std::collections::{BTreeMap, BTreeSet};

use crate::api::{Api, Operation, concurrently};
use crate::mounts::{Mounts, to_fields};
use crate::{Address, Fields, Item, Kind, SettingsError};

pub(crate) use item::{details, issuer_parts, issuers, key_of, role_id_of};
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
        let (mut counts, mut policies) = (BTreeMap::<_, usize>::new(), BTreeMap::new());
        for item in items.iter().filter(|item| item.kind == Kind::Policy) {
            *counts.entry(&item.address.namespace).or_default() += 1;
        }
        for (namespace, count) in counts {
            policies.extend(list_policies(api, namespace, count).await.map(|it| (namespace, it)));
        }
        let known: BTreeSet<_> = items.iter().map(|item| &item.address).collect();
        let referents: BTreeSet<_> = items.iter().flat_map(|item| referents(item)).collect();
        let referents =
            referents.into_iter().filter(|it| !known.contains(it) && !self.items.contains_key(it));
        let referents: Vec<_> = referents.map(Item::at).collect();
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
        let reads = separately.iter().map(|item| item::read(api, item, &self.mounts));
        for (item, fields) in separately.iter().zip(concurrently(reads.collect()).await) {
            if let Some(fields) = fields.map_err(SettingsError::reading(&item.address))? {
                self.insert(&item.address, fields);
            }
        }
        Ok(())
    }
}

/// Returns all policies of a namespace, if that is cheaper than reading `count` of them. Only OpenBao can list them with
/// their text, and the response can be too large.
pub(crate) async fn list_policies(api: &dyn Api, namespace: &str, count: usize) -> Option<Fields> {
    let list = (count >= LIST_POLICIES_FROM)
        .then(|| Address::new(namespace, "sys/policies/detailed/acl"))?;
    let mut body = api.send(Operation::List, &list.to_string()).await.ok()?;
    Some(to_fields(body.pointer_mut("/data/key_info")?.take()))
}
