//! Recognises secrets in text by their form, or by the word before them.

use std::ops::Range;

/// The replacement of a secret.
pub const REDACTED: &str = "[redacted]";

/// The endings of names whose value is a phrase, which may contain spaces.
const PHRASES: [&str; 7] =
    ["password", "passwd", "passphrase", "pwd", "bindpass", "authorization", "cookie"];
/// The endings of names whose value is one word.
const WORDS: [&str; 12] = [
    "token",
    "secret",
    "secretid",
    "apikey",
    "accesskey",
    "secretkey",
    "privatekey",
    "unsealkey",
    "recoverykey",
    "credential",
    "credentials",
    "jwt",
];
/// The length from which random-looking text counts as a key. A key share has 44 base64 or 66 hexadecimal digits.
const KEY_LENGTH: usize = 32;

/// Returns whether a field, variable or flag with this name holds a secret. `tokenFile` and `secretName` do not.
pub fn names_a_secret(name: &str) -> bool {
    let last_word = name.rsplit(['_', '-', '.']).next().unwrap_or(name);
    ["pin", "pass"].iter().any(|it| last_word.eq_ignore_ascii_case(it))
        || ends_with_any(name, &PHRASES)
        || ends_with_any(name, &WORDS)
}

/// Compares without case and separators.
fn ends_with_any(name: &str, endings: &[&str]) -> bool {
    let mut name = name.to_ascii_lowercase();
    name.retain(|it| it.is_ascii_alphanumeric());
    endings.iter().any(|ending| name.ends_with(ending))
}

/// Removes PEM private keys (RFC 7468), including one whose first or last line is missing.
pub(super) fn without_private_keys(text: &str) -> String {
    const LABEL: &str = "PRIVATE KEY-----";
    let is_body = |it: char| it.is_ascii_alphanumeric() || "+/=\\\r\n".contains(it);
    let mut secrets = Vec::new();
    for (at, _) in text.match_indices(LABEL) {
        let (start, end) = (text[..at].rfind("-----").unwrap_or(at), at + LABEL.len());
        if text[start..].starts_with("-----END") {
            secrets.push(text[..start].trim_end_matches(is_body).len()..end);
            continue;
        }
        // Lines between the markers may have a prefix, such as a time.
        let footer = text[end..].find(LABEL).filter(|length| *length < 16 << 10);
        let body = || text[end..].len() - text[end..].trim_start_matches(is_body).len();
        secrets.push(start..end + footer.unwrap_or_else(body));
    }
    replace(text, secrets)
}

/// Removes tokens, keys, credentials in URLs, and the values of names such as `password`.
pub(super) fn redact(text: &str) -> String {
    let mut secrets = Vec::new();
    for run in runs(text, |it| it.is_ascii_alphanumeric() || b"+/_-".contains(&it)) {
        if is_token_or_key(&text[..run.start], &text[run.clone()]) {
            secrets.push(run);
        }
    }
    for name in runs(text, |it| it.is_ascii_alphanumeric() || b"_-".contains(&it)) {
        secrets.extend(value_after(text, name));
    }
    if text.contains(['@', '?']) {
        for word in runs(text, |it| !it.is_ascii_whitespace() && it != b'"') {
            let parts = in_url(&text[word.clone()]).into_iter().flatten();
            secrets.extend(parts.map(|part| word.start + part.start..word.start + part.end));
        }
    }
    replace(text, secrets)
}

/// Returns the longest ranges of bytes that all `belong`.
fn runs(text: &str, belongs: fn(u8) -> bool) -> Vec<Range<usize>> {
    let (mut all, mut start) = (Vec::new(), 0);
    for run in text.as_bytes().split(|byte| !belongs(*byte)) {
        if !run.is_empty() {
            all.push(start..start + run.len());
        }
        start += run.len() + 1;
    }
    all
}

/// Replaces the ranges, which may overlap.
fn replace(text: &str, mut secrets: Vec<Range<usize>>) -> String {
    secrets.sort_by_key(|secret| secret.start);
    let (mut redacted, mut done) = (String::new(), 0);
    for secret in secrets.into_iter().filter(|secret| !secret.is_empty()) {
        if secret.start >= done {
            redacted.extend([&text[done..secret.start], REDACTED]);
        }
        done = done.max(secret.end);
    }
    redacted + &text[done..]
}

/// Judges a run of base64 characters, given the text before it.
fn is_token_or_key(before: &str, run: &str) -> bool {
    if run.len() < 20 {
        return false;
    }
    let bytes = run.as_bytes();
    // OpenBao's tokens start with `s.`, `b.` or `r.`, and Vault's with `hvs.`, `hvb.` or `hvr.`.
    let is_token = ["s.", "b.", "r."].iter().any(|prefix| before.ends_with(prefix))
        && bytes.get(..24).is_some_and(|it| it.iter().all(u8::is_ascii_alphanumeric));
    // A JSON Web Token, an age identity, and AWS access key IDs.
    let is_known = ["eyJ", "AGE-SECRET-KEY-", "AKIA", "ASIA"].iter().any(|it| run.starts_with(it));
    // With hyphens, this includes UUIDs: AppRole secret IDs have that form.
    let is_hexadecimal = |it: &[u8]| it.iter().all(|it| it.is_ascii_hexdigit() || *it == b'-');
    let is_random = |it: &[u8]| is_hexadecimal(it) || is_base64(it);
    let is_digest = before.ends_with("sha256:") && run.len() == 64;
    is_token || is_known || !is_digest && bytes.windows(KEY_LENGTH).any(is_random)
}

/// Distinguishes random base64 from paths and names, which are mostly in one case.
fn is_base64(window: &[u8]) -> bool {
    let count = |is: fn(&u8) -> bool| window.iter().filter(|it| is(it)).count();
    let upper = count(u8::is_ascii_uppercase);
    upper >= 4 && count(u8::is_ascii_lowercase) >= 3 && upper + count(u8::is_ascii_digit) >= 9
}

/// Returns the value in `NAME=VALUE`, `"NAME": "VALUE"`, `--NAME VALUE` or `Bearer VALUE`, if it is a secret.
fn value_after(text: &str, name: Range<usize>) -> Option<Range<usize>> {
    let (word, rest) = (&text[name.clone()], &text[name.end..]);
    let is_scheme = word.eq_ignore_ascii_case("bearer");
    let assigned = rest.trim_start_matches(['\\', '"', '\'', ' ']).strip_prefix(['=', ':']);
    let spaced = || rest.strip_prefix(' ').filter(|_| is_scheme || word.starts_with('-'));
    let value =
        assigned.or_else(spaced).filter(|_| is_scheme || names_a_secret(word))?.trim_start();
    let start = text.len() - value.len();
    let length = match ["\\\"", "\"", "'"].into_iter().find(|quote| value.starts_with(quote)) {
        Some(quote) => {
            let mut ends = value.match_indices(quote).skip(1).map(|(at, _)| at);
            ends.find(|at| !value[..*at].ends_with('\\')).map(|at| at + quote.len())
        }
        None if ends_with_any(word, &PHRASES) => value.find('\n'),
        None => value.find(char::is_whitespace),
    };
    Some(start..start + length.unwrap_or(value.len()))
}

/// Returns the credentials and the query of a URL, or the password of `USER:PASSWORD@HOST`.
fn in_url(word: &str) -> [Option<Range<usize>>; 2] {
    let authority = word.find("://").map(|at| at + 3);
    let at_sign = word.rfind('@').filter(|at| !word[*at..].starts_with("@sha256:"));
    let start = authority.or_else(|| word.find(':').map(|at| at + 1));
    let query = authority.and(word.find('?')).map(|at| at + 1..word.len());
    [start.zip(at_sign).map(|(start, end)| start..end), query]
}
