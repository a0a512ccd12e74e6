//! `vaultyard images sign`

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use vaultyard_images::signature::{KeyError, SigningKey, sign, sign_file, sign_statement};
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Clock;
use vaultyard_registry::copy::attach_made;
use vaultyard_registry::store::Image;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot, failed};
use vaultyard_runtime::system::SystemClock;

use crate::arguments::images::{Sign, SignFiles};
use crate::output;

/// The variable from which cosign reads a key's password.
const PASSWORD: &str = "COSIGN_PASSWORD";
/// cosign's prefix for a key in an environment variable.
const IN_VARIABLE: &str = "env://";

/// Signs an image in place.
pub(super) async fn image(asked: &Sign) -> Result<ExitCode, Failure> {
    let key = key(&asked.key)?;
    let image = Image::new(&asked.image, &asked.registries.open()?).await.map_err(failed)?;
    let (found, _) = image.resolve().await.map_err(failed)?;
    let place = image.store.place();
    let signature = sign(&key, &found, &place, SystemClock.now()).map_err(failed)?;
    attach_made(&image.store, signature).await.map_err(failed)?;
    output::data(format!("{place}@{}", found.digest))?;
    Ok(ExitCode::SUCCESS)
}

/// Signs files, and writes each signature next to its file.
pub(super) fn files(asked: &SignFiles) -> Result<ExitCode, Failure> {
    let key = key(&asked.key)?;
    let read = |path: &Path| std::fs::read(path).map_err(cannot("read", path));
    for path in &asked.statement {
        write(path, &sign_statement(&key, &read(path)?).map_err(failed)?)?;
    }
    for path in &asked.files {
        write(path, &sign_file(&key, &read(path)?).map_err(failed)?)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn write(signed: &Path, bundle: &[u8]) -> Result<(), Failure> {
    let mut path = signed.as_os_str().to_owned();
    path.push(".sigstore.json");
    let path = PathBuf::from(path);
    std::fs::write(&path, bundle).map_err(cannot("write", &path))
}

/// Loads the key from a file or an environment variable, as cosign does.
fn key(named: &str) -> Result<SigningKey, Failure> {
    let pem = match named.strip_prefix(IN_VARIABLE) {
        Some(variable) => secret(variable).ok_or_else(|| {
            Failure::text(Kind::BadInput, format!("--key {named}: {variable} is not set"))
        })?,
        None => Secret::new(std::fs::read(named).map_err(cannot("read", named))?),
    };
    let password = secret(PASSWORD).unwrap_or_else(|| Secret::new(Vec::new()));
    SigningKey::read(&pem, &password).map_err(|error| {
        let is_password = matches!(error, KeyError::Password);
        let failure = bad_input(error);
        if is_password {
            failure.hint(format!("set {PASSWORD} to the key's password"))
        } else {
            failure
        }
    })
}

fn secret(variable: &str) -> Option<Secret> {
    use std::os::unix::ffi::OsStringExt;
    std::env::var_os(variable).map(|value| Secret::new(value.into_vec()))
}
