//! Releases: the desired state of every environment of a pipeline, as one text identified by its digest.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::canonical::{self, Digest};

/// The format version of releases.
pub const FORMAT: u8 = 1;
/// The maximum release size, in bytes.
pub const MOST_BYTES: usize = 4 * 1024 * 1024;
/// Canonical JSON uses JavaScript numbers, which lose precision beyond 2^53. Two different documents could then have
/// the same digest.
const LARGEST_NUMBER: f64 = 9_007_199_254_740_992.0;

/// The documents of all environments at one moment, with the image policy verdicts. It has no timestamp, so the same
/// content is the same release.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Release {
    /// Always [`FORMAT`].
    pub format: u8,
    /// The name of the pipeline.
    pub pipeline: String,
    /// The author, in releases of earlier versions. The log records authors now, so that only content identifies a
    /// release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub author: Option<String>,
    /// The content for each environment, by name.
    pub environments: BTreeMap<String, Content>,
    /// The text of the document with the checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verification: Option<String>,
    /// The digests of the scripts that the checks run, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub scripts: BTreeMap<String, Digest>,
    /// The container images. `None` if all clusters run on one machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub images: Option<Images>,
    /// The pipeline document, so that lifting a freeze or dropping a rehearsal creates a new release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub definition: Option<Value>,
}

/// Images by their digests, each `REPOSITORY@sha256:DIGEST`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Images {
    /// The Vaultyard image.
    pub vaultyard: String,
    /// The server image.
    pub server: String,
}

/// Returns whether two references have the same digest. One may name a mirror.
#[must_use]
pub fn is_same_image(one: &str, other: &str) -> bool {
    one.rsplit('@').next() == other.rsplit('@').next()
}

/// The desired state of one environment.
///
/// Settings can be much larger than the annotation that carries a release to a cluster on Kubernetes, so a release has
/// only their digest. The pipeline stores their text next to the release. A cluster verifies settings by comparing
/// their [`settings_digest`] with [`Permitted::settings`](crate::protection::Permitted::settings).
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Content {
    /// The document of its cluster, after the overlay was applied.
    pub document: Value,
    /// The [`settings_digest`] of its compiled settings; `None` if its document names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<Digest>,
    /// The approval policy for the next release. `None` if no approvals are required.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<Policy>,
    /// The image policy's verdicts at release creation; empty without a policy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<Verdict>,
    /// The digests of the files that the servers run and the document has no checksum for, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, Digest>,
    /// Whether it runs on one machine although the release has images for other environments.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub local: bool,
    /// The environment's previous name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renamed_from: Option<String>,
}

/// The image policy's verdict on one image or on the server binary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Verdict {
    /// The image with its digest, or the binary with its version.
    pub of: String,
    /// The reason why the policy refuses it; `None` if it passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// How many vulnerabilities it has, by severity.
    pub vulnerabilities: BTreeMap<String, u32>,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let found: Vec<_> = self
            .vulnerabilities
            .iter()
            .map(|(severity, count)| format!("{count} {severity}"))
            .collect();
        match &self.refused {
            Some(why) => f.write_str(why),
            None if found.is_empty() => write!(f, "{} passed", self.of),
            None => write!(f, "{} passed, with vulnerabilities: {}", self.of, found.join(", ")),
        }
    }
}

/// The approvals that a release needs for an environment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Policy {
    /// The number of approvers required; 0 is treated as 1.
    pub required: u8,
    /// The maximum validity of an approval.
    pub valid_for_seconds: u64,
    /// The text of the file with their SSH keys; see [`crate::approvers`].
    pub approvers: String,
}

/// An invalid release.
#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    /// The release exceeds the size limit.
    #[error("the release has {bytes} bytes; at most {MOST_BYTES} are allowed")]
    TooLong {
        /// The actual size, in bytes.
        bytes: usize,
    },
    /// Another version of Vaultyard wrote it.
    #[error("the release has format {found}, but this version of Vaultyard supports only {FORMAT}")]
    Format {
        /// The release's format version.
        found: u64,
    },
    /// The text is malformed or incomplete.
    #[error("the text is not a valid release")]
    NoRelease(#[source] serde_json::Error),
    /// The text is not in canonical form.
    #[error("the release was edited after it was created; create a new one instead")]
    Edited,
    /// A number would lose precision.
    #[error(
        "the number {number} at {place} is too large for a release: beyond 2^53 it would be rounded"
    )]
    Number {
        /// The path of the field.
        place: String,
        /// The number as it was written.
        number: String,
    },
}

impl Release {
    /// Returns the images of an environment, or `None` if it runs on one machine.
    #[must_use]
    pub fn images_of(&self, environment: &str) -> Option<&Images> {
        let is_local = self.environments.get(environment).is_some_and(|content| content.local);
        self.images.as_ref().filter(|_| !is_local)
    }

    /// Returns the approval policy that the release declares for an environment.
    #[must_use]
    pub fn policy_of(&self, environment: &str) -> Option<&Policy> {
        self.environments.get(environment)?.policy.as_ref()
    }

    /// Returns the digest of an environment's settings, if it has any.
    #[must_use]
    pub fn settings_of(&self, environment: &str) -> Option<&Digest> {
        self.environments.get(environment)?.settings.as_ref()
    }

    /// Returns the canonical text, from which the digest is computed.
    ///
    /// # Errors
    /// Fails if the text would not round-trip through [`Release::read`].
    pub fn text(&self) -> Result<String, ReleaseError> {
        if self.format != FORMAT {
            return Err(ReleaseError::Format { found: self.format.into() });
        }
        let text = exact_text(self)?;
        check_length(&text)?;
        Ok(text)
    }

    /// Returns the digest that identifies the release.
    ///
    /// # Errors
    /// Fails if [`Release::text`] fails.
    pub fn digest(&self) -> Result<Digest, ReleaseError> {
        Ok(Digest::compute(self.text()?.as_bytes()))
    }

    /// Returns the display name: the pipeline name and the short digest.
    ///
    /// # Errors
    /// Fails if [`Release::text`] fails.
    pub fn name(&self) -> Result<String, ReleaseError> {
        Ok(self.digest()?.release_name(&self.pipeline))
    }

    /// Reads what [`Release::text`] wrote, byte for byte.
    ///
    /// # Errors
    /// If the text is too long, of another format, malformed or edited.
    pub fn read(text: &str) -> Result<(Self, Digest), ReleaseError> {
        check_length(text)?;
        let release: Self = serde_json::from_str(text).map_err(|error| unreadable(text, error))?;
        if release.text()? != text {
            return Err(ReleaseError::Edited);
        }
        Ok((release, Digest::compute(text.as_bytes())))
    }
}

/// Returns the digest by which a release refers to compiled settings: that of their [`exact_text`].
///
/// # Errors
/// Fails if [`exact_text`] fails.
pub fn settings_digest(settings: &impl Serialize) -> Result<Digest, ReleaseError> {
    Ok(Digest::compute(exact_text(settings)?.as_bytes()))
}

/// Returns the canonical text of a release or of its settings.
///
/// # Errors
/// A number would be rounded.
pub fn exact_text(value: &impl Serialize) -> Result<String, ReleaseError> {
    let value = serde_json::to_value(value).map_err(ReleaseError::NoRelease)?;
    if let Some((place, number)) = rounded_number(&value) {
        return Err(ReleaseError::Number { place, number });
    }
    canonical::text(&value).map_err(ReleaseError::NoRelease)
}

fn check_length(text: &str) -> Result<(), ReleaseError> {
    let bytes = text.len();
    if bytes > MOST_BYTES { Err(ReleaseError::TooLong { bytes }) } else { Ok(()) }
}

/// Converts a parse error. A later format may have unknown fields, so a format mismatch is reported in preference.
fn unreadable(text: &str, error: serde_json::Error) -> ReleaseError {
    #[derive(Deserialize)]
    struct AnyFormat {
        format: u64,
    }
    match serde_json::from_str(text) {
        Ok(AnyFormat { format: found }) if found != u64::from(FORMAT) => {
            ReleaseError::Format { found }
        }
        _ => ReleaseError::NoRelease(error),
    }
}

/// Returns the path and value of the first number that canonical JSON would round.
fn rounded_number(value: &Value) -> Option<(String, String)> {
    let below = |step: String, value| {
        let (path, number) = rounded_number(value)?;
        Some((step + &path, number))
    };
    match value {
        Value::Number(number) => {
            let is_kept = number.as_f64().is_some_and(|it| it.abs() <= LARGEST_NUMBER);
            (!is_kept).then(|| (String::new(), number.to_string()))
        }
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(at, item)| below(format!("[{at}]"), item))
        }
        Value::Object(fields) => {
            fields.iter().find_map(|(name, field)| below(format!(".{name}"), field))
        }
        Value::Null | Value::Bool(_) | Value::String(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn release() -> Release {
        let policy =
            Policy { required: 2, valid_for_seconds: 604_800, approvers: "a b c\n".to_owned() };
        let content = |document, policy| Content { document, policy, ..Content::default() };
        Release {
            format: FORMAT,
            pipeline: "vault".to_owned(),
            author: Some("ann@example.com".to_owned()),
            environments: BTreeMap::from([
                ("acceptance".to_owned(), content(json!({"servers": 3, "a": 0.5}), None)),
                ("production".to_owned(), content(json!({"servers": 5}), Some(policy))),
            ]),
            verification: None,
            scripts: BTreeMap::new(),
            images: None,
            definition: None,
        }
    }

    #[test]
    fn what_is_written_is_read_and_has_the_same_digest() {
        let release = release();
        let text = release.text().unwrap();
        assert_eq!(
            text,
            concat!(
                r#"{"author":"ann@example.com","environments":{"#,
                r#""acceptance":{"document":{"a":0.5,"servers":3}},"#,
                r#""production":{"document":{"servers":5},"#,
                r#""policy":{"approvers":"a b c\n","required":2,"validForSeconds":604800}}},"#,
                r#""format":1,"pipeline":"vault"}"#
            )
        );
        let (read, digest) = Release::read(&text).unwrap();
        assert_eq!((&read, &digest), (&release, &release.digest().unwrap()));
        assert_eq!(release.name().unwrap(), format!("vault-{}", digest.short()));
    }

    #[test]
    fn the_order_of_a_documents_fields_makes_no_other_release() {
        let mut other = release();
        other.environments.get_mut("acceptance").unwrap().document =
            json!({"a": 0.5, "servers": 3});
        assert_eq!(other.digest().unwrap(), release().digest().unwrap());
    }

    #[test]
    fn an_edited_release_is_refused() {
        let text = release().text().unwrap();
        let edits = [
            format!("{text}\n"),
            text.replace("\"format\":1", "\"format\":1.0"),
            text.replace("\"servers\":5", "\"servers\": 5"),
            text.replace("\"servers\":5", "\"servers\":4,\"servers\":5"),
            text.replace("\"pipeline\"", "\"verification\":null,\"pipeline\""),
        ];
        for edited in edits {
            let error = Release::read(&edited).unwrap_err();
            let is_refused = matches!(error, ReleaseError::Edited | ReleaseError::NoRelease(_));
            assert!(is_refused, "{edited}: {error}");
        }
    }

    #[test]
    fn a_later_format_is_named_even_if_it_has_other_fields() {
        for later in [r#"{"format":2,"stages":[]}"#, r#"{"format":300}"#] {
            let error = Release::read(later).unwrap_err();
            assert!(matches!(error, ReleaseError::Format { found: 2 | 300 }), "{error}");
        }
        let unknown_field = release().text().unwrap().replace("\"author\"", "\"writer\"");
        assert!(matches!(Release::read(&unknown_field), Err(ReleaseError::NoRelease(_))));
    }

    #[test]
    fn more_than_four_mebibytes_are_neither_written_nor_read() {
        let mut large = release();
        large.verification = Some("x".repeat(MOST_BYTES));
        assert!(matches!(large.text(), Err(ReleaseError::TooLong { .. })));
        let text = " ".repeat(MOST_BYTES + 1);
        assert!(matches!(Release::read(&text), Err(ReleaseError::TooLong { .. })));
    }

    #[test]
    fn a_number_that_would_be_rounded_is_refused_with_its_place() {
        let mut release = release();
        release.environments.get_mut("production").unwrap().document =
            json!({"sizes": [1, 9_007_199_254_740_993_u64 * 2]});
        assert_eq!(
            release.text().unwrap_err().to_string(),
            "the number 18014398509481986 at .environments.production.document.sizes[1] is too large \
             for a release: beyond 2^53 it would be rounded"
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 300,
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_changed_byte_makes_another_release_or_none(at: prop::sample::Index, byte in b' '..=b'~') {
            let text = release().text().unwrap();
            let mut edited = text.clone().into_bytes();
            *at.get_mut(&mut edited) = byte;
            let edited = String::from_utf8(edited).unwrap();
            if let Ok((read, _)) = Release::read(&edited) {
                prop_assert_eq!(read == release(), edited == text);
            }
        }
    }
}
