//! Access to registries and advisories with the credentials and settings of the current user.

pub mod gate;
pub(crate) mod google_scan;
pub mod remedies;
pub(crate) mod version_table;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_google::Account;
use vaultyard_model::cluster::is_registry_of_google;
use vaultyard_registry::client::{Registries, Settings};
use vaultyard_registry::logins::{Credentials, Login, LoginError, LoginFiles, Logins};

use crate::failure::{Failure, Kind, bad_input, cannot, failed};
use crate::system;

/// The user name that Google's registries require with a token
/// (<https://cloud.google.com/artifact-registry/docs/docker/authentication>).
const GOOGLE_USER: &str = "oauth2accesstoken";

/// Returns registry clients that use docker and podman credentials, and ambient credentials for Google.
///
/// # Errors
/// Fails if the CA file cannot be used.
pub fn registries(
    plain_http: &[String],
    authorities: Option<&Path>,
) -> Result<Registries, Failure> {
    let authorities = match authorities {
        Some(file) => std::fs::read(file).map_err(cannot("read", file))?,
        None => Vec::new(),
    };
    let files = LoginFiles::new(|name| std::env::var_os(name), system::home().as_deref());
    let uploads = system::default_cache().map(|folder| folder.join("uploads"));
    let settings =
        Settings { plain_http: plain_http.to_vec(), authorities, uploads, ..Settings::default() };
    registries_with(settings, files)
}

/// Returns registry clients that use the credentials in these files, and ambient credentials for Google.
///
/// # Errors
/// Fails if no CA is trusted.
pub fn registries_with(settings: Settings, files: LoginFiles) -> Result<Registries, Failure> {
    let logins: Vec<Arc<dyn Logins>> = vec![Arc::new(files), Arc::new(AtGoogle)];
    Registries::new(settings, Arc::new(logins)).map_err(bad_input)
}

/// Returns the advisories directory: `named`, or else the default.
///
/// # Errors
/// Fails if the default is needed and the home directory is unknown.
pub fn advisories(named: Option<&Path>) -> Result<PathBuf, Failure> {
    let usual = || system::default_cache().map(|folder| folder.join("advisories"));
    named.map(Path::to_owned).or_else(usual).ok_or_else(|| {
        let what =
            "cannot locate the advisories: no directory is specified, and there is no home directory";
        Failure::text(Kind::BadInput, what)
    })
}

/// Ambient Google credentials, used if no file has credentials for the registry.
struct AtGoogle;

#[async_trait]
impl Logins for AtGoogle {
    async fn login(&self, host: &str, _: &str) -> Result<Option<Credentials>, LoginError> {
        if !is_registry_of_google(host) {
            return Ok(None);
        }
        let token = async { Account::ambient().map_err(failed)?.token().await.map_err(failed) };
        // Public images can be pulled without an account.
        let report =
            |failure: &Failure| eprintln!("Warning: using {host} without credentials: {failure}");
        let Ok(password) = token.await.inspect_err(report) else { return Ok(None) };
        let login = Login::Password { user: GOOGLE_USER.to_owned(), password };
        Ok(Some(Credentials {
            login,
            origin: "Google's Application Default Credentials".to_owned(),
        }))
    }
}
