//! A write-once Secret with a single value, used for the key-encryption key.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyStorageError, KeyText};
use zeroize::Zeroizing;

use crate::client::Api;
use crate::error::ApiError;
use crate::reference::Reference;
use crate::secret::{Data, New, new_manager, take_data};
use crate::secret_store::key_storage;

/// The key of the text.
const TEXT: &str = "text";

/// An immutable Secret that holds one text.
pub struct SecretText {
    api: Api,
    object: Reference,
    labels: BTreeMap<String, String>,
    random: Arc<dyn Random>,
}

/// Why the text is unavailable.
#[derive(Debug, thiserror::Error)]
pub enum TextError {
    /// The Secret exists but lacks the text.
    #[error(
        "{object} has no entry {TEXT}; restore it from a backup. Vaultyard never generates a replacement"
    )]
    Damaged {
        /// The Secret's namespace and name.
        object: String,
    },
    /// The Secret was missing right after it was created.
    #[error("{object} was deleted immediately after it was created; find out what deleted it")]
    Vanished {
        /// The Secret's namespace and name.
        object: String,
    },
    /// The text could not be generated.
    #[error("cannot generate random bytes: {0}")]
    Random(String),
    /// Any other API error.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl From<TextError> for KeyStorageError {
    fn from(error: TextError) -> Self {
        match error {
            TextError::Api(error) => key_storage(error),
            TextError::Random(why) => Self::Retryable(why),
            TextError::Damaged { .. } | TextError::Vanished { .. } => {
                Self::Fatal(error.to_string())
            }
        }
    }
}

#[async_trait]
impl KeyText for SecretText {
    fn location(&self) -> String {
        self.object.to_string()
    }

    async fn read(&self) -> Result<Option<Secret>, KeyStorageError> {
        Ok(self.text().await?.map(Secret::from))
    }
}

impl SecretText {
    /// Creates a handle to the Secret `object`, which gets these labels if it is created.
    pub fn new(
        api: Api,
        object: Reference,
        labels: BTreeMap<String, String>,
        random: Arc<dyn Random>,
    ) -> Self {
        Self { api, object, labels, random }
    }

    /// Reads the text, or returns `None` if the Secret does not exist.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read or lacks the text entry.
    pub async fn text(&self) -> Result<Option<Zeroizing<Vec<u8>>>, TextError> {
        let Some(mut secret) = self.api.get(&self.object).await? else { return Ok(None) };
        match take_data(&mut secret).remove(TEXT) {
            Some(text) => Ok(Some(text)),
            None => Err(TextError::Damaged { object: self.location() }),
        }
    }

    /// Reads the text, creating it if it does not exist. If another process wins the race, returns its text. The caller
    /// must ensure that a new text does not replace a lost one.
    ///
    /// # Errors
    /// Fails if the text cannot be generated, or the Secret cannot be read or created or lacks the text entry.
    pub async fn open_or_create(
        &self,
        text: impl FnOnce() -> Result<Zeroizing<String>, String>,
    ) -> Result<Zeroizing<Vec<u8>>, TextError> {
        if let Some(text) = self.text().await? {
            return Ok(text);
        }
        let text = Zeroizing::new(text().map_err(TextError::Random)?.as_bytes().to_vec());
        let data = Data::from([(TEXT.to_owned(), text)]);
        let new = New { labels: &self.labels, kind: "Opaque", immutable: true, data: &data };
        let manager = new_manager(&*self.random).map_err(TextError::Random)?;
        self.api.create_secret(&self.object, &new, &manager).await?;
        // Return the stored value, which may be another process's.
        let kept = self.text().await?;
        kept.ok_or_else(|| TextError::Vanished { object: self.location() })
    }
}
