//! How existing environment variables affect clients of a local cluster. The functions are pure: `variable` returns a
//! variable's value, or `None` if it is unset or empty.

/// The variables that make curl, Go programs and most other clients use an HTTP proxy.
const PROXIES: [&str; 3] = ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"];

/// The variables, without their prefix, that override the address and certificates for `bao` and `vault` (see
/// `ReadEnvironment` in their "api" package).
const OVERRULING: [&str; 4] = ["AGENT_ADDR", "PROXY_ADDR", "HTTP_PROXY", "TLS_SERVER_NAME"];

/// Returns the variables that are set and would redirect `bao` or `vault` away from the configured address.
pub(crate) fn overruling(variable: impl Fn(&str) -> Option<String>) -> Vec<String> {
    let names = OVERRULING
        .iter()
        .flat_map(|name| ["BAO", "VAULT"].map(|prefix| format!("{prefix}_{name}")));
    names.filter(|name| variable(name).is_some()).collect()
}

/// Adds `host` to `NO_PROXY` if an HTTP proxy is set, and keeps the existing entries.
pub(crate) fn beside_proxies(
    host: &str,
    variable: impl Fn(&str) -> Option<String>,
) -> Vec<(String, String)> {
    let is_set = |name: &str| variable(name).or_else(|| variable(&name.to_lowercase())).is_some();
    if !PROXIES.iter().any(|name| is_set(name)) {
        return Vec::new();
    }
    let (upper, lower) = (variable("NO_PROXY"), variable("no_proxy"));
    let is_there = |hosts: &str| hosts.split(',').any(|it| [host, "*"].contains(&it.trim()));
    let with_host = |name: &str, hosts: Option<String>| match hosts {
        Some(hosts) if is_there(&hosts) => (name.to_owned(), hosts),
        Some(hosts) => (name.to_owned(), format!("{hosts},{host}")),
        None => (name.to_owned(), host.to_owned()),
    };
    // Clients differ in which spelling takes precedence.
    let both = lower.clone().map(|hosts| with_host("no_proxy", Some(hosts)));
    [with_host("NO_PROXY", upper.or(lower))].into_iter().chain(both).collect()
}

/// Returns warnings about variables that stop `bao` and `vault` from using the token just written. `env` is the command
/// that points them at the cluster.
pub(crate) fn overruled(
    variable: impl Fn(&str) -> Option<String>,
    is_ours: impl Fn(&str) -> bool,
    env: &str,
) -> Vec<String> {
    let variable = &variable;
    let set = |name: &str| {
        let names = ["BAO", "VAULT"].map(|prefix| format!("{prefix}_{name}"));
        names.into_iter().filter_map(move |name| variable(&name).map(|value| (name, value)))
    };
    let tokens: Vec<_> = set("TOKEN").map(|(name, _)| name).collect();
    let tokens = (!tokens.is_empty())
        .then(|| format!("{0} in this shell overrides that token: unset {0}", tokens.join(" ")));
    let elsewhere = set("ADDR").chain(set("AGENT_ADDR")).filter(|(_, value)| !is_ours(value));
    let elsewhere = elsewhere.map(|(name, value)| {
        format!("{name} in this shell points to {value}, another cluster: eval \"$({env})\"")
    });
    tokens.into_iter().chain(elsewhere).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(all: &[(&str, &str)]) -> impl Fn(&str) -> Option<String> {
        move |name| {
            all.iter().find(|(other, _)| *other == name).map(|(_, value)| (*value).to_owned())
        }
    }

    fn beside(all: &[(&str, &str)]) -> String {
        let lines = beside_proxies("127.0.0.10", set(all));
        lines.iter().map(|(name, value)| format!("{name}={value} ")).collect()
    }

    #[test]
    fn the_cluster_is_reached_beside_whatever_proxy_is_set() {
        assert_eq!(beside(&[("NO_PROXY", "a")]), "");
        assert_eq!(beside(&[("https_proxy", "http://p")]), "NO_PROXY=127.0.0.10 ");
        assert_eq!(beside(&[("ALL_PROXY", "p"), ("NO_PROXY", "a,b")]), "NO_PROXY=a,b,127.0.0.10 ");
        let lower = beside(&[("HTTP_PROXY", "p"), ("no_proxy", "a")]);
        assert_eq!(lower, "NO_PROXY=a,127.0.0.10 no_proxy=a,127.0.0.10 ");
        let again = beside(&[("HTTP_PROXY", "p"), ("NO_PROXY", "a, 127.0.0.10")]);
        assert_eq!(again, "NO_PROXY=a, 127.0.0.10 ");
    }

    #[test]
    fn what_keeps_a_login_from_counting_is_named() {
        fn said(all: &[(&str, &str)]) -> Vec<String> {
            overruled(set(all), |address| address == "ours", "vaultyard env")
        }
        assert!(said(&[("BAO_ADDR", "ours"), ("HOME", "/")]).is_empty());
        assert_eq!(
            said(&[("BAO_TOKEN", "a"), ("VAULT_TOKEN", "b"), ("VAULT_ADDR", "https://c")]),
            [
                "BAO_TOKEN VAULT_TOKEN in this shell overrides that token: unset BAO_TOKEN VAULT_TOKEN",
                "VAULT_ADDR in this shell points to https://c, another cluster: eval \"$(vaultyard env)\"",
            ]
        );
    }

    #[test]
    fn what_would_lead_elsewhere_is_found_by_both_names() {
        let all =
            [("BAO_AGENT_ADDR", "http://a"), ("VAULT_TLS_SERVER_NAME", "b"), ("VAULT_ADDR", "c")];
        assert_eq!(overruling(set(&all)), ["BAO_AGENT_ADDR", "VAULT_TLS_SERVER_NAME"]);
    }
}
