//! Messages about key shares, shared by all targets.

/// The confirmation text for a rekey.
pub(crate) const NEW_SHARES: &str = "\
This creates and stores new key shares. Previously exported shares no longer work.";

/// Formats the result of a rekey.
pub(crate) fn new_shares(shares: u8, threshold: u8, recovery: bool) -> String {
    format!("{shares} new shares are stored, of which {threshold} {}.", good_for(recovery))
}

/// Formats the result of a rewrap. `by` is the new encryption.
pub(crate) fn rewrapped(by: &str) -> String {
    format!("The shares are stored again, encrypted by {by}.")
}

/// Describes what a threshold of shares can do.
pub(crate) fn good_for(recovery: bool) -> &'static str {
    if recovery { "generate a root token" } else { "unseal a server" }
}
