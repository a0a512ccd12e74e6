//! Builds the release packages in `target/release-VERSION`. They do not depend on the host or the time, so the same
//! binary always gives the same bytes.

mod contents;
pub(crate) mod crates;
mod debian;
mod gate;
mod kubernetes;
pub(crate) mod program;
mod provenance;
mod sbom;
mod wheel;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use sha2::{Digest, Sha256};

use self::contents::Contents;
use self::program::Program;
use crate::architecture::Architecture;
use crate::image::layer::{self, Packing};
use crate::image::{self, Kind, programs};
use crate::shell::{self, fault};

/// The version of all crates.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The variable that specifies the release signing key: a private key file, or `env://NAME`.
const KEY: &str = "VAULTYARD_SIGNING_KEY";

/// A package's file name and contents.
type Package = (String, Vec<u8>);

/// Builds all packages.
pub(crate) fn run() -> Result<(), String> {
    let own = program::build(Architecture::own()?)?;
    let contents = Contents::for_binary(&own, Packing::Smallest)?;
    let programs = Architecture::ALL.into_iter().map(|architecture| {
        let program = program::build(architecture)?;
        read(&program).map(|bytes| Program { architecture, bytes })
    });
    let programs = programs.collect::<Result<Vec<_>, String>>()?;
    let (image, digest) = image::released(&programs)?;
    let archive = shell::root().join("target/images/released.tar");
    shell::write(&archive, &image)?;
    let checked = gate::check(&own, &archive)?;
    let programs = listed(programs, &own, &archive)?;
    let mut packages = packages(&contents, &programs, &digest)?;
    let image = (format!("vaultyard-{VERSION}-image.tar"), image);
    packages.push(sbom::for_package(
        &programs.iter().map(|(_, list)| list).collect::<Vec<_>>(),
        &image,
    )?);
    packages.push(image);
    packages.push(provenance::for_packages(&packages)?);
    let folder = shell::root().join(format!("target/release-{VERSION}"));
    print!("{}", write(&packages, &folder)?);
    let signed = sign(&own, &packages, &folder)?;
    println!("in {}\nthe image has the digest {digest}\n{checked}\n{signed}", folder.display());
    Ok(())
}

/// Builds the packages from the existing test binary and image, and returns their directory.
pub(crate) fn for_tests() -> Result<PathBuf, String> {
    let own = programs::vaultyard(true)?;
    let program = Program { architecture: Architecture::own()?, bytes: read(&own)? };
    let image = image::make(Kind::VaultyardWithFaults)?;
    let contents = Contents::for_binary(&own, Packing::Stored)?;
    let programs = listed(vec![program], &own, &image.path)?;
    let folder = shell::root().join("target/test-packages");
    let mut packages = packages(&contents, &programs, &image.manifest)?;
    packages.push(provenance::for_packages(&packages)?);
    write(&packages, &folder)?;
    Ok(folder)
}

/// Pairs each binary with the package list that `own` finds in its image.
fn listed(
    programs: Vec<Program>,
    own: &Path,
    image: &Path,
) -> Result<Vec<(Program, Value)>, String> {
    let list =
        |program: Program| sbom::list(own, image, program.architecture).map(|list| (program, list));
    programs.into_iter().map(list).collect()
}

/// Builds the packages for each binary, and the Kubernetes packages for the image with this digest.
fn packages(
    contents: &Contents,
    programs: &[(Program, Value)],
    digest: &str,
) -> Result<Vec<Package>, String> {
    let mut all = Vec::new();
    for (program, list) in programs {
        let made = [
            contents.archive(program)?,
            wheel::make(contents, program)?,
            debian::make(contents, program)?,
        ];
        for package in made {
            all.push(sbom::for_package(&[list], &package)?);
            all.push(package);
        }
    }
    // An administrator applies this once per Kubernetes cluster.
    all.push((format!("vaultyard-{VERSION}-definition.yaml"), contents.definition.clone()));
    all.push(kubernetes::chart(digest)?);
    all.push(kubernetes::manifest("install", digest)?);
    all.push(kubernetes::manifest("pipeline", digest)?);
    Ok(all)
}

/// Signs all files; the last is the provenance statement. Signatures are not reproducible, so they get no checksum.
fn sign(own: &Path, packages: &[Package], folder: &Path) -> Result<String, String> {
    let Some(key) = std::env::var_os(KEY) else {
        return Ok(format!("not signed: set {KEY} to a private key file"));
    };
    let Some(((statement, _), files)) = packages.split_last() else { return Ok(String::new()) };
    let mut sign = Command::new(own);
    sign.args(["images", "sign-files", "--key"]).arg(key);
    sign.arg("--statement").arg(folder.join(statement));
    shell::output(sign.args(files.iter().map(|(name, _)| folder.join(name))))?;
    Ok("signed".to_owned())
}

/// Replaces the directory's contents and returns the checksums in `sha256sum --check` format.
fn write(packages: &[Package], folder: &Path) -> Result<String, String> {
    shell::remove(folder)?;
    let mut sums = String::new();
    for (name, bytes) in packages {
        shell::write(&folder.join(name), bytes)?;
        sums += &format!("{}  {name}\n", sum(bytes));
    }
    shell::write(&folder.join("SHA256SUMS"), &sums)?;
    Ok(sums)
}

/// Returns the SHA-256 in hexadecimal.
fn sum(bytes: &[u8]) -> String {
    layer::digits(Sha256::new_with_prefix(bytes))
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    std::fs::read(path).map_err(|error| fault(path, &error))
}

/// Returns the version and commit as `vaultyard --version` prints them, marked if there are uncommitted changes.
pub(crate) fn version() -> String {
    let mut git = Command::new("git");
    git.current_dir(shell::root()).args(["describe", "--always", "--dirty", "--exclude=*"]);
    // By default, git's abbreviation depends on how much history the clone has.
    git.arg("--abbrev=12");
    // Sources without git history have no commit.
    let Ok(commit) = shell::output(&mut git) else { return VERSION.to_owned() };
    format!("{VERSION} ({})", String::from_utf8_lossy(&commit).trim())
}
