//! Server settings that Vaultyard manages.

/// A top-level server setting that a document must not set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OwnedSetting {
    /// Its name, lower case.
    pub name: &'static str,
    /// The hint for the user: why the setting is reserved, and what to use instead.
    pub instead: &'static str,
}

const fn owned(name: &'static str, instead: &'static str) -> OwnedSetting {
    OwnedSetting { name, instead }
}

/// The settings that Vaultyard sets or depends on. Everything else in `spec.servers.configuration` is passed to the
/// server.
///
/// Names are compared case-insensitively, as the server does.
pub const OWNED_SETTINGS: &[OwnedSetting] = &[
    owned("api_addr", "remove it: addresses are derived from where each server runs"),
    owned("audit", "use spec.audit"),
    owned("backend", "it is the old name of storage; use spec.servers.storage"),
    owned("cluster_addr", "remove it: addresses are derived from where each server runs"),
    owned("cluster_name", "use metadata.name"),
    owned("disable_clustering", "remove it: raft needs clustering"),
    owned("disable_standby_reads", "remove it: reads from standbys would be stale"),
    owned("enable_response_header_hostname", "remove it: it is always on"),
    owned("enable_response_header_raft_node_id", "remove it: it is always on"),
    owned("ha_backend", "it is the old name of ha_storage; raft needs none"),
    owned("ha_storage", "remove it: raft needs none"),
    owned("hsm", "it is the old name of seal; use spec.seal"),
    owned("initialize", "remove it: each server would initialize a separate cluster"),
    owned("listener", "remove it: listeners are derived from the certificates and addresses"),
    owned("log_file", "remove it: `vaultyard logs` reads what the server prints"),
    owned("log_format", "remove it: Vaultyard reads the log as JSON"),
    owned("pid_file", "remove it: Vaultyard supervises the server"),
    owned("seal", "use spec.seal"),
    owned("storage", "use spec.servers.storage"),
    owned("telemetry", "remove it: metrics are always on"),
];

/// Looks up a setting case-insensitively.
pub(crate) fn find(name: &str) -> Option<&'static OwnedSetting> {
    OWNED_SETTINGS.iter().find(|setting| setting.name.eq_ignore_ascii_case(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_found_whatever_their_case() {
        assert_eq!(find("Listener").map(|setting| setting.name), Some("listener"));
        assert_eq!(find("ui"), None);
    }
}
