//! The encoding of requests, and the text of errors.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};

/// The characters to percent-encode in the value of a form or a query.
pub(crate) const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// Returns an error message without the request IDs and timestamps that Azure appends. They would make every repetition
/// of an error look like a new one.
pub(crate) fn summary(message: &str) -> &str {
    let line = message.lines().next().unwrap_or_default();
    line.split(" Trace ID:").next().unwrap_or_default().trim().trim_end_matches('.')
}
