//! The annotations through which a leader reports its state on its Lease.

use serde_json::Value;

/// The Lease annotation with the holder's blocking error.
pub(super) const HINDRANCE: &str = "vaultyard.dev/hindrance";

/// The Lease annotation with the state of the holder's reconcilers, as JSON.
pub(super) const KEEPERS: &str = "vaultyard.dev/keepers";

/// Returns the state of the holder's reconcilers as of its last renewal.
pub fn keepers(lease: &Value) -> Option<&str> {
    lease["metadata"]["annotations"][KEEPERS].as_str()
}

/// Returns the holder's blocking error as of its last renewal.
pub fn hindrance(lease: &Value) -> Option<&str> {
    lease["metadata"]["annotations"][HINDRANCE].as_str()
}
