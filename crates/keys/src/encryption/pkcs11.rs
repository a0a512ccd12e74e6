//! Key encryption with an AES key in a hardware security module (PKCS#11).

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use aws_lc_rs::digest::{SHA256, digest};
use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::aead::GcmParams;
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::{Session, UserType};
use cryptoki::slot::Slot;
use cryptoki::types::AuthPin;
use tokio::task::spawn_blocking;
use vaultyard_model::Secret;
use vaultyard_model::cluster::Label;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};

use super::file::read_private;
use crate::text::hex;

/// The recommended AES-GCM nonce length in bytes, and tag length in bits.
const NONCE: usize = 12;
const TAG_BITS: u64 = 128;
/// The placeholder that a module overwrites with its own nonce.
const UNSAID: [u8; NONCE] = [0; NONCE];

/// The location of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleKey {
    /// The PKCS#11 library.
    pub module: PathBuf,
    /// The label of the token.
    pub token: Label,
    /// The label of the key.
    pub key: Label,
    /// The file with the PIN of the token's user. It is read for each use.
    pub pin_file: PathBuf,
}

/// Encrypts data keys in a module.
pub struct Pkcs11Encryption {
    module: Arc<Module>,
    random: Arc<dyn Random>,
}

struct Module {
    place: ModuleKey,
    library: Pkcs11,
    /// Serialises calls, because a PKCS#11 login is process-wide. Holds a digest of the PIN that the module rejected,
    /// which is not retried: three wrong PINs in a row lock a token.
    refused_pin: Mutex<Option<Vec<u8>>>,
}

/// Why the module cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ModuleError {
    /// The library cannot be loaded.
    #[error(
        "cannot load the module {}: {why}; it must be a PKCS#11 library for this platform, and a \
         statically linked binary, such as the one in Vaultyard's image, cannot load libraries", path.display()
    )]
    Load {
        /// The path of the PKCS#11 library.
        path: PathBuf,
        /// The underlying error.
        why: Error,
    },
    /// The library cannot be initialised.
    #[error("cannot initialise the module {}: {why}", path.display())]
    Initialise {
        /// The path of the PKCS#11 library.
        path: PathBuf,
        /// The underlying error.
        why: Error,
    },
}

impl Pkcs11Encryption {
    /// Loads the module's library. The token and the key are looked up on each use.
    ///
    /// # Errors
    /// [`ModuleError`] if the library cannot be loaded or initialised.
    pub fn new(place: ModuleKey, random: Arc<dyn Random>) -> Result<Self, ModuleError> {
        let path = || place.module.clone();
        let library =
            Pkcs11::new(&place.module).map_err(|why| ModuleError::Load { path: path(), why })?;
        match library.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK)) {
            Ok(()) | Err(Error::Pkcs11(RvError::CryptokiAlreadyInitialized, _)) => {}
            Err(why) => return Err(ModuleError::Initialise { path: path(), why }),
        }
        let module = Module { place, library, refused_pin: Mutex::default() };
        Ok(Self { module: Arc::new(module), random })
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Module) -> Result<T, KeyStorageError> + Send + 'static,
    ) -> Result<T, KeyStorageError> {
        let module = self.module.clone();
        let done = spawn_blocking(move || work(&module)).await;
        done.unwrap_or_else(|error| Err(KeyStorageError::Retryable(error.to_string())))
    }
}

impl Module {
    /// Runs `work` in a user session, passing the handle and ID of every key with the configured label.
    fn with_keys<T>(
        &self,
        work: impl FnOnce(&Session, Vec<(ObjectHandle, String)>) -> Result<T, KeyStorageError>,
    ) -> Result<T, KeyStorageError> {
        let mut refused_pin = self.refused_pin.lock().unwrap_or_else(PoisonError::into_inner);
        let slot = self.slot()?;
        // Nothing is written, but AWS CloudHSM supports only read-write sessions.
        let session = self.library.open_rw_session(slot);
        let session = session.map_err(|why| self.failed("open a session", &why))?;
        self.log_in(&session, &mut refused_pin)?;
        let keys = self.keys(&session)?;
        work(&session, keys)
    }

    fn slot(&self) -> Result<Slot, KeyStorageError> {
        let wanted = self.place.token.as_str();
        let act = "look up its token";
        let slots = self.library.get_slots_with_token().map_err(|why| self.failed(act, &why))?;
        let mut found = Vec::new();
        for slot in slots {
            let info = self.library.get_token_info(slot).map_err(|why| self.failed(act, &why))?;
            if info.label().trim_end() == wanted {
                found.push(slot);
            }
        }
        match found.as_slice() {
            [slot] => Ok(*slot),
            [] => Err(KeyStorageError::Retryable(format!(
                "{} has no token with the label {wanted:?}; check that the module is connected and that \
                 spec.keys.encryption.pkcs11.tokenLabel is correct",
                self.place.module.display()
            ))),
            several => Err(KeyStorageError::Fatal(format!(
                "{} has {} tokens with the label {wanted:?}; give each its own label",
                self.place.module.display(),
                several.len()
            ))),
        }
    }

    fn log_in(
        &self,
        session: &Session,
        refused: &mut Option<Vec<u8>>,
    ) -> Result<(), KeyStorageError> {
        let file = self.place.pin_file.display();
        let bytes = read_private(&self.place.pin_file).map_err(|error| {
            let text = format!("spec.keys.encryption.pkcs11.pinFile: {error}");
            if error.passes() {
                KeyStorageError::Retryable(text)
            } else {
                KeyStorageError::Fatal(text)
            }
        })?;
        let no_text = |_| KeyStorageError::Fatal(format!("{file} does not contain a PIN"));
        let pin = std::str::from_utf8(bytes.trim_ascii()).map_err(no_text)?;
        let fingerprint = digest(&SHA256, pin.as_bytes()).as_ref().to_vec();
        let wrong = || {
            KeyStorageError::Fatal(format!(
                "the token {} refuses the PIN in {file}; write the correct PIN to that file. A rejected \
                 PIN is not retried, to avoid locking the token",
                self.place.token
            ))
        };
        if refused.as_ref() == Some(&fingerprint) {
            return Err(wrong());
        }
        match session.login(UserType::User, Some(&AuthPin::from(pin))) {
            Ok(()) | Err(Error::Pkcs11(RvError::UserAlreadyLoggedIn, _)) => {
                *refused = None;
                Ok(())
            }
            Err(Error::Pkcs11(
                RvError::PinIncorrect | RvError::PinInvalid | RvError::PinLenRange,
                _,
            )) => {
                *refused = Some(fingerprint);
                Err(wrong())
            }
            Err(why) => Err(self.failed("log in", &why)),
        }
    }

    fn keys(&self, session: &Session) -> Result<Vec<(ObjectHandle, String)>, KeyStorageError> {
        let act = "look up the key";
        let wanted = [
            Attribute::Class(ObjectClass::SECRET_KEY),
            Attribute::KeyType(KeyType::AES),
            Attribute::Label(self.place.key.as_str().as_bytes().to_vec()),
        ];
        let found = session.find_objects(&wanted).map_err(|why| self.failed(act, &why))?;
        let mut keys = Vec::new();
        for key in found {
            let attributes = session.get_attributes(key, &[AttributeType::Id]);
            let attributes = attributes.map_err(|why| self.failed(act, &why))?;
            let id = attributes.into_iter().find_map(|attribute| match attribute {
                Attribute::Id(id) => Some(hex(&id)),
                _ => None,
            });
            let ModuleKey { token, key: label, .. } = &self.place;
            keys.push((key, format!("pkcs11/{token}/{label}/{}", id.unwrap_or_default())));
        }
        Ok(keys)
    }

    fn failed(&self, act: &str, why: &Error) -> KeyStorageError {
        let text = format!("the module {} cannot {act}: {why}", self.place.module.display());
        if passes(why) { KeyStorageError::Retryable(text) } else { KeyStorageError::Fatal(text) }
    }

    /// Returns the error for an unknown nonce. The ciphertext is discarded, because nonce reuse would expose data keys.
    fn without_nonce(&self) -> KeyStorageError {
        KeyStorageError::Fatal(format!(
            "cannot encrypt safely: the module {} neither accepts a nonce nor returns its own; use another module",
            self.place.module.display()
        ))
    }

    fn encrypt(
        &self,
        mut nonce: [u8; NONCE],
        key: &Secret,
        context: &[u8],
    ) -> Result<WrappedKey, KeyStorageError> {
        self.with_keys(|session, keys| {
            let [(handle, key_id)] = keys.as_slice() else {
                let ModuleKey { token, key, .. } = &self.place;
                return Err(KeyStorageError::Fatal(format!(
                    "the token {token} has {} AES keys with the label {key}; exactly one is required",
                    keys.len()
                )));
            };
            // Some modules generate their own nonce and overwrite the one passed in.
            let seal = |nonce: &mut [u8; NONCE]| {
                let gcm = GcmParams::new(nonce, context, TAG_BITS.into())?;
                session.encrypt(&Mechanism::AesGcm(gcm), *handle, key.expose())
            };
            let mut sealed = seal(&mut nonce);
            if sealed.as_ref().is_err_and(|why| !passes(why)) {
                // AWS CloudHSM does so, and requires the nonce passed in to be all zeros
                // (<https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html>).
                let mut own = UNSAID;
                if let Ok(bytes) = seal(&mut own) {
                    if own == UNSAID {
                        return Err(self.without_nonce());
                    }
                    (nonce, sealed) = (own, Ok(bytes));
                }
            }
            let sealed = sealed.map_err(|why| self.failed("encrypt a data key", &why))?;
            let bytes = [nonce.as_slice(), &sealed].concat();
            Ok(WrappedKey { key_id: key_id.clone(), bytes })
        })
    }

    fn decrypt(&self, wrapped: &WrappedKey, context: &[u8]) -> Result<Secret, KeyStorageError> {
        self.with_keys(|session, keys| {
            let named = keys.iter().find(|(_, key_id)| *key_id == wrapped.key_id);
            let Some((handle, _)) = named else {
                let ModuleKey { token, key, .. } = &self.place;
                return Err(KeyStorageError::Fatal(format!(
                    "it was encrypted with {}, but the token {token} has no such key with the label \
                     {key}; restore the correct key",
                    wrapped.key_id
                )));
            };
            let changed = || KeyStorageError::Fatal("the encrypted data key was changed".to_owned());
            let (nonce, sealed) =
                wrapped.bytes.split_first_chunk::<NONCE>().ok_or_else(changed)?;
            let mut iv = *nonce;
            let failed = |why| self.failed("decrypt a data key", &why);
            let gcm = GcmParams::new(&mut iv, context, TAG_BITS.into()).map_err(failed)?;
            session.decrypt(&Mechanism::AesGcm(gcm), *handle, sealed).map(Secret::new).map_err(failed)
        })
    }
}

/// Returns whether the error may be transient.
fn passes(why: &Error) -> bool {
    matches!(
        why,
        Error::Pkcs11(
            RvError::DeviceError
                | RvError::DeviceMemory
                | RvError::DeviceRemoved
                | RvError::FunctionCanceled
                | RvError::HostMemory
                | RvError::SessionClosed
                | RvError::SessionCount
                | RvError::SessionHandleInvalid
                | RvError::TokenNotPresent
                | RvError::UserNotLoggedIn,
            _,
        )
    )
}

#[async_trait]
impl KeyEncryption for Pkcs11Encryption {
    fn describe(&self) -> KeyStorage {
        let ModuleKey { module, token, key, .. } = &self.module.place;
        let location = format!("key {key} of the token {token} ({})", module.display());
        KeyStorage { location, key_beside_data: false }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        let mut nonce = [0; NONCE];
        self.random.fill(&mut nonce).map_err(KeyStorageError::Retryable)?;
        let (key, context) = (key.duplicate(), context.to_vec());
        self.blocking(move |module| module.encrypt(nonce, &key, &context)).await
    }

    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        let (key, context) = (key.clone(), context.to_vec());
        self.blocking(move |module| module.decrypt(&key, &context)).await
    }
}
