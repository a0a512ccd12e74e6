//! Parses user-supplied unseal keys: the output of `operator init` as text, JSON or YAML, the API response, or one
//! share per line.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use vaultyard_model::Secret;
use zeroize::Zeroizing;

/// The parsed unseal keys.
pub struct ParsedShares {
    /// The shares, base64.
    pub shares: Vec<Secret>,
    /// How many shares unseal a server, if the input specifies it.
    pub threshold: Option<u8>,
}

/// An error returned when parsing user-supplied unseal keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WrittenError {
    /// The input contains no unseal key.
    #[error("it contains no unseal key")]
    None,
    /// The input contains only recovery keys.
    #[error(
        "it holds recovery keys, which cannot unseal: servers with auto-unseal are unsealed by their seal"
    )]
    Recovery,
}

/// The fields of `operator init -format=json`, and those of `PUT /v1/sys/init`. Go writes `null`
/// for an empty list.
#[derive(Deserialize)]
struct InitOutput {
    #[serde(alias = "keys_base64")]
    unseal_keys_b64: Option<Vec<String>>,
    #[serde(alias = "keys")]
    unseal_keys_hex: Option<Vec<String>>,
    #[serde(alias = "recovery_keys_base64")]
    recovery_keys_b64: Option<Vec<String>>,
    unseal_threshold: Option<u8>,
}

/// Parses unseal keys in any supported format.
///
/// # Errors
/// [`WrittenError`] if the input contains no unseal keys.
pub fn read(text: &str) -> Result<ParsedShares, WrittenError> {
    let text = without_colours(text.trim_start_matches('\u{feff}'));
    // `kubectl exec` and warnings can add lines around the JSON.
    let json = text.find('{').and_then(|start| {
        serde_json::Deserializer::from_str(&text[start..]).into_iter().next()?.ok()
    });
    let (written, recovery) = json.map_or_else(|| from_lines(&text), from_init_output);
    match written.shares.is_empty() {
        false => Ok(written),
        true if recovery => Err(WrittenError::Recovery),
        true => Err(WrittenError::None),
    }
}

/// Removes the colour codes that the CLI writes to a terminal, as under `kubectl exec -it`.
fn without_colours(text: &str) -> Zeroizing<String> {
    let mut parts = text.split("\u{1b}[");
    let mut plain = Zeroizing::new(String::with_capacity(text.len()));
    plain.extend(parts.next());
    plain.extend(parts.map(|part| part.split_once('m').map_or(part, |(_, rest)| rest)));
    plain
}

fn from_init_output(answer: InitOutput) -> (ParsedShares, bool) {
    let recovery = answer.recovery_keys_b64.is_some_and(|keys| !keys.is_empty());
    let shares = answer.unseal_keys_b64.filter(|keys| !keys.is_empty()).or(answer.unseal_keys_hex);
    let shares = shares.into_iter().flatten().map(Zeroizing::new);
    let shares = shares.filter_map(|share| as_share(&share)).collect();
    (ParsedShares { shares, threshold: answer.unseal_threshold.filter(|it| *it > 0) }, recovery)
}

fn from_lines(text: &str) -> (ParsedShares, bool) {
    let (mut shares, mut threshold, mut recovery) = (Vec::new(), None, false);
    // The YAML field that list items belong to.
    let mut field = "";
    for line in text.lines().map(str::trim) {
        let said = line.split_once("key threshold of ").or(line.split_once("unseal_threshold: "));
        if let Some((_, said)) = said {
            let digits = said.split(|c: char| !c.is_ascii_digit()).next();
            threshold = digits.and_then(|digits| digits.parse().ok());
        }
        match (line.strip_prefix("- "), line.split_once(':')) {
            (Some(share), _) if field == "unseal_keys_b64" => {
                shares.extend(as_share(share.trim_matches(['"', '\''])));
            }
            (Some(_), _) => recovery |= field == "recovery_keys_b64",
            (None, Some((name, share))) if name.starts_with("Unseal Key") => {
                shares.extend(as_share(share.trim()));
            }
            (None, Some((name, _))) => {
                recovery |= name.starts_with("Recovery Key");
                field = name;
            }
            (None, None) => shares.extend(as_share(line)),
        }
    }
    (ParsedShares { shares, threshold }, recovery)
}

/// Parses a hex or base64 share and returns it as base64. A share is the key, plus an index byte if the key is split.
fn as_share(text: &str) -> Option<Secret> {
    let is_share = |bytes: &[u8]| matches!(bytes.len(), 16 | 17 | 32 | 33);
    if text.len().is_multiple_of(2) && text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        let pairs = (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16));
        let bytes = Zeroizing::new(pairs.collect::<Result<Vec<_>, _>>().ok()?);
        if is_share(&bytes) {
            return Some(Secret::from(STANDARD.encode(&*bytes)));
        }
    }
    let bytes = Zeroizing::new(STANDARD.decode(text).ok()?);
    is_share(&bytes).then(|| Secret::from(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn share(number: u8) -> String {
        STANDARD.encode([number; 33])
    }

    #[track_caller]
    fn check(text: &str, threshold: Option<u8>) {
        let Ok(written) = read(text) else { panic!("{text:?} is refused") };
        let shares: Vec<_> = written.shares.iter().map(Secret::expose).collect();
        assert_eq!(shares, [share(1).as_bytes(), share(2).as_bytes()], "{text}");
        assert_eq!(written.threshold, threshold, "{text}");
    }

    #[test]
    fn shares_are_parsed_in_every_supported_format() {
        let (one, two) = (share(1), share(2));
        let hex = |number: u8| format!("{number:02x}").repeat(33);
        // https://openbao.org/docs/commands/operator/init/ and https://openbao.org/api-docs/system/init/
        check(
            &format!(
                r#"{{"unseal_keys_b64": ["{one}", "{two}"], "unseal_keys_hex": ["{}", "{}"], "unseal_shares": 2,
                   "unseal_threshold": 2, "recovery_keys_b64": [], "root_token": "s.x"}}"#,
                hex(1),
                hex(2)
            ),
            Some(2),
        );
        check(&format!(r#"{{"keys": ["{}", "{}"], "root_token": "s.x"}}"#, hex(1), hex(2)), None);
        check(&format!(r#"{{"keys": ["x"], "keys_base64": ["{one}", "{two}"]}}"#), None);
        let real = format!(
            r#"{{"unseal_keys_b64": ["{one}", "{two}"], "unseal_threshold": 2, "recovery_keys_b64": null}}"#
        );
        check(&real, Some(2));
        let yaml = format!(
            "recovery_keys_b64: null\nunseal_keys_b64:\n- {one}\n- {two}\nunseal_threshold: 2\n"
        );
        check(&yaml, Some(2));
        check(
            &format!(
                "\u{1b}[0mUnseal Key 1: {one}\u{1b}[0m\n\u{1b}[0mUnseal Key 2: {two}\u{1b}[0m\n"
            ),
            None,
        );
        let printed = format!(
            "Unseal Key 1: {one}\nUnseal Key 2: {two}\n\nInitial Root Token: s.x\n\n\
             Vault initialized with 2 key shares and a key threshold of 2. Please securely"
        );
        check(&printed, Some(2));
        check(&format!("\u{feff}{one}\r\n\r\n{two}\r\n"), None);
        check(&format!("{}\n{}\n", hex(1), hex(2)), None);
    }

    #[test]
    fn unusable_shares_are_refused() {
        let refused = |text: &str| read(text).err();
        assert_eq!(refused(""), Some(WrittenError::None));
        assert_eq!(refused("a letter to my mother"), Some(WrittenError::None));
        let recovery = format!("Recovery Key 1: {}\n", share(1));
        assert_eq!(refused(&recovery), Some(WrittenError::Recovery));
        let recovery =
            format!(r#"{{"unseal_keys_b64": [], "recovery_keys_b64": ["{}"]}}"#, share(1));
        assert_eq!(refused(&recovery), Some(WrittenError::Recovery));
    }
}
