//! The paths and field names of the backends that the supported servers include. A server describes only what is
//! mounted, so a first plan and an offline check need them from here.
//!
//! Each line of `catalog.txt` is a backend, a path and its fields. `e2e/tests/local/settings/catalog.rs` checks it
//! against real servers, and extends it when run with `UPDATE_GOLDEN=1`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

use super::{Endpoint, Schema};

static CATALOG: LazyLock<BTreeMap<&str, Schema>> = LazyLock::new(|| {
    let mut catalog = BTreeMap::<_, Schema>::new();
    for line in include_str!("catalog.txt").lines() {
        let mut words = line.split(' ');
        if let (Some(backend), Some(template)) = (words.next(), words.next()) {
            let fields = words.map(|name| (name.to_owned(), Value::Null)).collect();
            let endpoint = Endpoint { fields, ..Endpoint::default() };
            catalog.entry(backend).or_default().0.insert(template.to_owned(), endpoint);
        }
    }
    catalog
});

pub(super) fn get(backend: &str) -> Option<&'static Schema> {
    CATALOG.get(backend)
}

/// Returns the built-in types of a section, `auth/` or `engine/`.
pub(super) fn types(section: &str) -> impl Iterator<Item = &'static str> {
    CATALOG.keys().filter_map(move |backend| backend.strip_prefix(section))
}

/// Returns the first segments of all paths, for the backends whose read-only paths are known too.
pub(super) fn first_segments(backend: &str) -> Option<impl Iterator<Item = &'static str> + use<>> {
    let read_only = match backend {
        "auth/approle" | "auth/cert" | "auth/jwt" | "auth/kubernetes" | "auth/ldap"
        | "auth/userpass" => "",
        "engine/aws" | "engine/database" | "engine/rabbitmq" => "creds static-creds",
        "engine/pki" => "ca ca_chain cert certs crl crls eab ocsp tidy-status",
        "engine/identity" => "",
        "engine/system" => {
            "activation-flags billing events experiments ha-status health host-info in-flight-req internal key-status \
             leader license locked-users metrics monitor pprof raw replication seal-status sealwrap version-history well-known"
        }
        "engine/ssh" => "issuers public_key",
        "engine/transit" => "backup byok-export export wrapping_key",
        _ => return None,
    };
    Some(
        get(backend)?
            .0
            .keys()
            .filter_map(|it| it.split('/').next())
            .chain(read_only.split_whitespace()),
    )
}
