//! The state of a scan, from the occurrences of the kind `DISCOVERY`
//! (<https://cloud.google.com/artifact-analysis/docs/reference/rest/v1/projects.occurrences#discoveryoccurrence>).

use serde::Deserialize;

use super::{LARGEST, NoOccurrences};
use crate::json;

/// The state of an image's scan, from the most to the least complete.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ScanState {
    /// The scan has finished, and its findings are kept up to date.
    Finished,
    /// The scan has finished, but its findings are no longer updated.
    Stale,
    /// Google cannot scan this kind of image.
    Unsupported,
    /// The scan is queued or running.
    Running,
    /// The scan failed for the given reason.
    Failed(String),
    /// Google has no record of a scan.
    Absent,
}

/// The reason an image's findings may be incomplete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ScanGap {
    /// An expected result is missing. The policy determines whether this blocks the image.
    NoResult(String),
    /// No better result can be expected, so this only causes a warning.
    Limited(String),
}

#[derive(Deserialize)]
struct List {
    #[serde(default)]
    occurrences: Vec<Occurrence>,
}

#[derive(Deserialize)]
struct Occurrence {
    discovery: Option<Discovery>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Discovery {
    analysis_status: String,
    continuous_analysis: String,
    analysis_status_error: Status,
    /// Errors from individual analysers, which do not affect the overall status.
    analysis_error: Vec<Status>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct Status {
    message: String,
}

impl ScanState {
    /// Parses the discovery occurrences of one image. If there are several, returns the least complete state.
    ///
    /// # Errors
    /// Returns [`NoOccurrences`] if the response is invalid.
    pub fn read(answer: &[u8]) -> Result<Self, NoOccurrences> {
        let list: List = json::read(answer, LARGEST)?;
        let all = list.occurrences.into_iter().filter_map(|it| it.discovery);
        Ok(all.map(Discovery::state).max().unwrap_or(Self::Absent))
    }
}

impl Discovery {
    fn state(self) -> ScanState {
        let errors = self.analysis_error.into_iter().chain([self.analysis_status_error]);
        let error = errors.map(|it| it.message).find(|it| !it.is_empty());
        match (self.analysis_status.as_str(), error) {
            ("FINISHED_UNSUPPORTED", _) => ScanState::Unsupported,
            ("FINISHED_SUCCESS" | "COMPLETE", None) if self.continuous_analysis == "INACTIVE" => {
                ScanState::Stale
            }
            ("FINISHED_SUCCESS" | "COMPLETE", None) => ScanState::Finished,
            ("FINISHED_SUCCESS" | "COMPLETE" | "FINISHED_FAILED", error) => {
                ScanState::Failed(error.unwrap_or_else(|| "no reason given".to_owned()))
            }
            // A status that Google adds later must not count as finished.
            _ => ScanState::Running,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn state(all: &[Value]) -> ScanState {
        let all: Vec<_> = all.iter().map(|it| json!({"discovery": it})).collect();
        ScanState::read(json!({"occurrences": all}).to_string().as_bytes()).unwrap()
    }

    #[test]
    fn only_a_scan_without_errors_is_finished() {
        let status = |status: &str| json!({"analysisStatus": status});
        assert_eq!(state(&[status("FINISHED_SUCCESS"), status("COMPLETE")]), ScanState::Finished);
        assert_eq!(state(&[status("PENDING"), status("COMPLETE")]), ScanState::Running);
        assert_eq!(state(&[json!({})]), ScanState::Running);
        assert_eq!(ScanState::read(b"{}").unwrap(), ScanState::Absent);
        let partly = json!({"analysisStatus": "COMPLETE", "analysisError": [{"message": "Go"}]});
        assert_eq!(state(&[partly]), ScanState::Failed("Go".to_owned()));
        let old = json!({"analysisStatus": "COMPLETE", "continuousAnalysis": "INACTIVE"});
        assert_eq!(state(&[old]), ScanState::Stale);
    }
}
