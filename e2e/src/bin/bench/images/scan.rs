//! Compares the vulnerability scan of a large image with grype, using the same advisories.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Instant;

use vaultyard_e2e::images::sample::{self, Advisories};
use vaultyard_e2e::images::{self, ADVISORIES, answers};

use super::{Side, finished};
use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::median_and_max;

const PACKAGES: usize = 1_000;
/// The advisories per package. The total is about the number that Debian has.
const EACH: usize = 40;

pub(crate) fn run(effort: Effort) -> Report {
    let folder = tempfile::Builder::new().prefix("vaultyard-bench-").tempdir().unwrap();
    let folder = folder.path();
    prepare(folder);
    let ours = || images::vaultyard(folder, &["scan", "oci:image", "--output", "json"]);
    let theirs = || images::grype(folder, "image");
    // Times are comparable only if both do the same work. This run also warms the page cache.
    let found = answers::our_findings(&answers::json_output(ours()), answers::Depth::Module);
    assert_eq!(found.len(), PACKAGES);
    assert_eq!(found, answers::findings_of_grype(&answers::json_output(theirs())));

    let mut commands = [ours(), theirs()];
    let mut sides = [Side::default(), Side::default()];
    for round in 0..effort.choose(5, 1) {
        for at in [round % 2, 1 - round % 2] {
            let began = Instant::now();
            sides[at].memory.push(finished(&mut commands[at], folder));
            sides[at].seconds.push(began.elapsed().as_secs_f64());
        }
    }
    report(&sides)
}

/// Creates the image and both databases. Each package has one vulnerability in its installed version.
fn prepare(folder: &Path) {
    let mut advisories = Advisories::new(folder.join(ADVISORIES));
    let mut status = String::new();
    for at in 0..PACKAGES {
        let name = format!("package{at}");
        write!(
            status,
            "Package: {name}\nStatus: install ok installed\nArchitecture: amd64\nVersion: 1.{at}-1\n\n"
        )
        .unwrap();
        advisories.add("Debian:12", &name, Some(&format!("1.{at}-2")));
        (1..EACH).for_each(|_| advisories.add("Debian:12", &name, Some("1.0-0")));
    }
    let release = "ID=debian\nVERSION_ID=\"12\"\n";
    let files =
        [("etc/os-release", release.as_bytes()), ("var/lib/dpkg/status", status.as_bytes())];
    sample::write_with_files(&folder.join("image"), &files);
    images::import(folder, &["grype"]);
}

fn report([ours, theirs]: &[Side; 2]) -> Report {
    let mib = |side: &Side| format!("{:.0} MiB", side.memory.median());
    let ratio = ours.seconds.over(&theirs.seconds).median();
    let what = format!("scan of an image with {PACKAGES} packages, local database");
    Report {
        against: "grype",
        rows: vec![
            Row::new(what, median_and_max(&ours.seconds), median_and_max(&theirs.seconds))
                .ratio(ratio)
                .goal("<= 1/3", ratio <= 1.0 / 3.0),
            Row::new("peak memory", mib(ours), mib(theirs))
                .ratio(ours.memory.over(&theirs.memory).median())
                .goal("<= 64 MiB", ours.memory.median() <= 64.0),
        ],
        notes: vec![format!(
            "Medians of {} runs each in alternating order, after one warm-up run. The image is a directory that \
             contains only a list of Debian packages. Both scanners use the same {} synthetic advisories and print \
             the same {PACKAGES} findings as JSON. The database of grype 0.110.0 is created by grype's own builder \
             and contains nothing else; update checks are disabled.",
            ours.seconds.count(),
            PACKAGES * EACH,
        )],
    }
}
