//! Derives a vulnerability's severity from its newest CVSS vector, or else from a textual rating.

use cvss::Cvss;
use vaultyard_model::cluster::Severity;

use super::osv;

/// The OSV names of the vector types, in order of preference.
const KINDS: [&str; 2] = ["CVSS_V4", "CVSS_V3"];

/// Returns the severity and score of the best valid vector.
pub(super) fn from_vectors(given: &[osv::Severity]) -> Option<(Severity, f32)> {
    let vectors = KINDS.iter().flat_map(|kind| given.iter().filter(move |it| it.kind == *kind));
    vectors.filter_map(|it| it.score.parse::<Cvss>().ok()).next().map(|vector| {
        // All versions of the standard use one decimal place.
        let score = vector.score() as f32;
        (from_score(score), score)
    })
}

/// Applies the "Qualitative Severity Rating Scale" of CVSS 3.0 to 4.0.
fn from_score(score: f32) -> Severity {
    match score {
        score if score >= 9.0 => Severity::Critical,
        score if score >= 7.0 => Severity::High,
        score if score >= 4.0 => Severity::Medium,
        score if score > 0.0 => Severity::Low,
        _ => Severity::Negligible,
    }
}

/// Parses a distribution's or GitHub's rating. Debian's `not yet assigned` and `end-of-life` are not ratings.
pub(super) fn from_label(word: &str) -> Option<Severity> {
    Some(match word.to_ascii_lowercase().as_str() {
        "critical" => Severity::Critical,
        "high" | "important" => Severity::High,
        "medium" | "moderate" => Severity::Medium,
        "low" => Severity::Low,
        "negligible" | "unimportant" => Severity::Negligible,
        _ => return None,
    })
}

/// Finds a textual rating. Ubuntu lists it with the vectors; Red Hat and AlmaLinux prefix the summary with it
/// (`Important: openssl…`).
pub(super) fn from_labels(
    given: &[osv::Severity],
    word: Option<&str>,
    summary: &str,
) -> Option<Severity> {
    let priority = given.iter().find(|it| !it.kind.starts_with("CVSS")).map(|it| it.score.as_str());
    let first = summary.split_once(": ").map(|(word, _)| word);
    [priority, word, first].into_iter().flatten().find_map(from_label)
}
