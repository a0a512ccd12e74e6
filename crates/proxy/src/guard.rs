//! Blocks guarded operations, however their path is encoded. No I/O.
//!
//! Only `sys/` in the root namespace is guarded: servers reject these operations in other namespaces (OpenBao's
//! vault/request_handling.go, `restrictedSysAPIs`), and users may name mounts and secrets freely. The server decodes a
//! path once and redirects paths that are not clean; a load balancer in front may have done either. So a path is
//! rejected if *any* interpretation of it starts with a guarded operation.

use std::borrow::Cow;
use std::fmt;

use http::Method;
use percent_encoding::percent_decode;
use vaultyard_model::cluster::Guarded;

/// The maximum number of decoding passes. The server decodes a path once, and a load balancer may have done so too.
const DECODINGS: usize = 4;

/// A guarded operation that was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Refusal(Guarded);

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = self.0.as_str();
        write!(f, "{word} is not open to clients here: ")?;
        match instead(self.0) {
            Some(instead) => write!(f, "{instead}, or open it")?,
            None => write!(f, "open it")?,
        }
        write!(f, " with `spec.ingress.proxy.open: [{word}]`")
    }
}

/// Returns the alternative that does not need the proxy.
fn instead(guarded: Guarded) -> Option<&'static str> {
    match guarded {
        Guarded::Init => Some("Vaultyard does it automatically"),
        Guarded::Unseal => {
            Some("Vaultyard does it automatically (after `vaultyard seal`, run `vaultyard unseal`)")
        }
        Guarded::Seal => Some("use `vaultyard seal --reason TEXT`"),
        Guarded::RaftJoin => Some("change `spec.servers.replicas`"),
        Guarded::Rekey => Some("use `vaultyard keys rekey`"),
        Guarded::GenerateRoot => Some("use `vaultyard keys generate-root`"),
        Guarded::StepDown | Guarded::Metrics => None,
    }
}

/// Rejects guarded operations, except those in `open`.
pub(crate) fn check(method: &Method, path: &str, open: &[Guarded]) -> Result<(), Refusal> {
    // Most requests end here.
    if !path.contains("sys") && !path.contains('%') {
        return Ok(());
    }
    let mut text = Cow::Borrowed(path.as_bytes());
    for _ in 0..=DECODINGS {
        check_decoded(method, &text, open)?;
        let decoded: Cow<'_, [u8]> = percent_decode(&text).into();
        if *decoded == *text {
            break;
        }
        text = Cow::Owned(decoded.into_owned());
    }
    Ok(())
}

/// Checks the path both as is and with its dot segments resolved.
fn check_decoded(method: &Method, path: &[u8], open: &[Guarded]) -> Result<(), Refusal> {
    let mut written = Vec::new();
    let mut resolved = Vec::new();
    for segment in path.split(|byte| *byte == b'/') {
        match segment {
            b"" | b"." => continue,
            b".." => drop(resolved.pop()),
            other => resolved.push(other),
        }
        written.push(segment);
    }
    for segments in [&written, &resolved] {
        if let [b"v1", b"sys", operation @ ..] = &segments[..]
            && let Some(guarded) = guarded(method, operation)
            && !open.contains(&guarded)
        {
            return Err(Refusal(guarded));
        }
    }
    Ok(())
}

/// Returns the guarded operation for the segments after `sys`.
fn guarded(method: &Method, segments: &[&[u8]]) -> Option<Guarded> {
    match segments {
        [b"init", ..] if reads(method) => None,
        [b"init", ..] => Some(Guarded::Init),
        [b"unseal", ..] => Some(Guarded::Unseal),
        [b"seal", ..] => Some(Guarded::Seal),
        [b"step-down", ..] => Some(Guarded::StepDown),
        [b"metrics", ..] => Some(Guarded::Metrics),
        [b"storage", b"raft", b"join" | b"bootstrap", ..] => Some(Guarded::RaftJoin),
        [first, ..] if first.starts_with(b"rekey") => Some(Guarded::Rekey),
        // OpenBao 2.4's name for rekey. `rotate` and `rotate/keyring` only add an encryption key and leave the shares
        // unchanged.
        [b"rotate", b"root" | b"recovery", ..] => Some(Guarded::Rekey),
        [first, ..] if first.starts_with(b"generate-r") => Some(Guarded::GenerateRoot),
        _ => None,
    }
}

fn reads(method: &Method) -> bool {
    method == Method::GET || method == Method::HEAD
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const OPERATIONS: [&str; 14] = [
        "init",
        "unseal",
        "seal",
        "step-down",
        "metrics",
        "storage/raft/join",
        "storage/raft/bootstrap/challenge",
        "rekey/init",
        "rekey-recovery-key/update",
        "rotate/root/init",
        "rotate/recovery/update",
        "generate-root/attempt",
        "generate-root-token",
        "generate-recovery-token/update",
    ];

    fn put(path: &str) -> Result<(), Refusal> {
        check(&Method::PUT, path, &[])
    }

    #[test]
    fn guarded_operations_are_refused() {
        for operation in OPERATIONS {
            for path in [format!("/v1/sys/{operation}"), format!("/v1//sys/{operation}/")] {
                assert!(put(&path).is_err(), "{path}");
            }
        }
    }

    #[test]
    fn a_refusal_names_the_alternative_and_the_field_that_allows_the_operation() {
        let table = [
            ("sys/rekey/init", "use `vaultyard keys rekey`", "open: [rekey]"),
            (
                "sys/generate-root/attempt",
                "use `vaultyard keys generate-root`",
                "open: [generate-root]",
            ),
            ("sys/step-down", "not open to clients", "`spec.ingress.proxy.open: [step-down]`"),
        ];
        for (path, instead, field) in table {
            let text = put(&format!("/v1/{path}")).unwrap_err().to_string();
            assert!(text.contains(instead) && text.contains(field), "{text}");
        }
    }

    #[test]
    fn similar_paths_are_allowed() {
        for path in [
            "/v1/sys/seal-status",
            "/v1/sys/health",
            "/v1/sys/leader",
            "/v1/sys/storage/raft/configuration",
            "/v1/sys/mounts/init",
            "/v1/sys/policies/acl/seal",
            "/v1/sys/step-down-not",
            "/v1/secret/data/seal",
            "/v1/secret/data/a%20b",
            "/v1/secret/data/100%25%2525%252525%25252525%2525252525",
            "/v1/secret/prod/sys/metrics/grafana",
            "/v1/team/sys/seal",
            "/v1/sys/rotate",
            "/v1/sys/rotate/keyring/config",
            "/ui/",
            "/",
        ] {
            assert_eq!(put(path), Ok(()), "{path}");
        }
    }

    #[test]
    fn the_init_status_can_be_read() {
        for (method, open) in [(Method::GET, true), (Method::HEAD, true), (Method::POST, false)] {
            let answer = check(&method, "/v1/sys/init", &[]);
            assert_eq!(answer.is_ok(), open, "{method}");
        }
    }

    #[test]
    fn the_document_allows_operations_individually() {
        let open = [Guarded::Metrics];
        assert_eq!(check(&Method::GET, "/v1/sys/metrics", &open), Ok(()));
        assert_eq!(check(&Method::GET, "/v1/sys/seal", &open), Err(Refusal(Guarded::Seal)));
    }

    /// Go's `path.Clean` of a rooted path, after one decoding: what the server's own router sees.
    fn as_the_server_sees_it(path: &str) -> String {
        let decoded = percent_decode(path.as_bytes()).decode_utf8_lossy().into_owned();
        let mut out: Vec<&str> = Vec::new();
        for segment in decoded.split('/') {
            match segment {
                "" | "." => {}
                ".." => drop(out.pop()),
                other => out.push(other),
            }
        }
        format!("/{}", out.join("/"))
    }

    fn encoded(text: &str, which: &[bool]) -> String {
        let one = |(at, character): (usize, char)| match which.get(at % which.len().max(1)) {
            Some(true) => format!("%{:02x}", u32::from(character)),
            _ => character.to_string(),
        };
        text.chars().enumerate().map(one).collect()
    }

    proptest! {
        /// Noise that the server's cleaning takes away, in every place, encoded anywhere.
        #[test]
        fn no_spelling_of_a_guarded_path_passes(
            operation in prop::sample::select(&OPERATIONS[..]),
            noise in prop::collection::vec(
                prop::sample::select(vec!["/", "//", "/./", "/x/../", "/sys/../", "/../"]), 8),
            which in prop::collection::vec(any::<bool>(), 1..40),
            trailing in prop::sample::select(vec!["", "/", "//", "/."]),
        ) {
            let plain = format!("v1/sys/{operation}");
            let mut noisy = String::new();
            for (at, segment) in plain.split('/').enumerate() {
                // Before the first segment there is nothing that `..` could take away wrongly.
                let between = noise[at % noise.len()];
                noisy += if between == "/../" && at > 0 { "/" } else { between };
                noisy += segment;
            }
            let spelt = format!("/{}{trailing}", encoded(&noisy[1..], &which));
            prop_assert_eq!(as_the_server_sees_it(&spelt), format!("/{plain}"));
            prop_assert!(put(&spelt).is_err(), "{}", spelt);
        }

        /// The guard is at least as strict as the router, whatever is sent.
        #[test]
        fn every_path_that_the_router_treats_as_guarded_is_refused(
            path in "(/|%2f|%2F|\\.|%2e|sys|s%79s|seal|se%61l|v1|x|unseal|init){0,9}",
        ) {
            let spelt = format!("/{path}");
            let seen = as_the_server_sees_it(&spelt);
            let operation = seen.strip_prefix("/v1/sys/").and_then(|rest| rest.split('/').next());
            if operation.is_some_and(|name| ["seal", "unseal", "init"].contains(&name)) {
                prop_assert!(put(&spelt).is_err(), "{} is {}", spelt, seen);
            }
        }
    }
}
