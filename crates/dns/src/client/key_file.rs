//! Parses a TSIG key in the formats of BIND and Knot. No I/O.
//!
//! | format | written by | read by |
//! |---|---|---|
//! | `key "NAME" { algorithm ALGORITHM; secret "SECRET"; };` | `tsig-keygen`, `ddns-confgen` | `nsupdate -k` |
//! | `KNAME.+163+12345.key` or `.private` | `dnssec-keygen` before BIND 9.13 | `nsupdate -k` |
//! | `[ALGORITHM:]NAME:SECRET` | | `nsupdate -y`, `knsupdate -k` |
//! | `key [ALGORITHM:]NAME SECRET` | | scripts for `nsupdate` |
//! | a `key:` section with `id`, `algorithm` and `secret` | `keymgr -t` | `knotd` |

use base64::Engine;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use hickory_proto::rr::Name;
use zeroize::Zeroizing;

use super::tsig::Algorithm;
pub use super::tsig::Key;

/// The length of an MD5 hash in bytes, and therefore of a generated HMAC-MD5 secret.
const MD5_LENGTH: usize = 16;

/// A description of the problem that omits the file's content.
type Parsed = Result<Key, &'static str>;

/// Parses the first key in a key file.
///
/// # Errors
/// Returns a description of the problem that omits the file's content.
pub fn parse(text: &str) -> Parsed {
    parse_file(text, "")
}

/// Like [`parse`], but also reads a `.private` file, which has the key's name only in `file_name`.
///
/// # Errors
/// Returns a description of the problem that omits the file's content.
pub fn parse_file(text: &str, file_name: &str) -> Parsed {
    if field(text.lines(), "Private-key-format").is_some() {
        return private_file(text, file_name);
    }
    if let Some(key) = knot_section(text).or_else(|| key_record(text)) {
        return key;
    }
    let words = words(text);
    let opens = |it: &[&str]| it[0].eq_ignore_ascii_case("key") && it[2] == "{";
    if let Some(start) = words.windows(3).position(opens) {
        return statement(words[start + 1], &words[start + 3..]);
    }
    let (name, secret) = match words[..] {
        ["key", name, secret] => Some((name, secret)),
        [word] | ["-y", word] => word.rsplit_once(':'),
        _ => None,
    }
    .ok_or(
        "no TSIG key found; expected the output of `tsig-keygen` or `keymgr -t`, or ALGORITHM:NAME:SECRET",
    )?;
    match name.split_once(':') {
        Some((algorithm, name)) => key(name, Some(algorithm), secret),
        None => key(name, None, secret),
    }
}

/// Splits text in the syntax of `named.conf` into words, strings and punctuation, without comments.
fn words(mut text: &str) -> Vec<&str> {
    const PUNCTUATION: [char; 3] = ['{', '}', ';'];
    let mut words = Vec::new();
    loop {
        text = text.trim_start();
        if text.is_empty() {
            return words;
        } else if text.starts_with('#') || text.starts_with("//") {
            text = text.split_once('\n').unwrap_or_default().1;
        } else if let Some(comment) = text.strip_prefix("/*") {
            text = comment.split_once("*/").unwrap_or_default().1;
        } else if let Some(string) = text.strip_prefix('"') {
            let (word, rest) = string.split_once('"').unwrap_or((string, ""));
            words.push(word);
            text = rest;
        } else {
            let ends = |c: char| c.is_whitespace() || PUNCTUATION.contains(&c) || c == '"';
            let (word, rest) = text.split_at(text.find(ends).unwrap_or(text.len()).max(1));
            words.push(word);
            text = rest;
        }
    }
}

/// Parses the body of a `key` statement.
fn statement(name: &str, rest: &[&str]) -> Parsed {
    let body = &rest[..rest.iter().position(|word| *word == "}").ok_or("`}` is missing")?];
    let value = |option: &str| {
        let found = body.windows(2).find(|pair| pair[0].eq_ignore_ascii_case(option));
        found.map(|pair| pair[1])
    };
    let algorithm = value("algorithm").ok_or("`algorithm` is missing")?;
    key(name, Some(algorithm), value("secret").ok_or("`secret` is missing")?)
}

/// Returns the first word after `NAME:` in these lines, without quotes.
fn field<'a>(mut lines: impl Iterator<Item = &'a str>, name: &str) -> Option<&'a str> {
    let value = lines.find_map(|line| {
        line.trim_start_matches([' ', '\t', '-']).strip_prefix(name)?.strip_prefix(':')
    });
    Some(value?.split_whitespace().next()?.trim_matches(['"', '\'']))
}

/// Parses the first item of the `key:` section in Knot's configuration, if there is such a section.
fn knot_section(text: &str) -> Option<Parsed> {
    let code = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim_end());
    let mut lines = code.filter(|line| !line.is_empty()).skip_while(|line| *line != "key:").skip(1);
    let first = lines.next()?;
    let continues = |line: &&str| line.starts_with([' ', '\t']) && !line.trim().starts_with('-');
    let item = std::iter::once(first).chain(lines.take_while(continues));
    let value = |name| field(item.clone(), name);
    Some(match (value("id"), value("secret")) {
        (Some(name), Some(secret)) => key(name, value("algorithm"), secret),
        (None, _) => Err("`id` is missing"),
        (_, None) => Err("`secret` is missing"),
    })
}

/// Parses the KEY record of a `.key` file, if there is one.
fn key_record(text: &str) -> Option<Parsed> {
    let code = text.lines().map(|line| line.split(';').next().unwrap_or_default());
    let words: Vec<_> = code.flat_map(str::split_whitespace).collect();
    let at = words.iter().take(4).position(|word| *word == "KEY")?;
    let [flags, _protocol, algorithm, secret @ ..] = &words[at + 1..] else { return None };
    flags.parse::<u16>().ok()?;
    Some(key(words[0], Some(algorithm), &Zeroizing::new(secret.concat())))
}

fn private_file(text: &str, file_name: &str) -> Parsed {
    let algorithm = field(text.lines(), "Algorithm").ok_or("`Algorithm` is missing")?;
    self::algorithm(algorithm)?;
    let (name, _) = file_name.strip_prefix('K').and_then(|rest| rest.split_once('+')).ok_or(
        "a renamed .private file lacks the key's name; use the .key file of the pair instead",
    )?;
    key(name, Some(algorithm), field(text.lines(), "Key").ok_or("`Key` is missing")?)
}

/// Parses an algorithm's name, or its number in the files of `dnssec-keygen`.
fn algorithm(text: &str) -> Result<Algorithm, &'static str> {
    let text = text.to_ascii_lowercase();
    // A suffix such as `-128` is the shortest MAC that BIND accepts. A full MAC satisfies it.
    let hash = text.strip_prefix("hmac-").unwrap_or(&text).split(['-', '.']).next();
    Ok(match hash.unwrap_or_default() {
        "md5" | "157" => Algorithm::Md5,
        "sha1" | "161" => Algorithm::Sha1,
        "sha224" | "162" => Algorithm::Sha224,
        "sha256" | "163" => Algorithm::Sha256,
        "sha384" | "164" => Algorithm::Sha384,
        "sha512" | "165" => Algorithm::Sha512,
        number if number.parse::<u8>().is_ok() => {
            return Err("SIG(0) keys are not supported; create a TSIG key with `tsig-keygen`");
        }
        _ => {
            return Err(
                "the algorithm must be hmac-md5, hmac-sha1, hmac-sha224, hmac-sha256, hmac-sha384 or hmac-sha512",
            );
        }
    })
}

fn key(name: &str, algorithm: Option<&str>, secret: &str) -> Parsed {
    let algorithm = algorithm.map(self::algorithm).transpose()?;
    let secret = Zeroizing::new(secret.replace(char::is_whitespace, ""));
    let secret =
        STANDARD_PAD_INDIFFERENT.decode(&*secret).map_err(|_| "the secret is not base64")?;
    let secret = Zeroizing::new(secret);
    if secret.is_empty() {
        return Err("the secret is empty");
    }
    let name = Name::from_ascii(name).ok().filter(|name| name.num_labels() > 0);
    let mut name = name.ok_or("the key's name is not a valid DNS name")?;
    name.set_fqdn(true);
    // The default is MD5 for `nsupdate` and SHA-256 for Knot. The secret's length shows which one was meant.
    let default = if secret.len() == MD5_LENGTH { Algorithm::Md5 } else { Algorithm::Sha256 };
    Ok(Key { name, algorithm: algorithm.unwrap_or(default), secret })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The formats are those of nsupdate(1), knsupdate(1) and knot.conf(5).
    #[test]
    fn every_format_of_bind_and_knot_yields_the_same_key() {
        for text in [
            "# for updates\nkey \"a.b.\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2Vj//8=\";\n};\n",
            "/* key x {\n */ KEY a.b{ // one\r\nsecret \"c2Vj //8=\"; # two\r\nAlgorithm \"HMAC-SHA256.\";};",
            "options { default-key a.b; };\nkey a.b { algorithm hmac-sha256-128; secret c2Vj//8=; };",
            "# hmac-sha1:x:eA==\nkey:\n  - id: a.b\n    algorithm: hmac-sha256 # one\n    secret: c2Vj//8=\n",
            "acl:\n  - id: x\nkey:\r\n- id: \"a.b\"\r\n  secret: c2Vj//8=\r\n- id: y\r\n  algorithm: hmac-md5\r\n",
            "hmac-sha256:a.b:c2Vj//8=\n",
            "a.b:c2Vj//8=",
            "key hmac-sha256:a.b c2Vj//8=\n",
            "; a comment\na.b. IN KEY 512 3 163 c2Vj //8=\n",
            "Private-key-format: v1.3\nAlgorithm: 163 (HMAC_SHA256)\nKey: c2Vj//8=\nBits: AAA=\n",
        ] {
            let key = parse_file(text, "Ka.b.+163+01234.private");
            let key = key.unwrap_or_else(|why| panic!("{text}: {why}"));
            assert_eq!(key.to_string(), "a.b (hmac-sha256)", "{text}");
            assert_eq!(*key.secret, b"sec\xff\xff", "{text}");
        }
        assert_eq!(parse("a:MDEyMzQ1Njc4OWFiY2RlZg==").unwrap().to_string(), "a (hmac-md5)");
    }

    #[test]
    fn errors_name_the_cause() {
        for (text, why) in [
            ("", "no TSIG key found"),
            ("c2VjcmV0", "no TSIG key found"),
            ("key a { secret \"c2VjcmV0\"; };", "`algorithm` is missing"),
            ("key a { algorithm gss-tsig; secret \"c2VjcmV0\"; };", "algorithm must be"),
            ("key a { algorithm hmac-sha256; };", "`secret` is missing"),
            ("key a { algorithm hmac-sha256; secret \"?\"; };", "not base64"),
            ("key:\n  - id: a\n  - id: b\n    secret: c2VjcmV0\n", "`secret` is missing"),
            ("hmac-sha256:a:", "is empty"),
            ("a. IN KEY 512 3 13 c2VjcmV0", "SIG(0)"),
            ("Private-key-format: v1.3\nAlgorithm: 157\nKey: c2VjcmV0\n", "use the .key file"),
        ] {
            let said = parse(text).map(drop).unwrap_err();
            assert!(said.contains(why), "{text}: {said}");
        }
    }
}
