//! The id of a cluster instance on Kubernetes.
//!
//! The id is random and stored in the CA's Secret, so that it lasts as long as the unseal keys. The identities Secret
//! passes it to the unsealers.

use std::sync::Arc;

use vaultyard_certificates::store::Access;
use vaultyard_certificates::{Entries, PemStore};
use vaultyard_keys::owner::Instance;
use vaultyard_keys::text::hex;
use vaultyard_model::port::clock::Random;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::ownership::Identify;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::pod::Paths;
use vaultyard_target_kubernetes::secret_map::entry_of;
use vaultyard_target_kubernetes::{Api, Reference};

/// The name of the entry in both Secrets.
pub(crate) const ENTRY: &str = "instance";

/// Returns the instance ID from the CA's Secret entries. If it is missing, adds the `published` ID or a new one.
pub(crate) fn ensure(
    entries: &mut Entries,
    published: Option<String>,
    random: &dyn Random,
) -> Result<String, Failure> {
    if let Some(id) = entries.read(ENTRY).map_err(failed)? {
        return Ok(String::from_utf8_lossy(&id).into_owned());
    }
    let mut bytes = [0; 8];
    random.fill(&mut bytes).map_err(|why| Failure::text(Kind::Failed, why))?;
    let id = published.unwrap_or_else(|| hex(&bytes));
    entries.write(ENTRY, id.as_bytes(), Access::Public).map_err(failed)?;
    Ok(id)
}

/// Reads the id from the mounted Secret at each call: after an upgrade of Vaultyard, kubelet may
/// deliver it only after the pod has started.
pub(crate) fn in_pod(names: &Names) -> Identify {
    let (names, file) = (names.clone(), Paths::default().identities().join(ENTRY));
    Arc::new(move || Some(from_id(&names, std::fs::read_to_string(&file).ok()?)))
}

/// Reads the id through the API server. A cluster that does not exist yet owns nothing.
pub async fn from_outside(api: &Api, names: &Names) -> Result<Identify, Failure> {
    let secret = Reference::within(SECRET, names.namespace(), &names.identities());
    let us = match api.get(&secret).await.map_err(failed)? {
        Some(secret) => entry_of(secret, ENTRY).map(|id| from_id(names, id)),
        None => Some(from_id(names, String::new())),
    };
    Ok(Arc::new(move || us.clone()))
}

fn from_id(names: &Names, id: String) -> Instance {
    let location = format!("the namespace {}", names.namespace());
    Instance { id, cluster: names.cluster().to_owned(), location }
}
