//! File encodings: UTF-8, or the UTF-16 that Windows tools write.

use std::borrow::Cow;

/// An encoding allowed by YAML 1.2 (section 5.2), except UTF-32, which no editor writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8.
    Utf8,
    /// UTF-16, as written by PowerShell's `>` and Notepad's "Unicode".
    Utf16 {
        /// Whether the most significant byte comes first.
        big_endian: bool,
        /// Whether a byte order mark comes before the text.
        mark: bool,
    },
}

/// The decodable prefix of a file.
pub(crate) struct Decoded<'a> {
    /// The text in UTF-8. A UTF-8 file is passed through unvalidated.
    pub(crate) bytes: Cow<'a, [u8]>,
    /// Whether invalid UTF-16 follows.
    pub(crate) broken: bool,
}

impl Encoding {
    /// Detects the encoding from the byte order mark, or else from the zero byte that the document's first (ASCII)
    /// character has in UTF-16.
    #[must_use]
    pub fn detect(bytes: &[u8]) -> Self {
        let utf16 = |big_endian, mark| Self::Utf16 { big_endian, mark };
        match bytes {
            [0xfe, 0xff, ..] => utf16(true, true),
            [0xff, 0xfe, ..] => utf16(false, true),
            [0, other, ..] if *other != 0 => utf16(true, false),
            [other, 0, ..] if *other != 0 => utf16(false, false),
            _ => Self::Utf8,
        }
    }

    /// Decodes the bytes, or returns `None` if they are invalid. A UTF-8 byte order mark is preserved.
    #[must_use]
    pub fn decode(self, bytes: &[u8]) -> Option<String> {
        let Decoded { bytes, broken } = self.read(bytes);
        (!broken).then(|| String::from_utf8(bytes.into_owned()).ok()).flatten()
    }

    pub(crate) fn read(self, bytes: &[u8]) -> Decoded<'_> {
        let Self::Utf16 { big_endian, mark } = self else {
            return Decoded { bytes: Cow::Borrowed(bytes), broken: false };
        };
        let bytes = if mark { bytes.get(2..).unwrap_or_default() } else { bytes };
        let (pairs, rest) = bytes.as_chunks::<2>();
        let unit = |pair: &[u8; 2]| match big_endian {
            true => u16::from_be_bytes(*pair),
            false => u16::from_le_bytes(*pair),
        };
        let mut broken = !rest.is_empty();
        let readable = char::decode_utf16(pairs.iter().map(unit)).map_while(|read| {
            broken |= read.is_err();
            read.ok()
        });
        let text: String = readable.collect();
        Decoded { bytes: Cow::Owned(text.into_bytes()), broken }
    }

    /// Encodes the text.
    #[must_use]
    pub fn encode(self, text: &str) -> Vec<u8> {
        let Self::Utf16 { big_endian, mark } = self else {
            return text.as_bytes().to_vec();
        };
        let units = mark.then_some(0xfeff).into_iter().chain(text.encode_utf16());
        let bytes = |unit: u16| if big_endian { unit.to_be_bytes() } else { unit.to_le_bytes() };
        units.flat_map(bytes).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{BUILT_IN, Target, parse};

    const ALL: [Encoding; 5] = [
        Encoding::Utf8,
        Encoding::Utf16 { big_endian: false, mark: true },
        Encoding::Utf16 { big_endian: true, mark: true },
        Encoding::Utf16 { big_endian: false, mark: false },
        Encoding::Utf16 { big_endian: true, mark: false },
    ];

    #[test]
    fn a_document_is_the_same_in_every_encoding() {
        let text = format!("{BUILT_IN}# für alle 🔑\n");
        for encoding in ALL {
            let bytes = encoding.encode(&text);
            assert_eq!(Encoding::detect(&bytes), encoding);
            assert_eq!(encoding.decode(&bytes).as_ref(), Some(&text));
            let read = parse("file", &bytes, Target::Local).unwrap();
            assert_eq!(read, parse("file", &text, Target::Local).unwrap());
        }
    }

    #[test]
    fn half_a_character_is_told_where_it_stands() {
        let encoding = Encoding::Utf16 { big_endian: false, mark: true };
        let mut bytes = encoding.encode("a: b\nc: ");
        for broken in [&[0x3d, 0xd8][..], &[0x61]] {
            bytes.truncate(18);
            bytes.extend(broken);
            assert_eq!(encoding.decode(&bytes), None);
            let said = parse("file", &bytes, Target::Local).unwrap_err().to_string();
            assert!(said.starts_with("file:2:4: is not valid UTF-16"), "{said}");
        }
    }
}
