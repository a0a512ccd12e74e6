//! Parses zone files (RFC 1035, section 5), the exports of DNS providers, and the output of `dig` and `kdig`. No I/O.
//!
//! hickory-proto's parser is not used, because it fails on record types that it does not know and reports no lines.

mod entries;
mod generate;
mod record;
mod transfer;

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_model::port::zone::{RecordKind, RecordName, RecordSet, text};

use self::entries::{Entry, entries};
use self::record::{Fields, absolute, ttl};
use crate::plan::DEFAULT_TTL;

/// The maximum number of `$INCLUDE` directives, which also ends a loop.
const MAX_INCLUDES: usize = 64;
/// The maximum number of records from `$GENERATE` directives.
const MAX_GENERATED: usize = 1_000_000;

/// The content of a zone file.
#[derive(Debug, PartialEq, Eq)]
pub struct ZoneFile {
    /// The zone's name, if the file or the caller specifies it.
    pub origin: Option<RecordName>,
    /// The zone's sets of supported types, sorted.
    pub sets: Vec<RecordSet>,
}

/// Returns the text of an included file, given its name, or why it cannot be read.
pub type Include<'a> = &'a dyn Fn(&str) -> Result<String, String>;

/// Parses a zone, skipping records of other types. `origin` is the zone's name, for files that do not specify it.
///
/// # Errors
/// Returns the line and the cause of a syntax error, or why the file is not a whole zone.
pub fn read(
    text: &str,
    origin: Option<&RecordName>,
    include: Include<'_>,
) -> Result<ZoneFile, String> {
    let mut reader = Reader {
        origin: origin.map(ToString::to_string),
        zone: origin.cloned(),
        ..Reader::default()
    };
    let parsed = reader.file(text, include);
    // A failed transfer may end within a line, and the failure is the cause to report.
    transfer::check(text, reader.soas, parsed.is_ok())?;
    parsed?;
    if entries(text).next().is_none() {
        return Err(
            "it contains no records; if a zone transfer wrote it, the transfer failed".into()
        );
    }
    let origin = reader.zone.or(reader.first_origin);
    let sets = reader.sets.into_iter();
    let sets = sets.map(|((name, kind), (ttl, values))| RecordSet { name, kind, ttl, values });
    let sets = sets.filter(|set| origin.as_ref().is_none_or(|zone| set.name.is_in(zone))).collect();
    Ok(ZoneFile { origin, sets })
}

/// The state between entries. Names are in lower case without the trailing dot, so the root is empty.
#[derive(Default)]
struct Reader {
    /// The name that completes relative names.
    origin: Option<String>,
    first_origin: Option<RecordName>,
    /// The zone's name, from the caller or the SOA record.
    zone: Option<RecordName>,
    /// The name and the TTL of the previous record.
    owner: Option<String>,
    last_ttl: Option<u32>,
    /// The value of `$TTL`.
    default_ttl: Option<u32>,
    soas: usize,
    includes: usize,
    generated: usize,
    sets: BTreeMap<(RecordName, RecordKind), (u32, BTreeSet<String>)>,
}

impl Reader {
    fn file(&mut self, text: &str, include: Include<'_>) -> Result<(), String> {
        entries(text).try_for_each(|(line, entry)| {
            let done = entry.and_then(|entry| self.entry(&entry, include));
            done.map_err(|why| format!("line {line}: {why}"))
        })
    }

    fn entry(&mut self, entry: &Entry<'_>, include: Include<'_>) -> Result<(), String> {
        let Some((first, rest)) = entry.words.split_first() else { return Ok(()) };
        if !first.starts_with('$') {
            return match entry.is_indented {
                true => self.record(None, &entry.words),
                false => self.record(Some(first), rest),
            };
        }
        match (first.to_ascii_uppercase().as_str(), rest) {
            ("$ORIGIN", [name]) => {
                let origin = self.zone_name(name)?;
                self.first_origin = self.first_origin.take().or(RecordName::new(&origin).ok());
                self.origin = Some(origin);
            }
            ("$TTL", [value]) => self.default_ttl = Some(ttl(value)?),
            ("$INCLUDE", [file, origin @ ..]) if origin.len() < 2 => {
                self.include(file.trim_matches('"'), origin.first().copied(), include)?;
            }
            ("$GENERATE", [range, owner, fields @ ..]) => self.generate(range, owner, fields)?,
            _ => return Err(format!("invalid directive {first}")),
        }
        Ok(())
    }

    fn include(
        &mut self,
        file: &str,
        origin: Option<&str>,
        load: Include<'_>,
    ) -> Result<(), String> {
        self.includes += 1;
        if self.includes > MAX_INCLUDES {
            return Err(format!("more than {MAX_INCLUDES} files are included"));
        }
        let outer = (self.origin.clone(), self.owner.clone());
        if let Some(origin) = origin {
            self.origin = Some(absolute(origin, self.origin.as_deref())?);
        }
        let done = self.file(&load(file)?, load);
        (self.origin, self.owner) = outer;
        // A file that includes itself is named once.
        done.map_err(|why| match why.split_once(&format!(": {file}: ")) {
            Some((_, inner)) => format!("{file}: {inner}"),
            None => format!("{file}: {why}"),
        })
    }

    fn generate(&mut self, range: &str, owner: &str, fields: &[&str]) -> Result<(), String> {
        if RecordKind::named(Fields::parse(fields)?.kind).is_none() {
            return Ok(());
        }
        let numbers = generate::range(range)?;
        self.generated = self.generated.saturating_add(numbers.size_hint().0);
        if self.generated > MAX_GENERATED {
            return Err(format!("more than {MAX_GENERATED} records are generated"));
        }
        for number in numbers {
            let expand = |word: &&str| generate::expand(word, number);
            let fields: Vec<_> = fields.iter().map(expand).collect::<Result<_, _>>()?;
            let fields: Vec<_> = fields.iter().map(String::as_str).collect();
            self.record(Some(&expand(&owner)?), &fields)?;
        }
        Ok(())
    }

    fn record(&mut self, owner: Option<&str>, words: &[&str]) -> Result<(), String> {
        let Fields { ttl, is_internet, kind, data } = Fields::parse(words)?;
        let is_soa = kind.eq_ignore_ascii_case("SOA");
        if let Some(owner) = owner {
            let origin = self.origin.as_deref();
            self.owner =
                Some(if is_soa { self.zone_name(owner)? } else { absolute(owner, origin)? });
        }
        let owner = self.owner.clone().ok_or("the first record has no name")?;
        if !is_internet {
            return Ok(());
        }
        self.last_ttl = ttl.or(self.last_ttl);
        if is_soa {
            return self.soa(owner);
        }
        let Some(kind) = RecordKind::named(kind) else { return Ok(()) };
        let value = match (kind, data) {
            (_, [] | ["\\#", ..]) => None,
            (RecordKind::Txt, _) => text::read(kind, &data.join(" ")),
            (RecordKind::Cname, [target]) => Some(absolute(target, self.origin.as_deref())?),
            (_, [address]) => text::read(kind, address),
            _ => None,
        };
        let value = value.ok_or_else(|| format!("invalid {kind} value {:?}", data.join(" ")))?;
        // Vaultyard cannot have written a name with other characters.
        let Ok(name) = RecordName::new(&owner) else { return Ok(()) };
        let ttl = ttl.or(self.default_ttl).or(self.last_ttl).unwrap_or(DEFAULT_TTL);
        let (lowest, values) = self.sets.entry((name, kind)).or_insert((ttl, BTreeSet::new()));
        *lowest = ttl.min(*lowest);
        values.insert(value);
        Ok(())
    }

    /// Completes the name of a zone. Some exports, such as Cloudflare's, omit its trailing dot.
    fn zone_name(&self, word: &str) -> Result<String, String> {
        let origin = self.origin.as_deref().filter(|it| !word.eq_ignore_ascii_case(it));
        absolute(word, origin.or((word != "@").then_some("")))
    }

    fn soa(&mut self, owner: String) -> Result<(), String> {
        if let Some(zone) = self.zone.as_ref().filter(|zone| zone.as_str() != owner) {
            return Err(format!("the SOA record is that of the zone {owner}, not {zone}"));
        }
        self.soas += 1;
        self.zone = RecordName::new(&owner).ok();
        self.origin.get_or_insert(owner);
        Ok(())
    }
}

/// Parses a user-supplied name: in any case, with or without the trailing dot, and possibly internationalized.
///
/// # Errors
/// Returns why the name is invalid.
pub fn name(text: &str) -> Result<RecordName, String> {
    let ascii =
        idna::domain_to_ascii(text).map_err(|_| format!("{text:?} is not a valid DNS name"))?;
    RecordName::new(&ascii).map_err(|error| format!("a label of {text:?} {error}"))
}

#[cfg(test)]
mod tests;
