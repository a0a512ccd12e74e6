//! Checks that Vaultyard lists the same packages as syft and Trivy, and reports the same findings as grype, Trivy and
//! govulncheck with the same advisories.
//!
//! Fails on a difference that [`reasons`] does not explain, and on a reason that matches no difference. On failure, the
//! images and databases are not deleted.
#![allow(
    clippy::unwrap_used,
    reason = "this package contains only tests, and a test fails by panicking"
)]

mod differences;
mod reasons;
mod samples;

use std::path::Path;
use std::process::ExitCode;

use serde_json::Value;
use vaultyard_e2e::images;
use vaultyard_e2e::images::answers::{self, Depth, Findings};

use differences::{Difference, Kind, Peer};
use reasons::REASONS;

fn main() -> ExitCode {
    let mut folder = tempfile::Builder::new().prefix("vaultyard-yardsticks-").tempdir().unwrap();
    folder.disable_cleanup(true);
    println!("images and databases are in {}", folder.path().display());
    samples::make(folder.path());
    images::import(folder.path(), &["grype", "trivy"]);
    let mut left: Vec<_> =
        samples::IMAGES.iter().flat_map(|it| compare(folder.path(), it)).collect();
    let mut is_stale = false;
    for reason in REASONS {
        let before = left.len();
        left.retain(|difference| !(reason.explains)(difference));
        println!("{} x {}", before - left.len(), reason.why);
        if left.len() == before && !reason.depends_on_machine {
            eprintln!("this reason matches no difference: {}", reason.why);
            is_stale = true;
        }
    }
    left.iter().for_each(|difference| eprintln!("unexplained difference: {difference:?}"));
    if left.is_empty() && !is_stale {
        folder.disable_cleanup(false);
        return ExitCode::SUCCESS;
    }
    ExitCode::FAILURE
}

fn compare(folder: &Path, image: &str) -> Vec<Difference> {
    let named = format!("oci:{image}");
    let ask = |command| {
        answers::json_output(images::vaultyard(folder, &[command, &named, "--output", "json"]))
    };
    let [syft, grype, trivy] = [images::syft, images::grype, images::trivy]
        .map(|it| answers::json_output(it(folder, image)));
    let mut all = Vec::new();

    let ours = answers::our_packages(&ask("list"));
    let theirs = [answers::packages_of_syft(&syft), answers::packages_of_trivy(&trivy)];
    for (peer, theirs) in [Peer::Syft, Peer::Trivy].into_iter().zip(theirs) {
        let both = ours.intersection(&theirs).count();
        println!("{image}: {} packages, {peer:?} {}, both {both}", ours.len(), theirs.len());
        assert!(both > 0, "nothing was compared");
        all.extend(differences::package_differences(peer, &ours, &theirs));
    }

    let scan = ask("scan");
    if image == samples::PROGRAMS {
        all.extend(with_govulncheck(folder, &scan));
    }
    let ours = answers::our_findings(&scan, Depth::Module);
    let theirs = [answers::findings_of_grype(&grype), answers::findings_of_trivy(&trivy)];
    for (peer, theirs) in [Peer::Grype, Peer::Trivy].into_iter().zip(theirs) {
        let both = ours.keys().filter(|it| theirs.contains_key(it)).count();
        println!("{image}: {} findings, {peer:?} {}, both {both}", ours.len(), theirs.len());
        assert!(both > 0 || image == samples::RPM, "nothing was compared");
        all.extend(differences::finding_differences(peer, &ours, &theirs));
    }
    let third_parties = answers::third_parties_of_trivy(&trivy);
    for it in all.iter_mut().filter(|it| it.peer == Peer::Trivy && it.kind == Kind::OnlyOurs) {
        if third_parties.contains(it.package.name.as_str()) {
            it.kind = Kind::OfThirdParty;
        }
    }
    all
}

fn with_govulncheck(folder: &Path, scan: &Value) -> Vec<Difference> {
    let said = samples::GO_PROGRAMS.map(|(path, name)| {
        (path, images::succeed(&mut images::govulncheck(folder, &images::part(name))))
    });
    let mut all = Vec::new();
    for depth in [Depth::Module, Depth::Function] {
        let (peer, ours) = (Peer::Govulncheck(depth), answers::our_findings(scan, depth));
        let theirs: Findings = said
            .iter()
            .flat_map(|(path, said)| answers::findings_of_govulncheck(said, path, depth))
            .collect();
        let both = ours.keys().filter(|it| theirs.contains_key(it)).count();
        println!(
            "{}: {} findings, {peer:?} {}, both {both}",
            samples::PROGRAMS,
            ours.len(),
            theirs.len()
        );
        assert!(both > 0, "nothing was compared");
        all.extend(differences::finding_differences(peer, &ours, &theirs));
    }
    all
}
