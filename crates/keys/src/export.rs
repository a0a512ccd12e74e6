//! `vaultyard keys export`: encrypts each key share to one recipient.
//!
//! Shares are assigned to recipients round-robin. No recipient may receive enough shares to reach the threshold unless
//! the caller allows it. Shares are never output in plaintext.

use age::x25519;
use vaultyard_model::Secret;

use crate::envelope::Keys;

/// One share, encrypted to one recipient.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExportedShare {
    /// The share's number, from 1.
    pub number: usize,
    /// The age recipient.
    pub recipient: String,
    /// The share (base64, as `unseal` expects), encrypted and ASCII-armoured. Decrypt it with `age -d`.
    pub armored: String,
}

/// Why the export failed. No shares are exported in that case.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExportError {
    /// The list of recipients is empty.
    #[error("no recipient specified; add --recipient age1... for each person")]
    NoRecipient,
    /// A recipient is not an age public key.
    #[error(
        "{recipient:?} is not an age recipient ({why}); use the public key that `age-keygen` prints \
         (age1...)"
    )]
    Recipient {
        /// The recipient as given.
        recipient: String,
        /// The underlying error.
        why: String,
    },
    /// A recipient is listed twice.
    #[error("recipient {0} is specified twice; one person must not get two people's shares")]
    Twice(String),
    /// The number of shares is out of range.
    #[error("cannot export {asked} shares: the number must be between 1 and {there}")]
    Number {
        /// The requested number.
        asked: usize,
        /// The number of stored shares.
        there: usize,
    },
    /// There are fewer shares than recipients.
    #[error("{shares} shares are not enough for {recipients} recipients")]
    MoreRecipients {
        /// The number of shares to export.
        shares: usize,
        /// The number of recipients.
        recipients: usize,
    },
    /// One recipient could unseal a server alone.
    #[error(
        "cannot export {shares} shares to {recipients} recipients: one recipient would get {each}, enough to \
         unseal a server (threshold: {threshold}); add more recipients, or pass --allow-threshold"
    )]
    Threshold {
        /// The number of shares to export.
        shares: usize,
        /// The number of recipients.
        recipients: usize,
        /// How many shares the first recipient gets.
        each: usize,
        /// The number of shares that unseal a server.
        threshold: u8,
    },
    /// Encryption failed.
    #[error("cannot encrypt share {number}: {why}")]
    Encrypt {
        /// The share's number.
        number: usize,
        /// The underlying error.
        why: String,
    },
}

/// The parameters of an export.
#[derive(Debug, Clone, Copy)]
pub struct Export<'a> {
    /// The number of shares to export, starting with the first.
    pub shares: usize,
    /// The age recipients (`age1...`).
    pub recipients: &'a [String],
    /// Whether one recipient may get enough shares to unseal a server.
    pub allow_threshold: bool,
}

/// Encrypts the first shares to their recipients.
///
/// # Errors
/// [`ExportError`]. No shares are exported in that case.
pub fn export(keys: &Keys, export: Export<'_>) -> Result<Vec<ExportedShare>, ExportError> {
    let recipients = check(keys, export)?;
    let dealt = keys.shares.iter().take(export.shares).zip(recipients.iter().cycle());
    (1..).zip(dealt).map(|(number, (share, recipient))| encrypt(number, share, recipient)).collect()
}

fn check(keys: &Keys, export: Export<'_>) -> Result<Vec<x25519::Recipient>, ExportError> {
    let Export { shares, recipients, allow_threshold } = export;
    let (there, threshold) = (keys.shares.len(), keys.header.threshold);
    if recipients.is_empty() {
        return Err(ExportError::NoRecipient);
    }
    if shares == 0 || shares > there {
        return Err(ExportError::Number { asked: shares, there });
    }
    if recipients.len() > shares {
        return Err(ExportError::MoreRecipients { shares, recipients: recipients.len() });
    }
    for (at, recipient) in recipients.iter().enumerate() {
        if recipients[..at].contains(recipient) {
            return Err(ExportError::Twice(recipient.clone()));
        }
    }
    let each = shares.div_ceil(recipients.len());
    if each >= usize::from(threshold) && !allow_threshold {
        let recipients = recipients.len();
        return Err(ExportError::Threshold { shares, recipients, each, threshold });
    }
    let parse = |recipient: &String| {
        recipient.parse::<x25519::Recipient>().map_err(|why| ExportError::Recipient {
            recipient: recipient.clone(),
            why: why.to_owned(),
        })
    };
    recipients.iter().map(parse).collect()
}

fn encrypt(
    number: usize,
    share: &Secret,
    recipient: &x25519::Recipient,
) -> Result<ExportedShare, ExportError> {
    let armored = age::encrypt_and_armor(recipient, share.expose())
        .map_err(|why| ExportError::Encrypt { number, why: why.to_string() })?;
    Ok(ExportedShare { number, recipient: recipient.to_string(), armored })
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use vaultyard_model::port::server::KeyKind;
    use vaultyard_model::{ClusterName, Software};
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::envelope::{Header, Split};
    use crate::record::{Generation, IntentId};

    fn keys() -> Keys {
        let intent = IntentId::random(&SeededRandom::new(1)).unwrap();
        let cluster = ClusterName::new("vault").unwrap();
        let split = Split { kind: KeyKind::Unseal, shares: 5, threshold: 3 };
        let generation = Generation { attempt: 1, intent };
        let header =
            Header::new(&cluster, generation, Timestamp::UNIX_EPOCH, split, Software::OpenBao);
        let shares = (1..=5).map(|n| Secret::from(format!("share {n}"))).collect();
        Keys { header, shares, root_token: Secret::from("s.root".to_owned()) }
    }

    fn people(count: usize) -> Vec<x25519::Identity> {
        (0..count).map(|_| x25519::Identity::generate()).collect()
    }

    fn recipients(people: &[x25519::Identity]) -> Vec<String> {
        people.iter().map(|person| person.to_public().to_string()).collect()
    }

    fn run(shares: usize, recipients: &[String]) -> Result<Vec<ExportedShare>, ExportError> {
        export(&keys(), Export { shares, recipients, allow_threshold: false })
    }

    #[test]
    fn only_its_recipient_can_decrypt_each_share() {
        let people = people(3);
        let exported = run(5, &recipients(&people)).unwrap();
        for (at, share) in exported.iter().enumerate() {
            assert_eq!(share.number, at + 1);
            let opened = age::decrypt(&people[at % 3], share.armored.as_bytes()).unwrap();
            assert_eq!(opened, format!("share {}", at + 1).into_bytes());
            assert!(age::decrypt(&people[(at + 1) % 3], share.armored.as_bytes()).is_err());
        }
    }

    #[test]
    fn an_invalid_export_is_reported() {
        let three = recipients(&people(3));
        let threshold = ExportError::Threshold { shares: 5, recipients: 1, each: 5, threshold: 3 };
        assert_eq!(run(5, &three[..1]), Err(threshold));
        assert_eq!(run(6, &three), Err(ExportError::Number { asked: 6, there: 5 }));
        let more = ExportError::MoreRecipients { shares: 2, recipients: 3 };
        assert_eq!(run(2, &three), Err(more));
        assert_eq!(run(1, &[]), Err(ExportError::NoRecipient));
        let twice = [three[0].clone(), three[0].clone()];
        assert_eq!(run(2, &twice), Err(ExportError::Twice(three[0].clone())));
        let wrong = ["age1nonsense".to_owned()];
        assert!(matches!(run(1, &wrong), Err(ExportError::Recipient { .. })));
    }
}
