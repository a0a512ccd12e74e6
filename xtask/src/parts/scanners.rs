//! syft, grype and Trivy, against which Vaultyard's package lists and findings are compared, and the inputs of their
//! databases. They come from conda-forge, since each takes many minutes to build.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::go_build::{self, Build};
use crate::parts::{SYFT, folder, go, openbao, openbao_of};
use crate::shell::{self, fault};

/// Name, version and build, and SHA-256 of the program for x86-64. `xtask/scanners/go.mod` goes with these versions.
const PROGRAMS: [[&str; 3]; 3] = [
    [
        "syft",
        "1.44.0=hfc2019e_0",
        "fc73362bc5204f4d5ee51a3b4c7aa5c406d7f0759435795f5ae0e8af2fb56a67",
    ],
    [
        "grype",
        "0.110.0=h643be8f_0",
        "69cd8044c341e9d92b97731ce5932be61198d26b0cd87948652bec560a59e0f2",
    ],
    [
        "trivy",
        "0.70.0=hfc2019e_0",
        "d2ceecab8dc72d633329a4a1de2b9fc6d57815f466c6485b8d486f47903aaad7",
    ],
];

/// The module with the Go vulnerability database (CC-BY-4.0, by the Go security team), and its checksum as `go.sum` has
/// it.
const ADVISORIES: [&str; 2] = [
    "golang.org/x/vulndb@v0.0.0-20261105234957-e22db6528018",
    "h1:mfngRv0Yoh0VApsXKEN82CjD99kl7mtparN3bs3JnqI=",
];

/// Installs the three, and the program that writes their databases.
pub(crate) fn fetch() -> Result<(), String> {
    programs()?;
    let build = Build {
        name: "scanner-database".to_owned(),
        what: "the writer of grype's and Trivy's databases (once; some minutes)".to_owned(),
        sources: "scanners",
        files: ["go.mod", "go.sum", "main.go", "grype.go", "trivy.go"].map(str::to_owned).to_vec(),
        packages: &["."],
        flags: go_build::unoptimised(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed("scanner-database")
}

/// Installs the scanners plus govulncheck, Go's advisories and the binaries to scan.
pub(crate) fn for_comparison() -> Result<(), String> {
    fetch()?;
    openbao()?;
    openbao_of("2.6.2")?;
    SYFT.fetch()?;
    let build = Build {
        name: "govulncheck".to_owned(),
        what: "govulncheck (once; about a minute)".to_owned(),
        sources: "govulncheck",
        files: ["go.mod", "go.sum"].map(str::to_owned).to_vec(),
        packages: &["golang.org/x/vuln/cmd/govulncheck"],
        flags: Vec::new(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed("govulncheck")?;
    advisories()
}

fn programs() -> Result<(), String> {
    let home = folder().join("scanners");
    if verify(&home).is_ok() {
        return Ok(());
    }
    if std::env::consts::ARCH != "x86_64" {
        return Err("checksums of syft, grype and Trivy are pinned only for x86-64".to_owned());
    }
    shell::output(Command::new("micromamba").arg("--version")).map_err(|reason| {
        format!("install micromamba, which fetches syft, grype and Trivy\n{reason}")
    })?;
    eprintln!("fetching syft, grype and Trivy from conda-forge");
    shell::remove(&home)?;
    let mut create = Command::new("micromamba");
    create.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
    create.arg(&home).args(PROGRAMS.map(|[name, version, _]| format!("{name}={version}")));
    shell::output(&mut create)?;
    verify(&home)
}

fn verify(home: &Path) -> Result<(), String> {
    for [name, _, checksum] in PROGRAMS {
        let path = home.join("bin").join(name);
        let program = std::fs::read(&path).map_err(|error| fault(&path, &error))?;
        let found: String = Sha256::digest(program).iter().map(|it| format!("{it:02x}")).collect();
        if found != checksum {
            return Err(format!("{} has the checksum {found} and not {checksum}", path.display()));
        }
    }
    Ok(())
}

fn advisories() -> Result<(), String> {
    let [module, checksum] = ADVISORIES;
    let mut download = Command::new(go(&shell::root().join("xtask/scanners"))?);
    let said =
        shell::output(download.current_dir(folder()).args(["mod", "download", "-json", module]))?;
    let said: Value = serde_json::from_slice(&said).map_err(|error| error.to_string())?;
    if said["Sum"] != checksum {
        return Err(format!("{module} has the checksum {} and not {checksum}", said["Sum"]));
    }
    let unpacked = Path::new(said["Dir"].as_str().unwrap_or_default()).join("data/osv");
    let place = folder().join("go-advisories");
    shell::remove(&place)?;
    symlink(unpacked, &place).map_err(|error| fault(&place, &error))
}
