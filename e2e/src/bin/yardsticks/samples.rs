//! The images and advisories for the comparison. Go's advisories are real. Those of distributions are synthetic, with
//! versions close to the installed ones, to expose errors in version ordering.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

use vaultyard_e2e::images::sample::{self, Advisories};
use vaultyard_e2e::images::{ADVISORIES, part, succeed};

const DEBIAN: &str = "debian";
const ALPINE: &str = "alpine";
pub(crate) const PROGRAMS: &str = "old-programs";
/// The binaries' paths in that image and among the parts. Few advisories affect the newest OpenBao.
pub(crate) const GO_PROGRAMS: [(&str, &str); 2] =
    [("usr/bin/old-bao", "openbao-2.6.2/bao"), ("usr/bin/old-syft", "syft-1.18.1/syft")];
/// This image has no advisories, so only its packages are compared.
pub(crate) const RPM: &str = "rpm";
pub(crate) const IMAGES: [&str; 4] = [DEBIAN, ALPINE, RPM, PROGRAMS];

/// One version of each form that apk supports.
const VERSIONS_OF_APK: [&str; 12] = [
    "1.2-r0",
    "1.2.0-r0",
    "1.2.9-r2",
    "1.2.9-r10",
    "1.2.9a-r0",
    "1.2.10_alpha1-r0",
    "1.2.10_rc2-r0",
    "1.2.10-r0",
    "1.2.10_git20240101-r0",
    "1.2.10_p1-r0",
    "1.10-r0",
    "20240101-r1",
];

pub(crate) fn make(folder: &Path) {
    let mut advisories = Advisories::new(folder.join(ADVISORIES));
    for file in fs::read_dir(part("go-advisories")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.join(ADVISORIES).join(file.file_name())).unwrap();
    }
    debian(&folder.join(DEBIAN), &mut advisories);
    alpine(&folder.join(ALPINE), &mut advisories);
    sample::write_with_files(
        &folder.join(RPM),
        &[
            ("etc/os-release", b"ID=almalinux\nVERSION_ID=9.4\n"),
            ("etc/almalinux-release", b"AlmaLinux release 9.4\n"),
            ("var/lib/rpm/rpmdb.sqlite", &test_data("rpmdb.sqlite")),
        ],
    );
    let programs = GO_PROGRAMS.map(|(path, name)| (path, fs::read(part(name)).unwrap()));
    sample::write_with_files(
        &folder.join(PROGRAMS),
        &programs.each_ref().map(|(path, it)| (*path, &it[..])),
    );
}

/// Builds an image with this machine's packages, as dpkg lists them, and OpenBao.
fn debian(image: &Path, advisories: &mut Advisories) {
    let version = fs::read_to_string("/etc/debian_version").unwrap_or_default();
    let (number, _) = version.split_once('.').expect("this test needs a release of Debian");
    let release = format!("Debian:{number}");
    sample::debian_with_openbao(image);
    let format = "--showformat=${source:Package} ${source:Version}\n";
    let said =
        String::from_utf8(succeed(Command::new("dpkg-query").args(["--show", format]))).unwrap();
    let sources: BTreeSet<_> = said.lines().filter_map(|line| line.split_once(' ')).collect();
    let mut unrelated = "1";
    for (name, version) in sources {
        for fixed in
            [version, &format!("{version}~1"), &format!("{version}+deb1"), "1:1", unrelated]
        {
            advisories.add(&release, name, Some(fixed));
        }
        advisories.add(&release, name, None);
        advisories.add("Debian:9", name, None);
        unrelated = version;
    }
}

/// Builds an image with some real packages and every pairing of versions.
fn alpine(image: &Path, advisories: &mut Advisories) {
    let mut installed = String::from_utf8(test_data("installed")).unwrap();
    for (at, version) in VERSIONS_OF_APK.into_iter().enumerate() {
        write!(installed, "\nP:part{at}\nV:{version}\nA:x86_64\no:origin\n").unwrap();
        advisories.add("Alpine:v3.20", "origin", Some(version));
    }
    advisories.add("Alpine:v3.20", "musl", Some("1.1.14-r9"));
    advisories.add("Alpine:v3.20", "musl", Some("1.1.14-r11"));
    advisories.add("Alpine:v3.20", "openssl", Some("1.0.2i-r0"));
    advisories.add("Alpine:v3.19", "pax-utils", Some("2.0-r0"));
    sample::write_with_files(
        image,
        &[
            ("etc/os-release", b"ID=alpine\nVERSION_ID=3.20.1\n"),
            ("etc/alpine-release", b"3.20.1\n"),
            ("lib/apk/db/installed", installed.as_bytes()),
        ],
    );
}

fn test_data(name: &str) -> Vec<u8> {
    fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/images/testdata").join(name))
        .unwrap()
}
