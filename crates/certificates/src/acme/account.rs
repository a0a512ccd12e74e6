//! Registers the ACME account, and keeps it in line with the document.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use instant_acme::{Account, Error, ExternalAccountKey, NewAccount};
use vaultyard_model::Secret;
use zeroize::Zeroizing;

use super::record::StoredAccount;
use super::terms::Holder;
use super::{Acme, AcmeError, Memory, Record};

impl Acme {
    /// Returns the account at this server. Registers one if there is none with the right external account binding.
    ///
    /// A new contact address is set on the existing account (RFC 8555, section 7.3.2), because CAA and `dns-persist-01`
    /// records name its URL, and a binding key may be valid only once.
    pub(super) async fn account(
        &self,
        record: &mut Record,
        memory: &dyn Memory,
    ) -> Result<Account, AcmeError> {
        let contact = self.holder.email.as_ref().map(|email| format!("mailto:{email}"));
        let contact: Vec<&str> = contact.as_deref().into_iter().collect();
        if let Some(stored) = record.account_at(&self.directory).cloned()
            && let former = stored.holder.as_ref().unwrap_or(&self.holder)
            && !self.holder.rebinds(former)
        {
            let account = self.open(&stored).await?;
            let updated = match former.email == self.holder.email {
                true => Ok(()),
                false => account.update_contacts(&contact).await,
            };
            match updated {
                Ok(()) => {
                    let holder = Holder { email: self.holder.email.clone(), ..former.clone() };
                    record.set_account(&self.directory, stored.credentials.clone(), holder);
                    return Ok(account);
                }
                Err(error) if problem_type(&error) == Some("accountDoesNotExist") => {}
                Err(error) => return Err(self.failed(&error)),
            }
        }
        let external = self.external_account.as_ref().map(|(id, key)| external(id, key));
        let external = external.transpose()?;
        let wanted = NewAccount {
            contact: &contact,
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let created = Account::builder_with_http(Box::new(self.transport.clone()))
            .create(&wanted, self.directory.clone(), external.as_ref())
            .await;
        let (account, credentials) = created.map_err(|error| self.failed(&error))?;
        let credentials = serde_json::to_string(&credentials).map_err(AcmeError::own)?;
        record.set_account(&self.directory, credentials, self.holder.clone());
        record.keep(memory).await?;
        Ok(account)
    }

    /// Opens a stored account, which reads the directory.
    pub(super) async fn open(&self, stored: &StoredAccount) -> Result<Account, AcmeError> {
        let credentials = serde_json::from_str(&stored.credentials).map_err(AcmeError::own)?;
        let builder = Account::builder_with_http(Box::new(self.transport.clone()));
        builder.from_credentials(credentials).await.map_err(|error| self.failed(&error))
    }
}

/// Returns the type of an ACME problem document, without its namespace.
pub(super) fn problem_type(error: &Error) -> Option<&str> {
    let Error::Api(problem) = error else { return None };
    problem.r#type.as_deref()?.strip_prefix("urn:ietf:params:acme:error:")
}

/// Parses the credentials of an external account binding.
///
/// # Errors
/// Fails if the key is not base64url.
pub fn external(id: &str, key: &Secret) -> Result<ExternalAccountKey, AcmeError> {
    let text = key.expose_text().unwrap_or_default();
    let text = text.trim_start_matches('\u{feff}').trim().trim_end_matches('=');
    let bytes = URL_SAFE_NO_PAD.decode(text).ok().filter(|it| !it.is_empty()).map(Zeroizing::new);
    let bytes =
        bytes.ok_or_else(|| AcmeError::own("the external account key is not valid base64url"))?;
    Ok(ExternalAccountKey::new(id.to_owned(), &bytes))
}
