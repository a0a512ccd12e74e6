//! The statement that an approver signs.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::canonical::{self, Digest};

/// The format version of approval statements.
pub const FORMAT: u8 = 1;
/// The maximum statement size, in bytes.
const MOST_BYTES: usize = 16 * 1024;
const MOST_CHARACTERS_OF_REASON: usize = 500;
const PLAN: &str = "; plan ";

/// An approver's statement that a release may be deployed to an environment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Statement {
    /// Always [`FORMAT`].
    pub format: u8,
    /// The approved release.
    pub release: Digest,
    /// The approved environment.
    pub environment: String,
    /// The approver's name in the approvers file. Defaults to the owner of the signing key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub principal: Option<String>,
    /// The reason: one line of 1 to 500 characters, followed by the digest of the approved plan. That is not a field
    /// of its own, because the cluster of an earlier version must accept the approval of its upgrade.
    pub reason: String,
    /// The creation time.
    pub made: Timestamp,
    /// The expiry. The policy or the key's validity can shorten it.
    pub until: Timestamp,
}

/// An invalid statement.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// The statement exceeds the size limit.
    #[error("the statement has {bytes} bytes; at most {MOST_BYTES} are allowed")]
    TooLong {
        /// The actual size, in bytes.
        bytes: usize,
    },
    /// Another version of Vaultyard wrote it.
    #[error(
        "the statement has format {found}, but this version of Vaultyard supports only {FORMAT}"
    )]
    Format {
        /// The statement's format version.
        found: u64,
    },
    /// The text is malformed or incomplete.
    #[error("invalid approval statement: {why}")]
    NoStatement {
        /// The parser's message.
        why: String,
    },
    /// The text is not in canonical form.
    #[error("the statement was edited after it was created")]
    Edited,
    /// There is no reason.
    #[error("the reason is empty; state why the release is approved")]
    NoReason,
    /// The reason is too long.
    #[error(
        "the reason has {characters} characters; at most {MOST_CHARACTERS_OF_REASON} are allowed"
    )]
    LongReason {
        /// The actual length.
        characters: usize,
    },
    /// A field could be displayed misleadingly.
    #[error("the {field} must be one line, without control characters")]
    NotOneLine {
        /// The field name.
        field: &'static str,
    },
    /// The expiry is not after the creation time.
    #[error("the approval's expiry ({until}) must be after its creation ({made})")]
    Times {
        /// The creation time.
        made: Timestamp,
        /// The expiry.
        until: Timestamp,
    },
}

impl Statement {
    /// Returns the canonical text to sign, without a trailing newline.
    ///
    /// # Errors
    /// Fails if the statement is invalid, so that [`Statement::read`] would refuse it.
    pub fn text(&self) -> Result<String, StatementError> {
        self.check()?;
        let text = canonical::text(self).map_err(|error| no_statement(&error))?;
        check_length(&text)?;
        Ok(text)
    }

    /// Reads what [`Statement::text`] wrote, byte for byte.
    ///
    /// # Errors
    /// If the text is too long, of another format, malformed or edited.
    pub fn read(text: &str) -> Result<Self, StatementError> {
        check_length(text)?;
        let statement: Self =
            serde_json::from_str(text).map_err(|error| unreadable(text, &error))?;
        if statement.text()? != text {
            return Err(StatementError::Edited);
        }
        Ok(statement)
    }

    /// Makes the signature cover a plan.
    #[must_use]
    pub fn with_plan(self, plan: &Digest) -> Self {
        Self { reason: format!("{}{PLAN}{plan}", self.reason), ..self }
    }

    /// Returns the approver's own reason, and the approved plan. Earlier versions signed no plan.
    #[must_use]
    pub fn reason_and_plan(&self) -> (&str, Option<Digest>) {
        let parts = self
            .reason
            .rsplit_once(PLAN)
            .and_then(|(reason, plan)| Some((reason, Some(plan.parse().ok()?))));
        parts.unwrap_or((&self.reason, None))
    }

    fn check(&self) -> Result<(), StatementError> {
        let Self { made, until, .. } = *self;
        if self.format != FORMAT {
            return Err(StatementError::Format { found: self.format.into() });
        }
        let (reason, _) = self.reason_and_plan();
        if reason.trim().is_empty() {
            return Err(StatementError::NoReason);
        }
        let characters = reason.chars().count();
        if characters > MOST_CHARACTERS_OF_REASON {
            return Err(StatementError::LongReason { characters });
        }
        let principal = self.principal.as_deref().unwrap_or_default();
        let texts = [
            ("reason", &*self.reason),
            ("principal", principal),
            ("environment", &self.environment),
        ];
        if let Some((field, _)) = texts.into_iter().find(|(_, text)| !is_one_line(text)) {
            return Err(StatementError::NotOneLine { field });
        }
        if until <= made { Err(StatementError::Times { made, until }) } else { Ok(()) }
    }
}

/// Rejects line breaks, and control and bidirectional characters that could disguise the text.
fn is_one_line(text: &str) -> bool {
    let misleads =
        |c: char| c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    !text.contains(misleads)
}

fn check_length(text: &str) -> Result<(), StatementError> {
    let bytes = text.len();
    if bytes > MOST_BYTES { Err(StatementError::TooLong { bytes }) } else { Ok(()) }
}

fn no_statement(error: &serde_json::Error) -> StatementError {
    StatementError::NoStatement { why: error.to_string() }
}

/// Converts a parse error. A later format may have unknown fields, so a format mismatch is reported in preference.
fn unreadable(text: &str, error: &serde_json::Error) -> StatementError {
    #[derive(Deserialize)]
    struct AnyFormat {
        format: u64,
    }
    match serde_json::from_str(text) {
        Ok(AnyFormat { format: found }) if found != u64::from(FORMAT) => {
            StatementError::Format { found }
        }
        _ => no_statement(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement() -> Statement {
        Statement {
            format: FORMAT,
            release: Digest::compute(b""),
            environment: "production".to_owned(),
            principal: None,
            reason: "Seen in acceptance – works".to_owned(),
            made: "2026-03-01T12:00:00Z".parse().unwrap(),
            until: "2026-03-08T12:00:00Z".parse().unwrap(),
        }
    }

    #[test]
    fn what_is_written_is_read() {
        let text = statement().text().unwrap();
        assert_eq!(
            text,
            concat!(
                r#"{"environment":"production","format":1,"made":"2026-03-01T12:00:00Z","#,
                r#""reason":"Seen in acceptance – works","release":"sha256:"#,
                r#"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855","#,
                r#""until":"2026-03-08T12:00:00Z"}"#
            )
        );
        assert_eq!(Statement::read(&text), Ok(statement()));
    }

    #[test]
    fn what_was_edited_is_refused() {
        let text = statement().text().unwrap();
        for edited in [
            format!("{text}\n"),
            text.replace("08T12:00:00Z", "08T12:00:00+00:00"),
            text.replace("08T12:00:00Z", "08T12:00:00.000Z"),
            text.replace("\"format\":1", "\"principal\":null,\"format\":1"),
        ] {
            assert_eq!(Statement::read(&edited), Err(StatementError::Edited), "{edited}");
        }
        let later = text.replace("\"format\":1", "\"format\":2,\"ticket\":7");
        assert_eq!(Statement::read(&later), Err(StatementError::Format { found: 2 }));
        let unknown_field = text.replace("\"format\":1", "\"format\":1,\"ticket\":7");
        assert!(matches!(Statement::read(&unknown_field), Err(StatementError::NoStatement { .. })));
    }

    #[test]
    fn a_reason_is_one_line_of_one_to_500_characters() {
        let with = |reason: &str| Statement { reason: reason.to_owned(), ..statement() }.text();
        assert!(with("x").is_ok());
        assert!(with(&"é".repeat(500)).is_ok());
        assert_eq!(with(&"é".repeat(501)), Err(StatementError::LongReason { characters: 501 }));
        assert_eq!(with(""), Err(StatementError::NoReason));
        assert_eq!(with(" "), Err(StatementError::NoReason));
        for reason in ["a\nb", "a\rb", "a\u{1b}[2Jb", "a\u{202e}b"] {
            assert_eq!(with(reason), Err(StatementError::NotOneLine { field: "reason" }));
        }
    }

    #[test]
    fn an_approval_ends_after_it_was_made() {
        let made = statement().made;
        let error = Statement { until: made, ..statement() }.text().unwrap_err();
        assert_eq!(error, StatementError::Times { made, until: made });
    }
}
