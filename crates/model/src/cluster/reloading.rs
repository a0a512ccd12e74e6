//! The server settings that a running server reloads on SIGHUP, each with its source. OpenBao and Vault behave alike.
//! Every other setting requires a restart.
//!
//! `log_requests_level` is excluded, although both document it as reloadable: SIGHUP can change the level but cannot
//! turn it off (`Core.ReloadLogRequestsLevel` ignores both `off` and a removed key).

use crate::Value;

/// A top-level server setting that SIGHUP reloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reloaded {
    /// The setting name, in lower case.
    pub name: &'static str,
    /// The valid values. A running server logs and ignores any other value, then fails at its next start.
    pub values: &'static [&'static str],
}

/// All reloadable settings.
pub const RELOADED: [Reloaded; 1] = [
    // "log_level" in "Vault Configuration" and "OpenBao Configuration" documents it as reloadable by SIGHUP.
    Reloaded {
        name: "log_level",
        values: &["trace", "debug", "notice", "info", "warn", "warning", "error", "err"],
    },
];

/// Looks up a reloadable setting case-insensitively, as the servers do.
pub fn reloaded(key: &str) -> Option<&'static Reloaded> {
    RELOADED.iter().find(|it| it.name.eq_ignore_ascii_case(key))
}

/// The action required to apply a change of the declared server configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConfigurationChange {
    /// The configuration is unchanged.
    None,
    /// The running server reloads it.
    Reload,
    /// The server must restart.
    Restart,
}

/// Returns the action required to change from one configuration to the other.
pub fn configuration_change(one: &Value, other: &Value) -> ConfigurationChange {
    if one == other {
        return ConfigurationChange::None;
    }
    match restarting(one) == restarting(other) {
        true => ConfigurationChange::Reload,
        false => ConfigurationChange::Restart,
    }
}

/// Returns the settings that require a restart, sorted by key.
fn restarting(configuration: &Value) -> Vec<(&str, &Value)> {
    let Value::Map(all) = configuration else { return Vec::new() };
    let all = all.iter().map(|(key, value)| (key.as_str(), value));
    all.filter(|(key, _)| reloaded(key).is_none()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configuration(entries: &[(&str, &str)]) -> Value {
        let entry =
            |(key, value): &(&str, &str)| ((*key).to_owned(), Value::Text((*value).to_owned()));
        Value::Map(entries.iter().map(entry).collect())
    }

    #[test]
    fn the_log_level_is_reloaded_and_other_settings_require_a_restart() {
        let none = configuration(&[]);
        let level = configuration(&[("Log_Level", "debug")]);
        let requests = configuration(&[("Log_Level", "debug"), ("log_requests_level", "off")]);
        let lease = configuration(&[("max_lease_ttl", "24h")]);
        let both = configuration(&[("max_lease_ttl", "24h"), ("log_level", "debug")]);
        for (one, other, expected) in [
            (&none, &none, ConfigurationChange::None),
            (&none, &level, ConfigurationChange::Reload),
            (&level, &none, ConfigurationChange::Reload),
            (&lease, &both, ConfigurationChange::Reload),
            (&level, &both, ConfigurationChange::Restart),
            (&level, &requests, ConfigurationChange::Restart),
            (&none, &lease, ConfigurationChange::Restart),
        ] {
            assert_eq!(configuration_change(one, other), expected, "{one:?} {other:?}");
        }
    }
}
