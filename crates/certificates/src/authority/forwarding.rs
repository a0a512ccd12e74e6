//! The CA of the certificate with which proxies on Kubernetes authenticate to the servers.
//!
//! It is separate from the cluster's CA for two reasons. Servers read a listener's client CA only at startup, so a
//! rotation would restart them. And no other certificate may chain to it, whereas a user-provided root signs many.

use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Random;
use zeroize::Zeroizing;

use super::ca::Plan;
use super::{Authority, AuthorityError, DAY};
use crate::store::PemStore;
use crate::wanted::Usage;

/// The name of the CA in the store.
const NAME: &str = "forwarding";
/// Its lifetime: a hundred years. The certificates that it issues are short-lived.
const LIFETIME: Duration = DAY.saturating_mul(36_525);

impl Authority {
    /// Loads the forwarding CA from its store, or creates it. It is its own root, and issues only client certificates.
    ///
    /// # Errors
    /// As [`Authority::open`].
    pub fn open_forwarding(
        store: &mut dyn PemStore,
        cluster: &ClusterName,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Self, AuthorityError> {
        let plan = Plan {
            name: NAME.to_owned(),
            root: NAME.to_owned(),
            common_name: format!("{cluster} {NAME} CA"),
            lifetime: LIFETIME,
            below: 0,
            usage: Some(Usage::Client),
            parent: None,
        };
        let mut open = || plan.open(store, random, now);
        let (root, servers, clients) = (open()?, open()?, open()?);
        let believed = [root.pem.clone(), root.pem.clone()];
        let secret = Zeroizing::new(root.issuer.key().serialize_der());
        Ok(Self { root, servers, clients, believed, secret })
    }
}
