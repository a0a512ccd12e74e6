//! The ports for time and randomness.

use jiff::Timestamp;

/// The wall clock.
pub trait Clock: Send + Sync {
    /// Returns the current time.
    fn now(&self) -> Timestamp;
}

/// A cryptographically secure source of random bytes.
pub trait Random: Send + Sync {
    /// Fills the buffer.
    ///
    /// # Errors
    /// Returns the operating system's error message if its random number generator fails.
    fn fill(&self, bytes: &mut [u8]) -> Result<(), String>;
}
