//! Decides whether a failed request may be retried. No I/O; the rules were measured on real servers.

use http::{Method, StatusCode};

/// The kind of a request, for the purpose of retries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    /// Changes nothing, so it is safe to repeat.
    Read,
    /// May change state. This includes reads that create something (database credentials, a wrapped response), where a
    /// retry would orphan the first result.
    Write,
    /// Has a streamed body, which cannot be sent again.
    Streamed,
}

impl Kind {
    pub(crate) const ALL: [Self; 3] = [Self::Read, Self::Write, Self::Streamed];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Streamed => "streamed",
        }
    }

    /// Classifies a buffered request. `wrapped` is true if it asks for response wrapping.
    pub(crate) fn classify(method: &Method, path: &str, wrapped: bool) -> Self {
        let lists = method.as_str() == "LIST" || method == Method::HEAD;
        let reads = lists || method == Method::GET || method == Method::OPTIONS;
        if reads && !wrapped && (lists || !makes_something(path)) {
            Self::Read
        } else {
            Self::Write
        }
    }
}

/// Returns whether a GET of this path creates something on each call, judging by the path segments that the secrets
/// engines of `OpenBao` and Vault use. Segments after `data` or `metadata` name a KV secret, and those after `auth` are
/// lookups or logins. A false positive costs one failed read when a server dies; a false negative costs an extra lease,
/// which expires.
fn makes_something(path: &str) -> bool {
    const WORDS: [&str; 8] =
        ["creds", "sts", "cubbyhole", "wrapping", "rotate", "rotate-delta", "token", "key"];
    let path = path.split('?').next().unwrap_or_default();
    path.strip_prefix("/v1/")
        .unwrap_or(path)
        .split('/')
        .take_while(|segment| !matches!(*segment, "auth" | "data" | "metadata"))
        .any(|segment| WORDS.contains(&segment))
}

/// Returns whether the server applies this write atomically, in one transaction with no further steps. That holds for
/// KV version 2 secrets (OpenBao's builtin/logical/kv/path_data.go), unless the response is `wrapped`, which creates a
/// token afterwards. Any other write may be partly applied.
pub(crate) fn all_or_nothing(path: &str, wrapped: bool) -> bool {
    let mut segments = path.strip_prefix("/v1/").unwrap_or(path).split('/');
    let mount = segments.next().unwrap_or_default();
    !wrapped && !matches!(mount, "sys" | "auth") && segments.any(|segment| segment == "data")
}

/// The result of an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Try<'a> {
    /// The connection or TLS handshake failed, so nothing was sent.
    NotSent,
    /// The connection closed after all or part of the request was sent.
    Broken,
    /// No response, and another server has become the leader.
    Deposed,
    /// The server did not respond in time.
    Silent,
    /// A buffered response. Streamed responses are never retried.
    Answered {
        /// The response status.
        status: StatusCode,
        /// The response body.
        body: &'a [u8],
        /// Whether its `Location` names another host. The redirect from `/` to `/ui/` is a 307
        /// too, and is meant for the client.
        elsewhere: bool,
    },
}

/// The reason for a retry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Reason {
    /// The request was never sent ([`Try::NotSent`]).
    NotSent,
    /// 503: the server is sealed.
    Sealed,
    /// 500: the server is not the leader and no leader is known.
    NotActive,
    /// 307: the server is not the leader.
    Redirected,
    /// 503: no leader is known.
    NoActive,
    /// A read whose connection broke.
    Broken,
    /// A read that a deposed leader has not answered.
    Deposed,
}

impl Reason {
    pub(crate) const ALL: [Self; 7] = [
        Self::NotSent,
        Self::Sealed,
        Self::NotActive,
        Self::Redirected,
        Self::NoActive,
        Self::Broken,
        Self::Deposed,
    ];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::NotSent => "not_sent",
            Self::Sealed => "sealed",
            Self::NotActive => "not_active",
            Self::Redirected => "redirected",
            Self::NoActive => "no_active",
            Self::Broken => "broken",
            Self::Deposed => "deposed",
        }
    }

    /// Returns whether this shows that the server is not the leader or is unreachable.
    pub(crate) fn deposes(self) -> bool {
        !matches!(self, Self::Broken | Self::Deposed)
    }
}

/// The action to take after an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// Retry at the current leader.
    Replay(Reason),
    /// Return the result to the client. `Some` if the response shows that the server is not the leader; it must not be
    /// forwarded unchanged, since a 307 would make the client bypass the proxy.
    Give(Option<Reason>),
    /// Report that the server lost leadership and that the outcome is unknown.
    Unsure,
}

/// A read is abandoned after this many broken connections, because the request itself may be crashing the server.
const BREAKS: u32 = 3;

/// Decides whether to retry. `breaks` is the number of times this request's connection has broken.
///
/// A standby returns 307 without acting on a request that carries `X-Vault-No-Request-Forwarding: 1`. But since 2.5, an
/// OpenBao leader that loses leadership mid-request returns the same (its http/handler.go, `request`), or the same 500
/// while there is no leader. So for a write, either response guarantees that nothing was applied only if `whole` is
/// true. These writes are never retried, because they have been observed to be applied: a broken connection, no
/// response, 500 "leadership lost while committing log", and 500 "internal error" (the audit device failed, before or
/// after the write).
pub(crate) fn decide(kind: Kind, whole: bool, attempt: Try<'_>, breaks: u32) -> Decision {
    let again = match attempt {
        Try::NotSent => Some(Reason::NotSent),
        Try::Broken if kind == Kind::Read && breaks < BREAKS => Some(Reason::Broken),
        Try::Deposed if kind == Kind::Read => Some(Reason::Deposed),
        Try::Broken | Try::Deposed | Try::Silent => None,
        Try::Answered { status, body, elsewhere } => {
            refusal(status, body, elsewhere).filter(|reason| {
                // This does not guarantee that a write was not applied.
                kind != Kind::Write || *reason != Reason::NoActive
            })
        }
    };
    match again {
        Some(Reason::Redirected | Reason::NotActive) if kind != Kind::Read && !whole => {
            Decision::Unsure
        }
        Some(reason) if kind == Kind::Streamed => Decision::Give(Some(reason)),
        Some(reason) => Decision::Replay(reason),
        None => Decision::Give(None),
    }
}

/// Recognises the responses of a server that is not the leader.
fn refusal(status: StatusCode, body: &[u8], elsewhere: bool) -> Option<Reason> {
    let says = |text: &str| body.windows(text.len()).any(|part| part == text.as_bytes());
    match status {
        StatusCode::TEMPORARY_REDIRECT if elsewhere => Some(Reason::Redirected),
        StatusCode::SERVICE_UNAVAILABLE if says("Vault is sealed") => Some(Reason::Sealed),
        StatusCode::SERVICE_UNAVAILABLE if says("no active Vault instance found") => {
            Some(Reason::NoActive)
        }
        StatusCode::INTERNAL_SERVER_ERROR
            if says("local node not active but active cluster node not found") =>
        {
            Some(Reason::NotActive)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answered(status: u16, text: &str) -> Try<'_> {
        let status = StatusCode::from_u16(status).unwrap();
        Try::Answered { status, body: text.as_bytes(), elsewhere: status == 307 }
    }

    #[test]
    fn only_requests_known_to_be_safe_are_retried() {
        let not_active =
            r#"{"errors":["local node not active but active cluster node not found"]}"#;
        let table = [
            // what happened, a read, a write
            (Try::NotSent, true, true),
            (answered(503, r#"{"errors":["Vault is sealed"]}"#), true, true),
            (answered(500, not_active), true, true),
            (answered(307, ""), true, true),
            (Try::Broken, true, false),
            (Try::Deposed, true, false),
            (Try::Silent, false, false),
            (answered(503, r#"{"errors":["no active Vault instance found"]}"#), true, false),
            (answered(500, "leadership lost while committing log"), false, false),
            (answered(500, r#"{"errors":["internal error"]}"#), false, false),
            (answered(503, r#"{"errors":["something else"]}"#), false, false),
            (answered(429, ""), false, false),
            (answered(403, r#"{"errors":["Vault is sealed"]}"#), false, false),
            (answered(200, not_active), false, false),
        ];
        for (attempt, read, write) in table {
            let again = |kind| matches!(decide(kind, true, attempt, 0), Decision::Replay(_));
            assert_eq!(again(Kind::Read), read, "read: {attempt:?}");
            assert_eq!(again(Kind::Write), write, "write: {attempt:?}");
            assert!(!again(Kind::Streamed), "streamed: {attempt:?}");
        }
    }

    #[test]
    fn a_redirect_never_reaches_the_client_as_it_is() {
        let given = decide(Kind::Streamed, true, answered(307, ""), 0);
        assert_eq!(given, Decision::Give(Some(Reason::Redirected)));
    }

    #[test]
    fn a_write_that_a_deposed_leader_may_have_started_is_not_retried() {
        let not_active =
            r#"{"errors":["local node not active but active cluster node not found"]}"#;
        for attempt in [answered(307, ""), answered(500, not_active)] {
            for kind in [Kind::Write, Kind::Streamed] {
                assert_eq!(decide(kind, false, attempt, 0), Decision::Unsure, "{kind:?}");
            }
            assert!(matches!(decide(Kind::Read, false, attempt, 0), Decision::Replay(_)));
        }
        let sealed = answered(503, r#"{"errors":["Vault is sealed"]}"#);
        assert_eq!(decide(Kind::Write, false, sealed, 0), Decision::Replay(Reason::Sealed));
    }

    #[test]
    fn a_secret_is_written_as_a_whole_or_not_at_all() {
        let table = [
            ("/v1/secret/data/hello", true),
            ("/v1/team/kv/data/a/b", true),
            ("/v1/secret/hello", false),
            ("/v1/data/hello", false),
            ("/v1/auth/token/create", false),
            ("/v1/sys/mounts/data", false),
        ];
        for (path, whole) in table {
            assert_eq!(all_or_nothing(path, false), whole, "{path}");
            assert!(!all_or_nothing(path, true));
        }
    }

    #[test]
    fn the_redirect_to_the_web_page_is_for_the_client() {
        let status = StatusCode::TEMPORARY_REDIRECT;
        let to_page = Try::Answered { status, body: b"", elsewhere: false };
        assert_eq!(decide(Kind::Read, false, to_page, 0), Decision::Give(None));
    }

    #[test]
    fn a_read_that_keeps_breaking_connections_is_abandoned() {
        assert_eq!(decide(Kind::Read, true, Try::Broken, BREAKS), Decision::Give(None));
    }

    #[test]
    fn reads_with_side_effects_count_as_writes() {
        let table = [
            ("GET", "/v1/secret/data/hello", Kind::Read),
            ("GET", "/v1/secret/data/creds/sts?version=2", Kind::Read),
            ("GET", "/v1/auth/token/lookup-self", Kind::Read),
            ("GET", "/v1/sys/health", Kind::Read),
            ("GET", "/v1/database/creds/app", Kind::Write),
            ("GET", "/v1/team/aws/sts/deploy", Kind::Write),
            ("GET", "/v1/cubbyhole/response", Kind::Write),
            ("GET", "/v1/pki/crl/rotate", Kind::Write),
            ("LIST", "/v1/database/creds", Kind::Read),
            ("HEAD", "/v1/sys/health", Kind::Read),
            ("PUT", "/v1/secret/data/hello", Kind::Write),
            ("DELETE", "/v1/secret/data/hello", Kind::Write),
        ];
        for (method, path, kind) in table {
            let method = Method::from_bytes(method.as_bytes()).unwrap();
            assert_eq!(Kind::classify(&method, path, false), kind, "{method} {path}");
        }
        assert_eq!(Kind::classify(&Method::GET, "/v1/secret/data/hello", true), Kind::Write);
    }
}
