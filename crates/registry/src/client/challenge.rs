//! Parses a registry's `WWW-Authenticate` header (RFC 9110, 11.6.1).

use std::collections::BTreeMap;

use http::{HeaderMap, header};

/// An authentication challenge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Challenge {
    /// The password is sent with each request.
    Basic,
    /// A token is obtained from a token service
    /// (<https://distribution.github.io/distribution/spec/auth/token/>).
    Bearer { realm: String, service: Option<String>, scope: Option<String> },
}

/// Returns the strongest supported challenge.
pub(super) fn challenge(headers: &HeaderMap) -> Option<Challenge> {
    let texts = headers.get_all(header::WWW_AUTHENTICATE).iter().filter_map(|it| it.to_str().ok());
    let mut found = None;
    for (scheme, mut values) in texts.flat_map(schemes) {
        match (scheme.as_str(), values.remove("realm")) {
            ("bearer", Some(realm)) => {
                let (service, scope) = (values.remove("service"), values.remove("scope"));
                return Some(Challenge::Bearer { realm, service, scope });
            }
            ("basic", _) => found = Some(Challenge::Basic),
            _ => {}
        }
    }
    found
}

/// Splits a header such as `Bearer a="b",c=d, Basic realm="e"`. A word without `=` starts the next scheme.
fn schemes(text: &str) -> Vec<(String, BTreeMap<String, String>)> {
    let mut found: Vec<(String, BTreeMap<String, String>)> = Vec::new();
    let mut rest = text.trim_start_matches([' ', ',']);
    while !rest.is_empty() {
        let end = rest.find(['=', ' ', ',']).unwrap_or(rest.len());
        let (word, after) = rest.split_at(end);
        rest = match after.strip_prefix('=') {
            None => {
                found.push((word.to_ascii_lowercase(), BTreeMap::new()));
                after
            }
            Some(after) => {
                let (value, after) = value(after);
                if let Some((_, values)) = found.last_mut() {
                    values.insert(word.to_ascii_lowercase(), value);
                }
                after
            }
        };
        rest = rest.trim_start_matches([' ', ',']);
    }
    found
}

/// Parses a quoted or unquoted value, and returns it with the remaining text.
fn value(text: &str) -> (String, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        let end = text.find([',', ' ']).unwrap_or(text.len());
        let (value, rest) = text.split_at(end);
        return (value.to_owned(), rest);
    };
    let mut value = String::new();
    let mut letters = quoted.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '"' => break,
            '\\' => value.extend(letters.next()),
            other => value.push(other),
        }
    }
    (value, letters.as_str())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str) -> Option<Challenge> {
        challenge(&HeaderMap::from_iter([(header::WWW_AUTHENTICATE, text.parse().ok()?)]))
    }

    #[test]
    fn a_token_is_preferred_to_a_password() {
        let text = r#"Basic realm="x", Bearer realm="https://a.example/t?x=\"1\"",service=b,scope="c:d:pull,push""#;
        let expected = Challenge::Bearer {
            realm: "https://a.example/t?x=\"1\"".to_owned(),
            service: Some("b".to_owned()),
            scope: Some("c:d:pull,push".to_owned()),
        };
        assert_eq!(read(text), Some(expected));
        assert_eq!(read("basic realm=\"x\""), Some(Challenge::Basic));
        assert_eq!(read("Negotiate"), None);
        assert_eq!(read("Bearer"), None);
    }

    proptest! {
        #[test]
        fn any_challenge_text_is_parsed_to_its_end(text in "[ -~]{0,60}") {
            read(&text);
        }
    }
}
