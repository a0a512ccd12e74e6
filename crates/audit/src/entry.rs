//! One line of an audit file.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// How many bytes of each end of an unusable line are passed on. With any escaping, both fit in a datagram.
pub(crate) const EXCERPT: usize = 4 << 10;

/// An audit entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// When the server wrote it, if known.
    pub time: Option<Timestamp>,
    /// A JSON object without line breaks.
    pub text: String,
}

#[derive(Deserialize)]
struct EntryTime {
    time: Option<Timestamp>,
}

impl AuditEntry {
    /// Parses a line. One that is not a JSON object, as a full disk leaves behind, becomes an [excerpt](Self::excerpt),
    /// because a collector might reject it forever.
    pub(crate) fn parse(line: &[u8]) -> Self {
        let parsed =
            str::from_utf8(line).ok().filter(|text| text.starts_with('{')).and_then(|text| {
                let EntryTime { time } = serde_json::from_str(text).ok()?;
                Some(Self { time, text: text.to_owned() })
            });
        parsed.unwrap_or_else(|| Self::excerpt(line, line.len() as u64))
    }

    /// Returns an entry with both ends of a line of this size. `kept` holds at least those ends. OpenBao writes the
    /// identity and path first, and Vault writes the path and time last.
    pub(crate) fn excerpt(kept: &[u8], bytes: u64) -> Self {
        let (head, rest) = kept.split_at(kept.len().min(EXCERPT));
        let tail = &rest[rest.len().saturating_sub(EXCERPT)..];
        let [head, tail] = [head, tail].map(String::from_utf8_lossy);
        let text = json!({"type": "excerpt", "bytes": bytes, "head": head, "tail": tail});
        Self { time: None, text: text.to_string() }
    }

    /// Returns the text with the additional field `server`.
    pub fn with_server(&self, server: &str) -> String {
        let fields = self.text.strip_prefix('{').unwrap_or(&self.text).trim_start();
        let separator = if fields.starts_with('}') { "" } else { "," };
        format!("{{\"server\":{}{separator}{fields}", json!(server))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn an_entry_is_unchanged_and_anything_else_becomes_valid_json() {
        let line = r#"{"time":"2027-01-01T00:00:01.123456789Z","type":"request"}"#;
        let entry = AuditEntry::parse(line.as_bytes());
        assert_eq!(
            (entry.text.as_str(), entry.time.unwrap().subsec_nanosecond()),
            (line, 123_456_789)
        );
        assert!(entry.with_server("vault-0").starts_with(r#"{"server":"vault-0","time":"#));
        assert_eq!(AuditEntry::parse(b"{}").with_server("a"), r#"{"server":"a"}"#);
        for broken in [r#"{"time":"2027{"time":null}"#, "[null]", ""] {
            let excerpt: Value =
                serde_json::from_str(&AuditEntry::parse(broken.as_bytes()).text).unwrap();
            assert_eq!((&excerpt["type"], &excerpt["head"]), (&json!("excerpt"), &json!(broken)));
        }
    }
}
