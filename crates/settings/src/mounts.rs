//! The mount tables, and the fields of a mount in one flat map.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::{Address, Fields, Item, Kind};

/// The prefix of a mount's tuning fields.
pub(crate) const TUNE: &str = "config.";

/// A mounted auth method or secrets engine.
#[derive(Debug, Clone)]
pub(crate) struct Mount {
    /// The section and the type, such as `auth/jwt` or `engine/kv-v2`. Mounts of one backend have the same schema.
    pub(crate) backend: String,
    /// The accessor; `None` if the mount is only declared.
    pub(crate) accessor: Option<String>,
    /// The [flattened](flatten) fields.
    pub(crate) fields: Fields,
}

/// Mounts by the path at which they are served.
#[derive(Debug, Clone, Default)]
pub(crate) struct Mounts(pub(crate) BTreeMap<Address, Mount>);

impl Mounts {
    /// Returns the mounts that the items declare, and those that every namespace has.
    pub(crate) fn declared<'a>(items: impl IntoIterator<Item = &'a Item>) -> Self {
        let mut mounts = Self::default();
        for item in items {
            if !mounts.0.contains_key(&item.address.sibling("sys")) {
                for (path, kind) in
                    [("sys", "system"), ("identity", "identity"), ("auth/token", "token")]
                {
                    let fields = Fields::from([("type".to_owned(), json!(kind))]);
                    mounts.insert(item.address.sibling(path), fields, None);
                }
            }
            if let Some(path) = item.mount_path() {
                mounts.insert(path, flatten(item.kind, &item.fields), None);
            }
        }
        mounts
    }

    /// Adds the response of `sys/mounts` or `sys/auth`.
    pub(crate) fn insert_table(&mut self, namespace: &str, kind: Kind, table: &Value) {
        let prefix = if kind == Kind::AuthMethod { "auth/" } else { "" };
        for (path, entry) in table.as_object().into_iter().flatten() {
            let path = Address::new(namespace, format!("{prefix}{}", path.trim_end_matches('/')));
            let mut fields = flatten(kind, &to_fields(entry.clone()));
            // The table omits these while they are unset.
            for name in UNSET_TUNING {
                fields.entry(format!("{TUNE}{name}")).or_default();
            }
            self.insert(path, fields, entry["accessor"].as_str().map(str::to_owned));
        }
    }

    /// Applies a mount's declaration, which can create it or upgrade it to KV version 2.
    pub(crate) fn redeclare(&mut self, item: &Item) {
        let Some(path) = item.mount_path() else { return };
        let (mut fields, accessor) =
            self.0.remove(&path).map(|it| (it.fields, it.accessor)).unwrap_or_default();
        fields.extend(flatten(item.kind, &item.fields));
        self.insert(path, fields, accessor);
    }

    /// Returns the mounts of one namespace.
    pub(crate) fn of(&self, namespace: &str) -> impl Iterator<Item = (&Address, &Mount)> {
        self.0
            .range(Address::new(namespace, "")..)
            .take_while(move |it| it.0.namespace == namespace)
    }

    /// Returns the path of the auth method that has this accessor.
    pub(crate) fn with_accessor(&self, namespace: &str, accessor: &str) -> Option<&Address> {
        let mut methods =
            self.0.range(Address::new(namespace, "auth/")..Address::new(namespace, "auth0"));
        methods.find(|it| it.1.accessor.as_deref() == Some(accessor)).map(|it| it.0)
    }

    pub(crate) fn insert(&mut self, path: Address, fields: Fields, accessor: Option<String>) {
        let section = if path.path.starts_with("auth/") { "auth" } else { "engine" };
        let text = |name: &str| fields.get(name).and_then(Value::as_str).unwrap_or_default();
        let kind = match text("type").trim_start_matches("ns_") {
            "kv" if text("options.version") == "2" => "kv-v2",
            "generic" => "kv",
            "oidc" => "jwt",
            "openldap" => "ldap",
            other => other,
        };
        self.0.insert(path, Mount { backend: format!("{section}/{kind}"), accessor, fields });
    }

    /// Returns the mount that serves an address, its path, and the rest of the address.
    pub(crate) fn find<'a>(&self, address: &'a Address) -> Option<(&Address, &Mount, &'a str)> {
        address.path.rmatch_indices('/').find_map(|(end, _)| {
            let (path, mount) = self.0.get_key_value(&address.sibling(&address.path[..end]))?;
            Some((path, mount, &address.path[end + 1..]))
        })
    }

    /// Returns the accessor of the mount that serves an address.
    pub(crate) fn accessor_of(&self, address: &Address) -> Option<&str> {
        self.find(address)?.1.accessor.as_deref()
    }
}

/// Converts a returned field to the form that the server accepts.
pub(crate) fn writable(name: &str, value: &Value) -> Value {
    // A keyword connection string is returned with the escapes of a URL.
    if let Some(text) = value.as_str().filter(|it| name == "connection_url" && !it.contains("://"))
    {
        return percent_encoding::percent_decode_str(text).decode_utf8_lossy().into();
    }
    // The server puts ten standard CORS headers before those of every write (`StdAllowedHeaders`).
    if name == "allowed_headers" && value[0] == "Content-Type" {
        return value.as_array().into_iter().flatten().skip(10).cloned().collect();
    }
    let Some(lockout) = value.as_object().filter(|_| name == "config.user_lockout_config") else {
        return value.clone();
    };
    let convert = |it: &Value| if it.is_number() { it.to_string().into() } else { it.clone() };
    lockout.iter().map(|(name, it)| (name.trim_start_matches("user_"), convert(it))).collect()
}

const UNSET_TUNING: [&str; 6] = [
    "allowed_response_headers",
    "audit_non_hmac_request_keys",
    "audit_non_hmac_response_keys",
    "listing_visibility",
    "passthrough_request_headers",
    "user_lockout_config",
];

/// Turns the maps `config` and `options` of a mount into fields such as `config.max_lease_ttl`, so that each is
/// compared, shown and reset separately. The fields of other items are unchanged.
pub(crate) fn flatten(kind: Kind, fields: &Fields) -> Fields {
    let mut flat = fields.clone();
    if matches!(kind, Kind::AuthMethod | Kind::Engine) {
        for map in ["config", "options"] {
            let entries = to_fields(flat.remove(map).unwrap_or_default());
            flat.extend(entries.into_iter().map(|(name, value)| (format!("{map}.{name}"), value)));
        }
    }
    flat
}

/// The inverse of [`flatten`] for a mount.
pub(crate) fn nest(flat: Fields) -> Fields {
    let mut fields = Fields::new();
    for (name, value) in flat {
        match name.split_once('.') {
            Some((map, name)) => fields.entry(map.to_owned()).or_default()[name] = value,
            None => drop(fields.insert(name, value)),
        }
    }
    fields
}

/// Returns the entries of a JSON object, or an empty map for any other value.
pub(crate) fn to_fields(value: Value) -> Fields {
    match value {
        Value::Object(fields) => fields.into_iter().collect(),
        _ => Fields::new(),
    }
}
