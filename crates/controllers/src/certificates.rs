//! `vaultyard controller certificates`: stores the cluster's CA and the certificates it issues in Secrets, and
//! publishes the root certificate.

mod needed;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{SelectAll, StreamExt};
use jiff::Timestamp;
use serde_json::Value;
use tracing::info;
use vaultyard_api::object::VaultCluster;
use vaultyard_certificates::authority::rotation::{self, Asked, Rotation, Step};
use vaultyard_certificates::leaves::{Content, UpToDate, reconcile_leaves};
use vaultyard_certificates::{Authority, Ensured, Entries};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::controllers::CERTIFICATES;
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_render::kubernetes::pod::PROVIDER_FOLDER;
use vaultyard_render::kubernetes::server_configuration::FORWARDING_CA;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_runtime::{faults, identities};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::secret_map::{Contents, SecretMap};
use vaultyard_target_kubernetes::{Api, Reference};
use zeroize::Zeroizing;

use self::needed::{for_forwarding, for_identities, for_proxies, for_servers};
use super::declared::{self, Changes, Followed};
use super::leader_election::{self, Context};
use super::{instance, membership, proxy, trust};
use crate::error::ControllerError;
use crate::public::PublicReconcilers;

/// The field manager of this controller.
pub(crate) const MANAGER: &str = "vaultyard-certificates-controller";
/// The entry in the CA's Secret with which `certificates restore-ca --new` allows a new CA.
pub const REPLACE: &str = "replace";
/// The longest interval between clock checks. Timers do not advance while a machine is suspended.
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(600);
/// The Secret entry with the roots that the certificate holder trusts.
const ROOT: &str = "ca.crt";
/// The Secret entry with the CAs that servers trust for client certificates.
const CLIENTS: &str = "clients.crt";

/// Reconciles the certificates until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    leader_election::run(&CERTIFICATES, |context| async move {
        match work(&context).await {
            Err(failure) => failure,
            Ok(never) => match never {},
        }
    })
    .await
}

async fn work(context: &Context) -> Result<std::convert::Infallible, Failure> {
    let Context { api, names, .. } = context;
    let random: Arc<dyn Random> = Arc::new(SystemRandom);
    let reconciler =
        Reconciler { api: api.clone(), secrets: Secrets::new(context, &random), random };
    let object = ClusterObject::new(api.clone(), names);
    let mut document: Changes = Box::pin(object.watch());
    let written = reconciler.secrets.all().map(|secret| secret.object().clone()).into_iter();
    let mut written: SelectAll<_> = written
        .chain([trust::object(names)])
        .map(|object| Box::pin(vaultyard_target_kubernetes::watch::watch(api.clone(), object)))
        .collect();
    let mut now = declared::next(&mut document, None).await?;
    // Certificates expire even if the VaultCluster is rejected or deleted, and the running servers still use them.
    let mut followed = Followed::default();
    let mut public = PublicReconcilers::default();
    loop {
        followed.look(api, names, now.as_ref()).await?;
        let (next, refusal) = match (&followed.document, &followed.refused) {
            (Some(document), _) => {
                // A server that is about to be removed needs its certificate until then.
                let servers = membership::largest(now.as_ref(), &document.cluster);
                let cluster = document.cluster.with_replicas(servers);
                let asked = asked(now.as_ref());
                let account = public.account.borrow_and_update().clone();
                let opened =
                    reconciler.authority(&cluster, names, asked, SystemClock.now()).await?;
                let next =
                    reconciler.keep(&cluster, names, (&opened, account), SystemClock.now()).await?;
                public.follow(context, &document.cluster, now.as_ref(), opened.instance);
                (next, opened.refusal)
            }
            (None, Some(why)) => return Err(ControllerError::DocumentRefused(why.clone()).failed()),
            (None, None) => (None, None),
        };
        context.blocking_error.set(refusal);
        let pause = next.map_or(MAX_POLL_INTERVAL, |next| until(next, SystemClock.now()));
        tokio::select! {
            other = declared::next(&mut document, now.as_ref()) => now = other?,
            Some(changed) = written.next() => {
                changed.map_err(failed)?;
            }
            Ok(()) = public.account.changed() => {}
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// Returns the requested CA rotation step, if any.
fn asked(object: Option<&Value>) -> Option<Asked> {
    VaultCluster::new(object?).annotations.authority?.parse().ok()
}

fn until(next: Timestamp, now: Timestamp) -> Duration {
    Duration::try_from(next.duration_since(now)).unwrap_or_default().min(MAX_POLL_INTERVAL)
}

/// The Secrets that this controller writes.
struct Secrets {
    authority: SecretMap,
    servers: SecretMap,
    identities: SecretMap,
    proxy: SecretMap,
}

impl Secrets {
    fn new(context: &Context, random: &Arc<dyn Random>) -> Self {
        let Context { api, names, .. } = context;
        let secret = |namespace: &str, name: &str, kind| {
            let object = Reference::within(SECRET, namespace, name);
            let labels = labels(names, None);
            SecretMap::new(api.clone(), object, labels, kind, MANAGER, random.clone())
        };
        let own = |name: &str, kind| secret(names.namespace(), name, kind);
        Self {
            authority: crate::ca_backup::secret(api, names),
            servers: own(&names.server_certificates(), "Opaque"),
            identities: own(&names.identities(), "Opaque"),
            proxy: own(&names.proxy_certificate(), "kubernetes.io/tls"),
        }
    }

    fn all(&self) -> [&SecretMap; 4] {
        [&self.authority, &self.servers, &self.identities, &self.proxy]
    }
}

/// The contents of the CA's Secret.
struct Opened {
    authority: Authority,
    /// The CA of the proxies' client certificate for servers.
    forwarding: Authority,
    /// The id of the cluster instance.
    instance: String,
    /// Why the requested rotation step was refused. Certificates are still renewed.
    refusal: Option<String>,
}

/// Returns why this step was refused, if the error on the controller's Lease is about it.
pub fn refusal_in<'a>(blocking_error: &'a str, step: &Asked) -> Option<&'a str> {
    blocking_error.strip_prefix(&refused(step))
}

fn refused(step: &Asked) -> String {
    format!("rotate-ca ({}) is refused: ", step.step.as_str())
}

struct Reconciler {
    api: Api,
    secrets: Secrets,
    random: Arc<dyn Random>,
}

impl Reconciler {
    /// Updates all certificates and returns when the next one is due for renewal.
    async fn keep(
        &self,
        cluster: &Cluster,
        names: &Names,
        (Opened { authority, forwarding, instance, .. }, account): (&Opened, Option<String>),
        now: Timestamp,
    ) -> Result<Option<Timestamp>, Failure> {
        let (root, clients) = (authority.root_pem(), authority.clients_pem());
        let each = [
            (&self.secrets.servers, for_servers(cluster, names)?, (ROOT, root)),
            (&self.secrets.identities, for_identities(), (CLIENTS, clients)),
            (&self.secrets.proxy, for_proxies(cluster, names)?, (ROOT, root)),
        ];
        let mut next: Option<Timestamp> = None;
        for (secret, leaves, (name, pem)) in each {
            let mut authorities = BTreeMap::from([(name.to_owned(), pem.to_owned())]);
            if name == CLIENTS {
                authorities.insert(instance::ENTRY.to_owned(), instance.clone());
            }
            if leaves.contains_key(proxy::SERVED) && cluster.acme().is_some() {
                let known = match &account {
                    Some(account) => Some(account.clone()),
                    None => secret.entry(proxy::ACCOUNT).await.map_err(failed)?,
                };
                authorities.extend(known.map(|account| (proxy::ACCOUNT.to_owned(), account)));
            }
            let mut forwarded = Content { leaves: BTreeMap::new(), authorities: BTreeMap::new() };
            if leaves.contains_key(proxy::SERVED) {
                forwarded.leaves = for_forwarding(cluster);
            } else if name == ROOT {
                let pem = forwarding.root_pem().to_owned();
                forwarded.authorities.insert(FORWARDING_CA.to_owned(), pem);
            }
            let parts = [(Content { leaves, authorities }, authority), (forwarded, forwarding)];
            let due = self.leaves(secret, parts, now).await?;
            next = next.into_iter().chain(due).min();
        }
        trust::publish(&self.api, cluster, names, MANAGER, root).await?;
        Ok(next)
    }

    /// Loads the CA. Creates a new one only if no earlier CA is still trusted, or if a rotation is requested.
    async fn authority(
        &self,
        cluster: &Cluster,
        names: &Names,
        asked: Option<Asked>,
        now: Timestamp,
    ) -> Result<Opened, Failure> {
        let secret = &self.secrets.authority;
        let kept = secret.read().await.map_err(failed)?;
        let mut entries = entries(secret, kept.as_ref());
        if !Authority::has_root(&entries).map_err(failed)?
            && !entries.data().contains_key(REPLACE)
            && let Some(believed) = self.believed(names).await?
        {
            return Err(lost(secret.object(), &believed));
        }
        vaultyard_certificates::PemStore::remove(&mut entries, REPLACE).map_err(failed)?;
        // The files of a user-provided CA are required only when they are read.
        let mounted = cluster.with_provider_files_in(Path::new(PROVIDER_FOLDER));
        let given = || identities::given_authority(&mounted, now);
        let (name, needed, random) = (&cluster.name, needed::all(cluster, names)?, &*self.random);
        if !Authority::has_root(&entries).map_err(failed)?
            && let Some(given) = given()?
        {
            given.try_out(name, &needed, random, now).map_err(failed)?;
            given.provide(&mut entries).map_err(failed)?;
        }
        let refusal = asked.filter(|_| kept.is_some()).and_then(|asked| {
            let mut advance = || {
                let begins = asked.step == Step::Begin
                    && rotation::state(&entries).map_err(failed)?.0 == Rotation::None;
                let given = if begins { given()? } else { None };
                rotation::advance(
                    &mut entries,
                    &asked,
                    given.as_ref(),
                    (name, &needed),
                    random,
                    now,
                )
                .map_err(failed)
            };
            advance().err().map(|failure| format!("{}{failure}", refused(&asked)))
        });
        identities::update_issuers(&mounted, &mut entries)?;
        let published = self.secrets.identities.entry(instance::ENTRY).await.map_err(failed)?;
        let instance = instance::ensure(&mut entries, published, random)?;
        let authority = Authority::open(&mut entries, &cluster.name, &*self.random, now);
        let authority = authority.map_err(failed)?;
        let forwarding =
            Authority::open_forwarding(&mut entries, name, random, now).map_err(failed)?;
        if entries.changed() {
            info!("created or updated the CA in {}", secret.object());
            write(secret, kept.as_ref(), entries.data()).await?;
        }
        Ok(Opened { authority, forwarding, instance, refusal })
    }

    /// Returns an object that still holds the root of an earlier CA. A new cluster has none.
    async fn believed(&self, names: &Names) -> Result<Option<Reference>, Failure> {
        let Secrets { servers, proxy, identities, .. } = &self.secrets;
        for (secret, entry) in [(servers, ROOT), (proxy, ROOT), (identities, CLIENTS)] {
            let kept = secret.read().await.map_err(failed)?;
            if kept.is_some_and(|kept| kept.data.contains_key(entry)) {
                return Ok(Some(secret.object().clone()));
            }
        }
        let published = trust::find(&self.api, names).await?;
        Ok(published.map(|_| trust::object(names)))
    }

    /// Reconciles a Secret whose parts have different issuers, and returns when its next leaf is due for renewal.
    async fn leaves(
        &self,
        secret: &SecretMap,
        parts: [(Content, &Authority); 2],
        now: Timestamp,
    ) -> Result<Option<Timestamp>, Failure> {
        let kept = secret.read().await.map_err(failed)?;
        let present = entries(secret, kept.as_ref());
        let (mut data, mut due) = (BTreeMap::new(), None);
        for (content, authority) in parts {
            let UpToDate { entries, leaves, next } =
                reconcile_leaves(&present, &content, authority, &*self.random, now)
                    .map_err(failed)?;
            for (holder, (certificate, ensured)) in &leaves {
                if let Ensured::Issued(reason) = ensured {
                    info!(holder, %reason, serial = certificate.serial, "certificate issued");
                }
            }
            data.extend(entries.into_data());
            due = next.into_iter().chain(due).min();
        }
        if data != *present.data() {
            write(secret, kept.as_ref(), &data).await?;
        }
        Ok(due)
    }
}

fn entries(secret: &SecretMap, kept: Option<&Contents>) -> Entries {
    let title = secret.object().to_string();
    let title = title.strip_prefix("the ").unwrap_or(&title);
    Entries::new(title, kept.map(|kept| kept.data.clone()).unwrap_or_default())
}

async fn write(
    secret: &SecretMap,
    before: Option<&Contents>,
    data: &BTreeMap<String, Zeroizing<Vec<u8>>>,
) -> Result<(), Failure> {
    let written = secret.write(before, data).await;
    written.map_err(failed)?;
    faults::hook().reached(&format!("certificates/{}/after", secret.object().name()));
    Ok(())
}

fn lost(authority: &Reference, believed: &Reference) -> Failure {
    let (authority, believed) = (authority.clone(), believed.clone());
    ControllerError::AuthorityLost { authority, believed }.failed()
}
