//! Parses untrusted JSON, rejecting excessive size or nesting before allocating memory for it.

use serde::de::DeserializeOwned;

/// The nesting limit. No supported document needs half as many levels.
const DEEPEST: usize = 64;

/// An error parsing JSON.
#[derive(Debug, thiserror::Error)]
pub enum NoJson {
    /// The document exceeds the size limit.
    #[error("it has {size} bytes, and the limit is {largest}")]
    TooLarge {
        /// The document size, in bytes.
        size: usize,
        /// The limit in bytes.
        largest: usize,
    },
    /// The document exceeds the nesting limit.
    #[error("it is nested more than {DEEPEST} levels deep")]
    TooDeep,
    /// The document is malformed or has the wrong structure.
    #[error("it does not have the expected form")]
    Form(#[from] serde_json::Error),
}

/// Parses a document of at most `largest` bytes.
pub(crate) fn read<T: DeserializeOwned>(bytes: &[u8], largest: usize) -> Result<T, NoJson> {
    if bytes.len() > largest {
        return Err(NoJson::TooLarge { size: bytes.len(), largest });
    }
    // serde_json has a limit of its own, but not for what it skips.
    if depth(bytes) > DEEPEST {
        return Err(NoJson::TooDeep);
    }
    Ok(serde_json::from_slice(bytes)?)
}

fn depth(bytes: &[u8]) -> usize {
    let (mut deepest, mut depth, mut text, mut escaped) = (0, 0_usize, false, false);
    for byte in bytes {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if text => escaped = true,
            b'"' => text = !text,
            b'[' | b'{' if !text => {
                depth += 1;
                deepest = deepest.max(depth);
            }
            b']' | b'}' if !text => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    deepest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oversized_or_too_deep_input_is_refused_even_in_skipped_fields() {
        let ok = br#"{"a": "[[[[\"[", "b": [{}]}"#;
        assert_eq!(depth(ok), 3);
        assert!(read::<serde_json::Value>(ok, 100).is_ok());
        assert!(matches!(read::<serde_json::Value>(ok, 10), Err(NoJson::TooLarge { .. })));
        #[derive(Debug, serde::Deserialize)]
        struct Nothing {}
        let deep = format!("{{\"a\": {}{}}}", "[".repeat(10_000), "]".repeat(10_000));
        assert!(matches!(read::<Nothing>(deep.as_bytes(), 1 << 20), Err(NoJson::TooDeep)));
    }
}
