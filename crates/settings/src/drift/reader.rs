//! The read-only token used for drift detection.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use crate::api::Api;
use crate::class::Class;
use crate::mounts::Mounts;
use crate::observe::{issuer_parts, key_of, referents, role_id_of};
use crate::receipt::{MOUNT, Receipt, Store};
use crate::{Address, Kind, SettingsError, identity};

/// The policy that can read the managed items and nothing else.
const READER: &str = "vaultyard-settings-reader";
const READER_TTL: Duration = Duration::from_secs(24 * 3_600);

/// Creates a token that can only read the managed items, and returns it with its TTL. It outlives the login of `admin`.
///
/// # Errors
/// Fails if the server rejects a request.
pub async fn reader_token(admin: &dyn Api) -> Result<(Secret, Duration), SettingsError> {
    let address = Address::new("", "auth/token/create-orphan");
    let body = json!({"policies": [READER], "no_default_policy": true, "ttl": READER_TTL.as_secs().to_string(), "display_name": READER});
    let token = |response: Value| match (
        response["auth"]["client_token"].as_str(),
        response["auth"]["lease_duration"].as_u64(),
    ) {
        (Some(token), Some(ttl)) => Ok((token.to_owned().into(), Duration::from_secs(ttl))),
        _ => Err(CallError::Malformed("no token".to_owned())),
    };
    admin
        .write_once(&address, &body)
        .await
        .and_then(token)
        .map_err(SettingsError::writing(&address))
}

fn address() -> Address {
    Address::new("", format!("{}{READER}", Kind::Policy.prefix()))
}

/// Returns whether the reader's policy covers exactly the items that have receipts.
pub(crate) async fn is_current(
    api: &dyn Api,
    store: &Store,
    mounts: &Mounts,
) -> Result<bool, SettingsError> {
    let stored = api.read(&address()).await.map_err(SettingsError::reading(&address()))?;
    Ok(stored.is_some_and(|it| it["policy"] == policy(store, mounts)))
}

/// Updates the reader's policy to cover the items that have receipts.
pub(crate) async fn update(
    api: &dyn Api,
    store: &Store,
    mounts: &Mounts,
) -> Result<(), SettingsError> {
    if !is_current(api, store, mounts).await? {
        let body = json!({"policy": policy(store, mounts)});
        api.write(&address(), &body).await.map_err(SettingsError::writing(&address()))?;
    }
    Ok(())
}

fn policy(store: &Store, mounts: &Mounts) -> String {
    let mut paths = BTreeSet::from([format!("{MOUNT}/*"), "auth/token/lookup-self".to_owned()]);
    for Receipt { item, observed, .. } in
        store.receipts.values().filter(|it| it.item.kind != Kind::Once)
    {
        let Address { path, .. } = &item.address;
        let rest = mounts.find(&item.address).map_or("", |(.., rest)| rest);
        let own = match (item.kind, rest.rsplit_once('/')) {
            (Kind::Issuer, _) => format!("{}/issuers", issuer_parts(path).0),
            // One rule for all items of a kind keeps the policy small. Secrets and credentials are named one by one.
            (kind, Some((_, name)))
                if kind != Kind::Path
                    || !Class::for_item(item, mounts).holds_data(kind)
                        && !name.ends_with("-id") =>
            {
                format!("{}+", &path[..path.len() - name.len()])
            }
            _ => path.clone(),
        };
        let common =
            ["sys/auth", "sys/mounts", "sys/policies/detailed/acl", "identity/group/name/+"];
        let own = common.into_iter().chain([own.as_str()]).map(|it| item.address.sibling(it));
        let listed = |it: Address| {
            identity::method_parts(&it.path).map_or(it.clone(), |parts| it.sibling(parts.0))
        };
        paths.extend(
            own.chain(referents(item))
                .chain(role_id_of(item, mounts))
                .chain(key_of(item, mounts).filter(|_| observed.is_some()))
                .map(|it| listed(it).to_string()),
        );
    }
    let rule = |path: String| (path, json!({"capabilities": ["read", "list", "sudo"]}));
    json!({"path": paths.into_iter().map(rule).collect::<Value>()}).to_string()
}
