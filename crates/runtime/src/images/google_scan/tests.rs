use vaultyard_emulators::google_container_analysis::{Phase, start};
use vaultyard_google::Account;
use vaultyard_model::cluster::Web;

use super::*;

const PLACE: &str = "europe-docker.pkg.dev/p/vault/openbao";
const LONG: Duration = Duration::from_secs(3600);

fn query(scan_timeout: Duration, progress: &Progress) -> Query<'_> {
    let deadline = Deadline::for_policy(&ImagePolicy { scan_timeout, ..ImagePolicy::default() });
    Query { image: Digest::compute(b"image"), expected: true, deadline, progress }
}

async fn scanned(query: Query<'_>, phases: &[Phase]) -> Scan {
    let image = format!("{PLACE}@{}", query.image);
    let service = start(&image, phases, &["CVE-2026-1", "CVE-2026-2"]).await;
    let at = Web::new(&service.url).unwrap();
    let client = ContainerAnalysis::new(Account::anonymous(), Some(&at)).unwrap();
    query.wait(&client, PLACE).await
}

#[tokio::test]
async fn all_findings_are_read_once_the_scan_has_finished() {
    let phases = [Phase::Unscanned, Phase::Unavailable, Phase::Scanning, Phase::Finished];
    let scan = scanned(query(LONG, &Progress::quiet()), &phases).await;
    let ids: Vec<_> = scan.findings.iter().map(|it| it.id.as_str()).collect();
    assert_eq!((ids, scan.gap), (vec!["CVE-2026-1", "CVE-2026-2"], None));
}

#[tokio::test]
async fn errors_and_unfinished_scans_have_no_result() {
    let short = Duration::from_millis(50);
    for (phase, timeout, words) in [
        (Phase::Unscanned, short, "containerscanning.googleapis.com"),
        (Phase::Scanning, short, "has not finished"),
        (Phase::Unavailable, short, "HTTP 503"),
        (Phase::Failed, LONG, "failed: the image cannot be unpacked"),
        (Phase::Disabled, LONG, "containeranalysis.googleapis.com must be enabled"),
    ] {
        let scan = scanned(query(timeout, &Progress::quiet()), &[phase]).await;
        assert!(
            matches!(&scan.gap, Some(ScanGap::NoResult(why)) if why.contains(words)),
            "{scan:?}"
        );
    }
}

#[tokio::test]
async fn a_scan_that_google_does_not_offer_is_not_awaited() {
    let progress = Progress::quiet();
    for (phase, expected) in [(Phase::Unsupported, true), (Phase::Unscanned, false)] {
        let query = Query { expected, ..query(LONG, &progress) };
        let scan = scanned(query, &[phase, Phase::Finished]).await;
        assert!(matches!(scan.gap, Some(ScanGap::Limited(_))), "{scan:?}");
    }
}

#[tokio::test]
async fn other_registries_are_not_queried() {
    let places = ["docker.io/openbao/openbao", "pkg.dev.example.com/a/b", "oci:folder"];
    let scan = query(Duration::ZERO, &Progress::quiet()).run(&places.map(str::to_owned)).await;
    assert_eq!((scan.findings, scan.gap), (vec![], None));
}
