//! Parses the fields of a record.

use hickory_proto::rr::RecordType;
use hickory_proto::serialize::txt::parse_ttl;

/// The classes other than `IN`. `AWS` marks the alias records in the exports of cli53.
const OTHER_CLASSES: [&str; 6] = ["CH", "CS", "HS", "ANY", "NONE", "AWS"];

/// The fields after a record's name.
pub(super) struct Fields<'a> {
    pub(super) ttl: Option<u32>,
    /// Whether the class is `IN`.
    pub(super) is_internet: bool,
    pub(super) kind: &'a str,
    pub(super) data: &'a [&'a str],
}

impl<'a> Fields<'a> {
    /// Parses the optional TTL and class, in either order, and the type.
    pub(super) fn parse(mut words: &'a [&'a str]) -> Result<Self, String> {
        let (mut seconds, mut is_internet) = (None, None);
        while let [word, rest @ ..] = words {
            let upper = word.to_ascii_uppercase();
            words = rest;
            match upper.as_str() {
                // Windows DNS exports the timestamp of a dynamic record.
                age if age.starts_with("[AGE:") => {}
                "IN" | "CLASS1" if is_internet.is_none() => is_internet = Some(true),
                class if OTHER_CLASSES.contains(&class) => is_internet = Some(false),
                number if seconds.is_none() && number.starts_with(|c: char| c.is_ascii_digit()) => {
                    seconds = Some(ttl(word)?);
                }
                _ => {
                    // Any type is accepted, unless the line may just as well be prose.
                    let is_type = upper.starts_with(|c: char| c.is_ascii_alphabetic())
                        && upper.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
                        && (upper == *word || is_internet.is_some() || is_known(&upper));
                    if !is_type {
                        return Err(format!("expected a record type, found {word:?}"));
                    }
                    let (kind, is_internet) = (mnemonic(word), is_internet.unwrap_or(true));
                    return Ok(Self { ttl: seconds, is_internet, kind, data: rest });
                }
            }
        }
        Err("the record has no type".to_owned())
    }
}

fn is_known(kind: &str) -> bool {
    kind.starts_with("TYPE")
        || ["SPF", "LOC", "URI"].contains(&kind)
        || kind.parse::<RecordType>().is_ok()
}

/// Returns the name of a supported type that is given by number (RFC 3597), so that its records are not skipped.
fn mnemonic(kind: &str) -> &str {
    let numbered = [("TYPE1", "A"), ("TYPE5", "CNAME"), ("TYPE16", "TXT"), ("TYPE28", "AAAA")];
    numbered.iter().find(|(number, _)| number.eq_ignore_ascii_case(kind)).map_or(kind, |it| it.1)
}

/// Parses seconds, or a duration such as `1h30m`.
pub(super) fn ttl(word: &str) -> Result<u32, String> {
    parse_ttl(word).map_err(|_| format!("invalid TTL {word:?}"))
}

/// Completes a name with the origin, and returns it in lower case without the trailing dot.
pub(super) fn absolute(word: &str, origin: Option<&str>) -> Result<String, String> {
    let origin = || {
        origin.ok_or_else(|| {
            format!("{word:?} is relative, and the file does not name its zone; pass --origin")
        })
    };
    let name = match word.strip_suffix('.') {
        _ if word == "@" => origin()?.to_owned(),
        Some(name) => name.to_owned(),
        None if origin()?.is_empty() => word.to_owned(),
        None => format!("{word}.{}", origin()?),
    };
    if !name.is_empty() && name.split('.').any(str::is_empty) {
        return Err(format!("{word:?} has an empty label"));
    }
    // Route 53 escapes the asterisk.
    let name = name.replace("\\052", "*").to_ascii_lowercase();
    Ok(if name.is_ascii() { name } else { idna::domain_to_ascii(&name).unwrap_or(name) })
}
