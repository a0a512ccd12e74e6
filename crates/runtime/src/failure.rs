//! [`Failure`], an error with a kind and an optional hint.

use std::error::Error;
use std::fmt::{self, Display};
use std::io;
use std::path::Path;

use rustix::io::Errno;
use vaultyard_api::Refusal;
use vaultyard_model::chain;

/// A failed operation.
pub struct Failure {
    kind: Kind,
    message: String,
    hint: Option<String>,
    is_caused_by_change: Option<bool>,
}

/// The kind of a failure, as reported by the control socket and the exit code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// The operation failed.
    Failed = 1,
    /// The usage or input is invalid. Nothing was changed.
    BadInput = 2,
    /// The operation timed out.
    NotInTime = 4,
    /// The operation was refused or not confirmed.
    Refused = 5,
    /// Interrupted by the user.
    Interrupted = 130,
}

impl Failure {
    /// Creates a failure from an error and its chain of sources.
    pub fn new<Which>(kind: Kind, error: impl Error + Descriptive<Which> + 'static) -> Self {
        Self::text(kind, chain(&error))
    }

    /// Creates a failure from a message.
    pub fn text(kind: Kind, message: impl Display) -> Self {
        Self { kind, message: message.to_string(), hint: None, is_caused_by_change: None }
    }

    /// Adds a hint.
    pub fn hint(mut self, hint: impl Display) -> Self {
        self.hint = Some(hint.to_string());
        self
    }

    /// States whether the requested change itself is at fault, rather than its circumstances.
    pub fn caused_by_change(self, is_caused: bool) -> Self {
        Self { is_caused_by_change: Some(is_caused), ..self }
    }

    /// Returns whether the requested change is at fault. By default that is true for invalid input, unless it is a file
    /// that cannot be read. Such a failure may come from another process, so only its text shows the OS error.
    pub fn is_caused_by_change(&self) -> bool {
        self.is_caused_by_change
            .unwrap_or(self.kind == Kind::BadInput && !self.message.contains("(os error "))
    }

    /// Withdraws the hint that nothing was changed, for a step that follows other changes.
    pub fn after_changes(self) -> Self {
        let withdraw = |hint: String| {
            Vec::from_iter(hint.split("; ").filter(|it| *it != "nothing was changed")).join("; ")
        };
        Self { hint: self.hint.map(withdraw).filter(|it| !it.is_empty()), ..self }
    }

    /// Returns the error message.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the hint, if there is one.
    pub fn what_to_do(&self) -> Option<String> {
        self.hint.clone()
    }

    /// Returns the message and the hint on one line.
    pub fn in_full(&self) -> String {
        match self.what_to_do() {
            Some(hint) => format!("{}; {hint}", self.message()),
            None => self.message().to_owned(),
        }
    }

    /// Returns the kind.
    pub fn kind(&self) -> Kind {
        self.kind
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.message)
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// The message already includes the sources.
impl Error for Failure {}

impl From<&Failure> for Refusal {
    fn from(failure: &Failure) -> Self {
        let (message, hint) = (failure.message().to_owned(), failure.what_to_do());
        Self { code: failure.kind() as u8, message, hint }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        let kinds = [Kind::BadInput, Kind::NotInTime, Kind::Refused, Kind::Interrupted];
        let kind = kinds.into_iter().find(|kind| *kind as u8 == refusal.code);
        Self { hint: refusal.hint, ..Self::text(kind.unwrap_or(Kind::Failed), refusal.message) }
    }
}

/// An error whose message names its subject. OS errors do not ("No such file or directory"), so `.map_err(failed)`
/// does not compile for them ("type annotations needed"). Use [`cannot`] instead.
pub trait Descriptive<Which> {}

impl<E: Error> Descriptive<()> for E {}

/// Gives OS errors and those with [`Advice`] a second [`Descriptive`] impl, which makes type inference fail for them.
pub enum Bare {}

impl Descriptive<Bare> for io::Error {}
impl Descriptive<Bare> for Errno {}
impl<E: Advice> Descriptive<Bare> for E {}

/// An error that has its own hints. [`failed`] and the like would lose them, so they do not compile for it.
pub trait Advice: Error + Sized + 'static {
    /// Returns what the user can do.
    fn advice(&self) -> Option<String>;

    /// Converts the error, with its hint.
    fn into_failure(self, kind: Kind) -> Failure {
        Failure { hint: self.advice(), ..Failure::text(kind, chain(&self)) }
    }

    /// Converts the error to [`Kind::Failed`].
    fn failed(self) -> Failure {
        self.into_failure(Kind::Failed)
    }

    /// Converts the error to [`Kind::BadInput`].
    fn bad_input(self) -> Failure {
        self.into_failure(Kind::BadInput)
    }

    /// Converts the error to [`Kind::Refused`].
    fn refused(self) -> Failure {
        self.into_failure(Kind::Refused)
    }
}

/// Wraps an error as [`Kind::Failed`]: `.map_err(failed)`.
pub fn failed<E: Error + Descriptive<Which> + 'static, Which>(error: E) -> Failure {
    Failure::new::<Which>(Kind::Failed, error)
}

/// Wraps an error as [`Kind::BadInput`].
pub fn bad_input<E: Error + Descriptive<Which> + 'static, Which>(error: E) -> Failure {
    Failure::new::<Which>(Kind::BadInput, error)
}

/// Wraps an error as [`Kind::Refused`].
pub fn refused<E: Error + Descriptive<Which> + 'static, Which>(error: E) -> Failure {
    Failure::new::<Which>(Kind::Refused, error)
}

/// Wraps an OS error with the action and its object: `.map_err(cannot("read", &file))`.
pub fn cannot<E: Error>(act: &str, file: impl AsRef<Path>) -> impl FnOnce(E) -> Failure {
    move |error| {
        let what = format!("cannot {act} {}: {error}", file.as_ref().display());
        Failure::text(Kind::Failed, what)
    }
}
