//! `vaultyard dns plan` and `vaultyard dns ownership`: offline previews of changes to a zone.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_api::{DnsPlan as Planned, DnsRecord, OwnershipRecord, WithheldRecord};
use vaultyard_dns::plan::{Rules, Wanted, plan};
use vaultyard_dns::registry::{Claim, Naming};
use vaultyard_dns::zone_file;
use vaultyard_model::cluster;
use vaultyard_model::port::zone::{RecordKind, RecordName, RecordSet};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::names::{decode, text_key};
use vaultyard_runtime::system::SystemRandom;

use crate::arguments::{DnsNaming, DnsOwnership, DnsPlan, DnsPolicy};
use crate::output;

/// The maximum file size in bytes, enough for a million records.
const LARGEST: u64 = 256 * 1024 * 1024;

fn wrong(what: impl ToString) -> Failure {
    Failure::text(Kind::BadInput, what.to_string())
}

fn naming(arguments: &DnsNaming) -> Result<Naming, Failure> {
    let DnsNaming { prefix, suffix, wildcard_replacement, encryption_key_file } = arguments;
    let naming = Naming::new(prefix, suffix, wildcard_replacement).map_err(bad_input)?;
    Ok(naming.encrypted(text_key(encryption_key_file.as_deref())?))
}

fn kind(text: &str) -> Result<RecordKind, Failure> {
    RecordKind::named(text).ok_or_else(|| {
        wrong(format!("unsupported record type {text:?}")).hint("use A, AAAA, CNAME or TXT")
    })
}

pub(in crate::command) fn ownership(arguments: &DnsOwnership) -> Result<ExitCode, Failure> {
    let name = zone_file::name(&arguments.name).map_err(wrong)?;
    let naming = naming(&arguments.naming)?.in_zone(origin(arguments.origin.as_deref())?);
    let place = naming.registry_record_name(&name, kind(&arguments.kind)?).map_err(bad_input)?;
    let claim = Claim::new(&arguments.owner, &arguments.resource);
    let text = naming.text(&claim, &SystemRandom).map_err(bad_input)?;
    let record = OwnershipRecord { name: place.to_string(), text };
    output::print(arguments.output.output, &record, |record| {
        output::table(&["NAME", "TEXT"], vec![vec![record.name.clone(), record.text.clone()]])
    })?;
    Ok(ExitCode::SUCCESS)
}

fn origin(argument: Option<&str>) -> Result<Option<RecordName>, Failure> {
    argument.map(zone_file::name).transpose().map_err(wrong)
}

fn read(path: &Path) -> Result<String, Failure> {
    let file = File::open(path).map_err(cannot("read", path))?;
    let (length, mut bytes) = (file.metadata().map_err(cannot("read", path))?.len(), Vec::new());
    // A pipe has no length, so the reading is limited too.
    if length <= LARGEST {
        file.take(LARGEST + 1).read_to_end(&mut bytes).map_err(cannot("read", path))?;
    }
    if length.max(bytes.len() as u64) > LARGEST {
        return Err(wrong(format!("{} is larger than {LARGEST} bytes", path.display())));
    }
    Ok(decode(&bytes))
}

pub(in crate::command) fn show_plan(arguments: &DnsPlan) -> Result<ExitCode, Failure> {
    let (file, origin) = (&arguments.zone_file, origin(arguments.origin.as_deref())?);
    let directory = file.parent().unwrap_or(file);
    let include = |name: &str| read(&directory.join(name)).map_err(|it| it.message().to_owned());
    let zone = zone_file::read(&read(file)?, origin.as_ref(), &include)
        .map_err(|why| wrong(format!("cannot read the zone from {}: {why}", file.display())))?;
    let file = arguments.desired.display();
    let desired: Vec<DnsRecord> = serde_json::from_str(&read(&arguments.desired)?)
        .map_err(|error| wrong(format!("{file}: {error}")))?;
    // An invalid record does not block the others.
    let (mut usable, mut unusable) = (Vec::new(), Vec::new());
    for record in desired {
        match wanted(&record) {
            Ok(wanted) => usable.push(wanted),
            Err(reason) => unusable.push(WithheldRecord { record, reason }),
        }
    }
    let rules = Rules {
        instance: None,
        owner: &arguments.owner,
        policy: match arguments.policy {
            DnsPolicy::CreateOnly => cluster::DnsPolicy::CreateOnly,
            DnsPolicy::UpsertOnly => cluster::DnsPolicy::UpsertOnly,
            DnsPolicy::Sync => cluster::DnsPolicy::Sync,
        },
        naming: &naming(&arguments.naming)?.in_zone(zone.origin),
        approved: None,
    };
    let plan = plan(&zone.sets, &usable, &rules);
    let steps = || plan.steps.iter();
    let planned = Planned {
        create: steps().flat_map(|step| &step.create).map(record).collect(),
        update: steps().flat_map(|step| &step.update).map(|(_, new)| record(new)).collect(),
        delete: steps().flat_map(|step| &step.delete).map(record).collect(),
        withheld: unusable.into_iter().chain(plan.withheld.iter().map(withheld)).collect(),
    };
    output::print(arguments.output.output, &planned, table)?;
    Ok(ExitCode::SUCCESS)
}

fn wanted(record: &DnsRecord) -> Result<Wanted, String> {
    let name = zone_file::name(&record.name)?;
    let kind = RecordKind::named(&record.kind);
    let kind = kind.ok_or_else(|| format!("unsupported record type {:?}", record.kind))?;
    if record.targets.is_empty() {
        return Err("`targets` is empty".to_owned());
    }
    Ok(Wanted {
        name,
        kind,
        ttl: record.ttl.filter(|ttl| *ttl > 0),
        values: record.targets.iter().map(|it| it.trim_end_matches('.').to_owned()).collect(),
        resource: record.resource.clone().unwrap_or_default(),
    })
}

fn record(set: &RecordSet) -> DnsRecord {
    DnsRecord {
        name: set.name.to_string(),
        kind: set.kind.to_string(),
        targets: set.values.iter().cloned().collect(),
        ttl: Some(set.ttl),
        resource: None,
    }
}

fn withheld(held: &vaultyard_dns::plan::Withheld) -> WithheldRecord {
    let record = DnsRecord {
        name: held.name.to_string(),
        kind: held.kind.to_string(),
        targets: Vec::new(),
        ttl: None,
        resource: None,
    };
    WithheldRecord { record, reason: held.why.clone() }
}

fn table(plan: &Planned) -> String {
    let row = |what: &str, record: &DnsRecord, more: String| {
        vec![what.to_owned(), record.name.clone(), record.kind.clone(), more]
    };
    let all = [("create", &plan.create), ("update", &plan.update), ("delete", &plan.delete)];
    let changes = all.into_iter().flat_map(|(what, records)| {
        records.iter().map(move |record| row(what, record, record.targets.join(" ")))
    });
    let held = plan.withheld.iter().map(|held| row("leave", &held.record, held.reason.clone()));
    let rows: Vec<_> = changes.chain(held).collect();
    if rows.is_empty() {
        return "the zone is up to date".to_owned();
    }
    output::table(&["ACTION", "NAME", "TYPE", "TARGETS OR REASON"], rows)
}
