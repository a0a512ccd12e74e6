//! The known differences between Vaultyard's results and those of syft, grype, Trivy and govulncheck, with reasons.

use vaultyard_e2e::images::answers::Depth;
use vaultyard_plan::versions::table::{SECURITY_FIXES, SecurityFix};

use crate::differences::{Difference, Kind, Peer};

pub(crate) struct Reason {
    pub(crate) why: &'static str,
    pub(crate) explains: fn(&Difference) -> bool,
    /// Whether the difference depends on a package that this machine may not have.
    pub(crate) depends_on_machine: bool,
}

/// The modules that OpenBao replaces with local directories, and the versions that it requires.
const REPLACED: [(&str, &[&str]); 4] = [
    ("github.com/boltdb/bolt", &["1.3.1"]),
    ("github.com/openbao/openbao/api/auth/kubernetes/v2", &["2.0.1"]),
    ("github.com/openbao/openbao/api/v2", &["2.6.0", "2.7.0"]),
    ("github.com/openbao/openbao/sdk/v2", &["2.6.0", "2.6.2"]),
];

pub(crate) const REASONS: &[Reason] = &[
    Reason {
        why: "a Go module replaced by a directory keeps its name and version, so that advisories match it; syft \
            drops the version, and Trivy reports the directory",
        explains: |it| {
            let (name, version) = (it.package.name.as_str(), it.package.version.as_str());
            let replaced = REPLACED.iter().find(|module| module.0 == name);
            it.advisory.is_none()
                && match (&it.kind, it.peer) {
                    (Kind::OnlyOurs, _) => replaced.is_some_and(|it| it.1.contains(&version)),
                    (_, Peer::Syft) => replaced.is_some() && version == "UNKNOWN",
                    _ => name.starts_with("./"),
                }
        },
        depends_on_machine: false,
    },
    Reason {
        why: "OpenBao 2.6.2 has its version in a linker flag; syft and Trivy report the pseudo-version of its commit",
        explains: |it| {
            let version = if it.kind == Kind::OnlyOurs {
                "2.6.2"
            } else {
                "0.0.0-20260818154305-dd9c19c37a87"
            };
            is_package(it, "github.com/openbao/openbao") && it.package.version == version
        },
        depends_on_machine: false,
    },
    Reason {
        why: "Vaultyard's version table lists OpenBao's advisories before OSV does; the others have only OSV's",
        explains: |it| {
            let mut listed = SECURITY_FIXES.iter().flat_map(SecurityFix::ids);
            it.kind == Kind::OnlyOurs && listed.any(|id| it.advisory.as_deref() == Some(id))
        },
        depends_on_machine: false,
    },
    Reason {
        why: "an apk entry without a version cannot be matched and is omitted, as in Trivy; syft lists it",
        explains: |it| it.peer == Peer::Syft && is_package(it, "invalidPackageWithoutAVersion"),
        depends_on_machine: false,
    },
    Reason {
        why: "the advisory applies only to Windows or ppc64le; grype and Trivy also report it for Linux on x86-64",
        explains: |it| {
            only_they_find(it, &["GO-2025-3447", "GO-2025-3750", "GO-2026-5024", "GO-2026-6604"])
        },
        depends_on_machine: false,
    },
    Reason {
        why: "the advisory was withdrawn, which grype's OSV reader ignores",
        explains: |it| {
            it.peer == Peer::Grype && only_they_find(it, &["GO-2025-3408", "GO-2026-4923"])
        },
        depends_on_machine: false,
    },
    Reason {
        why: "OpenBao 2.5.4 fixed these; govulncheck treats 2.6.2 as 0.0.0, for which Go's advisories list no fix",
        explains: |it| {
            let fixed = [
                "GO-2025-3783",
                "GO-2025-4039",
                "GO-2025-4156",
                "GO-2026-5225",
                "GO-2026-5574",
                "GO-2026-5657",
            ];
            matches!(it.peer, Peer::Govulncheck(_)) && only_they_find(it, &fixed)
        },
        depends_on_machine: false,
    },
    Reason {
        why: "syft has its version in a linker flag, which govulncheck does not read",
        explains: |it| {
            matches!(it.peer, Peer::Govulncheck(_))
                && it.kind == Kind::OnlyOurs
                && it.package.name == "github.com/anchore/syft"
        },
        depends_on_machine: false,
    },
    Reason {
        why: "syft is stripped, so govulncheck reports every function that an advisory lists, and nothing if it \
            lists none; Vaultyard reads the function table of Go's runtime",
        explains: |it| {
            it.peer == Peer::Govulncheck(Depth::Function) && it.package.program == "old-syft"
        },
        depends_on_machine: false,
    },
    Reason {
        why: "kernel headers contain none of the kernel's vulnerabilities and are skipped, as in grype; Trivy \
            reports them",
        explains: |it| {
            let name = &it.package.name;
            let is_header = name == "linux-libc-dev" || name.starts_with("linux-headers-");
            is_header
                && it.peer == Peer::Trivy
                && it.kind == Kind::OnlyTheirs
                && it.advisory.is_some()
        },
        depends_on_machine: true,
    },
    Reason {
        why: "another vendor's build of a package may have the same flaw and is matched, as in grype; Trivy skips it",
        explains: |it| it.kind == Kind::OfThirdParty && it.advisory.is_some(),
        depends_on_machine: true,
    },
];

fn is_package(difference: &Difference, name: &str) -> bool {
    difference.advisory.is_none() && difference.package.name == name
}

fn only_they_find(difference: &Difference, advisories: &[&str]) -> bool {
    let is_meant = difference.advisory.as_deref().is_some_and(|it| advisories.contains(&it));
    is_meant && difference.kind == Kind::OnlyTheirs
}
