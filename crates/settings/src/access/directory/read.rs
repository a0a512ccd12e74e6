//! Reads the directory of a cluster.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_access::ListOrder;
use vaultyard_model::port::server::CallError;

use super::{Directory, Object};
use crate::access::methods::{self, Endpoint, Entry};
use crate::api::{Api, Operation, concurrently};
use crate::compare::is_empty;
use crate::identity::{self, ALIASES, ENFORCEMENTS, ENTITIES};
use crate::mounts::to_fields;
use crate::observe::{Live, list_policies};
use crate::schema::Schemas;
use crate::{Address, Fields, Item, Kind, SettingsError};

/// The number of responses that are held in full at one time.
const BATCH: usize = 1_000;
/// The fields that decide access, apart from those with `polic` in their names.
const FIELDS: &str = "allowed_entity_aliases auth_method_accessors auth_method_types bind_secret_id disabled \
    expiration groups groups_claim identity_entity_ids identity_group_ids member_entity_ids member_group_ids type value";

impl Directory {
    /// Reads every namespace of a cluster.
    ///
    /// # Errors
    /// Fails if the cluster cannot be read.
    pub async fn read(api: &dyn Api) -> Result<Self, SettingsError> {
        Self::read_rest(api, &Live::default(), &mut Schemas::default()).await
    }

    /// Like [`Self::read`], but takes the objects that are `known` from there.
    pub(crate) async fn read_rest(
        api: &dyn Api,
        known: &Live,
        schemas: &mut Schemas,
    ) -> Result<Self, SettingsError> {
        let mut directory =
            Self { is_complete: true, list_order: list_order(api).await, ..Self::default() };
        let (mut live, mut namespaces) = (Live::default(), vec![String::new()]);
        live.mounts = known.mounts.clone();
        while let Some(namespace) = namespaces.pop() {
            let root = Item::at(Address::new(&namespace, "sys/namespaces"));
            if known.mounts.accessor_of(&root.address).is_none() {
                live.read_mounts(api, &[&root]).await?;
            }
            directory
                .mounts
                .0
                .extend(live.mounts.of(&namespace).map(|(path, it)| (path.clone(), it.clone())));
            let children =
                api.list(&root.address).await.map_err(SettingsError::reading(&root.address))?;
            namespaces.extend(
                children
                    .iter()
                    .map(|it| root.address.sibling(it.trim_end_matches('/')).to_string()),
            );

            let addresses = directory.discover(api, &namespace, schemas).await?;
            let (cached, mut unread): (Vec<_>, Vec<_>) =
                addresses.into_iter().partition(|it| known.items.contains_key(it));
            cached.iter().for_each(|it| directory.insert(it, known.items[it].clone(), &live));
            let policy =
                |it: &Address| it.path.strip_prefix(Kind::Policy.prefix()).map(str::to_owned);
            if let Some(mut listed) =
                list_policies(api, &namespace, unread.iter().filter_map(policy).count()).await
            {
                let mut take = |it: &Address| listed.remove(&policy(it)?);
                unread.retain(|it| {
                    take(it).map(|fields| directory.insert(it, to_fields(fields), &live)).is_none()
                });
            }
            for batch in unread.chunks(BATCH) {
                for (address, response) in batch
                    .iter()
                    .zip(concurrently(batch.iter().map(|it| api.read(it)).collect()).await)
                {
                    if let Some(data) = directory.readable(address, response)? {
                        directory.insert(address, to_fields(data), &live);
                    }
                }
            }
        }
        for (path, mount) in live.mounts.0 {
            directory.mounts.0.entry(path).or_insert(mount);
        }
        directory.read_role_ids(api).await?;
        Ok(directory)
    }

    /// Returns the addresses of a namespace's objects.
    async fn discover(
        &mut self,
        api: &dyn Api,
        namespace: &str,
        schemas: &mut Schemas,
    ) -> Result<Vec<Address>, SettingsError> {
        let core = [Kind::Policy.prefix(), Kind::Group.prefix(), ENTITIES, ENFORCEMENTS];
        let mut pending = core.map(|it| Address::new(namespace, it)).to_vec();
        for (path, mount) in self
            .mounts
            .of(namespace)
            .filter(|(path, it)| path.path.starts_with("auth/") && it.accessor.is_some())
        {
            let at = |rest: &str| path.sibling(format!("{}/{rest}", path.path));
            let Some(entries) = methods::entries(&mount.backend) else {
                let kind = &mount.backend["auth/".len()..];
                self.doubts.insert(
                    path.clone(),
                    format!("Vaultyard does not know which policies the {kind} auth method gives"),
                );
                continue;
            };
            pending.extend(entries.iter().map(|(rest, _)| at(rest)));
            // A newer server or plugin can have further kinds of roles.
            schemas.fetch(api, &self.mounts, &[&Item::at(at("config"))]).await?;
            let endpoints = schemas
                .get(&mount.backend)
                .into_iter()
                .flat_map(|it| &it.0)
                .filter(|it| it.1.is_readable);
            let unknown =
                endpoints.filter(|it| methods::endpoint(&mount.backend, it.0) == Endpoint::Unknown);
            pending.extend(unknown.filter_map(|it| it.0.strip_suffix("{}")).map(at));
        }
        let mut addresses = Vec::new();
        while !pending.is_empty() {
            let (lists, single): (Vec<_>, Vec<_>) =
                pending.drain(..).partition(|it| it.path.ends_with('/'));
            addresses.extend(single);
            for (list, keys) in
                lists.iter().zip(concurrently(lists.iter().map(|it| api.list(it)).collect()).await)
            {
                let keys = self.readable(list, keys)?.into_iter().filter(|it| !it.is_empty());
                pending.extend(keys.map(|key| list.sibling(format!("{}{key}", list.path))));
            }
        }
        Ok(addresses)
    }

    /// Records a refused read as a doubt, so that settings can still be applied to repair its cause.
    fn readable<T: Default>(
        &mut self,
        address: &Address,
        response: Result<T, CallError>,
    ) -> Result<T, SettingsError> {
        match response {
            Err(CallError::Refused { status: status @ (400 | 403 | 405 | 500), .. }) => {
                self.doubts
                    .insert(address.clone(), format!("{address} cannot be read (status {status})"));
                Ok(T::default())
            }
            other => other.map_err(SettingsError::reading(address)),
        }
    }

    fn insert(&mut self, address: &Address, mut fields: Fields, live: &Live) {
        if let Some(Value::String(id)) = fields.remove("id") {
            self.ids.insert(id, self.key(address));
        }
        for alias in fields.get("aliases").and_then(Value::as_array).into_iter().flatten() {
            if let Some(mount) = self.method(address, &alias["mount_accessor"]) {
                self.put(
                    identity::alias_address(address, &mount),
                    [("name".to_owned(), alias["name"].clone())].into(),
                );
            }
        }
        if let Some(alias) = fields.remove("alias").filter(|it| it["id"].is_string()) {
            let path = address.path.replacen(Kind::Group.prefix(), Kind::GroupAlias.prefix(), 1);
            self.put(address.sibling(path), to_fields(alias));
        }
        let is_relevant =
            |name: &str| name.contains("polic") || FIELDS.split(' ').any(|it| it == name);
        fields.retain(|name, value| !is_empty(value) && is_relevant(name));
        if let Some(text) = fields.get_mut("policy") {
            *text = live.unresolve(&address.namespace, text);
        }
        match address.path.starts_with("auth/") {
            true => self.write(&Item::at(address.clone()), &fields),
            false => self.put(address.clone(), fields),
        }
    }

    fn put(&mut self, address: Address, fields: Fields) {
        self.objects
            .insert(self.key(&address), Object { path: address.path, fields, is_declared: false });
    }

    /// Reads the role IDs of AppRoles, which link them to entities, unless no such entity can affect access.
    pub(crate) async fn read_role_ids(&mut self, api: &dyn Api) -> Result<(), SettingsError> {
        let members = self.below(Kind::Group.prefix()).flat_map(|(key, _, it)| {
            Vec::from_iter(
                it.values("member_entity_ids").iter().filter_map(|it| self.identity(key, it)),
            )
        });
        let members: BTreeSet<_> = members.collect();
        let linked = self.below(ALIASES).filter_map(|(key, ..)| {
            let (entity, mount) = identity::alias_parts(&key.path)?;
            let (entity, object) =
                self.objects.get_key_value(&key.sibling(identity::entity_path(entity)))?;
            let is_generated = entity.path[ENTITIES.len()..].starts_with("entity_");
            let matters = members.contains(entity)
                || object.fields.contains_key("policies")
                || object.flag("disabled") == Some(true);
            (matters || !is_generated).then(|| key.sibling(format!("auth/{mount}")))
        });
        let linked: BTreeSet<_> = linked.collect();
        let roles = self.below("auth/").filter(|(key, _, it)| {
            !it.fields.contains_key("role_id")
                && self.entry(key).is_some_and(|it| it.2 == Entry::AppRole && linked.contains(it.0))
        });
        let paths: Vec<_> =
            roles.map(|(key, ..)| key.sibling(format!("{}/role-id", key.path))).collect();
        for (path, response) in
            paths.iter().zip(concurrently(paths.iter().map(|it| api.read(it)).collect()).await)
        {
            let fields = to_fields(self.readable(path, response)?.unwrap_or_default());
            self.write(&Item::at(path.clone()), &fields);
        }
        Ok(())
    }
}

/// Returns the order of the servers that it was tested on, and otherwise `Unknown`. Only Vault reports `enterprise`.
async fn list_order(api: &dyn Api) -> ListOrder {
    let health = api.send(Operation::Read, "sys/health").await.unwrap_or_default();
    let version = health["version"].as_str().unwrap_or_default().split(['.', '-', '+']);
    match (
        health["enterprise"].is_boolean(),
        &version.map_while(|it| it.parse().ok()).collect::<Vec<u32>>()[..],
    ) {
        (true, [1, 21, ..=4] | [2, 0, ..=1]) => ListOrder::SlashLast,
        (false, [2, 6, (2..)] | [2, (7..), _]) => ListOrder::SlashFirst,
        _ => ListOrder::Unknown,
    }
}
