//! Errors in an approvers file.

use std::fmt;

/// The maximum size of a line's principals, which keeps matching cheap.
pub(super) const MOST_BYTES_OF_NAMES: usize = 1024;

/// An error and its line number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineError {
    /// The line number, starting at 1.
    pub line: usize,
    /// The error in that line.
    pub what: LineFault,
}

impl fmt::Display for LineError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "line {}: {}", self.line, self.what)
    }
}

/// An error in a line.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LineFault {
    /// The line contains a control character, which could manipulate a terminal.
    #[error("it contains a control character")]
    ControlCharacter,
    /// A quoted string is not closed.
    #[error("unterminated quote")]
    OpenQuote,
    /// The line has no principal.
    #[error(
        "no principal; start the line with the names of the key's owner, such as ann@example.com"
    )]
    NoPrincipal,
    /// There are too many names.
    #[error("its names exceed {MOST_BYTES_OF_NAMES} bytes")]
    LongPrincipals,
    /// Nothing follows the names or the options.
    #[error(
        "no key; follow the names with a public key as in a .pub file, such as ssh-ed25519 AAAA..."
    )]
    NoKey,
    /// The key data is corrupt or does not match the key type.
    #[error("invalid key: {why}")]
    DamagedKey {
        /// The SSH library's error message.
        why: String,
    },
    /// Signatures of this key type cannot be verified.
    #[error(
        "keys of the type {kind} are not supported; use ssh-ed25519, ecdsa-sha2-nistp256, \
         ecdsa-sha2-nistp384, ssh-rsa, or a hardware key"
    )]
    KeyType {
        /// The unsupported key type.
        kind: String,
    },
    /// The RSA key is too short to be secure, or too long to verify quickly.
    #[error("its RSA key has {bits} bits; 2048 to 8192 are supported")]
    RsaSize {
        /// The key size.
        bits: u32,
    },
    /// The line has `cert-authority`, which would let unlisted keys approve.
    #[error(
        "certificate authorities (cert-authority) are not supported; name the key of each approver"
    )]
    Authority,
    /// A stray comma.
    #[error("stray comma in the options")]
    NoOption,
    /// No such option is known. Most often it is a name that follows a comma and a space.
    #[error(
        "unknown option {name:?}; the options are namespaces, valid-after and valid-before, \
         and names must not be separated by spaces"
    )]
    UnknownOption {
        /// The unknown option's name.
        name: String,
    },
    /// The option was given before.
    #[error("the option {name} is given twice")]
    RepeatedOption {
        /// The option's name.
        name: &'static str,
    },
    /// The option has no value in quotes.
    #[error("the option {name} needs a value in quotes: {name}=\"...\"")]
    NoValue {
        /// The option's name.
        name: &'static str,
    },
    /// The value is not a valid time.
    #[error("invalid time {value:?}; use YYYYMMDD, YYYYMMDDHHMM or YYYYMMDDHHMMSS, with Z for UTC")]
    Time {
        /// The invalid value.
        value: String,
    },
    /// The key is never valid.
    #[error("valid-before is not later than valid-after, so the key is never valid")]
    NeverValid,
}
