//! Progress reporting, independent of how it is displayed.

use std::fmt::Display;
use std::sync::Arc;

/// A progress display.
pub trait Show: Send + Sync {
    /// Reports a completed step.
    fn done(&self, what: &str);

    /// Reports the step that is in progress.
    fn waiting(&self, what: String);

    /// Prints a message that is not a step.
    fn say(&self, what: &str);
    /// Prints a message that the user must see.
    fn warn(&self, what: &str) {
        self.say(what);
    }

    /// Pauses terminal animation until [`resume`](Self::resume).
    fn end(&self);

    /// Resumes terminal animation.
    fn resume(&self);
}

/// A handle for reporting progress.
#[derive(Clone)]
pub struct Progress(Option<Arc<dyn Show>>);

impl Progress {
    /// Reports to this display.
    pub fn to(show: impl Show + 'static) -> Self {
        Self(Some(Arc::new(show)))
    }

    /// Discards all reports except warnings.
    pub fn quiet() -> Self {
        Self(None)
    }

    /// Reports a completed step.
    pub fn done(&self, what: impl Display) {
        self.with(|show| show.done(&what.to_string()));
    }

    /// Reports the step that is in progress.
    pub fn waiting(&self, what: impl Display) {
        self.with(|show| show.waiting(what.to_string()));
    }

    /// Prints a message that is not a step.
    pub fn say(&self, what: impl Display) {
        self.with(|show| show.say(&what.to_string()));
    }

    /// Prints a message that the user must see, also with `--quiet`.
    pub fn warn(&self, what: impl Display) {
        match &self.0 {
            Some(show) => show.warn(&what.to_string()),
            None => eprintln!("{what}"),
        }
    }

    /// Pauses terminal animation until [`resume`](Self::resume).
    pub fn end(&self) {
        self.with(|show| show.end());
    }

    /// Resumes terminal animation.
    pub fn resume(&self) {
        self.with(|show| show.resume());
    }

    fn with(&self, action: impl FnOnce(&dyn Show)) {
        if let Some(show) = &self.0 {
            action(&**show);
        }
    }
}
