//! The endpoints that a server contacts for its seal: the defaults of the clouds' Go SDKs in their public regions.

use super::{AwsSeal, Seal};
use crate::Address;
use crate::cluster::place::host_and_port;

/// The instance metadata service, in all three clouds.
const METADATA: &str = "169.254.169.254:80";
/// The EKS Pod Identity agent.
const POD_IDENTITY: &str = "169.254.170.23:80";

impl Seal {
    /// Returns the service that holds the key. The endpoint of a PKCS#11 module is unknown.
    pub fn service(&self) -> Option<Address> {
        match self {
            Self::Transit(transit) => Some(transit.address.address().clone()),
            Self::Gcpckms(_) => at("cloudkms.googleapis.com"),
            Self::Awskms(AwsSeal { endpoint: Some(endpoint), .. }) => {
                Some(endpoint.address().clone())
            }
            Self::Awskms(aws) => at(&format!("kms.{}.amazonaws.com", aws.region)),
            Self::Azurekeyvault(azure) => at(&format!("{}.vault.azure.net", azure.vault_name)),
            Self::Kmip(kmip) => Some(kmip.endpoint.0.clone()),
            Self::Pkcs11(_) | Self::Static(_) => None,
        }
    }

    /// Returns the key service and the endpoints used to authenticate to it.
    pub fn services(&self) -> Vec<Address> {
        let logins: &[&str] = match self {
            Self::Gcpckms(_) => &[
                "oauth2.googleapis.com",
                "sts.googleapis.com",
                "iamcredentials.googleapis.com",
                METADATA,
            ],
            Self::Awskms(aws) => &[
                &format!("sts.{}.amazonaws.com", aws.region),
                "sts.amazonaws.com",
                METADATA,
                POD_IDENTITY,
            ],
            Self::Azurekeyvault(_) => &["login.microsoftonline.com", METADATA],
            Self::Transit(_) | Self::Kmip(_) | Self::Pkcs11(_) | Self::Static(_) => &[],
        };
        self.service().into_iter().chain(logins.iter().filter_map(|it| at(it))).collect()
    }
}

fn at(host: &str) -> Option<Address> {
    host_and_port(&host.to_ascii_lowercase(), 443)
}
