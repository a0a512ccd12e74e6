//! Registry credentials, from the files that Docker and Podman use
//! (<https://github.com/containers/image/blob/main/docs/containers-auth.json.5.md>) or from other sources.

mod file;
mod helper;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::Secret;

/// The maximum size of a credentials file, in bytes.
const LARGEST: u64 = 4 << 20;
/// The variable that holds the content of a `config.json`, as in Docker and GitLab CI.
const INLINE: &str = "DOCKER_AUTH_CONFIG";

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
    /// A bearer token that is sent to the registry unchanged.
    Token(Secret),
}

/// Credentials and their origin.
pub struct Credentials {
    /// The credentials.
    pub login: Login,
    /// The entry, helper or identity that provided them, for error messages.
    pub origin: String,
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
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Credentials>, LoginError>;

    /// Returns the places that are searched, for error messages.
    fn places(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Uses the first source that has credentials.
#[async_trait]
impl Logins for Vec<Arc<dyn Logins>> {
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Credentials>, LoginError> {
        for logins in self {
            if let Some(login) = logins.login(host, repository).await? {
                return Ok(Some(login));
            }
        }
        Ok(None)
    }

    fn places(&self) -> Vec<String> {
        self.iter().flat_map(|logins| logins.places()).collect()
    }
}

/// The credentials files of Docker and Podman. They are read on each use, because passwords may be short-lived.
#[derive(Clone, Default)]
pub struct LoginFiles {
    /// The files, in order of precedence.
    files: Vec<LoginFile>,
    /// The search path for credential helpers, or `None` for this process's `PATH`.
    path: Option<OsString>,
}

#[derive(Clone)]
enum LoginFile {
    /// A file in which a key with a path applies only to that path, as in Podman and Kubernetes.
    Scoped(PathBuf),
    /// Docker's own file.
    Docker(PathBuf),
    /// The value of [`INLINE`].
    Inline(Arc<Secret>),
}

impl LoginFile {
    fn name(&self) -> String {
        match self {
            Self::Scoped(path) | Self::Docker(path) => path.display().to_string(),
            Self::Inline(_) => INLINE.to_owned(),
        }
    }

    /// Returns the content, which is empty if the file does not exist.
    async fn read(&self) -> std::io::Result<Arc<Secret>> {
        let path = match self {
            Self::Scoped(path) | Self::Docker(path) => path,
            Self::Inline(text) => return Ok(text.clone()),
        };
        let text = match tokio::fs::metadata(path).await {
            Ok(found) if found.len() > LARGEST => {
                return Err(std::io::Error::other(format!("the file exceeds {LARGEST} bytes")));
            }
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            _ => tokio::fs::read(path).await?,
        };
        Ok(Arc::new(Secret::new(text)))
    }
}

impl LoginFiles {
    /// Uses only these files.
    pub fn named(files: Vec<PathBuf>) -> Self {
        Self { files: files.into_iter().map(LoginFile::Scoped).collect(), path: None }
    }

    /// Uses the standard files, located through environment variables.
    pub fn new(variable: impl Fn(&str) -> Option<OsString>, home: Option<&Path>) -> Self {
        let folder = |name| variable(name).filter(|it| !it.is_empty()).map(PathBuf::from);
        let first = folder("REGISTRY_AUTH_FILE")
            .or_else(|| Some(folder("XDG_RUNTIME_DIR")?.join("containers/auth.json")));
        let config = folder("XDG_CONFIG_HOME").or_else(|| Some(home?.join(".config")));
        let docker = folder("DOCKER_CONFIG").or_else(|| Some(home?.join(".docker")));
        let inline = variable(INLINE).map(|text| Secret::new(text.into_encoded_bytes()));
        let files = [
            first.map(LoginFile::Scoped),
            config.map(|folder| LoginFile::Scoped(folder.join("containers/auth.json"))),
            inline.map(|text| LoginFile::Inline(Arc::new(text))),
            docker.map(|folder| LoginFile::Docker(folder.join("config.json"))),
        ];
        Self { files: files.into_iter().flatten().collect(), path: variable("PATH") }
    }

    /// Looks up a repository in one file. Its helper takes precedence over its entry, which may be outdated.
    async fn look_up(
        &self,
        file: &LoginFile,
        host: &str,
        repository: &str,
    ) -> Result<Option<Credentials>, LoginError> {
        let wrong = |why: String| LoginError::File { path: file.name(), why };
        let text = file.read().await.map_err(|why| wrong(why.to_string()))?;
        let is_scoped = matches!(file, LoginFile::Scoped(_));
        let found = file::find(text.expose(), host, repository, is_scoped).map_err(wrong)?;
        let from_helper = match found.helper {
            Some(file::Helper { program, server, field }) => {
                let login = helper::get(&program, &server, self.path.as_deref()).await;
                let origin = format!("{program} ({field} in {})", file.name());
                login.map(|login| login.map(|login| Credentials { login, origin }))
            }
            None => Ok(None),
        };
        match (from_helper, found.entry) {
            (Ok(None) | Err(_), Some((key, login))) => {
                let origin = format!("the entry {key:?} of auths in {}", file.name());
                Ok(Some(Credentials { login: login.map_err(wrong)?, origin }))
            }
            (from_helper, _) => from_helper,
        }
    }
}

/// Uses the first file that has credentials. An error is reported only if no file has any.
#[async_trait]
impl Logins for LoginFiles {
    async fn login(&self, host: &str, repository: &str) -> Result<Option<Credentials>, LoginError> {
        let mut result = Ok(None);
        for file in &self.files {
            match self.look_up(file, host, repository).await {
                Ok(None) => {}
                Ok(found) => return Ok(found),
                Err(error) => result = result.and(Err(error)),
            }
        }
        result
    }

    fn places(&self) -> Vec<String> {
        self.files.iter().map(LoginFile::name).collect()
    }
}
