//! Registry credentials, from the files that Docker and Podman use
//! (<https://github.com/containers/image/blob/main/docs/containers-auth.json.5.md>) or from other sources.

mod file;
mod helper;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::Secret;

use file::{Answer, Reconciler};

/// The maximum size of a credentials file, in bytes.
const LARGEST: u64 = 4 << 20;

/// Credentials for a registry.
pub enum Login {
    /// A user name with a password, or with a token used as one.
    Password {
        /// The user name.
        user: String,
        /// The password.
        password: Secret,
    },
    /// A refresh token stored by Docker, which is exchanged for access tokens.
    IdentityToken(Secret),
}

/// An error getting registry credentials.
#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    /// The credentials file cannot be used.
    #[error(
        "cannot read the registry credentials in {path}: {why}; run `docker login` or `podman login` again"
    )]
    File {
        /// The path of the credentials file.
        path: String,
        /// The reason the file cannot be used.
        why: String,
    },
    /// The credential helper failed.
    #[error(
        "cannot get credentials from {program}: {why}; to debug, run: echo HOST | {program} get"
    )]
    Helper {
        /// The name of the helper executable.
        program: String,
        /// The helper's error message.
        why: String,
    },
    /// Another credential source failed.
    #[error("{0}")]
    Other(String),
}

/// A source of registry credentials, such as files or a cloud identity.
#[async_trait]
pub trait Logins: Send + Sync {
    /// Returns the credentials for a repository, or `None` to access it anonymously.
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Login>, LoginError>;
}

/// Uses the first source that has credentials.
#[async_trait]
impl Logins for Vec<Arc<dyn Logins>> {
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Login>, LoginError> {
        for logins in self {
            if let Some(login) = logins.login(host, repository).await? {
                return Ok(Some(login));
            }
        }
        Ok(None)
    }
}

/// The credentials files of Docker and Podman. They are read on each use, because passwords may be short-lived.
#[derive(Debug, Clone, Default)]
pub struct LoginFiles {
    /// The files, in order of precedence.
    files: Vec<PathBuf>,
    /// The search path for credential helpers, or `None` for this process's `PATH`.
    path: Option<OsString>,
}

impl LoginFiles {
    /// Uses only these files.
    pub fn named(files: Vec<PathBuf>) -> Self {
        Self { files, path: None }
    }

    /// Uses the standard files, located through environment variables.
    pub fn new(variable: impl Fn(&str) -> Option<OsString>, home: Option<&Path>) -> Self {
        let folder = |name| variable(name).filter(|it| !it.is_empty()).map(PathBuf::from);
        let first = folder("REGISTRY_AUTH_FILE")
            .or_else(|| Some(folder("XDG_RUNTIME_DIR")?.join("containers/auth.json")));
        let config = folder("XDG_CONFIG_HOME").or_else(|| Some(home?.join(".config")));
        let docker = folder("DOCKER_CONFIG").or_else(|| Some(home?.join(".docker")));
        let files = [
            first,
            config.map(|folder| folder.join("containers/auth.json")),
            docker.map(|folder| folder.join("config.json")),
        ];
        Self { files: files.into_iter().flatten().collect(), path: variable("PATH") }
    }
}

#[async_trait]
impl Logins for LoginFiles {
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Login>, LoginError> {
        for path in &self.files {
            let wrong = |why: String| LoginError::File { path: path.display().to_string(), why };
            let size = match tokio::fs::metadata(path).await {
                Ok(found) => found.len(),
                Err(why) if why.kind() == std::io::ErrorKind::NotFound => continue,
                Err(why) => return Err(wrong(why.to_string())),
            };
            if size > LARGEST {
                return Err(wrong(format!("the file exceeds {LARGEST} bytes")));
            }
            let text = tokio::fs::read(path).await.map_err(|why| wrong(why.to_string()))?;
            let text = zeroize::Zeroizing::new(text);
            let found = match file::find(&text, host, repository).map_err(wrong)? {
                Answer::Nothing => None,
                Answer::Login(login) => Some(login),
                Answer::Ask(Reconciler { program, server }) => {
                    helper::get(&program, &server, self.path.as_deref()).await?
                }
            };
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }
}
