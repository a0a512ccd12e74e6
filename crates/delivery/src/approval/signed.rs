//! Statements with SSH signatures, in the format of `ssh-keygen -Y sign`.

use serde::{Deserialize, Serialize};
use ssh_key::private::KeypairData;
use ssh_key::{HashAlg, LineEnding, PrivateKey, PublicKey, SshSig};

use super::statement::{Statement, StatementError};
use crate::canonical::Digest;

/// The SSH signature namespace for approvals. Signatures in other namespaces, such as `git`, are rejected.
pub const NAMESPACE: &str = "vaultyard-approval";
/// The maximum signature size: four times that of the largest supported RSA key.
const MOST_BYTES: usize = 16 * 1024;

/// A statement and its signature, both stored as text because the signature covers the exact bytes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Signed {
    /// The output of [`Statement::text`].
    pub statement: String,
    /// The output of `ssh-keygen -Y sign -n vaultyard-approval -f KEY` or of [`sign`].
    pub signature: String,
}

/// An error from signing a statement.
#[derive(Debug, thiserror::Error)]
pub enum SignError {
    /// The statement is invalid.
    #[error("cannot sign an invalid statement")]
    Statement(#[from] StatementError),
    /// The key is protected by a passphrase.
    #[error("the SSH key is encrypted; decrypt it with its passphrase first")]
    Encrypted,
    /// The key is hardware-backed, which requires OpenSSH.
    #[error(
        "cannot sign with a hardware key directly; run ssh-keygen -Y sign -n {NAMESPACE} -f KEY STATEMENT"
    )]
    Hardware,
    /// The library cannot sign with this key.
    #[error("cannot sign with the SSH key")]
    Key(#[source] ssh_key::Error),
}

/// Why a signature failed verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Broken {
    OtherNamespace(String),
    Wrong,
}

/// Signs a statement.
///
/// # Errors
/// If the statement is invalid, or the key is encrypted, hardware-backed or of an unsupported type.
pub fn sign(statement: &Statement, key: &PrivateKey) -> Result<Signed, SignError> {
    let statement = statement.text()?;
    match key.key_data() {
        KeypairData::Encrypted(_) => return Err(SignError::Encrypted),
        KeypairData::SkEcdsaSha2NistP256(_) | KeypairData::SkEd25519(_) => {
            return Err(SignError::Hardware);
        }
        _ => {}
    }
    let signature = key
        .sign(NAMESPACE, HashAlg::Sha512, statement.as_bytes())
        .and_then(|signature| signature.to_pem(LineEnding::LF))
        .map_err(SignError::Key)?;
    Ok(Signed { statement, signature })
}

impl Signed {
    /// Returns the id by which a log marks this approval as void. It covers only the statement, because some
    /// signatures can be altered without the key.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::compute(self.statement.as_bytes())
    }

    /// Parses the signature. Returns `None` unless it is formatted exactly as ssh-keygen does, so that each signature
    /// has one representation. Only the trailing newline is optional.
    pub(super) fn read_signature(&self) -> Option<SshSig> {
        if self.signature.len() > MOST_BYTES {
            return None;
        }
        let signature = SshSig::from_pem(&self.signature).ok()?;
        let written = signature.to_pem(LineEnding::LF).ok()?;
        let is_same = without_end(&written) == without_end(&self.signature);
        is_same.then_some(signature)
    }

    /// Verifies that the signature's embedded key signed the statement in the approval namespace.
    ///
    /// As in `ssh-keygen -Y verify`, a hardware key need not have been touched.
    pub(super) fn verify(&self, signature: &SshSig) -> Result<(), Broken> {
        if signature.namespace() != NAMESPACE {
            return Err(Broken::OtherNamespace(signature.namespace().to_owned()));
        }
        PublicKey::from(signature.public_key().clone())
            .verify(NAMESPACE, self.statement.as_bytes(), signature)
            .map_err(|_| Broken::Wrong)
    }
}

fn without_end(text: &str) -> &str {
    text.strip_suffix('\n').unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use ssh_key::private::{Ed25519Keypair, SkEd25519};
    use ssh_key::{Cipher, Kdf, public};

    use super::*;
    use crate::approval::FORMAT;

    fn key() -> PrivateKey {
        PrivateKey::from(Ed25519Keypair::from_seed(&[1; 32]))
    }

    fn statement(reason: &str) -> Statement {
        Statement {
            format: FORMAT,
            release: Digest::compute(b""),
            environment: "production".to_owned(),
            principal: None,
            reason: reason.to_owned(),
            made: "2026-03-01T12:00:00Z".parse().unwrap(),
            until: "2026-03-08T12:00:00Z".parse().unwrap(),
        }
    }

    #[test]
    fn what_is_signed_is_the_statements_text() {
        let signed = sign(&statement("x"), &key()).unwrap();
        assert_eq!(Ok(signed.statement.clone()), statement("x").text());
        let signature = signed.read_signature().unwrap();
        assert_eq!(signed.verify(&signature), Ok(()));
    }

    #[test]
    fn what_would_be_refused_is_not_signed() {
        let error = sign(&statement(""), &key()).unwrap_err();
        assert!(matches!(error, SignError::Statement(StatementError::NoReason)), "{error}");
    }

    #[test]
    fn a_key_that_cannot_sign_says_why() {
        let kdf = Kdf::Bcrypt { salt: vec![1; 16], rounds: 1 };
        let encrypted = key().encrypt_with(Cipher::Aes256Ctr, kdf, 1, "secret").unwrap();
        let error = sign(&statement("x"), &encrypted).unwrap_err();
        assert!(matches!(error, SignError::Encrypted), "{error}");

        let public = *key().public_key().key_data().ed25519().unwrap();
        let in_device = SkEd25519::new(public::SkEd25519::new(public, "ssh:"), 1, [7]).unwrap();
        let in_device = PrivateKey::new(KeypairData::SkEd25519(in_device), "").unwrap();
        let error = sign(&statement("x"), &in_device).unwrap_err();
        assert!(matches!(error, SignError::Hardware), "{error}");
    }
}
