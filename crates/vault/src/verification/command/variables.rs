//! The environment variables that point a command's clients at the cluster.

use std::path::Path;

use tokio::process::Command;
use vaultyard_model::Address;

/// The variables, without their prefix, that would change where clients connect, which CAs they trust, or how they
/// authenticate (see `client.go` in the "api" package of OpenBao and Vault).
const REMOVED: [&str; 16] = [
    "AGENT_ADDR",
    "CACERT_BYTES",
    "CAPATH",
    "CLIENT_CERT",
    "CLIENT_CERT_BYTES",
    "CLIENT_KEY",
    "CLIENT_KEY_BYTES",
    "HEADERS",
    "HTTP_PROXY",
    "MFA",
    "NAMESPACE",
    "PROXY_ADDR",
    "SKIP_VERIFY",
    "SRV_LOOKUP",
    "TLS_SERVER_NAME",
    "WRAP_TTL",
];

/// The token of a check without a login. With an empty token, `bao` and `vault` would use the operator's token helper.
const NO_TOKEN: &str = "no-login";

/// Sets the command's variables for the cluster at `address`, whose CAs are in the file `roots`.
pub(super) fn set(command: &mut Command, address: &Address, roots: &Path, token: Option<&str>) {
    for prefix in ["BAO", "VAULT"] {
        for name in REMOVED {
            command.env_remove(format!("{prefix}_{name}"));
        }
        command.env(format!("{prefix}_ADDR"), format!("https://{address}"));
        command.env(format!("{prefix}_CACERT"), roots);
        command.env(format!("{prefix}_TOKEN"), token.unwrap_or(NO_TOKEN));
    }
    // Like the other checks, a command connects directly. Clients differ in which spelling takes precedence.
    let inherited = |name: &str| std::env::var(name).ok().filter(|hosts| !hosts.is_empty());
    for (name, other) in [("NO_PROXY", "no_proxy"), ("no_proxy", "NO_PROXY")] {
        let hosts = inherited(name).or_else(|| inherited(other));
        command.env(name, no_proxy(hosts.as_deref(), &address.host.to_string()));
    }
}

/// Adds `host` to a value of `NO_PROXY`.
fn no_proxy(hosts: Option<&str>, host: &str) -> String {
    match hosts {
        // curl recognises the wildcard only on its own.
        Some("*") => "*".to_owned(),
        Some(hosts) => format!("{hosts},{host}"),
        None => host.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::net::SocketAddr;

    use super::*;

    #[test]
    fn the_namespace_and_token_of_the_operator_are_not_passed_on() {
        let mut command = Command::new("smoke");
        command.env("VAULT_NAMESPACE", "team").env("BAO_TOKEN", "operator");
        let address = Address::from(SocketAddr::from(([127, 0, 0, 1], 8200)));
        set(&mut command, &address, Path::new("/ca.pem"), None);
        let value =
            |name: &str| command.as_std().get_envs().find(|it| it.0 == OsStr::new(name)).unwrap().1;
        assert_eq!(value("VAULT_NAMESPACE"), None);
        assert_eq!(value("BAO_TOKEN"), Some(OsStr::new(NO_TOKEN)));
    }

    #[test]
    fn the_cluster_is_added_to_the_hosts_without_a_proxy() {
        let values = [None, Some("a,b"), Some("*")].map(|hosts| no_proxy(hosts, "vault.test"));
        assert_eq!(values, ["vault.test", "a,b,vault.test", "*"]);
    }
}
