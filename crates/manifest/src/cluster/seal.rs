//! Converts `spec.seal` to the model.

use vaultyard_model::cluster::{
    AwsSeal, AzureSeal, GoogleSeal, KmipSeal, Pkcs11Seal, Seal, StaticKey, StaticSeal, TransitSeal,
};

use super::optional;
use crate::document::seal as document;
use crate::scalar::Misread;

/// Converts the selected seal. Validation has ensured that exactly one is set.
pub(crate) fn seal(seal: &document::Seal) -> Result<Option<Seal>, Misread> {
    if let Some(transit) = &seal.transit {
        return Ok(Some(Seal::Transit(TransitSeal {
            address: transit.address.value()?,
            mount_path: transit.mount_path.value()?,
            key_name: transit.key_name.value()?,
            namespace: optional(&transit.namespace)?,
            token_file: transit.token_file.value()?,
            disable_renewal: transit.disable_renewal,
            tls_ca_cert: optional(&transit.tls_ca_cert)?,
        })));
    }
    if let Some(google) = &seal.gcpckms {
        return Ok(Some(Seal::Gcpckms(GoogleSeal {
            project: google.project.value()?,
            region: google.region.value()?,
            key_ring: google.key_ring.value()?,
            crypto_key: google.crypto_key.value()?,
            credentials: optional(&google.credentials)?,
        })));
    }
    if let Some(azure) = &seal.azurekeyvault {
        return Ok(Some(Seal::Azurekeyvault(AzureSeal {
            tenant_id: azure.tenant_id.value()?,
            vault_name: azure.vault_name.value()?,
            key_name: azure.key_name.value()?,
        })));
    }
    if let Some(module) = &seal.pkcs11 {
        return Ok(Some(Seal::Pkcs11(Pkcs11Seal {
            library: module.lib.value()?,
            token_label: module.token_label.value()?,
            key_label: module.key_label.value()?,
            pin_file: module.pin_file.value()?,
            mechanism: optional(&module.mechanism)?,
        })));
    }
    if let Some(kmip) = &seal.kmip {
        return Ok(Some(Seal::Kmip(KmipSeal {
            endpoint: kmip.endpoint.value()?,
            kms_key_id: kmip.kms_key_id.value()?,
            client_cert: kmip.client_cert.value()?,
            client_key: kmip.client_key.value()?,
            ca_cert: optional(&kmip.ca_cert)?,
            server_name: optional(&kmip.server_name)?,
            encrypt_alg: optional(&kmip.encrypt_alg)?,
        })));
    }
    if let Some(keys) = &seal.r#static {
        let key = |key: &document::StaticKey| {
            Ok::<_, Misread>(StaticKey { id: key.id.value()?, file: key.file.value()? })
        };
        let previous = keys.previous.as_ref().map(key).transpose()?;
        return Ok(Some(Seal::Static(StaticSeal { current: key(&keys.current)?, previous })));
    }
    let aws = seal.awskms.as_ref();
    aws.map(|aws| {
        Ok(Seal::Awskms(AwsSeal {
            region: aws.region.value()?,
            kms_key_id: aws.kms_key_id.value()?,
            endpoint: optional(&aws.endpoint)?,
        }))
    })
    .transpose()
}
