//! Keeps the cluster's names at a DNS provider, and looks whether every server that answers for the zone has them.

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
use vaultyard_dns::plan::{DEFAULT_TTL, Instance, Present, Rules, Step, Wanted, plan};
use vaultyard_dns::registry::Naming;
use vaultyard_model::cluster::DnsPolicy;
use vaultyard_model::port::keeper::{Keeper, Round, Waiting};
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName, RecordSet, ZoneError};

use super::After;

/// Between two looks while all is well: a question for the zone's serial number, and one for each record.
const CALM: Duration = Duration::from_secs(30);
/// The same while something is not as it should be.
const BUSY: Duration = Duration::from_secs(5);
/// How long servers may take to hand a record on to each other before that is told.
const PATIENCE: Duration = Duration::from_secs(10);

/// How many records are told of, those that are wrong first.
const MOST_TOLD: usize = 200;
/// How many records are asked for at once.
const AT_ONCE: usize = 16;

/// What is to be in the zone.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Desired {
    /// The records.
    pub records: Vec<Wanted>,
    /// Why not all of them are known: then nothing is deleted.
    pub lacks: Option<String>,
    /// Whether the cluster is being destroyed, so that its records are left to a successor.
    pub leaving: bool,
}

/// See above.
pub struct Names {
    /// The zone.
    pub zone: Arc<dyn DnsZone>,
    /// Who answers for it.
    pub servers: NameServers,
    /// What is to be there.
    pub desired: watch::Receiver<Desired>,
    /// The cluster's own name. Only what is wrong with that is a matter of the cluster.
    pub host: RecordName,
    /// Who we are.
    pub owner: String,
    /// Which of the clusters with that owner id we are.
    pub instance: Instance,
    /// Which changes are made.
    pub policy: DnsPolicy,
    /// Where ownership records lie.
    pub naming: Naming,
    /// The deletions that a person has approved, by their hash.
    pub approved: watch::Receiver<Option<String>>,
    /// What must be well before the cluster's name leads here.
    pub after: After,
    /// How each name is.
    pub told: watch::Sender<Vec<Record>>,
    /// What was found last.
    pub before: Before,
}

/// What a round remembers of the one before, so that it asks only for what may have changed.
#[derive(Default)]
pub struct Before {
    /// What was right when it was asked for last.
    right: BTreeMap<(RecordName, RecordKind), Record>,
    /// How it was when nothing was left to do.
    calm: Option<Calm>,
}

struct Calm {
    found: Arc<[RecordSet]>,
    approved: Option<String>,
    /// The records of the cluster's own name, and what was answered.
    own: Vec<(Wanted, Record)>,
}

#[async_trait]
impl Keeper for Names {
    async fn round(&mut self, _: Timestamp) -> Round {
        let found = self.zone.records().await;
        if let Ok(found) = &found
            && self.is_calm(found).await
        {
            return Round { did: None, waiting: None, next: CALM };
        }
        self.before.calm = None;
        let mut rows = Vec::new();
        let (did, waiting) = match self.keep(found, &mut rows).await {
            Ok(did) => (did.then_some("changed"), None),
            Err(waiting) => (None, Some(waiting)),
        };
        let is_wrong = |row: &Record| row.published.as_ref().is_some_and(|it| it.error.is_some());
        let next = if waiting.is_some() || rows.iter().any(is_wrong) { BUSY } else { CALM };
        rows.sort_by_key(|row| (row.name != self.host.as_str(), !is_wrong(row)));
        rows.truncate(MOST_TOLD);
        self.told.send_if_modified(|last| {
            let news = *last != rows;
            *last = rows;
            news
        });
        Round { did, waiting, next }
    }
}

impl Names {
    /// Whether all is as it was when nothing was left to do: what is wanted, the zone, and what is answered to the cluster's own
    /// name.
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

    /// Brings the zone up to date and looks who answers what: a row for each record, also when that fails.
    async fn keep(
        &mut self,
        found: Result<Arc<[RecordSet]>, ZoneError>,
        rows: &mut Vec<Record>,
    ) -> Result<bool, Waiting> {
        let Desired { mut records, lacks, leaving } = self.desired.borrow_and_update().clone();
        let early = self.after.lacks();
        let mut waiting = early.clone().or(lacks.map(waits));
        let is_own = |one: &Wanted| one.name == self.host;
        if let Some(early) = &early {
            let own = records.extract_if(.., |one| is_own(one));
            rows.extend(own.map(|one| row(&one, None, Err(early.reason.clone()))));
        }
        // What is not known, or not yet to be there, is no word that something is to go.
        let policy = match self.policy {
            DnsPolicy::Sync if waiting.is_some() => DnsPolicy::UpsertOnly,
            policy => policy,
        };
        let found = match found {
            Ok(found) => found,
            Err(error) => {
                let all = records.iter().map(|one| row(one, None, Err(error.to_string())));
                rows.extend(all);
                // It may still be there, though it is to go.
                if rows.iter().all(|row| row.name != self.host.as_str()) {
                    rows.push(unwanted(&self.host, RecordKind::A, None, error.to_string()));
                }
                return Err(said(error));
            }
        };
        let (owner, naming) = (&self.owner, &self.naming);
        let approved = self.approved.borrow().clone();
        let instance = Instance { leaving, ..self.instance.clone() };
        let rules = Rules {
            owner,
            instance: Some(&instance),
            policy,
            naming,
            approved: approved.as_deref(),
        };
        let plan = plan(&found, &records, &rules);
        let mut refused = BTreeMap::new();
        for step in &plan.steps {
            // One that cannot be changed keeps no other waiting.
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
        // A few at once: there may be thousands.
        let (mut ready, mut answered) = (ready.into_iter().peekable(), Vec::new());
        while ready.peek().is_some() {
            let few = ready.by_ref().take(AT_ONCE).map(|(one, row, patience)| match row {
                Some(row) => std::future::ready(row).boxed(),
                None => self.look(&servers, one, patience).boxed(),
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
        // What nobody wants any more and yet stays.
        let wanted: BTreeSet<_> = records.iter().map(|one| &one.name).collect();
        for held in plan.withheld.iter().filter(|held| !wanted.contains(&held.name)) {
            rows.push(unwanted(&held.name, held.kind, Some(owner.clone()), held.why.clone()));
            // What the policy never deletes is no reason to wait.
            if plan.waits_for.is_some() {
                waiting = waiting.or(Some(Waiting { reason: held.why.clone(), stuck: true }));
            }
        }
        waiting.map_or(Ok(!plan.steps.is_empty()), Err)
    }

    async fn look(&self, servers: &NameServers, one: &Wanted, patience: bool) -> Record {
        row(one, Some(self.owner.clone()), Ok(answers(servers, one, patience).await))
    }
}

/// What each server says, and what is wrong with the first that says something else. With `patience` they are given time to
/// hand a change on to each other.
async fn answers(
    servers: &NameServers,
    one: &Wanted,
    patience: bool,
) -> (Vec<Answered>, Option<String>) {
    let holds = |values: &BTreeSet<String>| *values == one.values;
    if patience {
        servers.agree(&one.name, one.kind, PATIENCE, holds).await.ok();
    }
    let answers = servers.ask(&one.name, one.kind).await;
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

/// How a record is: what its servers answer and what is wrong with that, or why they were not asked.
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

/// A record that is to go, and why it stays or may stay.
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
mod tests {
    use vaultyard_model::DnsName;
    use vaultyard_testkit::fake_zone::FakeZone;

    use super::*;

    fn wanted(name: &str) -> Wanted {
        Wanted {
            name: RecordName::of(&DnsName::new(name).unwrap()),
            kind: RecordKind::A,
            ttl: None,
            values: BTreeSet::from(["192.0.2.1".to_owned()]),
            resource: "test".to_owned(),
        }
    }

    #[tokio::test]
    async fn a_record_that_the_policy_keeps_is_told_and_nothing_waits_for_it() {
        let zone: Arc<dyn DnsZone> = Arc::new(FakeZone::default());
        let below = DnsName::new("example.com").unwrap();
        let (host, other) = (wanted("vault.example.com"), wanted("other.example.com"));
        let records = vec![host.clone(), other.clone()];
        let (desired, seen) = watch::channel(Desired { records, ..Desired::default() });
        let mut names = Names {
            instance: Instance { id: "one".to_owned(), trusts_owner_id: true, leaving: false },
            servers: NameServers { zone: zone.clone(), first: None, listed: Vec::new(), below },
            zone,
            desired: seen,
            host: host.name.clone(),
            owner: "vault".to_owned(),
            policy: DnsPolicy::UpsertOnly,
            naming: Naming::default(),
            approved: watch::channel(None).1,
            after: After::NOTHING,
            told: watch::channel(Vec::new()).0,
            before: Before::default(),
        };
        assert_eq!(names.round(Timestamp::UNIX_EPOCH).await.did, Some("changed"));
        desired.send_replace(Desired { records: vec![host], ..Desired::default() });
        assert_eq!(names.round(Timestamp::UNIX_EPOCH).await.waiting, None);
        let told = names.told.borrow().clone();
        let kept = told.iter().find(|row| row.name == other.name.as_str()).unwrap();
        assert!(kept.published.as_ref().unwrap().error.is_some(), "{told:?}");
    }
}
