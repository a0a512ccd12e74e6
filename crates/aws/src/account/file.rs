//! Reads an access key from a file in the format of `~/.aws/credentials`, or of environment variables.

use std::io::Read;
use std::path::Path;

use object_store::aws::AwsCredential;
use vaultyard_http::CAPACITY;
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

pub(super) fn read(path: &Path) -> Result<AwsCredential, KeyStorageError> {
    let mut text = Zeroizing::new(String::with_capacity(CAPACITY));
    let read =
        std::fs::File::open(path).and_then(|it| it.take(CAPACITY as u64).read_to_string(&mut text));
    read.map_err(|it| it.to_string()).and_then(|_| parse(&text)).map_err(|reason| {
        KeyStorageError::Fatal(format!(
            "cannot read the access key in {}: {reason}",
            path.display()
        ))
    })
}

fn parse(text: &str) -> Result<AwsCredential, String> {
    let value = |name: &str| {
        let pairs = text.trim_start_matches('\u{feff}').lines().filter_map(|it| it.split_once('='));
        let mut values = pairs
            .filter(|(key, _)| key.trim().trim_start_matches("export ").eq_ignore_ascii_case(name));
        match (values.next(), values.next()) {
            (Some((_, value)), None) => {
                let value = value.split_once(" #").map_or(value, |(value, _comment)| value);
                Ok(value.trim().trim_matches(['"', '\'']).to_owned())
            }
            (None, _) => Err(format!("it has no line `{name} = VALUE`")),
            _ => Err("it has several profiles; keep only one".to_owned()),
        }
    };
    Ok(AwsCredential {
        key_id: value("aws_access_key_id")?,
        secret_key: value("aws_secret_access_key")?,
        token: value("aws_session_token").ok(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_and_variables_give_the_same_key() {
        let profile = "[default]\n# aws_access_key_id = old\naws_access_key_id = a # new\naws_secret_access_key = b=\n";
        for text in [profile, "\u{feff}AWS_SECRET_ACCESS_KEY='b='\r\nexport AWS_ACCESS_KEY_ID=a"] {
            assert_eq!(parse(text).map(|it| it.key_id + &it.secret_key).unwrap(), "ab=");
        }
        assert!(parse(&profile.repeat(2)).unwrap_err().contains("several profiles"));
    }
}
