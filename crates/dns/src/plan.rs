//! What is to become of a zone. Pure.
//!
//! Names go one by one: each is changed in one step, its ownership records with it, and one that cannot be changed keeps no
//! other one waiting. Records that others keep are never touched. Policies, and who wins where several want one name, are as
//! external-dns has them (its `plan` package).

mod guard;
mod name;
mod title;

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_model::cluster::DnsPolicy;
use vaultyard_model::port::zone::{RecordKind, RecordName, RecordSet, ZoneChange};

pub use self::title::Instance;
use self::title::Title;
use crate::client::wire;
use crate::registry::{Claim, Naming, Unread};

/// The kinds that are planned. Texts are the registry's own.
const KINDS: [RecordKind; 3] = [RecordKind::A, RecordKind::Aaaa, RecordKind::Cname];

/// For how many seconds a new record may be remembered where nobody says it.
pub const DEFAULT_TTL: u32 = 300;

/// A record that somebody wants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wanted {
    /// The name.
    pub name: RecordName,
    /// The kind.
    pub kind: RecordKind,
    /// For how many seconds it may be remembered; `None`: whatever it says.
    pub ttl: Option<u32>,
    /// What it is to say.
    pub values: BTreeSet<String>,
    /// What asks for it, such as `ingress/vault/vault`.
    pub resource: String,
}

impl Wanted {
    /// Why no server would take it; `None` when one would.
    fn unusable(&self) -> Option<String> {
        if !KINDS.contains(&self.kind) {
            return Some(format!("records of type {} are not kept", self.kind));
        }
        let Self { name, kind, values, .. } = self;
        if values.is_empty() {
            return Some("what asks for it has no address yet".to_owned());
        }
        let set = RecordSet { name: name.clone(), kind: *kind, ttl: 0, values: values.clone() };
        if *kind == RecordKind::Cname && values.len() > 1 {
            return Some("a CNAME leads to one name".to_owned());
        }
        wire::records(&set).err()
    }
}

/// By what it is planned.
#[derive(Debug, Clone, Copy)]
pub struct Rules<'a> {
    /// Who we are in ownership records.
    pub owner: &'a str,
    /// Which cluster instance we are; `None` plans by the owner id alone, as external-dns does.
    pub instance: Option<&'a Instance>,
    /// Which changes are made without a person.
    pub policy: DnsPolicy,
    /// Where ownership records lie.
    pub naming: &'a Naming,
    /// The deletions that a person has approved, by their hash.
    pub approved: Option<&'a str>,
}

/// What is to be done.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// One for each name that changes, sorted.
    pub steps: Vec<Step>,
    /// What is not done, and why.
    pub withheld: Vec<Withheld>,
    /// The hash of the deletions that wait for a person.
    pub waits_for: Option<String>,
}

/// What becomes of one name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Step {
    /// Sets that come.
    pub create: Vec<RecordSet>,
    /// Sets that change: what is, what is to be.
    pub update: Vec<(RecordSet, RecordSet)>,
    /// Sets that go.
    pub delete: Vec<RecordSet>,
    /// All of that with the ownership records, as one change.
    pub change: ZoneChange,
}

impl Step {
    /// The names of the sets that change, without the ownership records.
    pub fn names(&self) -> impl Iterator<Item = &RecordName> {
        let updated = self.update.iter().map(|(_, next)| next);
        self.create.iter().chain(updated).chain(&self.delete).map(|set| &set.name)
    }
}

/// A record that is left as it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Withheld {
    /// Its name.
    pub name: RecordName,
    /// Its kind.
    pub kind: RecordKind,
    /// Why.
    pub why: String,
}

/// A zone as it is, ready to be asked.
pub struct Present<'a> {
    sets: BTreeMap<&'a RecordName, BTreeMap<RecordKind, &'a RecordSet>>,
}

impl<'a> Present<'a> {
    /// These sets.
    pub fn new(records: &'a [RecordSet]) -> Self {
        let mut sets: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for set in records {
            sets.entry(&set.name).or_default().insert(set.kind, set);
        }
        Self { sets }
    }

    /// One set.
    pub fn get(&self, name: &RecordName, kind: RecordKind) -> Option<&'a RecordSet> {
        self.sets.get(name)?.get(&kind).copied()
    }

    /// Who keeps a record, and the record that says so. The new form is looked at first.
    pub fn claim(
        &self,
        name: &RecordName,
        kind: RecordKind,
        naming: &Naming,
    ) -> Option<(Claim, &'a RecordSet)> {
        let places = [naming.of(name, kind).ok(), naming.former(name, kind)];
        places.into_iter().flatten().find_map(|place| {
            let text = self.get(&place, RecordKind::Txt)?;
            Some((read(text, naming).ok()?, text))
        })
    }

    /// The ownership record of a record that nobody here can read, and why.
    fn unread(
        &self,
        name: &RecordName,
        kind: RecordKind,
        naming: &Naming,
    ) -> Option<(RecordName, Unread)> {
        let places = [naming.of(name, kind).ok(), naming.former(name, kind)];
        places.into_iter().flatten().find_map(|place| {
            let why = read(self.get(&place, RecordKind::Txt)?, naming).err()?;
            (why != Unread::NoClaim).then_some((place, why))
        })
    }

    fn owned(&self, rules: &Rules<'_>) -> BTreeSet<(&'a RecordName, RecordKind)> {
        let all =
            self.sets.iter().flat_map(|(name, kinds)| kinds.keys().map(|kind| (*name, *kind)));
        let ours = |(name, kind): &(&RecordName, RecordKind)| {
            KINDS.contains(kind)
                && self
                    .claim(name, *kind, rules.naming)
                    .is_some_and(|(it, _)| rules.title(&it) == Title::Ours)
        };
        all.filter(ours).collect()
    }
}

/// The claim in an ownership record.
fn read(set: &RecordSet, naming: &Naming) -> Result<Claim, Unread> {
    let mut unread = Unread::NoClaim;
    for text in &set.values {
        match naming.claim(text) {
            Ok(claim) => return Ok(claim),
            Err(Unread::NoClaim) => {}
            Err(why) => unread = why,
        }
    }
    Err(unread)
}

/// The way from the records of a zone to those that are wanted.
pub fn plan(records: &[RecordSet], wanted: &[Wanted], rules: &Rules<'_>) -> Plan {
    let present = Present::new(records);
    let owned = present.owned(rules);
    let mut spared = BTreeSet::new();
    let mut plan = Plan::default();
    let mut names: BTreeMap<&RecordName, Vec<&Wanted>> = BTreeMap::new();
    for one in wanted {
        match one.unusable() {
            None => names.entry(&one.name).or_default().push(one),
            Some(why) => {
                // What is there of that name stays: this is no word that it should go.
                spared.insert(&one.name);
                plan.withheld.push(Withheld { name: one.name.clone(), kind: one.kind, why });
            }
        }
    }
    for (name, _) in owned.iter().filter(|(name, _)| !spared.contains(name)) {
        names.entry(name).or_default();
    }
    for (name, candidates) in names {
        let (step, withheld) = name::step(name, &candidates, &present, rules);
        plan.withheld.extend(withheld);
        plan.steps.extend(Some(step).filter(|step| !step.change.is_empty()));
    }
    guard::hold_back(&mut plan, owned.len(), rules.approved);
    plan
}

#[cfg(test)]
mod tests;
