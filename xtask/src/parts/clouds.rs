//! Third-party cloud emulators, from their upstream packages.

use std::path::Path;
use std::process::Command;

use crate::go_build::{self, Build};
use crate::parts::{NPM, PIP, folder};
use crate::shell::{self, fault, remove};

/// The version of fake-gcs-server, a Google Cloud Storage emulator. Tests use it in the directory name.
const FAKE_GCS: &str = "1.56.1";
/// The version of moto, an emulator of AWS.
const MOTO: &str = "5.2.5";
/// The version of Azurite, an emulator of Azure Storage. Later versions do not run on Node.js 20.
const AZURITE: &str = "3.35.0";

/// The file that records the source of a download.
const ORIGIN: &str = "origin";

/// Fetches moto unless it is cached.
pub(crate) fn moto() -> Result<(), String> {
    pinned(&format!("moto-{MOTO}"), "AWS, from PyPI", "requirements.txt", pip_install)
}

/// Fetches Azurite unless it is cached.
pub(crate) fn azurite() -> Result<(), String> {
    pinned(
        &format!("azurite-{AZURITE}"),
        "Azure Storage, from npm",
        "package-lock.json",
        npm_install,
    )
}

/// Installs SeaweedFS, an S3-compatible store.
pub(crate) fn seaweedfs() -> Result<(), String> {
    let sha256 = "9267bfd6eaa3b3c0fd8278f28cca98b8f63c8593b1ab02b309aad26043445288";
    super::conda::install(
        "seaweedfs",
        &[super::conda::Package {
            name: "seaweedfs",
            version: "4.18",
            build: "hfc2019e_0",
            sha256,
        }],
    )
    .map(drop)
}

/// Builds fake-gcs-server unless it is cached.
pub(crate) fn fake_gcs_server() -> Result<(), String> {
    let build = Build {
        name: "fake-gcs-server".to_owned(),
        what: format!("fake-gcs-server {FAKE_GCS} (once; some minutes)"),
        sources: "clouds",
        files: ["go.mod", "go.sum"].map(str::to_owned).to_vec(),
        packages: &["github.com/fsouza/fake-gcs-server"],
        // The tag omits gRPC's service mesh support, a third of the source.
        flags: [go_build::unoptimised(), vec!["-tags=disable_grpc_modules".to_owned()]].concat(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed(&format!("fake-gcs-server-{FAKE_GCS}"))
}

/// Fetches the packages pinned in `xtask/clouds`, unless they were installed from the same pins.
fn pinned(
    name: &str,
    what: &str,
    pins: &str,
    install: fn(&Path, &Path) -> Result<(), String>,
) -> Result<(), String> {
    let pins = shell::root().join("xtask/clouds").join(pins);
    let origin = std::fs::read_to_string(&pins).map_err(|error| fault(&pins, &error))?;
    let home = folder().join(name);
    let noted = home.join(ORIGIN);
    if std::fs::read_to_string(&noted).is_ok_and(|noted| noted == origin) {
        return Ok(());
    }
    eprintln!("fetching {name}, an emulator of {what}");
    let work = folder().join(format!(".{name}-{}", std::process::id()));
    std::fs::create_dir_all(&work).map_err(|error| fault(&work, &error))?;
    let done = install(&pins, &work).and_then(|()| {
        remove(&home)?;
        std::fs::rename(&work, &home).map_err(|error| fault(&home, &error))?;
        // Written last, so that a partial installation is never taken for complete.
        std::fs::write(&noted, &origin).map_err(|error| fault(&noted, &error))
    });
    remove(&work)?;
    done
}

/// Installs the Python packages in `pins` into a directory.
fn pip_install(pins: &Path, folder: &Path) -> Result<(), String> {
    PIP.install()?;
    let mut pip = Command::new("python3");
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps"]);
    pip.args(["--only-binary=:all:", "--require-hashes", "--requirement"]).arg(pins);
    shell::output(pip.arg("--target").arg(folder)).map(drop)
}

/// Installs the npm packages in `lock` into a directory, without running their installation scripts.
fn npm_install(lock: &Path, folder: &Path) -> Result<(), String> {
    NPM.install()?;
    for name in ["package.json", "package-lock.json"] {
        let file = lock.with_file_name(name);
        std::fs::copy(&file, folder.join(name)).map_err(|error| fault(&file, &error))?;
    }
    let mut npm = Command::new("npm");
    npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"]);
    shell::output(npm.current_dir(folder)).map(drop)
}
