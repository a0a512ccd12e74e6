//! Looks up OpenBao, and the modules that are built from its source tree. Several records of one vulnerability can
//! disagree, so the most precise one decides.

use std::collections::BTreeMap;

use vaultyard_model::{Software, Version};

use super::Findings;
use super::search::{Candidates, Search};
use crate::advisories::group::Match;
use crate::advisories::openbao::{Build, Evidence};
use crate::advisories::record::Notice;
use crate::advisories::table::TableError;
use crate::finding::BUILT_IN;
use crate::inventory::{Ecosystem, Origin, Package};
use crate::servers::{OPENBAO, release, without_major};

const NO_COMMIT: &str = "it names only a commit, and the binary does not record its own";

/// The release of OpenBao that a package is part of.
pub(super) struct Server {
    release: Version,
    origin: Origin,
}

/// Returns the server that `package` is, or that it was built with from one source tree.
pub(super) fn server_of(package: &Package, packages: &[&Package]) -> Option<Server> {
    let as_server = |it: &Package| match release(it)? {
        (Software::OpenBao, release) => Some(Server { release, origin: it.origin }),
        _ => None,
    };
    match (package.name.starts_with(OPENBAO), package.origin) {
        (false, _) => None,
        (true, Origin::SourceTree) => {
            packages.iter().filter(|it| it.path == package.path).find_map(|it| as_server(it))
        }
        (true, _) => as_server(package),
    }
}

impl Search<'_> {
    /// Adds the findings for a package of this server.
    pub(super) fn run_for_openbao(
        &mut self,
        package: &Package,
        Server { release, origin }: Server,
        findings: &mut Findings,
    ) -> Result<(), TableError> {
        let is_main = without_major(&package.name) == OPENBAO;
        let built_in = self.built_in.iter().filter(|it| it.software == Software::OpenBao);
        let patched: Vec<_> = built_in.clone().filter(|it| it.is_patched_in(&release)).collect();
        let build = Build {
            committed: if let Origin::Commit(time) = origin { Some(time) } else { None },
            not_before: patched.iter().map(|it| it.released).max(),
            release,
        };
        let mut records = self.records(if is_main { OPENBAO } else { &package.name })?;
        if is_main {
            // Since 2.7, the advisories for all releases are filed under this path.
            let major =
                package.name.strip_prefix(OPENBAO).filter(|it| !it.is_empty()).unwrap_or("/v2");
            records.extend(self.records(&format!("{OPENBAO}{major}"))?);
        }
        let assessed: Vec<_> = records.iter().map(|it| (it, build.assess(it))).collect();
        let fixes: Vec<_> = built_in
            .filter(|_| is_main)
            .filter_map(|it| Some((it, it.fix_for(&build.release)?)))
            .collect();
        let ids = records.iter().map(|it| it.id.as_str()).chain(fixes.iter().map(|(it, _)| it.id));
        let mut notices = self.notices(ids)?;

        let mut evidence: BTreeMap<_, _> =
            patched.iter().map(|it| (it.id, Some(Evidence::Patch))).collect();
        for (record, assessment) in &assessed {
            for name in names(&notices, &record.id) {
                let known = evidence.entry(name).or_default();
                *known = assessment.evidence.max(*known);
            }
        }
        let mut candidates = Candidates::default();
        for (record, assessment) in assessed {
            let best = names(&notices, &record.id).filter_map(|name| *evidence.get(name)?).max();
            match assessment.found {
                Some(found) if found.refuted_by.is_some() && best >= found.refuted_by => {}
                Some(found) => candidates.add(self.locate(found, record, package), Ecosystem::Go),
                None => {
                    let no_commit =
                        (assessment.is_undecided && best.is_none()).then(|| NO_COMMIT.to_owned());
                    let why = record.incomplete.clone().or(no_commit);
                    candidates.undecided.extend(why.map(|why| (record.id.clone(), why)));
                }
            }
        }
        for (advisory, fix) in fixes {
            // The table only assumes that earlier minor versions are affected, so OSV's ranges decide for those.
            let is_confirmed =
                notices.contains_key(advisory.id) && fix.minor() == build.release.minor();
            let sources: &[_] = if is_confirmed { &[BUILT_IN, "osv"] } else { &[BUILT_IN] };
            let found = Match::new(advisory.id, Some(&fix.to_string()));
            candidates.matches.push(Match { sources, ..found });
            notices
                .entry(advisory.id.to_owned())
                .or_insert_with(|| Notice::unrated(advisory.id, advisory.released));
        }
        // The server's release has replaced the stale version of a module in its source tree.
        candidates.report(&Package { origin, ..package.clone() }, &notices, findings);
        Ok(())
    }
}

/// Returns all ids of an advisory's vulnerabilities, or none if it is withdrawn.
fn names<'a>(
    notices: &'a BTreeMap<String, Notice>,
    id: &str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    notices.get(id).into_iter().flat_map(|it| &it.vulnerabilities).flatten().map(String::as_str)
}
