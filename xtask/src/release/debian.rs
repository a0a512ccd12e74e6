//! The Debian and Ubuntu package: the binary, its manual pages, and a systemd unit that is not started automatically
//! (<https://manpages.debian.org/bookworm/dpkg-dev/deb.5.en.html>).

use std::io;

use ar::{Builder, Header};

use super::VERSION;
use super::contents::Contents;
use super::program::Program;
use crate::image::layer::{self, Entry};

/// The installed path of the binary.
const PROGRAM: &str = "usr/bin/vaultyard";

/// Returns the package's name and contents.
pub(super) fn make(contents: &Contents, program: &Program) -> Result<(String, Vec<u8>), String> {
    let architecture = program.architecture.short();
    let name = format!("vaultyard_{VERSION}_{architecture}.deb");
    let packed = pack(contents, program);
    packed.map(|packed| (name.clone(), packed)).map_err(|error| format!("{name}: {error}"))
}

fn pack(contents: &Contents, program: &Program) -> io::Result<Vec<u8>> {
    let files = files(contents, &program.bytes);
    let bytes: usize = files.iter().map(|(_, content, _)| content.len()).sum();
    let control = control(program.architecture.short(), bytes.div_ceil(1024));
    let entry = |path: &str, content: &[u8], mode| {
        Entry::with_mode(&format!("./{path}"), content.to_vec(), mode)
    };
    let data: Vec<_> =
        files.iter().map(|(path, content, mode)| entry(path, content, *mode)).collect();
    let mut package = Builder::new(Vec::new());
    let mut append = |name: &str, content: &[u8]| {
        let mut header = Header::new(name.as_bytes().to_vec(), content.len() as u64);
        header.set_mode(0o100_644);
        package.append(&header, content)
    };
    append("debian-binary", b"2.0\n")?;
    let control = layer::pack(&[entry("control", control.as_bytes(), 0o644)], contents.packing)?;
    append("control.tar.gz", &control.compressed)?;
    append("data.tar.gz", &layer::pack(&data, contents.packing)?.compressed)?;
    package.into_inner()
}

/// Returns the path, contents and mode of each installed file.
fn files<'a>(contents: &'a Contents, program: &'a [u8]) -> Vec<(String, &'a [u8], u32)> {
    let mut files = vec![
        (PROGRAM.to_owned(), program, 0o755),
        ("usr/share/doc/vaultyard/copyright".to_owned(), &contents.licence, 0o644),
        ("usr/lib/systemd/system/vaultyard@.service".to_owned(), &contents.unit, 0o644),
    ];
    let documentation = contents.documentation.iter();
    files
        .extend(documentation.map(|page| (page.installed.clone(), page.content.as_slice(), 0o644)));
    files
}

/// Returns the control file. It recommends pip, which fetches OpenBao if it is missing.
fn control(architecture: &str, kibibytes: usize) -> String {
    format!(
        "Package: vaultyard\nVersion: {VERSION}\nArchitecture: {architecture}\n\
         Maintainer: The Vaultyard project <vaultyard@localhost>\nInstalled-Size: {kibibytes}\n\
         Recommends: python3-pip\nSection: admin\nPriority: optional\n\
         Description: creates an OpenBao or HashiCorp Vault cluster from one file\n \
         One file declares the cluster. Vaultyard initialises and unseals it, renews its\n \
         certificates, takes snapshots, and upgrades it without a failed request.\n \
         The unit vaultyard@NAME runs the cluster that /etc/vaultyard/NAME.yaml declares.\n"
    )
}
