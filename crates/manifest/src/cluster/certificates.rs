//! Converts `spec.certificates` to the model.

use vaultyard_model::cluster::{self, ExternalAccount};

use super::optional;
use crate::document::{Acme, Certificates, Challenge, Existing, Issuer, KeyType, PrivateCa};
use crate::scalar::Misread;

pub(super) fn certificates(certificates: &Certificates) -> Result<cluster::Certificates, Misread> {
    Ok(cluster::Certificates {
        servers: private_ca(&certificates.servers.private_ca)?,
        given: match &certificates.servers.existing_ca {
            Some(files) => Some(cluster::GivenCa {
                certificate: files.certificate.value()?,
                key: files.key.value()?,
            }),
            None => None,
        },
        public: issuer(&certificates.public)?,
        ca_bundle: optional(&certificates.ca_bundle)?,
        backup: certificates.backup.unwrap_or_default(),
    })
}

fn private_ca(own: &PrivateCa) -> Result<cluster::PrivateCa, Misread> {
    Ok(cluster::PrivateCa { lifetime: own.lifetime.value()? })
}

fn issuer(issuer: &Issuer) -> Result<cluster::Issuer, Misread> {
    if let Some(Existing { files, secret_name }) = &issuer.existing {
        return Ok(cluster::Issuer::Existing(match (files, secret_name) {
            (Some(files), _) => cluster::Existing::Files {
                certificate: files.certificate.value()?,
                key: files.key.value()?,
            },
            (None, Some(name)) => cluster::Existing::Secret(name.value()?),
            (None, None) => return Err(nothing()),
        }));
    }
    match (&issuer.acme, &issuer.private_ca) {
        (Some(acme_issuer), _) => acme(acme_issuer).map(cluster::Issuer::Acme),
        (None, Some(own)) => private_ca(own).map(cluster::Issuer::PrivateCa),
        (None, None) => private_ca(&PrivateCa::default()).map(cluster::Issuer::PrivateCa),
    }
}

/// Returns the error for an empty choice, which validation has already reported.
fn nothing() -> Misread {
    Misread { text: String::new(), allowed: "files or a Secret".to_owned() }
}

fn acme(acme: &Acme) -> Result<cluster::Acme, Misread> {
    let external_account = match &acme.external_account {
        Some(account) => Some(ExternalAccount {
            key_id: account.key_id.clone(),
            key_file: account.key_file.value()?,
        }),
        None => None,
    };
    Ok(cluster::Acme {
        directory: acme.directory.value()?,
        email: acme.email.clone(),
        challenge: match acme.challenge {
            Challenge::Http01 => cluster::Challenge::Http01,
            Challenge::Dns01 => cluster::Challenge::Dns01,
            Challenge::DnsPersist01 => cluster::Challenge::DnsPersist01,
        },
        http_port: acme.http_port,
        authority_file: optional(&acme.authority_file)?,
        external_account,
        profile: acme.profile.clone(),
        preferred_chain: acme.preferred_chain.clone(),
        key_type: acme.key_type.map(|key_type| match key_type {
            KeyType::EcdsaP256 => cluster::KeyType::EcdsaP256,
            KeyType::EcdsaP384 => cluster::KeyType::EcdsaP384,
            KeyType::Rsa2048 => cluster::KeyType::Rsa2048,
            KeyType::Rsa3072 => cluster::KeyType::Rsa3072,
            KeyType::Rsa4096 => cluster::KeyType::Rsa4096,
        }),
    })
}
