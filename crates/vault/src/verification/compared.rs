//! Describes a request with its expected and actual responses.

use std::fmt;

use vaultyard_model::port::server::CallError;

use crate::call::VaultResponse;

/// The length, in characters, at which server errors are truncated.
const LONGEST: usize = 300;

/// A request to the cluster, displayed like `GET /v1/sys/health`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requested {
    /// The HTTP method.
    pub method: String,
    /// The path after `/v1/`.
    pub path: String,
}

/// The response that a check expects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Expected {
    /// Any status from 200 to 299.
    Success,
    /// A specific response.
    Answer {
        /// The HTTP status code.
        status: u16,
        /// Text that one of its errors must contain.
        error: Option<String>,
    },
}

/// The actual outcome of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Came {
    /// A response.
    Answer {
        /// The HTTP status code.
        status: u16,
        /// Its errors, each in one line.
        errors: Vec<String>,
    },
    /// The connection could not be established.
    NoConnection(String),
    /// The connection broke or timed out.
    NoAnswer(String),
}

/// A mismatch between the expected and the actual response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{request}: expected {expected}, got {came}")]
pub struct Difference {
    /// The request that was sent.
    pub request: Requested,
    /// The expected response.
    pub expected: Expected,
    /// The actual outcome.
    pub came: Came,
}

impl Expected {
    pub(super) fn is_met_by(&self, answer: &VaultResponse) -> bool {
        match self {
            Self::Success => (200..300).contains(&answer.status),
            Self::Answer { status, error } => {
                let says = |text: &String| {
                    let text = in_one_line(text);
                    errors(answer).iter().any(|error| in_one_line(error).contains(&text))
                };
                answer.status == *status && error.as_ref().is_none_or(says)
            }
        }
    }
}

impl Came {
    pub(super) fn answer(answer: &VaultResponse) -> Self {
        let errors = errors(answer).iter().map(|error| cut(in_one_line(error))).collect();
        Self::Answer { status: answer.status, errors }
    }

    /// Returns whether this is a response with this status.
    pub(super) fn has_status(&self, expected: u16) -> bool {
        matches!(self, Self::Answer { status, .. } if *status == expected)
    }

    /// Returns whether this is a response with an error that contains `text`.
    pub(super) fn says(&self, text: &str) -> bool {
        matches!(self, Self::Answer { errors, .. } if errors.iter().any(|it| it.contains(text)))
    }
}

impl From<CallError> for Came {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Unreachable(why) => Self::NoConnection(why),
            CallError::NoAnswer(why) | CallError::Malformed(why) => Self::NoAnswer(why),
            CallError::Refused { status, errors } => Self::Answer { status, errors },
        }
    }
}

/// Returns the errors in a response, regardless of its status.
fn errors(answer: &VaultResponse) -> Vec<String> {
    match answer.refused() {
        CallError::Refused { errors, .. } => errors,
        _ => Vec::new(),
    }
}

/// Collapses whitespace, because servers spread lists of errors over several lines.
fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn cut(text: String) -> String {
    match text.char_indices().nth(LONGEST) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

impl fmt::Display for Requested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} /v1/{}", self.method, self.path)
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Success => f.write_str("success"),
            Self::Answer { status, error: None } => status.fmt(f),
            Self::Answer { status, error: Some(error) } => write!(f, "{status} ({error})"),
        }
    }
}

impl fmt::Display for Came {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Answer { status, errors } if errors.is_empty() => status.fmt(f),
            Self::Answer { status, errors } => write!(f, "{status} ({})", errors.join("; ")),
            Self::NoConnection(why) => write!(f, "no connection ({why})"),
            Self::NoAnswer(why) => write!(f, "no response ({why})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use zeroize::Zeroizing;

    use super::*;

    fn answered(status: u16, body: &str) -> VaultResponse {
        VaultResponse { status, body: Zeroizing::new(body.as_bytes().to_vec()) }
    }

    #[test]
    fn an_expected_refusal_has_the_status_and_the_text() {
        let expecting =
            |status, error: &str| Expected::Answer { status, error: Some(error.to_owned()) };
        let body = r#"{"errors":["1 error occurred:\n\t* permission denied\n\n"]}"#;
        let denied = answered(403, body);
        assert!(Expected::Answer { status: 403, error: None }.is_met_by(&denied));
        assert!(expecting(403, "permission denied").is_met_by(&denied));
        assert!(expecting(403, "occurred: * permission").is_met_by(&denied));
        assert!(!expecting(403, "missing client token").is_met_by(&denied));
        assert!(!expecting(400, "permission denied").is_met_by(&denied));
        assert!(
            !expecting(403, "permission denied").is_met_by(&answered(403, "permission denied"))
        );
        assert!(!Expected::Success.is_met_by(&denied));
        assert!(Expected::Success.is_met_by(&answered(204, "")));
        assert_eq!(
            Came::answer(&denied).to_string(),
            "403 (1 error occurred: * permission denied)"
        );
    }

    #[test]
    fn a_long_error_is_cut() {
        let body = format!(r#"{{"errors":["{}"]}}"#, "é".repeat(LONGEST + 1));
        let Came::Answer { errors, .. } = Came::answer(&answered(500, &body)) else { panic!() };
        assert_eq!(errors, ["é".repeat(LONGEST) + "..."]);
    }
}
