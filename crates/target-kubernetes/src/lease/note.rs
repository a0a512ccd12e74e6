//! The annotations through which a leader reports its state on its Lease.

use serde_json::Value;

/// The Lease annotation with the holder's blocking error.
pub(super) const BLOCKING_ERROR: &str = "vaultyard.dev/hindrance";

/// The Lease annotation with the state of the holder's reconcilers, as JSON.
pub(super) const RECONCILERS: &str = "vaultyard.dev/keepers";

/// Returns the state of the holder's reconcilers as of its last renewal.
pub fn reconcilers(lease: &Value) -> Option<&str> {
    lease["metadata"]["annotations"][RECONCILERS].as_str()
}

/// Returns the holder's blocking error as of its last renewal.
pub fn blocking_error(lease: &Value) -> Option<&str> {
    lease["metadata"]["annotations"][BLOCKING_ERROR].as_str()
}
