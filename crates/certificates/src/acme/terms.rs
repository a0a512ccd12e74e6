//! The terms of an order, and which changes to them require a new certificate. No I/O.

use std::collections::BTreeSet;
use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::KeyType;

/// Everything that determines the result of an order. A certificate does not reveal most of it, so it is recorded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Terms {
    /// The URL of the ACME directory.
    pub directory: String,
    pub(super) holder: Holder,
    /// The host names.
    pub names: BTreeSet<String>,
    /// The name of the key type, if the document specifies one.
    pub(super) key_type: Option<String>,
    pub(super) profile: Option<String>,
    pub(super) preferred_chain: Option<String>,
    /// The time of the last request for a renewal. It only identifies the request, so clocks need not agree.
    pub renewal: Option<Timestamp>,
}

/// The settings of an ACME account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Holder {
    pub(super) email: Option<String>,
    /// The key ID of the external account binding.
    pub(super) key_id: Option<String>,
}

impl Holder {
    /// Returns whether the account of `former` has the wrong binding. A binding is needed only to register, so
    /// removing it from the document changes nothing.
    pub(super) fn rebinds(&self, former: &Self) -> bool {
        self.key_id.is_some() && self.key_id != former.key_id
    }
}

/// The reason to replace a certificate before it is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// It is from another ACME server.
    Directory,
    /// It was ordered with another contact address or external account.
    Account,
    /// A host name was added or removed.
    Names,
    /// It has another type of key.
    KeyType,
    /// It was ordered with another profile or preferred chain.
    Options,
    /// An operator has requested a renewal.
    Requested,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Directory => "the ACME directory has changed",
            Self::Account => "the ACME account has changed",
            Self::Names => "the host names have changed",
            Self::KeyType => "the key type has changed",
            Self::Options => "the profile or the preferred chain has changed",
            Self::Requested => "a renewal was requested",
        })
    }
}

impl Terms {
    /// Returns why a certificate that was ordered on the `former` terms, and has a key of this type, must be replaced.
    pub fn change_from(&self, former: &Self, key: Option<KeyType>) -> Option<Change> {
        // An imported certificate keeps its key unless the document has specified a type.
        let is_specified = self.key_type.is_some() || former.key_type.is_some();
        let key_type = self.key_type.as_deref().unwrap_or(KeyType::default().as_str());
        let options = |terms: &Self| (terms.profile.clone(), terms.preferred_chain.clone());
        let (holder, before) = (&self.holder, &former.holder);
        let changes = [
            (self.directory != former.directory, Change::Directory),
            (holder.email != before.email || holder.rebinds(before), Change::Account),
            (self.names != former.names, Change::Names),
            (is_specified && key.map(KeyType::as_str) != Some(key_type), Change::KeyType),
            (options(self) != options(former), Change::Options),
            (self.renewal.is_some() && self.renewal != former.renewal, Change::Requested),
        ];
        changes.into_iter().find_map(|(applies, change)| applies.then_some(change))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_of_the_terms_has_its_reason() {
        let former = Terms {
            holder: Holder { email: None, key_id: Some("one".to_owned()) },
            names: ["a.test", "b.test"].map(str::to_owned).into(),
            renewal: Some(Timestamp::MAX),
            ..Terms::default()
        };
        let after = |edit: fn(&mut Terms)| {
            let mut terms = former.clone();
            edit(&mut terms);
            terms.change_from(&former, Some(KeyType::Rsa2048))
        };
        assert_eq!(after(|_| ()), None);
        assert_eq!(after(|it| it.directory.push('x')), Some(Change::Directory));
        assert_eq!(after(|it| it.holder.email = Some("a@a.test".into())), Some(Change::Account));
        assert_eq!(after(|it| it.holder.key_id = Some("two".into())), Some(Change::Account));
        assert_eq!(after(|it| it.holder.key_id = None), None);
        assert_eq!(after(|it| drop(it.names.pop_last())), Some(Change::Names));
        assert_eq!(after(|it| it.key_type = Some("rsa-4096".into())), Some(Change::KeyType));
        assert_eq!(after(|it| it.key_type = Some("rsa-2048".into())), None);
        assert_eq!(after(|it| it.profile = Some("shortlived".into())), Some(Change::Options));
        assert_eq!(after(|it| it.renewal = Some(Timestamp::MIN)), Some(Change::Requested));
        assert_eq!(after(|it| it.renewal = None), None);
    }

    #[test]
    fn removing_the_key_type_returns_to_the_default() {
        let former = Terms { key_type: Some("rsa-2048".to_owned()), ..Terms::default() };
        let change = Terms::default().change_from(&former, Some(KeyType::Rsa2048));
        assert_eq!(change, Some(Change::KeyType));
    }
}
