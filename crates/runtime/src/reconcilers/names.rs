//! Reconciles the cluster's DNS records at a provider, and checks that every authoritative server returns them.

mod scope;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::FutureExt;
use futures_util::future::join_all;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_api::{Answered, Published, Record};
use vaultyard_dns::client::name_servers::{Answer, NameServers};
use vaultyard_dns::plan::{DEFAULT_TTL, Instance, Present, Rules, Step, Wanted};
use vaultyard_dns::registry::Naming;
use vaultyard_model::cluster::DnsPolicy;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName, RecordSet, ZoneError};

use super::After;
use crate::names::plan_for_hosts;

/// The poll interval while healthy. A poll queries the zone's serial number and each record.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
/// The poll interval while something is wrong.
const BUSY: Duration = Duration::from_secs(5);
/// How long a record may take to propagate before it is reported.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of records to report, failing ones first.
const MAX_REPORTED: usize = 200;
/// The number of concurrent record queries.
const AT_ONCE: usize = 16;

/// The desired content of the zone.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Desired {
    /// The desired records.
    pub records: Vec<Wanted>,
    /// Why the list is incomplete. Nothing is deleted while this is set.
    pub lacks: Option<String>,
    /// Whether the cluster is being destroyed, so that its records are left to a successor.
    pub leaving: bool,
}

/// The reconciler for DNS records.
pub struct Names {
    /// The client for the DNS zone.
    pub zone: Arc<dyn DnsZone>,
    /// Its authoritative servers.
    pub servers: NameServers,
    /// The desired records.
    pub desired: watch::Receiver<Desired>,
    /// The cluster's host names. Only problems with these names affect the cluster's status.
    pub hosts: Vec<RecordName>,
    /// Whether the document has `spec.dns.sources`, so that other applications' records are among the desired ones.
    pub has_sources: bool,
    /// The owner id.
    pub owner: String,
    /// This cluster's instance among those with that owner id.
    pub instance: Instance,
    /// The kinds of change that are allowed.
    pub policy: DnsPolicy,
    /// The naming scheme of ownership records.
    pub naming: Naming,
    /// The hash of the deletions that the user approved.
    pub approved: watch::Receiver<Option<String>>,
    /// The precondition for publishing the host name.
    pub after: After,
    /// Publishes the state of each record.
    pub records_tx: watch::Sender<Vec<Record>>,
    /// The results of the previous reconcile.
    pub before: Before,
}

/// The results of the previous reconcile, cached to avoid repeating queries.
#[derive(Default)]
pub struct Before {
    /// The records that were correct when last queried.
    right: BTreeMap<(RecordName, RecordKind), Record>,
    /// The state at the last reconcile that required no change.
    calm: Option<Calm>,
}

struct Calm {
    found: Arc<[RecordSet]>,
    approved: Option<String>,
    /// The records of the host name, with their answers.
    own: Vec<(Wanted, Record)>,
}

#[async_trait]
impl Reconciler for Names {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let found = self.zone.records().await;
        if let Ok(found) = &found
            && self.is_calm(found).await
        {
            return ReconcileOutcome { did: None, waiting: None, next: IDLE_INTERVAL };
        }
        self.before.calm = None;
        let mut rows = Vec::new();
        let (did, waiting) = match self.keep(found, &mut rows).await {
            Ok(did) => (did.then_some("changed"), None),
            Err(waiting) => (None, Some(waiting)),
        };
        let is_wrong = |row: &Record| row.published.as_ref().is_some_and(|it| it.error.is_some());
        let next =
            if waiting.is_some() || rows.iter().any(is_wrong) { BUSY } else { IDLE_INTERVAL };
        rows.sort_by_key(|row| {
            (self.hosts.iter().all(|it| row.name != it.as_str()), !is_wrong(row))
        });
        rows.truncate(MAX_REPORTED);
        self.records_tx.send_if_modified(|last| {
            let news = *last != rows;
            *last = rows;
            news
        });
        ReconcileOutcome { did, waiting, next }
    }
}

impl Names {
    /// Returns whether the desired records, the zone and the host name's DNS answers are unchanged since the last
    /// reconcile that required no change.
    async fn is_calm(&mut self, found: &Arc<[RecordSet]>) -> bool {
        let lacks = self.after.lacks().is_some();
        let Some(calm) = &self.before.calm else { return false };
        if lacks
            || self.desired.has_changed().unwrap_or(true)
            || calm.approved != *self.approved.borrow()
            || calm.found != *found
        {
            return false;
        }
        for (one, before) in &calm.own {
            if self.look(&self.servers, one, false).await != *before {
                return false;
            }
        }
        true
    }

    /// Updates the zone and queries its servers. Adds a row for each record, even on failure.
    async fn keep(
        &mut self,
        found: Result<Arc<[RecordSet]>, ZoneError>,
        rows: &mut Vec<Record>,
    ) -> Result<bool, Waiting> {
        let Desired { mut records, lacks, leaving } = self.desired.borrow_and_update().clone();
        let early = self.hold_back(&mut records, found.as_deref().unwrap_or_default());
        let mut waiting = early.first().map(|(_, why)| why.clone()).or(lacks.map(waits));
        let is_own = |one: &Wanted| self.hosts.contains(&one.name);
        rows.extend(early.iter().map(|(one, why)| row(one, None, Err(why.reason.clone()))));
        // Do not delete records while the desired set is incomplete.
        let policy = match self.policy {
            DnsPolicy::Sync if waiting.is_some() => DnsPolicy::UpsertOnly,
            policy => policy,
        };
        let (found, origin) = match self.with_origin(found).await {
            Ok(zone) => zone,
            Err(error) => {
                let all = records.iter().map(|one| row(one, None, Err(error.to_string())));
                rows.extend(all);
                // The record may still exist although it should be deleted.
                for host in &self.hosts {
                    if rows.iter().all(|row| row.name != host.as_str()) {
                        rows.push(unwanted(host, RecordKind::A, None, error.to_string()));
                    }
                }
                return Err(said(error));
            }
        };
        let (owner, naming) = (&self.owner, &self.naming.clone().in_zone(Some(origin)));
        let approved = self.approved.borrow().clone();
        let instance = Instance { leaving, ..self.instance.clone() };
        let rules = Rules {
            owner,
            instance: Some(&instance),
            policy,
            naming,
            approved: approved.as_deref(),
        };
        let plan = plan_for_hosts(&self.in_scope(&found, naming), &records, &rules, &self.hosts);
        let mut refused = BTreeMap::new();
        for step in &plan.steps {
            // One failing change does not block the others.
            if let Err(error) = self.zone.change(&step.change).await {
                refused.extend(step.names().map(|name| (name.clone(), error.clone())));
            }
        }
        let present = Present::new(&found);
        let changed: BTreeSet<_> = plan.steps.iter().flat_map(Step::names).collect();
        let servers = self.servers.known().await;
        let mut ready = Vec::new();
        for one in &records {
            let held = plan.withheld.iter().find(|it| it.name == one.name && it.kind == one.kind);
            let known = self.before.right.get(&key(one)).filter(|_| !is_own(one));
            let row = if let Some(held) = held {
                let claim = present.claim(&one.name, one.kind, naming);
                let owner = claim.map(|(claim, _)| claim.owner().to_owned());
                Some(row(one, owner, Err(held.why.clone())))
            } else if let Some(error) = refused.get(&one.name) {
                Some(row(one, None, Err(error.to_string())))
            } else {
                known.filter(|known| known.value == joined(&one.values)).cloned()
            };
            ready.push((one, row, is_own(one) && changed.contains(&one.name)));
        }
        // Query in batches: there may be thousands.
        let (mut ready, mut answered) = (ready.into_iter().peekable(), Vec::new());
        while ready.peek().is_some() {
            let few = ready.by_ref().take(AT_ONCE).map(|(one, row, time_limit)| match row {
                Some(row) => std::future::ready(row).boxed(),
                None => self.look(&servers, one, time_limit).boxed(),
            });
            answered.extend(join_all(few.collect::<Vec<_>>()).await);
        }
        let error = |row: &Record| row.published.as_ref()?.error.clone();
        let own = records.iter().zip(&answered).filter(|(one, _)| is_own(one));
        let own = own.map(|(one, row)| (one.clone(), row.clone())).collect();
        self.before.right.clear();
        for (one, row) in records.iter().zip(&answered) {
            match error(row) {
                None => drop(self.before.right.insert(key(one), row.clone())),
                Some(why) if is_own(one) && waiting.is_none() => {
                    // The cause may be removed without a change of the serial number.
                    self.zone.invalidate();
                    let of_zone = refused.get(&one.name).cloned().map(said);
                    let held = plan.withheld.iter().any(|held| held.name == one.name);
                    let stuck = held || of_zone.is_some_and(|waiting| waiting.stuck);
                    let reason = format!("{} {}: {why}", one.name, one.kind);
                    waiting = Some(Waiting { reason, stuck });
                }
                Some(_) => {}
            }
        }
        let is_calm = waiting.is_none()
            && plan.steps.is_empty()
            && plan.withheld.is_empty()
            && self.before.right.len() == records.len();
        if is_calm {
            self.before.calm = Some(Calm { found: found.clone(), approved: approved.clone(), own });
        }
        rows.extend(answered);
        // Report records that are not desired but remain.
        let wanted = records.iter().chain(early.iter().map(|(one, _)| one));
        let wanted: BTreeSet<_> = wanted.map(|one| &one.name).collect();
        for held in plan.withheld.iter().filter(|held| !wanted.contains(&held.name)) {
            rows.push(unwanted(&held.name, held.kind, Some(owner.clone()), held.why.clone()));
            // Do not wait for records that the policy never deletes.
            if plan.waits_for.is_some() {
                waiting = waiting.or(Some(Waiting { reason: held.why.clone(), stuck: true }));
            }
        }
        waiting.map_or(Ok(!plan.steps.is_empty()), Err)
    }

    async fn with_origin(
        &self,
        found: Result<Arc<[RecordSet]>, ZoneError>,
    ) -> Result<(Arc<[RecordSet]>, RecordName), ZoneError> {
        Ok((found?, self.zone.origin().await?))
    }

    async fn look(&self, servers: &NameServers, one: &Wanted, time_limit: bool) -> Record {
        row(one, Some(self.owner.clone()), Ok(answers(servers, one, time_limit).await))
    }
}

/// Returns each server's answer and the first mismatch. With `time_limit`, waits for the change to propagate.
async fn answers(
    servers: &NameServers,
    one: &Wanted,
    time_limit: bool,
) -> (Vec<Answered>, Option<String>) {
    let holds = |values: &BTreeSet<String>| *values == one.values;
    if time_limit {
        servers.agree(&one.name, one.kind, TIMEOUT, holds).await.ok();
    }
    let answers = servers.ask(&one.name, one.kind, holds).await;
    let lacking = answers.iter().find(|answer| !answer.values.as_ref().is_ok_and(holds));
    let lacking = lacking.map(|Answer { server, values }| match values {
        Ok(values) if values.is_empty() => format!("{server} has no such record yet"),
        Ok(values) => format!("{server} answers {}", joined(values)),
        Err(why) => format!("{server}: {why}"),
    });
    let answered = |Answer { server, values }: Answer| {
        let (values, error) = match values {
            Ok(values) => (values.into_iter().collect(), None),
            Err(why) => (Vec::new(), Some(why)),
        };
        Answered { server: server.to_string(), values, error }
    };
    (answers.into_iter().map(answered).collect(), lacking)
}

/// Builds a record's status from its servers' answers, or from the reason why they were not queried.
fn row(
    one: &Wanted,
    owner: Option<String>,
    answers: Result<(Vec<Answered>, Option<String>), String>,
) -> Record {
    let (servers, error) = answers.unwrap_or_else(|why| (Vec::new(), Some(why)));
    Record {
        name: one.name.to_string(),
        ttl: one.ttl.unwrap_or(DEFAULT_TTL),
        kind: one.kind.to_string(),
        value: joined(&one.values),
        published: Some(Published { owner, servers, error }),
    }
}

/// Builds the status of a record that should be deleted but may remain.
fn unwanted(name: &RecordName, kind: RecordKind, owner: Option<String>, why: String) -> Record {
    Record {
        name: name.to_string(),
        ttl: 0,
        kind: kind.to_string(),
        value: String::new(),
        published: Some(Published { owner, servers: Vec::new(), error: Some(why) }),
    }
}

fn key(one: &Wanted) -> (RecordName, RecordKind) {
    (one.name.clone(), one.kind)
}

fn joined(values: &BTreeSet<String>) -> String {
    values.iter().map(String::as_str).collect::<Vec<_>>().join(" ")
}

fn waits(reason: impl Into<String>) -> Waiting {
    Waiting { reason: reason.into(), stuck: false }
}

fn said(error: ZoneError) -> Waiting {
    Waiting { stuck: matches!(error, ZoneError::Fatal(_)), reason: error.to_string() }
}

#[cfg(test)]
mod tests;
