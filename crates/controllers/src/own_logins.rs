//! Supports `kubernetes` auth methods that users configure with only the API server's address, as the guides recommend.
//! The server then reviews tokens with the token that it finds in its pod.
//!
//! The pod's own token has the unsealer's permissions, so the server gets the token of an account that may only review
//! tokens.

use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_durable::{PRIVATE, replace};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_pod::TOKEN_FOLDER;
use vaultyard_target_kubernetes::{Api, ApiError};

use super::reviewer::{LIFETIME, Span};

/// How often the token's age is checked.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The files that are copied along with the token.
const BESIDE: [&str; 2] = ["ca.crt", "namespace"];

/// The reconciler that refreshes the token files.
pub(super) struct OwnLogins {
    pub(crate) api: Api,
    pub(crate) names: Names,
    /// The directory in which the server reads them.
    pub(crate) folder: PathBuf,
    pub(crate) given: Option<Span>,
}

/// Why the token files cannot be refreshed.
#[derive(Debug, thiserror::Error)]
enum GiveError {
    #[error("{0}")]
    Token(#[from] ApiError),
    #[error("cannot access {}: {source}", path.display())]
    File { path: PathBuf, source: std::io::Error },
}

#[async_trait]
impl Reconciler for OwnLogins {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let waiting = match self.given {
            Some(given) if given.is_young(now) => None,
            _ => self.renew(now).await.err().map(|error| Waiting {
                reason: format!("user-configured Kubernetes auth methods: {error}"),
                stuck: false,
            }),
        };
        ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL }
    }
}

impl OwnLogins {
    async fn renew(&mut self, now: Timestamp) -> Result<(), GiveError> {
        let (operations, account) = (self.names.operations(), self.names.token_reviewer());
        let token = self.api.request_token(operations, &account, None, LIFETIME).await?;
        for name in BESIDE {
            let path = Path::new(TOKEN_FOLDER).join(name);
            let text = std::fs::read(&path).map_err(|source| GiveError::File { path, source })?;
            self.put(name, &text)?;
        }
        self.put("token", token.token.expose())?;
        self.given = Some(Span { since: now, until: token.until });
        Ok(())
    }

    fn put(&self, name: &str, text: &[u8]) -> Result<(), GiveError> {
        let path = self.folder.join(name);
        replace(&path, text, PRIVATE).map_err(|source| GiveError::File { path, source })
    }
}
