//! Fills in missing severities from other sources. Go's advisories for its standard library never have one, but the
//! distributions that ship it republish NIST's scores.

use std::collections::BTreeSet;

use vaultyard_model::cluster::Severity;

use super::Database;
use super::record::{self, Notice};
use super::source::Source;
use super::table::TableError;
use crate::finding::Finding;

/// The sources that have one advisory for each CVE, with their id prefixes.
const OTHERS: [(Source, &str); 3] =
    [(Source::Debian, "DEBIAN"), (Source::Ubuntu, "UBUNTU"), (Source::Alpine, "ALPINE")];

/// Adds a severity to the findings that lack one, if any of these sources is available.
pub(super) fn join(database: &Database, findings: &mut [Finding]) -> Result<(), TableError> {
    let is_open = |it: &Finding| it.severity == Severity::Unknown && it.id.starts_with("CVE-");
    for (source, name) in OTHERS {
        let open: BTreeSet<_> =
            findings.iter().filter(|it| is_open(it)).map(|it| it.id.clone()).collect();
        if open.is_empty() {
            break;
        }
        let Some(mut table) = database.table(source)? else { continue };
        for cve in open {
            let id = format!("{name}-{cve}");
            let entries = table.lines::<(String, Notice)>(&record::name_of_notice(&id))?;
            let notice = entries.into_iter().find(|(it, _)| *it == id).map(|(_, notice)| notice);
            let Some((notice, score)) = notice.and_then(|it| it.score.map(|score| (it, score)))
            else {
                continue;
            };
            for finding in findings.iter_mut().filter(|it| it.id == cve) {
                finding.severity = notice.severity().unwrap_or(Severity::Unknown);
                finding.score = Some(score);
            }
        }
    }
    Ok(())
}
