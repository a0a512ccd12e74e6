//! Selects the HTTP proxy for a URL by the rules of Go's `httpproxy` package, which Docker, skopeo and crane use.
//! reqwest's own rules would send loopback requests to the proxy, and ignore ports and `*.` in `NO_PROXY`.

use std::net::IpAddr;

use reqwest::Url;

use super::host::is_this_machine;

/// The proxy settings of the environment. The URLs may contain passwords, so this does not implement `Debug`.
pub(super) struct Proxies {
    http: Option<Url>,
    https: Option<Url>,
    /// The value of `NO_PROXY`, in lower case.
    exempt: String,
}

impl Proxies {
    pub(super) fn new(variable: impl Fn(&str) -> Option<String>) -> Self {
        let value = |name: &str| {
            let names = [name.to_owned(), name.to_ascii_lowercase()];
            names.iter().filter_map(|name| variable(name)).find(|it| !it.is_empty())
        };
        let url = |name| {
            let text = value(name).or_else(|| value("ALL_PROXY"))?;
            let scheme = if text.contains("://") { "" } else { "http://" };
            Url::parse(&format!("{scheme}{text}")).ok()
        };
        let exempt = value("NO_PROXY").unwrap_or_default().to_ascii_lowercase();
        Self { http: url("HTTP_PROXY"), https: url("HTTPS_PROXY"), exempt }
    }

    /// Returns the proxy for `url`, or `None` to connect directly.
    pub(super) fn select(&self, url: &Url) -> Option<&Url> {
        let proxy = if url.scheme() == "https" { &self.https } else { &self.http };
        let is_exempt = || self.exempt.split(',').any(|entry| covers(entry.trim(), url));
        proxy.as_ref().filter(|_| !is_this_machine(url) && !is_exempt())
    }
}

/// Returns whether an entry of `NO_PROXY` covers the URL: `*`, a network, or an address or domain with an optional port.
fn covers(entry: &str, url: &Url) -> bool {
    let address = |text: &str| text.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    let host = url.host_str().unwrap_or_default();
    if let Some((network, bits)) = entry.split_once('/') {
        let shared = match (address(network), address(host)) {
            (Some(IpAddr::V4(a)), Some(IpAddr::V4(b))) => {
                (a.to_bits() ^ b.to_bits()).leading_zeros()
            }
            (Some(IpAddr::V6(a)), Some(IpAddr::V6(b))) => {
                (a.to_bits() ^ b.to_bits()).leading_zeros()
            }
            _ => return false,
        };
        return bits.parse().is_ok_and(|bits: u32| shared >= bits);
    }
    let name = match entry.rsplit_once(':').filter(|_| address(entry).is_none()) {
        Some((name, port)) if port.parse().ok() == url.port_or_known_default() => name,
        Some(_) => return false,
        None => entry,
    };
    let domain = name.trim_start_matches(['*', '.']);
    let is_below =
        || host.strip_suffix(domain).is_some_and(|it| it.is_empty() || it.ends_with('.'));
    match address(host) {
        _ if name == "*" => true,
        Some(host) => address(name) == Some(host),
        None => !domain.is_empty() && is_below(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_and_exempt_hosts_are_reached_directly() {
        for (exempt, url, is_proxied) in [
            ("", "https://r.example/", true),
            ("", "http://r.example/", false),
            ("", "https://localhost:5000/", false),
            ("", "https://127.0.0.2/", false),
            ("a, R.example", "https://x.r.example/", false),
            ("r.example", "https://our.example/", true),
            ("*.example", "https://r.example/", false),
            ("r.example:5000", "https://r.example:5000/", false),
            ("r.example:5000", "https://r.example/", true),
            ("192.0.2.0/25", "https://192.0.2.127/", false),
            ("192.0.2.0/25", "https://192.0.2.128/", true),
            ("2001:db8::1", "https://[2001:db8::1]/", false),
            ("*", "https://192.0.2.1/", false),
        ] {
            let proxies = Proxies::new(|name| match name {
                "HTTPS_PROXY" => Some(String::new()),
                "https_proxy" => Some("proxy.example:3128".to_owned()),
                "NO_PROXY" => Some(exempt.to_owned()),
                _ => None,
            });
            let found = proxies.select(&url.parse().unwrap()).map(Url::as_str);
            assert_eq!(found, is_proxied.then_some("http://proxy.example:3128/"), "{exempt} {url}");
        }
    }
}
