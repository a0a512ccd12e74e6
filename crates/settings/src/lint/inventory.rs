//! An index of the objects that are declared, listed as external, or built into the server.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Address, Item, Kind};

/// The lists of the section `external`, and the prefix of the paths that each one names.
pub(crate) const EXTERNAL: [(&str, &str); 7] = [
    ("policies", "sys/policies/acl/"),
    ("auth", "sys/auth/"),
    ("engines", "sys/mounts/"),
    ("groups", "identity/group/name/"),
    ("entities", "identity/entity/name/"),
    ("namespaces", "sys/namespaces/"),
    ("paths", ""),
];

/// The objects of every namespace.
const BUILT_IN: [&str; 4] =
    ["sys/mounts/sys", "sys/mounts/identity", "sys/auth/token", "sys/policies/acl/default"];

/// Returns the address of a name in one of the [`EXTERNAL`] lists.
pub(crate) fn external_address(namespace: &str, list: &str, name: &str) -> Option<Address> {
    let (_, prefix) = EXTERNAL.iter().find(|(known, _)| *known == list)?;
    Some(canonical(Address::new(namespace, format!("{prefix}{name}"))))
}

/// Lower-cases the names that the server compares without case.
pub(super) fn canonical(mut address: Address) -> Address {
    let prefixes = [Kind::Policy.prefix(), Kind::Group.prefix(), "identity/entity/name/"];
    if prefixes.iter().any(|prefix| address.path.starts_with(prefix)) {
        address.path = address.path.to_lowercase();
    }
    address
}

/// The objects that a declaration can refer to. The item is absent unless the object is declared.
pub(crate) struct Inventory<'a>(BTreeMap<Address, Option<&'a Item>>);

/// The mount that serves a path.
#[derive(Clone, Copy)]
pub(crate) struct Mount<'a> {
    /// The path of the mount, such as `auth/approle`.
    pub(crate) path: &'a str,
    /// The path below the mount; `None` for the mount itself.
    pub(crate) rest: Option<&'a str>,
    /// The declaration, unless the mount is external or built in.
    pub(crate) item: Option<&'a Item>,
}

impl<'a> Mount<'a> {
    pub(crate) fn engine_type(&self) -> Option<&'a str> {
        self.item?.text("type")
    }

    /// Returns the version, if this is a declared KV mount.
    pub(crate) fn kv_version(&self) -> Option<u8> {
        let version = self.item?.fields.get("options").map(|options| &options["version"]);
        (self.engine_type()? == "kv")
            .then(|| if version.is_some_and(|it| it == "2") { 2 } else { 1 })
    }
}

impl<'a> Inventory<'a> {
    pub(crate) fn new(items: &'a [Item], external: &BTreeSet<Address>) -> Self {
        let external = external.iter().map(|address| (address.clone(), None));
        let declared = items.iter().map(|item| (canonical(item.address.clone()), Some(item)));
        Self(external.chain(declared).collect())
    }

    /// Returns whether the object exists, with its declaration if it has one.
    pub(crate) fn get(&self, address: &Address) -> Option<Option<&'a Item>> {
        // Vaultyard enables certificate authentication in the root namespace.
        let is_built_in = BUILT_IN.contains(&address.path.as_str())
            || (address.namespace.is_empty() && address.path == "sys/auth/cert");
        self.0.get(&canonical(address.clone())).copied().or(is_built_in.then_some(None))
    }

    /// Returns the outermost mount that contains the path.
    pub(crate) fn mount_of<'p>(&self, namespace: &str, path: &'p str) -> Option<Mount<'p>>
    where
        'a: 'p,
    {
        path.match_indices('/').map(|(end, _)| end).chain([path.len()]).find_map(|end| {
            let item = self.get(&mount_address(namespace, &path[..end]))?;
            Some(Mount { path: &path[..end], rest: path.get(end + 1..), item })
        })
    }

    /// Returns the rest of every path that starts with the prefix.
    pub(super) fn names(&self, prefix: Address) -> impl Iterator<Item = &str> {
        self.0.range(prefix.clone()..).map_while(move |(address, _)| {
            address
                .path
                .strip_prefix(&prefix.path)
                .filter(|_| address.namespace == prefix.namespace)
        })
    }
}

/// Returns the address of the item that mounts `path`.
pub(super) fn mount_address(namespace: &str, path: &str) -> Address {
    match path.strip_prefix("auth/") {
        Some(name) => Address::new(namespace, format!("{}{name}", Kind::AuthMethod.prefix())),
        None => Address::new(namespace, format!("{}{path}", Kind::Engine.prefix())),
    }
}
