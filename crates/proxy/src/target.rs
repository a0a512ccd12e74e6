//! Detects a `#` in an HTTP/1 request target. No I/O.
//!
//! The parser discards everything after a `#` as a fragment, whereas servers treat it as part of the path, so the wrong
//! secret would be read or written. The raw input is therefore inspected too: the first line after an idle period is a
//! request line.

/// Observations that no request has consumed yet, stored in one atomic integer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TargetFlags(pub(crate) u8);

/// A request line was received.
const LINE: u8 = 1;
/// The request line contains a `#`.
const CUT: u8 = 2;
/// A `#` was received anywhere since the last idle period.
const NEAR: u8 = 4;

/// Inspects the input of one connection.
#[derive(Debug, Default)]
pub(crate) struct Lines {
    /// `Some` while the request line is being read; `true` once any of it has arrived.
    reading: Option<bool>,
}

impl Lines {
    /// Expects a request line after an idle period. Leading empty lines are ignored (RFC 9112, section 2.2).
    pub(crate) fn begin(&mut self) {
        self.reading = Some(false);
    }

    /// Inspects received bytes.
    pub(crate) fn look(&mut self, mut bytes: &[u8], seen: TargetFlags) -> TargetFlags {
        let TargetFlags(mut seen) = seen;
        if bytes.contains(&b'#') {
            seen |= NEAR;
        }
        let Some(begun) = self.reading else { return TargetFlags(seen) };
        while !begun && let [b'\r' | b'\n', rest @ ..] = bytes {
            bytes = rest;
        }
        if bytes.is_empty() {
            return TargetFlags(seen);
        }
        let end = bytes.iter().position(|byte| *byte == b'\n');
        if bytes[..end.unwrap_or(bytes.len())].contains(&b'#') {
            seen |= CUT;
        }
        self.reading = if end.is_some() { None } else { Some(true) };
        TargetFlags(seen | LINE)
    }
}

impl TargetFlags {
    /// Returns whether the next request's target may be truncated, and the remaining flags. For a pipelined request, it
    /// is only known whether a `#` was nearby.
    pub(crate) fn next(self) -> (bool, Self) {
        let Self(seen) = self;
        match seen & LINE {
            0 => (seen & NEAR != 0, self),
            _ => (seen & CUT != 0, Self(seen & NEAR)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether each of two requests counts as truncated, given these chunks after an idle period.
    fn cut(pieces: &[&str]) -> [bool; 2] {
        let (mut lines, mut seen) = (Lines::default(), TargetFlags::default());
        lines.begin();
        for piece in pieces {
            seen = lines.look(piece.as_bytes(), seen);
        }
        let (first, seen) = seen.next();
        [first, seen.next().0]
    }

    #[test]
    fn only_the_first_line_of_a_request_counts() {
        assert!(cut(&["GET /v1/a#b HTTP/1.1\r\nhost: x\r\n\r\n"])[0]);
        assert!(!cut(&["GET /v1/a HTTP/1.1\r\nagent: C#\r\n\r\n{\"a\":\"#\"}"])[0]);
        assert!(cut(&["\r\n", "GET /v1", "/a", "#b HTTP/1.1\r\n"])[0]);
        assert!(!cut(&["GET /v1", "/a HTTP/1.1\r\n", "x: #\r\n\r\n"])[0]);
    }

    #[test]
    fn a_pipelined_request_with_a_fragment_is_detected() {
        let plain = "GET /v1/a HTTP/1.1\r\nhost: x\r\n\r\n";
        assert_eq!(cut(&[plain, plain]), [false, false]);
        assert_eq!(cut(&[plain, "GET /v1/a#b HTTP/1.1\r\nhost: x\r\n\r\n"]), [false, true]);
    }
}
