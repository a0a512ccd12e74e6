//! SSH keys of release approvers.

use sha2::{Digest, Sha256};
use ssh_key::LineEnding;
use ssh_key::private::{Ed25519Keypair, PrivateKey};

/// Writes a deterministic private key for each name, and the `approvers` file that lists them.
///
/// # Panics
/// When a key cannot be encoded.
pub fn write_approvers<T>(names: &[&str], write: impl Fn(&str, &str) -> T) -> T {
    let lines = names.iter().map(|name| {
        let key = PrivateKey::from(Ed25519Keypair::from_seed(&Sha256::digest(name).into()));
        write(name, &key.to_openssh(LineEnding::LF).unwrap());
        format!("{name}@example.com {}\n", key.public_key().to_openssh().unwrap())
    });
    write("approvers", &Vec::from_iter(lines).concat())
}
