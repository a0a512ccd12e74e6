//! Prebuilt programs from conda-forge. They replace source builds that take about ten minutes each.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use crate::parts::folder;
use crate::shell::{self, fault, remove, write};

/// A package for Linux on x86-64.
pub(crate) struct Package {
    pub(crate) name: &'static str,
    pub(crate) version: &'static str,
    pub(crate) build: &'static str,
    pub(crate) sha256: &'static str,
}

/// The file that lists the verified packages of a complete installation.
const ORIGIN: &str = "origin";

/// Installs the packages unless they are present, and returns the directory of their programs. Returns `None` if this
/// machine has no `micromamba` or another architecture.
pub(crate) fn install(name: &str, packages: &[Package]) -> Result<Option<PathBuf>, String> {
    let prefix = folder().join(format!("conda-{name}"));
    if is_installed(name, packages) {
        return Ok(Some(prefix.join("bin")));
    }
    if !can_install() {
        return Ok(None);
    }
    eprintln!("fetching {name} from conda-forge");
    remove(&prefix)?;
    let mut create = Command::new("micromamba");
    create.args(["create", "--quiet", "--yes", "--no-deps", "--override-channels"]);
    create.args(["--channel", "conda-forge", "--prefix"]).arg(&prefix);
    create.args(packages.iter().map(|it| format!("{}={}={}", it.name, it.version, it.build)));
    shell::output(&mut create)?;
    for Package { name, version, build, sha256 } in packages {
        // micromamba has verified the download against the checksum in this record.
        let path = prefix.join(format!("conda-meta/{name}-{version}-{build}.json"));
        let record = std::fs::read(&path).map_err(|error| fault(&path, &error))?;
        let record: Value = serde_json::from_slice(&record).map_err(|error| error.to_string())?;
        if record["sha256"] != *sha256 {
            return Err(format!("cannot use {name} {version}: its SHA-256 is not {sha256}"));
        }
    }
    write(&prefix.join(ORIGIN), origin(packages))?;
    Ok(Some(prefix.join("bin")))
}

/// Returns whether exactly these packages are installed under this name.
fn is_installed(name: &str, packages: &[Package]) -> bool {
    let noted = std::fs::read_to_string(folder().join(format!("conda-{name}")).join(ORIGIN));
    noted.is_ok_and(|noted| noted == origin(packages))
}

/// Returns whether this machine has `micromamba` and the packages' architecture.
pub(crate) fn can_install() -> bool {
    std::env::consts::ARCH == "x86_64"
        && shell::output(Command::new("micromamba").arg("--version")).is_ok()
}

fn origin(packages: &[Package]) -> String {
    packages.iter().map(|package| format!("{}\n", package.sha256)).collect()
}
