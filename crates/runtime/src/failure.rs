//! [`Failure`], an error with a kind and an optional hint. Hints for typed errors and exit codes are produced in `cli`,
//! which knows the commands.

use std::error::Error;
use std::fmt::{self, Display};
use std::io;
use std::path::Path;
use std::sync::OnceLock;

use rustix::io::Errno;
use vaultyard_api::Refusal;
use vaultyard_model::chain;

/// A function that returns the hint for an error, if there is one.
pub type Advice = fn(&(dyn Error + 'static)) -> Option<String>;

static ADVICE: OnceLock<Advice> = OnceLock::new();

/// Registers the source of hints, once at startup. Hints also appear in `status` and on the control socket.
pub fn advise_by(advice: Advice) {
    ADVICE.set(advice).ok();
}

/// A failed operation.
pub struct Failure {
    kind: Kind,
    message: String,
    cause: Option<Box<dyn Error + Send + Sync>>,
    hint: Option<String>,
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
    pub fn new(kind: Kind, error: impl Error + Send + Sync + 'static) -> Self {
        Self { kind, message: chain(&error), cause: Some(Box::new(error)), hint: None }
    }

    /// Creates a failure from a message.
    pub fn text(kind: Kind, message: impl Display) -> Self {
        Self { kind, message: message.to_string(), cause: None, hint: None }
    }

    /// Adds a hint.
    pub fn hint(mut self, hint: impl Display) -> Self {
        self.hint = Some(hint.to_string());
        self
    }

    /// Returns the error message.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the hint, if there is one.
    pub fn what_to_do(&self) -> Option<String> {
        let of_cause = || ADVICE.get()?(&**self.cause.as_ref()?);
        self.hint.clone().or_else(of_cause)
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

/// Gives OS errors a second [`Descriptive`] impl, which makes type inference fail for them.
pub(crate) enum Bare {}

impl Descriptive<Bare> for io::Error {}
impl Descriptive<Bare> for Errno {}

/// Wraps an error as [`Kind::Failed`]: `.map_err(failed)`.
pub fn failed<E: Error + Descriptive<Which> + Send + Sync + 'static, Which>(error: E) -> Failure {
    Failure::new(Kind::Failed, error)
}

/// Wraps an error as [`Kind::BadInput`].
pub fn bad_input<E: Error + Descriptive<Which> + Send + Sync + 'static, Which>(
    error: E,
) -> Failure {
    Failure::new(Kind::BadInput, error)
}

/// Wraps an error as [`Kind::Refused`].
pub fn refused<E: Error + Descriptive<Which> + Send + Sync + 'static, Which>(error: E) -> Failure {
    Failure::new(Kind::Refused, error)
}

/// Wraps an OS error with the action and its object: `.map_err(cannot("read", &file))`.
pub fn cannot<E: Error>(act: &str, file: impl AsRef<Path>) -> impl FnOnce(E) -> Failure {
    move |error| {
        let what = format!("cannot {act} {}: {error}", file.as_ref().display());
        Failure::text(Kind::Failed, what)
    }
}
