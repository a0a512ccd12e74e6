//! Replaces the CA in three steps, each of which can be repeated:
//!
//! 1. A new CA is created and tried. Both are trusted, and the old one signs.
//! 2. The new one signs. Both are still trusted.
//! 3. The old one is deleted, with its keys.
//!
//! Until step 3, two more steps undo the first two.

use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Random;
use zeroize::Zeroizing;

use super::ca::first_of;
use super::given::Given;
use super::slots::{self, BACK, FORMER, FORWARD, NEXT};
use super::{AuthorityError, CLIENTS, ROOT, open_all, secret, verify};
use crate::inspect::Certificate;
use crate::store::{PemStore, certificate_name, key_name};
use crate::wanted::Wanted;

/// The phase of a CA rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rotation {
    /// No rotation is in progress.
    None,
    /// The new CA is trusted but does not sign yet.
    Begun,
    /// The new CA signs, and the old one is still trusted.
    Signing,
}

/// A step of a rotation, or of its abort.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Creates and trusts the new CA, moving to [`Rotation::Begun`].
    Begin,
    /// Switches signing to the new CA, moving to [`Rotation::Signing`].
    Sign,
    /// Deletes the old CA, moving to [`Rotation::None`].
    Withdraw,
    /// Switches signing back to the old CA, from [`Rotation::Signing`] to [`Rotation::Begun`].
    Revert,
    /// Deletes the new CA, from [`Rotation::Begun`] to [`Rotation::None`].
    Discard,
}

impl Step {
    /// All steps.
    pub const ALL: [Self; 5] =
        [Self::Begin, Self::Sign, Self::Withdraw, Self::Revert, Self::Discard];

    /// Returns the step's name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Begin => "begin",
            Self::Sign => "sign",
            Self::Withdraw => "withdraw",
            Self::Revert => "revert",
            Self::Discard => "discard",
        }
    }
}

/// A request for a rotation step. It identifies the outgoing CA, so that a duplicate or late request cannot replace a
/// different one. Its text form is `begin 4f0c...`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asked {
    /// The step to perform.
    pub step: Step,
    /// The fingerprint of the outgoing root.
    pub old: String,
}

impl std::fmt::Display for Asked {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.step.as_str(), self.old)
    }
}

impl std::str::FromStr for Asked {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let asked = text.split_once(' ').and_then(|(step, old)| {
            let step = Step::ALL.into_iter().find(|it| it.as_str() == step)?;
            Some(Self { step, old: old.to_owned() })
        });
        asked.ok_or_else(|| format!("{text:?} is not a valid rotation step"))
    }
}

/// Returns the rotation phase and the fingerprint of the root that is being replaced, or would be.
///
/// # Errors
/// Returns [`AuthorityError`] if the store cannot be read.
pub fn state(store: &dyn PemStore) -> Result<(Rotation, Option<String>), AuthorityError> {
    let print = |name: &str| -> Result<Option<String>, AuthorityError> {
        let pem = store.read(&certificate_name(name))?;
        let read = pem.map(|pem| Certificate::from_pem(&pem)).transpose();
        let read = read.map_err(|error| {
            let (file, what) = (store.location(&certificate_name(name)), error.to_string());
            AuthorityError::Damaged { file, what }
        })?;
        Ok(read.map(|certificate| certificate.fingerprint))
    };
    if let Some(former) = print(&format!("{FORMER}{ROOT}"))? {
        return Ok((Rotation::Signing, Some(former)));
    }
    // The client CA is created last, so the next CA is incomplete without it.
    let begun = store.read(&certificate_name(&format!("{NEXT}{CLIENTS}")))?.is_some();
    Ok((if begun { Rotation::Begun } else { Rotation::None }, print(ROOT)?))
}

/// Performs the step, unless it is already done. The next CA is created below `given`, if any, and must be able to
/// issue every `needed` certificate. Reopen the store afterwards.
///
/// # Errors
/// Fails if the store cannot be updated or the step is not possible. The call is safe to retry.
pub fn advance(
    store: &mut dyn PemStore,
    asked: &Asked,
    given: Option<&Given>,
    (cluster, needed): (&ClusterName, &[Wanted]),
    random: &dyn Random,
    now: Timestamp,
) -> Result<(), AuthorityError> {
    slots::complete_move(store)?;
    let (rotation, old) = state(store)?;
    if old.as_ref() != Some(&asked.old) {
        return Ok(());
    }
    // Roots with the same name are hard to distinguish, even for software.
    let which = format!(" {}", now.strftime("%Y-%m-%d"));
    match (asked.step, rotation) {
        (Step::Begin, Rotation::None) => {
            // An interrupted call may have left parts of another CA.
            slots::remove(store, NEXT, CLIENTS)?;
            if let Some(given) = given {
                if given.fingerprint == asked.old {
                    return Err(AuthorityError::InUse);
                }
                given.try_out(cluster, needed, random, now)?;
                given.place(store, &format!("{NEXT}{ROOT}"))?;
            }
            open_all(store, cluster, (NEXT, &which), random, now).map(drop)
        }
        (Step::Sign, Rotation::Begun) => {
            // The cluster's names, or the date, may have changed since the first step.
            let next = open_all(store, cluster, (NEXT, &which), random, now)?;
            verify::try_out(&next, &[], needed, random, now)?;
            if secret::read(store)?.is_none() {
                secret::keep_apart(store, &key_name(ROOT))?;
            }
            FORWARD.run(store)
        }
        (Step::Withdraw, Rotation::Signing) => slots::remove(store, FORMER, ROOT),
        (Step::Revert, Rotation::Signing) if BACK.is_possible(store)? => BACK.run(store),
        (Step::Revert, Rotation::Signing) => Err(AuthorityError::Irreversible),
        (Step::Discard, Rotation::Begun) => slots::remove(store, NEXT, CLIENTS),
        _ => Ok(()),
    }
}

/// Returns all CAs that are trusted as `name`, as PEM: `own`, then the next or the former one.
pub(super) fn believed(
    store: &dyn PemStore,
    name: &str,
    own: &str,
) -> Result<String, AuthorityError> {
    let other = match state(store)?.0 {
        Rotation::None => return Ok(own.to_owned()),
        Rotation::Begun => NEXT,
        Rotation::Signing => FORMER,
    };
    let pem = store.read(&certificate_name(&format!("{other}{name}")))?;
    let pem = pem.unwrap_or_else(|| Zeroizing::new(Vec::new()));
    Ok(format!("{own}{}", first_of(&String::from_utf8_lossy(&pem))))
}
