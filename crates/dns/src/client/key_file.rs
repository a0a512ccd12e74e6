//! Parses a TSIG key in the format that `tsig-keygen` writes and `nsupdate -k` reads:
//! `key "name" { algorithm hmac-sha256; secret "..."; };`

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hickory_proto::rr::rdata::tsig::TsigAlgorithm;
use hickory_proto::rr::{Name, TSigner};
use zeroize::Zeroizing;

/// The tolerated clock skew with the server, in seconds.
const FUDGE: u16 = 300;

/// A TSIG key.
pub type Key = TSigner;

/// Parses the first key in a key file.
///
/// # Errors
/// Returns a description of the problem that omits the file's content.
pub fn parse(text: &str) -> Result<TSigner, &'static str> {
    let is_comment = |line: &&str| ["#", "//"].iter().any(|it| line.trim_start().starts_with(it));
    let code: Vec<_> = text.lines().filter(|line| !is_comment(line)).collect();
    let code = Zeroizing::new(code.join(" "));
    let rest = code.trim_start().strip_prefix("key").ok_or("it does not begin with `key`")?;
    let (name, rest) = rest.split_once('{').ok_or("`{` is missing")?;
    let (body, _) = rest.split_once('}').ok_or("`}` is missing")?;
    let value = |wanted: &str| {
        let mut statements = body.split(';').map(str::trim);
        let found = statements.find_map(|it| it.strip_prefix(wanted)?.strip_prefix([' ', '\t']));
        found.map(|value| value.trim().trim_matches('"'))
    };
    let algorithm = match value("algorithm").ok_or("`algorithm` is missing")? {
        "hmac-sha256" | "hmac-sha256." => TsigAlgorithm::HmacSha256,
        "hmac-sha384" | "hmac-sha384." => TsigAlgorithm::HmacSha384,
        "hmac-sha512" | "hmac-sha512." => TsigAlgorithm::HmacSha512,
        _ => return Err("the algorithm must be hmac-sha256, hmac-sha384 or hmac-sha512"),
    };
    let secret = value("secret").ok_or("`secret` is missing")?;
    let secret = STANDARD.decode(secret).map_err(|_| "the secret is not base64")?;
    let name = Name::from_ascii(name.trim().trim_matches('"')).map_err(|_| "invalid key name")?;
    TSigner::new(secret, algorithm, name, FUDGE).map_err(|_| "the key cannot be used")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_read_as_tsig_keygen_writes_it() {
        let text = "# for updates\nkey \"update.example.\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2VjcmV0\";\n};\n";
        let key = parse(text).unwrap();
        assert_eq!(key.signer_name().to_ascii(), "update.example.");
        assert_eq!(key.key(), b"secret");
        assert!(parse("key a { algorithm hmac-sha512; secret c2VjcmV0; };").is_ok());
    }

    #[test]
    fn errors_do_not_include_the_secret() {
        for (text, why) in [
            ("", "does not begin"),
            ("key a { secret \"c2VjcmV0\"; };", "`algorithm` is missing"),
            ("key a { algorithm hmac-md5; secret \"c2VjcmV0\"; };", "algorithm must be"),
            ("key a { algorithm hmac-sha256; };", "`secret` is missing"),
            ("key a { algorithm hmac-sha256; secret \"?\"; };", "not base64"),
        ] {
            let said = parse(text).map(drop).unwrap_err();
            assert!(said.contains(why), "{said}");
        }
    }
}
