//! Embeds the list of crates in the binary, in the `cargo auditable` format, so that it can be scanned for
//! vulnerabilities (rust-secure-code/cargo-auditable, PARSING.md).

use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use serde_json::{Value, json};

use crate::architecture::Architecture;
use crate::shell::{self, fault};

/// The package of the program.
const ROOT: &str = "vaultyard-cli";
/// The ELF section in which scanners look for the list.
const SECTION: &str = ".dep-v0";

/// Writes a copy of the binary with the list embedded, and returns its path.
pub(crate) fn note(program: &Path, architecture: Architecture) -> Result<PathBuf, String> {
    let target = format!("{}-unknown-linux-gnu", architecture.name());
    let mut tree = shell::cargo();
    // Build dependencies are not part of the binary.
    tree.args(["tree", "--locked", "--package", ROOT, "--target", &target]);
    tree.args(["--edges", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}"]);
    let list = list(&String::from_utf8_lossy(&shell::output(&mut tree)?)).to_string();

    let folder = program.with_file_name("with-crates");
    let (file, noted) = (folder.join("crates"), folder.join("vaultyard"));
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    let packed = encoder.write_all(list.as_bytes()).and_then(|()| encoder.finish());
    shell::write(&file, packed.map_err(|error| fault(&file, &error))?)?;
    let tool = match architecture == Architecture::own()? {
        true => "objcopy".to_owned(),
        false => format!("{}-linux-gnu-objcopy", architecture.name()),
    };
    let mut copy = Command::new(tool);
    copy.arg("--add-section").arg(format!("{SECTION}={}", file.display()));
    copy.arg(format!("--set-section-flags={SECTION}=noload,readonly"));
    shell::output(copy.arg(program).arg(&noted))?;
    Ok(noted)
}

/// Parses cargo's lines: `NAME vVERSION`, followed by a path for local crates.
fn list(tree: &str) -> Value {
    let crates: BTreeSet<_> = tree
        .lines()
        .filter_map(|line| {
            let (name, rest) = line.split_once(" v")?;
            let (version, place) = rest.split_once(' ').unwrap_or((rest, ""));
            let is_local = place.starts_with("(/");
            Some((name, version, if is_local { "local" } else { "crates.io" }))
        })
        .collect();
    let package = |(name, version, source): &(&str, &str, &str)| {
        let mut package = json!({"name": name, "version": version, "source": source});
        if *name == ROOT {
            package["root"] = true.into();
        }
        package
    };
    json!({"packages": crates.iter().map(package).collect::<Vec<_>>()})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_crate_is_listed_once_with_where_it_comes_from() {
        let said =
            "vaultyard-cli v0.1.0 (/a/crates/cli)\nbytes v1.2.0\nserde v1.0.1\nbytes v1.2.0 (*)\n";
        let expected = json!({"packages": [
            {"name": "bytes", "version": "1.2.0", "source": "crates.io"},
            {"name": "serde", "version": "1.0.1", "source": "crates.io"},
            {"name": "vaultyard-cli", "version": "0.1.0", "source": "local", "root": true},
        ]});
        assert_eq!(list(said), expected);
    }
}
