//! Warns about gaps in the data that a verdict is based on.

use jiff::Timestamp;
use vaultyard_model::cluster::ImagePolicy;

use super::{Note, Verdict};
use crate::advisories::{About, Source};

impl Verdict {
    /// Adds notes for unchecked items, invalid records, and missing or old KEV data; see
    /// [`Findings`](crate::advisories::Findings).
    pub(crate) fn with_gaps(
        mut self,
        unmatched: Vec<(String, String)>,
        consulted: &[About],
        policy: &ImagePolicy,
        now: Timestamp,
    ) -> Self {
        match consulted.iter().find(|it| it.source == Source::Exploited).map(About::as_of) {
            None => self.notes.push(Note::NoExploitData),
            Some(updated) => match updated.checked_add(policy.oldest_advisories) {
                Ok(end) if end <= now => self.notes.push(Note::OldExploitData { updated }),
                end => self.again = self.again.into_iter().chain(end.ok()).min(),
            },
        }
        self.notes.extend(unmatched.into_iter().map(|(what, why)| Note::NotLookedUp { what, why }));
        // EPSS does not affect the verdict.
        let flawed =
            consulted.iter().filter(|it| it.skipped > 0 && it.source != Source::Likelihood);
        self.notes
            .extend(flawed.map(|it| Note::SkippedRecords { source: it.source, count: it.skipped }));
        self
    }

    /// Returns the notes about the advisories, which must be shown even if the image is allowed.
    pub fn advisory_warnings(&self) -> impl Iterator<Item = &Note> {
        self.notes.iter().filter(|it| match it {
            Note::AllowanceEnds(_) | Note::Unread { .. } | Note::ScanIncomplete { .. } => false,
            Note::NotLookedUp { .. }
            | Note::NoExploitData
            | Note::OldExploitData { .. }
            | Note::SkippedRecords { .. }
            | Note::OnlyBuiltIn { .. } => true,
        })
    }
}

impl Note {
    /// Returns whether an update of the KEV catalogue resolves this warning.
    pub fn is_about_exploit_data(&self) -> bool {
        matches!(self, Self::NoExploitData | Self::OldExploitData { .. })
    }
}
