//! Creates and deletes PKI issuers. An issuer and its key have the same name, so that an interrupted creation
//! continues from the key instead of generating another.

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use super::order::signer;
use crate::api::{Api, Operation};
use crate::observe::{issuer_parts, issuers};
use crate::{Address, Fields, Item};

pub(super) async fn write(
    api: &dyn Api,
    item: &Item,
    mut fields: Fields,
    is_new: bool,
) -> Result<Value, CallError> {
    let (mount, name) = issuer_parts(&item.address.path);
    let is_default = fields.remove("default") == Some(json!(true));
    fields.remove("signedBy");
    if is_new {
        create(api, item, json!(fields)).await?;
    }
    if is_default {
        api.write(
            &item.address.sibling(format!("{mount}/config/issuers")),
            &json!({"default": name}),
        )
        .await?;
    }
    // The warnings are about fields that only one of the requests needs.
    Ok(Value::Null)
}

async fn create(api: &dyn Api, item: &Item, fields: Value) -> Result<(), CallError> {
    let (mount, name) = issuer_parts(&item.address.path);
    let at = |path: &str| item.address.sibling(format!("{mount}/{path}"));
    if name_imported(api, &item.address).await? {
        return Ok(());
    }
    let mut request = fields.clone();
    let source = match key_id(api, &item.address).await? {
        Some(id) => {
            request.as_object_mut().into_iter().for_each(|it| {
                it.retain(|name, _| !name.starts_with("key_") || name == "key_usage")
            });
            request["key_ref"] = id.into();
            "existing"
        }
        None => {
            request["key_name"] = name.into();
            "internal"
        }
    };
    let Some(signer) = signer(item) else {
        request["issuer_name"] = name.into();
        return api.write_once(&at(&format!("root/generate/{source}")), &request).await.map(drop);
    };
    let generated =
        api.write_once(&at(&format!("intermediate/generate/{source}")), &request).await?;
    let mut request = fields;
    (request["csr"], request["format"]) = (generated["data"]["csr"].clone(), json!("pem"));
    let signed =
        api.write(&signer.sibling(format!("{}/sign-intermediate", signer.path)), &request).await?;
    let chain = signed["data"]["ca_chain"].as_array().into_iter().flatten();
    let bundle: Vec<_> = [&signed["data"]["certificate"]]
        .into_iter()
        .chain(chain)
        .filter_map(Value::as_str)
        .collect();
    api.write(&at("intermediate/set-signed"), &json!({"certificate": bundle.join("\n")})).await?;
    let is_named = name_imported(api, &item.address).await?;
    is_named
        .then_some(())
        .ok_or_else(|| CallError::Malformed("the signed certificate was not imported".to_owned()))
}

/// Names the issuer that belongs to our key, because `set-signed` does not. Returns whether there is one.
async fn name_imported(api: &dyn Api, issuer: &Address) -> Result<bool, CallError> {
    let (mount, name) = issuer_parts(&issuer.path);
    let Some(key) = key_id(api, issuer).await? else { return Ok(false) };
    let issuers = issuers(api, issuer).await?;
    let Some((id, _)) = issuers.iter().find(|(_, it)| it["key_id"] == key) else {
        return Ok(false);
    };
    api.write(&issuer.sibling(format!("{mount}/issuer/{id}")), &json!({"issuer_name": name}))
        .await?;
    Ok(true)
}

async fn key_id(api: &dyn Api, issuer: &Address) -> Result<Option<String>, CallError> {
    let (mount, name) = issuer_parts(&issuer.path);
    let keys = api
        .data(Operation::List, &issuer.sibling(format!("{mount}/keys")))
        .await?
        .unwrap_or_default();
    let mut keys = keys["key_info"].as_object().into_iter().flatten();
    Ok(keys.find(|(_, key)| key["key_name"] == name).map(|(id, _)| id.clone()))
}

pub(super) async fn delete(api: &dyn Api, issuer: &Address) -> Result<Value, CallError> {
    api.data(Operation::Delete, issuer).await?;
    if let Some(id) = key_id(api, issuer).await? {
        let key = issuer.sibling(format!("{}/key/{id}", issuer_parts(&issuer.path).0));
        api.data(Operation::Delete, &key).await?;
    }
    Ok(Value::Null)
}
