//! CA rotation on Kubernetes, where the certificates controller performs the requested steps.

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_api::trust::{TRUST, Trust};
use vaultyard_certificates::authority::rotation::{self, Asked, Rotation};
use vaultyard_certificates::{Certificate, Entries};
use vaultyard_controllers::certificates::refusal_in;
use vaultyard_controllers::declared::{AUTHORITY, MANAGER};
use vaultyard_controllers::trust;
use vaultyard_render::kubernetes::controllers::CERTIFICATES;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{LEASE, POD, SECRET};
use vaultyard_target_kubernetes::lease::blocking_error;
use zeroize::Zeroizing;

use super::certificates::rows;
use crate::Result;
use crate::certificates::rotation::{Replacing, not_shown};
use crate::kubernetes::connect::ClusterHandle;
use crate::kubernetes::held_requests::ask_pod;
use crate::kubernetes::port_forward;

impl Replacing for ClusterHandle {
    async fn state(&self) -> Result<(Rotation, String)> {
        let all = authorities(self).await?;
        let data = all.into_iter().map(|(name, pem)| (name, Zeroizing::new(pem.into_bytes())));
        let entries = Entries::new("Secret of the certificate authority", data.collect());
        let (now, old) = rotation::state(&entries).map_err(failed)?;
        let none = || Failure::text(Kind::Failed, "the cluster has no certificate authority yet");
        Ok((now, old.ok_or_else(none)?))
    }

    async fn ask(&self, step: &Asked) -> Result<()> {
        let object = ClusterObject::new(self.api.clone(), &self.names);
        let asked = object.annotate(MANAGER, AUTHORITY, Some(&step.to_string())).await;
        asked.map(drop).map_err(failed)
    }

    async fn check_refusal(&self, step: &Asked) -> Result<()> {
        let lease =
            Reference::within(LEASE, self.names.operations(), &CERTIFICATES.objects(&self.names));
        let lease = self.api.get(&lease).await.ok().flatten().unwrap_or_default();
        let Some(why) = blocking_error(&lease).and_then(|said| refusal_in(said, step)) else {
            return Ok(());
        };
        let object = ClusterObject::new(self.api.clone(), &self.names);
        object.annotate(MANAGER, AUTHORITY, None).await.map_err(failed)?;
        Err(Failure::text(Kind::Failed, why))
    }

    async fn lacks(&self, now: Rotation) -> Result<Option<String>> {
        let all = authorities(self).await?;
        let of = |names: &[&str]| -> BTreeSet<String> {
            // A CA's issuers may follow it in its entry.
            let own = |name: &&str| Certificate::from_pem(all.get(*name)?.as_bytes()).ok();
            names.iter().filter_map(own).map(|ca| ca.fingerprint).collect()
        };
        // Proxies do not request client certificates.
        let (roots, every) = (of(&["next-root.crt"]), of(&["next-root.crt", "next-clients.crt"]));
        let signing = of(&["servers.crt", "clients.crt"]);
        let proxies = port_forward::ready_proxies(&self.api, &self.names).await?;
        let servers = self.written_status().await?.servers;
        let server = |name: &str| Reference::within(POD, self.names.namespace(), name);
        let servers = servers.iter().map(|it| (server(&it.name), &every));
        for (pod, believed) in proxies.into_iter().map(|pod| (pod, &roots)).chain(servers) {
            let name = pod.name().to_owned();
            let Some(reported) = ask_pod::<Trust>(&self.api, &pod, TRUST).await else {
                return Ok(Some(format!("{name} has not reported which CAs it trusts yet")));
            };
            if now == Rotation::Begun && !reported.believes.is_superset(believed) {
                return Ok(Some(format!("{name} does not have the new root certificate yet")));
            }
            if now == Rotation::Signing && !reported.shows.is_subset(&signing) {
                return Ok(Some(format!("{name} does not have its new certificate yet")));
            }
        }
        Ok(not_shown(&rows(self).await?))
    }

    fn roots(&self) -> String {
        trust::object(&self.names).to_string()
    }
}

/// Returns the certificates of the current CA, and of the next or previous one.
async fn authorities(
    ClusterHandle { api, names }: &ClusterHandle,
) -> Result<BTreeMap<String, String>> {
    let secret = Reference::within(SECRET, names.operations(), &names.authority());
    Ok(api.certificates(&secret).await.map_err(failed)?.unwrap_or_default())
}
