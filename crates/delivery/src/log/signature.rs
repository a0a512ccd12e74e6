//! Log signatures. Each line contains the previous line's digest, so the last signature covers the whole log.

use jiff::Timestamp;
use ssh_key::{HashAlg, LineEnding, PrivateKey, PublicKey, SshSig};

use super::{Entry, Log};
use crate::approvers::Approvers;
use crate::canonical;

/// The signature namespace, as passed to `ssh-keygen -Y verify -n`.
const NAMESPACE: &str = "vaultyard-log";

/// Why a line was not signed.
#[derive(Debug, thiserror::Error)]
pub enum NotSigned {
    /// The entry cannot be represented in JSON.
    #[error(transparent)]
    Entry(#[from] serde_json::Error),
    /// The key is encrypted, in a device, or of a type that is not supported.
    #[error("cannot sign with the SSH key in spec.signing; it must have no passphrase")]
    Key(#[from] ssh_key::Error),
}

/// Why a log is not trusted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Untrusted {
    /// There is no signature.
    #[error("its last line is not signed")]
    Unsigned,
    /// The signing key is not authorised.
    #[error("the signers file does not allow the key {0} to sign logs")]
    Stranger(String),
    /// The signature does not match the line.
    #[error("its last line was changed after it was signed")]
    Changed,
}

impl Entry {
    /// Returns the signed line, including the newline.
    ///
    /// # Errors
    /// Fails with [`NotSigned`] if the entry cannot be serialised or the key cannot sign.
    pub fn signed(self, key: &PrivateKey) -> Result<String, NotSigned> {
        let signature = key.sign(NAMESPACE, HashAlg::Sha512, canonical::text(&self)?.as_bytes())?;
        let signature = Some(signature.to_pem(LineEnding::LF)?);
        Ok(canonical::text(&Self { signature, ..self })? + "\n")
    }
}

impl Approvers {
    /// Returns the key's owner, if the key may sign a line with this timestamp.
    ///
    /// # Errors
    /// Fails with [`Untrusted::Stranger`] if the signers file does not allow the key.
    pub fn signer(&self, key: &PublicKey, at: Timestamp) -> Result<&str, Untrusted> {
        let lines = self.lines_of(key.key_data());
        let mut valid =
            lines.filter(|it| it.is_for(NAMESPACE) && it.has_begun(at) && it.has_not_ended(at));
        let stranger = || Untrusted::Stranger(key.fingerprint(HashAlg::Sha256).to_string());
        valid.find_map(|line| line.names.first()).map(String::as_str).ok_or_else(stranger)
    }
}

impl Log {
    /// Verifies the log's signature and returns its signer, or `None` for an empty log.
    ///
    /// # Errors
    /// Fails with [`Untrusted`] if the last line is unsigned, was modified, or is signed by an unauthorised key.
    pub fn signer<'a>(&self, signers: &'a Approvers) -> Result<Option<&'a str>, Untrusted> {
        let Some(mut last) = self.entries().last().cloned() else { return Ok(None) };
        let signature = last.signature.take().ok_or(Untrusted::Unsigned)?;
        let signature = SshSig::from_pem(signature).map_err(|_| Untrusted::Changed)?;
        let key = PublicKey::from(signature.public_key().clone());
        let signer = signers.signer(&key, last.at)?;
        let text = canonical::text(&last).map_err(|_| Untrusted::Changed)?;
        key.verify(NAMESPACE, text.as_bytes(), &signature).map_err(|_| Untrusted::Changed)?;
        Ok(Some(signer))
    }
}

#[cfg(test)]
mod tests {
    use ssh_key::private::Ed25519Keypair;
    use vaultyard_model::ClusterName;

    use super::*;
    use crate::log::Event;

    #[test]
    fn a_log_that_was_written_anew_has_no_signer() {
        let [ours, other] = [1, 2].map(|it| PrivateKey::from(Ed25519Keypair::from_seed(&[it; 32])));
        let signers = format!("ci@example.com {}\n", ours.public_key().to_openssh().unwrap());
        let signers = Approvers::read(&signers).unwrap();
        let read = |text: &str| Log::read(&ClusterName::new("production").unwrap(), text).unwrap();
        let (entry, unsigned) = read("").next(Timestamp::UNIX_EPOCH, None, Event::Began).unwrap();
        let signed = entry.clone().signed(&ours).unwrap();
        let signer = |text: &str| read(text).signer(&signers);
        assert_eq!(signer(&signed), Ok(Some("ci@example.com")));
        assert_eq!(signer(&signed.replace("\"began\"", "\"applied\"")), Err(Untrusted::Changed));
        assert_eq!(signer(&unsigned), Err(Untrusted::Unsigned));
        assert!(matches!(signer(&entry.signed(&other).unwrap()), Err(Untrusted::Stranger(_))));
    }
}
