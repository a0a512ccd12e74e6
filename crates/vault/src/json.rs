//! JSON that may hold secrets.

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;
use zeroize::Zeroizing;

/// The buffer capacity for bodies that hold secrets. It avoids reallocation, which would leave a copy in memory.
const ROOM: usize = 8 * 1024;

pub(crate) fn write(value: &impl Serialize) -> Result<Zeroizing<Vec<u8>>, CallError> {
    let mut body = Zeroizing::new(Vec::with_capacity(ROOM));
    serde_json::to_writer(&mut *body, value)
        .map_err(|wrong| CallError::Malformed(format!("cannot serialise the request: {wrong}")))?;
    Ok(body)
}

/// Returns the unparsed value of a field of a JSON object.
pub(crate) fn field<'a>(object: &'a [u8], name: &str) -> Option<&'a [u8]> {
    let (mut rest, mut separator) = (object, b"{");
    loop {
        let (key, _, after) = value_after::<String>(separator, rest)?;
        let (IgnoredAny, text, after) = value_after(b":", after)?;
        if key == name {
            return Some(text);
        }
        (rest, separator) = (after, b",");
    }
}

/// Returns the value that follows `separator`, its text, and the remaining input.
fn value_after<'a, T: DeserializeOwned>(
    separator: &[u8; 1],
    text: &'a [u8],
) -> Option<(T, &'a [u8], &'a [u8])> {
    let text = text.trim_ascii_start().strip_prefix(separator)?.trim_ascii_start();
    let mut values = serde_json::Deserializer::from_slice(text).into_iter();
    let value = values.next()?.ok()?;
    let (read, rest) = text.split_at(values.byte_offset());
    Some((value, read, rest))
}

/// A secret that serialises as plain text.
pub struct Exposed<'a>(pub &'a Secret);

impl Serialize for Exposed<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = self.0.expose_text();
        serializer.serialize_str(text.ok_or(serde::ser::Error::custom("a secret is not UTF-8"))?)
    }
}

/// A secret that deserialises from a string.
pub struct Hidden(pub Secret);

impl<'de> Deserialize<'de> for Hidden {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| Self(Secret::from(text)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_returned_as_written_and_nested_fields_do_not_match() {
        let data = r#"{"n":123456789012345678901234567890,"f":1e999,"s":"}\","}"#;
        let object = format!(r#"{{"a":1,"b":{{"data":0}}, "data" : {data},"z":null}}"#);
        assert_eq!(field(object.as_bytes(), "data"), Some(data.as_bytes()));
        assert_eq!(field(object.as_bytes(), "z"), Some(&b"null"[..]));
        assert_eq!(field(object.as_bytes(), "n"), None);
        assert_eq!(field(b"null", "data"), None);
    }
}
