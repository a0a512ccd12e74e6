//! Header rewriting for requests and responses. No I/O.

use std::net::{IpAddr, SocketAddr};

use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use http::{Uri, Version};
use vaultyard_model::cluster::Network;

/// Makes a standby respond with 307 instead of forwarding the request.
const NO_FORWARDING: HeaderName = HeaderName::from_static("x-vault-no-request-forwarding");
/// Carries the client's address.
const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const YES: HeaderValue = HeaderValue::from_static("1");
/// The memory overhead of a header field, in bytes: about 110 for its entry in a map that may be half empty.
const FIELD: usize = 256;

/// Estimates the memory used by a request head, in bytes.
pub(crate) fn size(target: &Uri, headers: &HeaderMap) -> usize {
    let authority = target.authority().map_or(0, |authority| authority.as_str().len());
    let path = target.path_and_query().map_or(0, |path| path.as_str().len());
    let fields = headers.iter().map(|(name, value)| name.as_str().len() + value.len() + FIELD);
    authority + path + fields.sum::<usize>()
}

/// The client information that the proxy adds.
#[derive(Clone, Copy)]
pub(crate) struct Word<'a> {
    /// The client's address, as the value of `X-Forwarded-For`.
    pub(crate) address: &'a HeaderValue,
    /// The header name and value for the client's certificate.
    pub(crate) certificate: Option<(&'a HeaderName, &'a HeaderValue)>,
}

/// Rewrites a client's headers for the server. `host`, if given, replaces `Host`.
pub(crate) fn to_server(headers: &mut HeaderMap, word: Word<'_>, host: Option<HeaderValue>) {
    remove_hop_by_hop(headers);
    remove_forged(headers);
    // The proxy answers `Expect: 100-continue` itself.
    headers.remove(header::EXPECT);
    headers.insert(NO_FORWARDING, YES);
    headers.insert(FORWARDED_FOR, word.address.clone());
    if let Some((name, certificate)) = word.certificate {
        headers.insert(name, certificate.clone());
    }
    if let Some(host) = host {
        headers.insert(header::HOST, host);
    }
    join_cookies(headers);
}

/// Joins the `Cookie` headers, which HTTP/2 clients may send separately (RFC 9113, section 8.2.3).
fn join_cookies(headers: &mut HeaderMap) {
    let cookies: Vec<&[u8]> =
        headers.get_all(header::COOKIE).iter().map(HeaderValue::as_bytes).collect();
    if cookies.len() > 1
        && let Ok(joined) = HeaderValue::from_bytes(&cookies.join(&b"; "[..]))
    {
        headers.insert(header::COOKIE, joined);
    }
}

/// Returns the `Host` value for the server. The request target takes precedence over the header (RFC 9112, section
/// 3.2.2). Only HTTP/1.1 requires the header; if another version omits it, the server gets an empty one.
pub(crate) fn host(version: Version, target: &Uri, headers: &HeaderMap) -> Option<HeaderValue> {
    if let Some(authority) = target.authority() {
        let host = authority.as_str().rsplit('@').next().unwrap_or_default();
        return HeaderValue::from_str(host).ok();
    }
    let may_lack = version != Version::HTTP_11 && !headers.contains_key(header::HOST);
    may_lack.then(|| HeaderValue::from_static(""))
}

/// Announces the trailers of a buffered body, which then cannot have a declared length.
pub(crate) fn announce(headers: &mut HeaderMap, trailers: &mut HeaderMap) {
    remove_forged(trailers);
    forget_length(headers);
    headers.remove(header::TRAILER);
    for name in trailers.keys() {
        headers.append(header::TRAILER, name.clone().into());
    }
}

/// Makes the server expect a body of unknown length, even for methods that rarely have one.
pub(crate) fn forget_length(headers: &mut HeaderMap) {
    headers.remove(header::CONTENT_LENGTH);
    headers.insert(header::TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
}

/// Returns the header names listed in the header `list`, which may span several lines (RFC 9110, section 5.3).
pub(crate) fn named(headers: &HeaderMap, list: &HeaderName) -> Vec<HeaderName> {
    let lines = headers.get_all(list).iter();
    let words = lines.filter_map(|line| line.to_str().ok()).flat_map(|line| line.split(','));
    words.filter_map(|word| word.trim().parse().ok()).collect()
}

/// Rewrites a server's headers for the client.
pub(crate) fn to_client(headers: &mut HeaderMap) {
    remove_hop_by_hop(headers);
}

/// Returns the client behind a trusted proxy: the last address in `X-Forwarded-For` that is not a trusted proxy. An
/// invalid entry stops the search, because earlier entries may be forged.
pub(crate) fn client_of(headers: &HeaderMap, peer: IpAddr, trusted: &[Network]) -> IpAddr {
    let trusts = |address: IpAddr| trusted.iter().any(|network| network.contains(address));
    let mut client = peer;
    for line in headers.get_all(FORWARDED_FOR).iter().rev() {
        for entry in line.to_str().unwrap_or_default().rsplit(',') {
            if !trusts(client) {
                return client;
            }
            // Some load balancers append the client's port.
            let entry = entry.trim();
            match entry.parse().or_else(|_| entry.parse().map(|it: SocketAddr| it.ip())) {
                Ok(address) => client = address.to_canonical(),
                Err(_) => return client,
            }
        }
    }
    client
}

/// Removes hop-by-hop headers, including those listed in `Connection` (RFC 9110, section 7.6.1).
fn remove_hop_by_hop(headers: &mut HeaderMap) {
    const NAMES: [HeaderName; 7] = [
        HeaderName::from_static("keep-alive"),
        HeaderName::from_static("proxy-connection"),
        header::PROXY_AUTHENTICATE,
        header::PROXY_AUTHORIZATION,
        header::TE,
        header::TRANSFER_ENCODING,
        header::UPGRADE,
    ];
    let named = named(headers, &header::CONNECTION);
    headers.remove(header::CONNECTION);
    for name in named {
        headers.remove(name);
    }
    for name in NAMES {
        headers.remove(name);
    }
}

fn remove_forged(headers: &mut HeaderMap) {
    if headers.keys().any(forged) {
        let forged: Vec<HeaderName> = headers.keys().filter(|name| forged(name)).cloned().collect();
        for name in forged {
            headers.remove(name);
        }
    }
}

/// Returns whether only a proxy may set this header: the client's address or certificate, or forwarding control.
fn forged(name: &HeaderName) -> bool {
    let name = name.as_str();
    match name.as_bytes().first() {
        Some(b'x') => {
            name.starts_with("x-forwarded-")
                || name == "x-real-ip"
                || (name.starts_with("x-vault-") && name.contains("forward"))
                || names_certificate(name)
        }
        Some(b'f') => name == "forwarded",
        Some(b'c' | b's') => names_certificate(name),
        _ => false,
    }
}

/// Returns whether proxies use this header to forward a client certificate. The name varies: `Client-Cert-Chain`,
/// `X-SSL-Client-Cert`, `X-ARR-ClientCert`.
fn names_certificate(name: &str) -> bool {
    name.contains("client-cert")
        || name.contains("clientcert")
        || name == "x-processed-tls-client-certificate"
}

/// Returns whether the client reached the first load balancer without TLS. Forging this header only harms the sender.
pub(crate) fn was_plain_http(headers: &HeaderMap) -> bool {
    let schemes = headers.get("x-forwarded-proto").and_then(|value| value.to_str().ok());
    let first = schemes.and_then(|schemes| schemes.split(',').next());
    first.is_some_and(|scheme| scheme.trim().eq_ignore_ascii_case("http"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            let name: HeaderName = name.parse().unwrap();
            headers.append(name, value.parse().unwrap());
        }
        headers
    }

    fn word() -> Word<'static> {
        static ADDRESS: HeaderValue = HeaderValue::from_static("10.0.0.1");
        Word { address: &ADDRESS, certificate: None }
    }

    #[test]
    fn header_size_counts_text_and_fields() {
        let headers = map(&[("x-a", "12345"), ("x-a", ""), ("x-long", &"x".repeat(1000))]);
        let text = 3 + 5 + 3 + 6 + 1000;
        assert_eq!(size(&Uri::from_static("/v1/a?b=c"), &headers), 9 + text + 3 * FIELD);
        assert_eq!(size(&Uri::from_static("https://x.test/"), &HeaderMap::new()), 6 + 1);
    }

    #[test]
    fn headers_listed_in_any_connection_header_are_removed() {
        let pairs =
            [("Connection", "close"), ("Connection", "x-a, X-B"), ("X-A", "1"), ("X-B", "2")];
        let mut headers = map(&pairs);
        remove_hop_by_hop(&mut headers);
        assert!(headers.is_empty(), "{headers:?}");
    }

    #[test]
    fn headers_that_a_client_may_not_set_are_removed() {
        let names = [
            "Forwarded",
            "X-Forwarded-Host",
            "X-Forwarded-Proto",
            "X-Forwarded-Client-Cert",
            "X-Real-IP",
            "X-Client-Cert",
            "X-SSL-Client-Cert",
            "SSL-Client-Cert",
            "X-TLS-Client-Cert",
            "X-Amzn-Mtls-Clientcert",
            "X-ARR-ClientCert",
            "Client-Cert",
            "X-Vault-Forwarded-For",
            "X-Vault-Proxy-Forward",
            "Connection",
            "Upgrade",
            "TE",
            "Transfer-Encoding",
            "Expect",
            "X-Named",
        ];
        for name in names {
            let mut headers = map(&[(name, "X-Named"), ("x-vault-token", "t")]);
            to_server(&mut headers, word(), None);
            let gone = name == "X-Named" || !headers.contains_key(name);
            assert!(gone, "{name}");
            assert_eq!(headers["x-vault-token"], "t");
        }
        let mut headers = map(&[("connection", "close, x-named"), ("x-named", "1")]);
        to_server(&mut headers, word(), None);
        assert!(!headers.contains_key("x-named"));
    }

    #[test]
    fn required_headers_override_those_of_the_client() {
        let mut headers = map(&[
            ("connection", "x-vault-no-request-forwarding"),
            ("x-vault-no-request-forwarding", "0"),
            ("x-forwarded-for", "1.2.3.4"),
        ]);
        to_server(&mut headers, word(), Some(HeaderValue::from_static("vault.test")));
        assert_eq!(headers["x-vault-no-request-forwarding"], "1");
        assert_eq!(headers["x-forwarded-for"], "10.0.0.1");
        assert_eq!(headers.get_all("x-forwarded-for").iter().count(), 1);
        assert_eq!(headers["host"], "vault.test");
    }

    #[test]
    fn the_verified_client_certificate_replaces_the_clients_header() {
        let certificate =
            (&HeaderName::from_static("client-cert"), &HeaderValue::from_static(":AA==:"));
        let mut headers = map(&[("client-cert", ":BB==:"), ("client-cert", ":CC==:")]);
        to_server(&mut headers, Word { certificate: Some(certificate), ..word() }, None);
        assert_eq!(headers.get_all("client-cert").iter().collect::<Vec<_>>(), [certificate.1]);
    }

    #[test]
    fn the_host_is_taken_from_the_clients_request() {
        let none = HeaderMap::new();
        let said = map(&[("host", "a")]);
        let table = [
            (Version::HTTP_2, "https://user@b:1/x", &said, Some("b:1")),
            (Version::HTTP_2, "/x", &none, Some("")),
            (Version::HTTP_2, "/x", &said, None),
            (Version::HTTP_10, "/x", &none, Some("")),
            (Version::HTTP_11, "/x", &none, None),
            (Version::HTTP_11, "http://b/x", &said, Some("b")),
        ];
        for (version, target, headers, wanted) in table {
            let found = host(version, &target.parse().unwrap(), headers);
            assert_eq!(found, wanted.map(HeaderValue::from_static), "{version:?} {target}");
        }
    }

    #[test]
    fn separate_cookie_headers_are_merged() {
        let mut headers = map(&[("cookie", "a=1"), ("cookie", "b=2; c=3")]);
        to_server(&mut headers, word(), None);
        let cookies: Vec<_> = headers.get_all("cookie").iter().collect();
        assert_eq!(cookies, ["a=1; b=2; c=3"]);
    }

    #[test]
    fn the_client_is_the_last_address_that_is_not_a_trusted_proxy() {
        let trusted = [Network::parse("10.0.0.0/8").unwrap()];
        let table = [
            ("10.0.0.1", &[][..], "10.0.0.1"),
            ("9.9.9.9", &["1.1.1.1"][..], "9.9.9.9"),
            ("10.0.0.1", &["1.1.1.1"][..], "1.1.1.1"),
            ("10.0.0.1", &["6.6.6.6, 1.1.1.1, 10.0.0.2"][..], "1.1.1.1"),
            ("10.0.0.1", &["1.1.1.1:5555, ::ffff:10.0.0.2"][..], "1.1.1.1"),
            ("10.0.0.1", &["[2001:db8::2]:443"][..], "2001:db8::2"),
            ("10.0.0.1", &["6.6.6.6", "1.1.1.1"][..], "1.1.1.1"),
            ("10.0.0.1", &["6.6.6.6, unknown, 10.0.0.2"][..], "10.0.0.2"),
        ];
        for (peer, lines, client) in table {
            let pairs: Vec<_> = lines.iter().map(|line| ("x-forwarded-for", *line)).collect();
            let found = client_of(&map(&pairs), peer.parse().unwrap(), &trusted);
            assert_eq!(found, client.parse::<IpAddr>().unwrap(), "{peer} {lines:?}");
        }
    }
}
