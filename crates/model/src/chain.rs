//! Formats an error and its sources on one line.

use std::error::Error;

/// Returns the error's message, followed by the messages of its sources.
pub fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("cannot read the document")]
    struct Outer(#[source] std::io::Error);

    #[test]
    fn a_cause_is_printed_after_its_error() {
        let error = Outer(std::io::Error::other("the disk is gone"));
        assert_eq!(chain(&error), "cannot read the document: the disk is gone");
    }
}
