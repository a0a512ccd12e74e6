//! The reasons why a check failed. Each message must make sense on its own.

use std::process::ExitStatus;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::Address;

use super::compared::{Came, Difference, Requested};

/// Why a check failed. Contains no secrets.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    /// A credentials file cannot be used.
    #[error("cannot log in: {0}")]
    Credentials(String),
    /// The response is not the expected one.
    #[error("{0}")]
    Answer(Box<Difference>),
    /// Retries did not get the expected response in time.
    #[error("{last}; gave up after {} (time limit: {})", seconds(*took), seconds(*within))]
    Late {
        /// The last mismatch.
        last: Box<Difference>,
        /// How long the check may take.
        within: Duration,
        /// How long it took.
        took: Duration,
    },
    /// All responses were correct, but the check exceeded its time limit.
    #[error("expected to finish within {}, took {}", seconds(*within), seconds(*took))]
    Slow {
        /// How long the check may take.
        within: Duration,
        /// How long it took.
        took: Duration,
    },
    /// A successful response lacks a required field.
    #[error("{request}: expected {missing}, got a response without it")]
    Incomplete {
        /// The request that was sent.
        request: Requested,
        /// The missing content.
        missing: &'static str,
    },
    /// A stored or encrypted value came back changed.
    #[error("{request}: expected the value that this check sent, got a different one")]
    Changed {
        /// The request that returned it.
        request: Requested,
    },
    /// The secret was not written by a check.
    #[error(
        "{request}: the path holds a secret (possibly a deleted one) that no check wrote. \
         It was not modified; give the check a path of its own"
    )]
    Taken {
        /// The request that would have overwritten it.
        request: Requested,
    },
    /// Clients cannot trust the cluster's certificate.
    #[error("the certificate at {address}: {distrust}")]
    Certificate {
        /// The address that presents it.
        address: Address,
        /// Why the certificate is not trusted.
        distrust: Distrust,
    },
    /// Retries did not establish a TLS connection in time.
    #[error("{address}: expected a TLS connection, got {came}; gave up after {} (time limit: {})", seconds(*took), seconds(*within))]
    NoHandshake {
        /// The address that the check connected to.
        address: Address,
        /// The last failure.
        came: Came,
        /// How long the check may take.
        within: Duration,
        /// How long it took.
        took: Duration,
    },
    /// A DNS record or a metric has an unexpected value.
    #[error("{name}: expected {expected}, got {got}")]
    Value {
        /// The host name or metric.
        name: String,
        /// The expected value.
        expected: String,
        /// The last observed value.
        got: String,
    },
    /// A command cannot be started or awaited.
    #[error("cannot run {program:?}: {why}")]
    CannotRun {
        /// The name of the executable.
        program: String,
        /// The operating system's error.
        why: String,
    },
    /// A command did not exit with status 0.
    #[error("{program:?} failed ({status}){}", last_output(output))]
    Exited {
        /// The name of the executable.
        program: String,
        /// Its exit code or signal.
        status: ExitStatus,
        /// The end of its output, in one line and without the check's token.
        output: String,
    },
    /// A command exceeded the time limit.
    #[error("{program:?} was killed (time limit: {}){}", seconds(*within), last_output(output))]
    Killed {
        /// The name of the executable.
        program: String,
        /// How long the check may take.
        within: Duration,
        /// The end of its output, in one line and without the check's token.
        output: String,
    },
    /// Every attempt of a check with retries failed.
    #[error("{attempts} attempts failed; the last one: {last}")]
    Retried {
        /// The number of attempts, including the first.
        attempts: u16,
        /// Why the last one failed.
        last: Box<Reason>,
    },
    /// The check's request is invalid.
    #[error("{0}: invalid HTTP method or path")]
    NoRequest(Requested),
    /// TLS cannot be set up on this machine.
    #[error("cannot set up TLS: {0}")]
    Tls(String),
    /// The random number generator failed.
    #[error("cannot generate random bytes: {0}")]
    Random(String),
}

/// Why a certificate is not trusted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Distrust {
    /// It has expired.
    #[error("it expired at {0}")]
    Ended(Timestamp),
    /// It is not valid yet.
    #[error("it is not valid before {0}")]
    NotYet(Timestamp),
    /// It expires too soon.
    #[error("it expires at {ends}, but must be valid until at least {wanted}")]
    EndsSoon {
        /// When it or one of its issuers expires.
        ends: Timestamp,
        /// The required validity.
        wanted: Timestamp,
    },
    /// It is issued for other names.
    #[error("it is valid for {}, not for {name}", names(presented))]
    OtherName {
        /// The host name that clients use.
        name: String,
        /// The names in the certificate.
        presented: Vec<String>,
    },
    /// Its issuer is unknown.
    #[error("it was not issued by a trusted CA")]
    Stranger,
    /// Any other validation error.
    #[error("it is invalid: {0}")]
    Other(String),
}

/// Formats a duration with millisecond precision.
fn seconds(time: Duration) -> String {
    let whole = Duration::new(time.as_secs(), time.subsec_millis() * 1_000_000);
    format!("{} s", whole.as_secs_f64())
}

fn last_output(output: &str) -> String {
    if output.is_empty() { String::new() } else { format!("; last output: {output}") }
}

fn names(presented: &[String]) -> String {
    if presented.is_empty() { "no name".to_owned() } else { presented.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::super::compared::Expected;
    use super::*;

    #[test]
    fn a_reason_says_what_was_expected_and_what_came() {
        let request = Requested { method: "GET".to_owned(), path: "secret/data/app".to_owned() };
        let expected = Expected::Answer { status: 200, error: None };
        let came = Came::Answer { status: 403, errors: vec!["permission denied".to_owned()] };
        let difference = Box::new(Difference { request, expected, came });
        assert_eq!(
            Reason::Answer(difference.clone()).to_string(),
            "GET /v1/secret/data/app: expected 200, got 403 (permission denied)"
        );
        let (within, took) = (Duration::from_secs(2), Duration::from_micros(2_004_900));
        let came = Came::NoConnection("Connection refused".to_owned());
        let last = Box::new(Difference { came, ..*difference });
        assert_eq!(
            Reason::Late { last, within, took }.to_string(),
            "GET /v1/secret/data/app: expected 200, got no connection (Connection refused); \
             gave up after 2.004 s (time limit: 2 s)"
        );
    }
}
