//! Parses one line of an approvers file; see ssh-keygen(1), section ALLOWED SIGNERS.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use ssh_key::PublicKey;
use ssh_key::public::{EcdsaPublicKey, KeyData};

use super::fault::{LineFault, MOST_BYTES_OF_NAMES};
use super::patterns::Patterns;

/// The supported RSA key sizes. Shorter keys are too weak (NIST SP 800-57), and longer ones are slow to verify.
const BITS_OF_RSA: std::ops::RangeInclusive<u32> = 2048..=8192;

/// A key with its principals, validity period and namespaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Line {
    pub(super) principals: String,
    pub(super) namespaces: Option<Patterns>,
    pub(super) valid_after: Option<Timestamp>,
    pub(super) valid_before: Option<Timestamp>,
    pub(super) key: KeyData,
}

/// Reads a line that is neither empty nor a comment.
///
/// # Errors
/// Returns every error found in the line.
pub(super) fn read(line: &str) -> Result<Line, Vec<LineFault>> {
    if line.contains(|c: char| c.is_control() && c != '\t') {
        return Err(vec![LineFault::ControlCharacter]);
    }
    let (principals, rest) = split_principals(line).ok_or_else(|| vec![LineFault::OpenQuote])?;
    let (options, key) = if begins_with_key(rest) {
        ("", rest)
    } else {
        split_outside_quotes(rest, &[' ', '\t']).ok_or_else(|| vec![LineFault::OpenQuote])?
    };
    let mut faults = Vec::new();
    if principals.split(',').all(str::is_empty) {
        faults.push(LineFault::NoPrincipal);
    } else if principals.len() > MOST_BYTES_OF_NAMES {
        faults.push(LineFault::LongPrincipals);
    }
    let options = Options::read(options, &mut faults);
    match read_key(key).map_err(|fault| faults.push(fault)) {
        Ok(key) if faults.is_empty() => {
            let Options { namespaces, valid_after, valid_before } = options;
            Ok(Line { principals, namespaces, valid_after, valid_before, key })
        }
        _ => Err(faults),
    }
}

/// Splits off the first word. A quoted part may contain spaces, and ends the word.
fn split_principals(line: &str) -> Option<(String, &str)> {
    let end = line.find([' ', '\t', '"']).unwrap_or(line.len());
    let (word, rest) = line.split_at(end);
    let (word, rest) = match rest.strip_prefix('"') {
        Some(quoted) => {
            let (quoted, rest) = quoted.split_once('"')?;
            (word.to_owned() + quoted, rest)
        }
        None => (word.to_owned(), rest),
    };
    Some((word, rest.trim_start_matches([' ', '\t'])))
}

/// Returns whether the text starts with a key type. No option name has these prefixes.
fn begins_with_key(text: &str) -> bool {
    ["ssh-", "ecdsa-", "sk-"].iter().any(|beginning| text.starts_with(beginning))
}

/// Splits at the first unquoted separator, dropping it. Returns `None` if a quote is unterminated.
fn split_outside_quotes<'a>(text: &'a str, separators: &[char]) -> Option<(&'a str, &'a str)> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    for (at, letter) in text.char_indices() {
        match letter {
            '"' if !is_escaped => is_quoted = !is_quoted,
            _ if !is_quoted && separators.contains(&letter) => {
                return Some((&text[..at], &text[at + letter.len_utf8()..]));
            }
            _ => {}
        }
        is_escaped = letter == '\\';
    }
    (!is_quoted).then_some((text, ""))
}

#[derive(Default)]
struct Options {
    namespaces: Option<Patterns>,
    valid_after: Option<Timestamp>,
    valid_before: Option<Timestamp>,
}

impl Options {
    fn read(mut text: &str, faults: &mut Vec<LineFault>) -> Self {
        let mut options = Self::default();
        if text.ends_with(',') {
            faults.push(LineFault::NoOption);
        }
        while let Some((option, rest)) =
            split_outside_quotes(text, &[',']).filter(|_| !text.is_empty())
        {
            if let Err(fault) = options.add(option) {
                faults.push(fault);
            }
            text = rest;
        }
        if let (Some(after), Some(before)) = (options.valid_after, options.valid_before)
            && before <= after
        {
            faults.push(LineFault::NeverValid);
        }
        options
    }

    fn add(&mut self, option: &str) -> Result<(), LineFault> {
        let (name, value) = option.split_once('=').unwrap_or((option, ""));
        match name.to_ascii_lowercase().as_str() {
            "" => Err(LineFault::NoOption),
            "cert-authority" => Err(LineFault::Authority),
            "namespaces" => {
                set(&mut self.namespaces, "namespaces", value, |value| Ok(Patterns::new(value)))
            }
            "valid-after" => set(&mut self.valid_after, "valid-after", value, read_time),
            "valid-before" => set(&mut self.valid_before, "valid-before", value, read_time),
            _ => Err(LineFault::UnknownOption { name: name.to_owned() }),
        }
    }
}

fn set<T>(
    place: &mut Option<T>,
    name: &'static str,
    value: &str,
    read: impl FnOnce(&str) -> Result<T, LineFault>,
) -> Result<(), LineFault> {
    let quoted = value.strip_prefix('"').and_then(|it| it.strip_suffix('"'));
    // Inner quotes must be escaped with a backslash.
    let is_one_text = |it: &&str| !it.replace("\\\"", "").contains('"');
    let quoted = quoted.filter(is_one_text).ok_or(LineFault::NoValue { name })?;
    let value = quoted.replace("\\\"", "\"");
    match place.replace(read(&value)?) {
        Some(_) => Err(LineFault::RepeatedOption { name }),
        None => Ok(()),
    }
}

/// Parses an OpenSSH timestamp. OpenSSH treats one without Z as local time; here it is UTC, so that it means the same
/// on every machine.
fn read_time(value: &str) -> Result<Timestamp, LineFault> {
    let fault = || LineFault::Time { value: value.to_owned() };
    let upper = value.to_ascii_uppercase();
    let digits = upper.strip_suffix('Z').or_else(|| upper.strip_suffix("UTC")).unwrap_or(&upper);
    if !matches!(digits.len(), 8 | 12 | 14) || !digits.bytes().all(|it| it.is_ascii_digit()) {
        return Err(fault());
    }
    let number = |from, to| digits.get(from..to).unwrap_or("0").parse::<i16>().unwrap_or_default();
    // Two digits always fit.
    let pair = |from| i8::try_from(number(from, from + 2)).unwrap_or_default();
    DateTime::new(number(0, 4), pair(4), pair(6), pair(8), pair(10), pair(12), 0)
        .and_then(|time| Offset::UTC.to_timestamp(time))
        .map_err(|_| fault())
}

/// Parses the key type and base64 data. The rest of the line is a comment.
fn read_key(text: &str) -> Result<KeyData, LineFault> {
    let mut words = text.split([' ', '\t']).filter(|word| !word.is_empty());
    let (Some(kind), Some(base64)) = (words.next(), words.next()) else {
        return Err(LineFault::NoKey);
    };
    let key = PublicKey::from_openssh(&format!("{kind} {base64}"))
        .map_err(|error| LineFault::DamagedKey { why: error.to_string() })?;
    match key.key_data() {
        KeyData::Rsa(rsa) if !BITS_OF_RSA.contains(&rsa.key_size()) => {
            Err(LineFault::RsaSize { bits: rsa.key_size() })
        }
        KeyData::Ed25519(_)
        | KeyData::Ecdsa(EcdsaPublicKey::NistP256(_) | EcdsaPublicKey::NistP384(_))
        | KeyData::Rsa(_)
        | KeyData::SkEd25519(_)
        | KeyData::SkEcdsaSha2NistP256(_) => Ok(key.key_data().clone()),
        _ => Err(LineFault::KeyType { kind: kind.to_owned() }),
    }
}
