//! Watches the objects of other applications whose DNS records are published.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::stream::{SelectAll, StreamExt};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use vaultyard_dns::plan::Wanted;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Source, SourceKind};
use vaultyard_model::port::zone::RecordName;
use vaultyard_runtime::names::host_names;
use vaultyard_runtime::reconcilers::names::Desired;
use vaultyard_target_kubernetes::collection::{self, Change};
use vaultyard_target_kubernetes::{Api, ApiError, Kind};

use super::addresses;
use super::asked::{self, Asked, Key};

/// How long the records of a deleted object remain, because replacing an object deletes it first.
const HOLD_DOWN: Duration = Duration::from_secs(30);
/// The window in which changes are batched.
const TOGETHER: Duration = Duration::from_millis(50);

/// A watched kind: a source, or the Gateways that routes attach to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Followed {
    Source(SourceKind),
    Gateway,
}

impl Followed {
    fn kind(self) -> Option<Kind> {
        match self {
            Self::Source(SourceKind::Ingress) => Kind::find("networking.k8s.io/v1", "Ingress"),
            Self::Source(SourceKind::Service) => Kind::find("v1", "Service"),
            Self::Source(SourceKind::HttpRoute) => {
                Kind::find("gateway.networking.k8s.io/v1", "HTTPRoute")
            }
            Self::Gateway => Kind::find("gateway.networking.k8s.io/v1", "Gateway"),
        }
    }
}

/// The cached state of an object.
struct CachedSource {
    says: SourceContent,
    /// When it was deleted.
    gone: Option<Instant>,
}

/// The relevant part of an object.
enum SourceContent {
    /// The records that a source requests.
    Asks(Vec<Asked>),
    /// The addresses of a Gateway.
    Addresses(Vec<String>),
}

/// The cache of all watched objects.
#[derive(Default)]
struct Seen {
    objects: BTreeMap<(Followed, Key), CachedSource>,
    /// Why a kind has not been listed. The entry is removed once it has.
    lacks: BTreeMap<Followed, String>,
}

/// Publishes the desired records of the cluster and the sources forever.
pub(super) async fn follow(
    api: Api,
    cluster: Cluster,
    (mut own, mut leaves): (addresses::HostRecords, watch::Receiver<bool>),
    publish: watch::Sender<Desired>,
) {
    let sources = &cluster.dns.sources;
    let mut seen = Seen::default();
    let mut changes = SelectAll::new();
    let mut kinds: BTreeSet<_> = sources.iter().map(|it| Followed::Source(it.kind)).collect();
    if kinds.contains(&Followed::Source(SourceKind::HttpRoute)) {
        kinds.insert(Followed::Gateway);
    }
    for followed in kinds {
        let Some(kind) = followed.kind() else { continue };
        seen.lacks.insert(followed, format!("the {} have not been listed yet", kind.plural));
        let zone = cluster.dns.zone.clone();
        let all = collection::follow(api.clone(), kind, move |object| {
            let says = match followed {
                Followed::Source(kind) => SourceContent::Asks(asked::read(kind, &object, &zone)),
                Followed::Gateway => SourceContent::Addresses(addresses::texts(
                    &object["status"]["addresses"],
                    &["value"],
                )),
            };
            (asked::key(&object), says)
        });
        changes.push(Box::pin(all.map(move |change| (followed, change))));
    }
    loop {
        let mut desired = seen.desired(&cluster);
        let known = own.borrow_and_update().clone();
        desired.leaving = *leaves.borrow_and_update();
        match if desired.leaving { Ok(Vec::new()) } else { known } {
            Ok(records) => {
                let named = |name: RecordName| {
                    records.iter().map(move |one| Wanted { name: name.clone(), ..one.clone() })
                };
                let own = host_names(&cluster.dns).into_iter().flat_map(named);
                desired.records.splice(0..0, own).for_each(drop);
            }
            Err(why) => desired.lacks = Some(why),
        }
        publish.send_if_modified(|last| {
            let news = *last != desired;
            *last = desired;
            news
        });
        let end = seen.end_of_hold_down();
        tokio::select! {
            Some((followed, change)) = changes.next() => {
                seen.take(followed, change, sources);
                let until = Instant::now() + TOGETHER;
                while let Ok(Some((followed, change))) =
                    tokio::time::timeout_at(until, changes.next()).await
                {
                    seen.take(followed, change, sources);
                }
            }
            Ok(()) = own.changed() => {}
            Ok(()) = leaves.changed() => {}
            () = sleep_until(end.unwrap_or_else(Instant::now)), if end.is_some() => seen.forget(),
            else => std::future::pending().await,
        }
    }
}

impl Seen {
    fn take(
        &mut self,
        followed: Followed,
        change: Result<Change<(Key, SourceContent)>, ApiError>,
        sources: &[Source],
    ) {
        match change {
            Ok(Change::All(all)) => {
                self.lacks.remove(&followed);
                let there: BTreeSet<_> = all.iter().map(|(key, _)| key).collect();
                let of_kind = self.objects.iter_mut().filter(|((kind, _), _)| *kind == followed);
                for (_, kept) in of_kind.filter(|((_, key), _)| !there.contains(&key)) {
                    kept.gone.get_or_insert_with(Instant::now);
                }
                all.into_iter().for_each(|object| self.keep(followed, object, sources));
            }
            Ok(Change::Now(object)) => self.keep(followed, object, sources),
            Ok(Change::Gone((key, _))) => {
                if let Some(kept) = self.objects.get_mut(&(followed, key)) {
                    kept.gone = Some(Instant::now());
                }
            }
            // Keep the cached objects. Report the error only if the kind was never listed.
            Err(error) => {
                if let Some(why) = self.lacks.get_mut(&followed) {
                    *why = error.to_string();
                }
            }
        }
    }

    fn keep(&mut self, followed: Followed, (key, says): (Key, SourceContent), sources: &[Source]) {
        let is_meant = |source: &Source| {
            Followed::Source(source.kind) == followed
                && (source.namespaces.is_empty()
                    || source.namespaces.iter().any(|name| name.as_str() == key.0))
        };
        if followed == Followed::Gateway || sources.iter().any(is_meant) {
            self.objects.insert((followed, key), CachedSource { says, gone: None });
        }
    }

    fn desired(&self, cluster: &Cluster) -> Desired {
        let gateway = |key: &Key| match self.objects.get(&(Followed::Gateway, key.clone())) {
            Some(CachedSource { says: SourceContent::Addresses(addresses), .. }) => &addresses[..],
            _ => &[],
        };
        let source_records = |kept: &CachedSource| match &kept.says {
            SourceContent::Asks(asked) => {
                asked.iter().flat_map(|it| it.records(&gateway)).collect()
            }
            SourceContent::Addresses(_) => Vec::new(),
        };
        let hosts = host_names(&cluster.dns);
        // Sources cannot claim the cluster's own host names.
        let records: Vec<Wanted> = self
            .objects
            .values()
            .flat_map(source_records)
            .filter(|one| !hosts.contains(&one.name))
            .collect();
        Desired { records, lacks: self.lacks.values().next().cloned(), leaving: false }
    }

    fn end_of_hold_down(&self) -> Option<Instant> {
        self.objects.values().filter_map(|kept| kept.gone).min().map(|gone| gone + HOLD_DOWN)
    }

    fn forget(&mut self) {
        let now = Instant::now();
        self.objects.retain(|_, kept| kept.gone.is_none_or(|gone| gone + HOLD_DOWN > now));
    }
}
