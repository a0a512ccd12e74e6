//! Builds the lines of the approvers file.

use std::path::Path;

use ssh_key::PublicKey;
use vaultyard_runtime::failure::{Failure, Kind};

use super::flags::is_email;

/// The public keys that `ssh-keygen` writes by default, in order of preference.
const DEFAULT_KEYS: [&str; 5] =
    ["id_ed25519.pub", "id_ed25519_sk.pub", "id_ecdsa.pub", "id_ecdsa_sk.pub", "id_rsa.pub"];

/// Returns the approvers file entry for an `--approver` value.
pub(super) fn given(value: &str) -> Result<String, Failure> {
    let parts = value.split_once('=').ok_or_else(|| "it names no key file".to_owned());
    parts.and_then(|(email, file)| line(email, Path::new(file))).map_err(|why| {
        Failure::text(Kind::BadInput, format!("cannot use {value:?} for --approver: {why}"))
            .hint("pass an address and an SSH public key file, as in bob@example.com=bob.pub")
    })
}

/// Returns the approvers file entry for the current user, if they have a default SSH key.
pub(super) fn own(email: &str, home: &Path) -> Option<String> {
    DEFAULT_KEYS.iter().find_map(|name| line(email, &home.join(".ssh").join(name)).ok())
}

fn line(email: &str, file: &Path) -> Result<String, String> {
    if !is_email(email) {
        return Err(format!("{email:?} is not an e-mail address"));
    }
    let text = std::fs::read_to_string(file).map_err(|why| format!("{}: {why}", file.display()))?;
    // The comment is dropped, because it often names the user's machine.
    let key = PublicKey::from_openssh(text.trim())
        .and_then(|key| PublicKey::from(key.key_data().clone()).to_openssh())
        .map_err(|_| format!("{} is not an SSH public key", file.display()))?;
    Ok(format!("{email} {key}"))
}
