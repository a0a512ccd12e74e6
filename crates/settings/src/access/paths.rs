//! Finds tests and queries on paths that no request can have. They would hold whatever the policies grant.

use vaultyard_access::Capability;
use vaultyard_manifest::syntax::nearest;

use super::Directory;
use super::question::Question;
use crate::schema::Schemas;
use crate::{Address, Kind};

/// The first segments of the paths of a KV version 2 mount, with their operations.
const KV_ENDPOINTS: [(&str, &str); 8] = [
    ("data", "create read update patch delete"),
    ("metadata", "create read update patch delete list scan"),
    ("detailed-metadata", "list scan"),
    ("subkeys", "read"),
    ("delete", "create update"),
    ("undelete", "create update"),
    ("destroy", "create update"),
    ("config", "create read update"),
];

/// Endpoints that need a name after them, by backend, with their operations.
const NAMED: [(&str, &str, &str); 7] = [
    ("engine/transit", "encrypt decrypt rewrap datakey sign verify hmac", "update"),
    ("engine/transit", "export backup", "read"),
    ("engine/pki", "issue sign", "update"),
    ("engine/ssh", "creds issue sign", "update"),
    (
        "engine/database engine/rabbitmq engine/consul engine/nomad engine/ldap",
        "creds static-creds static-cred",
        "read",
    ),
    ("engine/kubernetes", "creds", "update"),
    ("engine/aws engine/totp", "creds sts code", "read update"),
];
/// The paths that the server answers without a token, by backend.
const PUBLIC: [(&str, &str); 3] = [
    ("engine/system", "health init leader seal-status unseal"),
    ("engine/pki", "ca ca_chain cert ocsp"),
    ("engine/ssh", "public_key verify"),
];

/// Returns whether a pattern is within an endpoint that needs no token, so that no policy restricts it.
pub(super) fn is_public(directory: &Directory, question: &Question) -> bool {
    directory.mounts.0.iter().any(|(path, mount)| {
        let first = question
            .scope
            .as_str()
            .strip_prefix(&format!("{path}/"))
            .and_then(|it| it.split('/').next());
        first.is_some_and(|first| {
            first == "login" && mount.backend.starts_with("auth/")
                || PUBLIC.iter().any(|it| it.0 == mount.backend && has(it.1, first))
        })
    })
}

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it == word)
}

/// The reason why a path is impossible.
pub(super) struct Impossible {
    pub(super) reason: String,
    /// The spelling that was probably meant.
    pub(super) spelling: Option<String>,
}

impl Impossible {
    pub(super) fn hint(&self, namespace: &str) -> String {
        match &self.spelling {
            Some(path) => format!("write {}", path.strip_prefix(&format!("{namespace}/")).unwrap_or(path)),
            None => "correct the path; a test can name a mount that does not exist yet if `external` lists it".to_owned(),
        }
    }
}

/// Returns whether a pattern can match a path at or below a directory.
pub(super) fn reaches(pattern: &str, directory: &str) -> bool {
    let mut segments = pattern.split('/');
    for expected in directory.split('/') {
        match segments.next() {
            Some(segment) if let Some(start) = segment.strip_suffix('*') => {
                return expected.starts_with(start);
            }
            Some(segment) if segment == "+" || segment == expected => {}
            _ => return false,
        }
    }
    true
}

impl Directory {
    /// Returns the spelling that was probably meant, if no request can have this path.
    pub fn spelling(&self, path: &str) -> Option<String> {
        let spelling =
            |capability| impossible(self, &Question::new("", capability, path).ok()?)?.spelling;
        spelling("update")
            .and(spelling("list"))
            .and(spelling("read"))
            .filter(|it| !it.contains(' '))
    }
}

pub(super) fn impossible(
    directory: &Directory,
    Question { capability, scope }: &Question,
) -> Option<Impossible> {
    let pattern = scope.as_str();
    let wrong = |reason: &str, spelling: String| {
        Some(Impossible { reason: reason.to_owned(), spelling: Some(spelling) })
    };
    let (stem, star) = pattern.strip_suffix('*').map_or((pattern, ""), |it| (it, "*"));
    if stem.contains('*') {
        let segments =
            stem.trim_end_matches('*').split('/').map(|it| if it.contains('*') { "+" } else { it });
        return wrong(
            "`*` is a wildcard only at the end",
            (Vec::from_iter(segments).join("/") + star).replace("+*", "*"),
        );
    }
    if let Some((path, _)) = pattern.split_once('?') {
        return wrong("a query string is not part of the path", path.to_owned());
    }
    let is_void = |it: &&str| matches!(*it, "" | "." | "..");
    if pattern.strip_suffix('/').unwrap_or(pattern).split('/').any(|it| is_void(&it)) {
        return wrong(
            "a segment is empty, `.` or `..`",
            Vec::from_iter(pattern.split('/').filter(|it| !is_void(it))).join("/"),
        );
    }
    let external = directory.external.iter().filter_map(|it| {
        let name = [Kind::Engine, Kind::Namespace]
            .iter()
            .find_map(|kind| it.path.strip_prefix(kind.prefix()));
        Some(it.sibling(
            name.or_else(|| it.path.strip_prefix("sys/").filter(|it| it.starts_with("auth/")))?,
        ))
    });
    let implicit =
        directory.mounts.0.keys().filter(|it| it.path == "sys").map(|it| it.sibling("cubbyhole"));
    let others = external
        .chain(implicit)
        .chain([Address::new("", "auth/cert")])
        .map(|it| (it.to_string(), ""));
    let mounts: Vec<_> = directory
        .mounts
        .0
        .iter()
        .map(|(path, it)| (path.to_string(), it.backend.as_str()))
        .chain(others)
        .collect();
    let Some((mount, backend)) = mounts.iter().find(|it| reaches(pattern, &it.0)) else {
        return Some(Impossible {
            reason: "nothing is mounted at that path".to_owned(),
            spelling: respelled(pattern, &mounts),
        });
    };
    let rest = pattern.strip_prefix(mount.as_str())?;
    let rest = rest.strip_prefix('/').or(rest.is_empty().then_some(""))?;
    let (first, tail) = rest.split_once('/').unwrap_or((rest, ""));
    let is_directory = (rest.is_empty() || rest.ends_with('/')) && !capability.is_listing();
    if *backend == "engine/kv-v2"
        && !matches!(capability, Capability::Sudo | Capability::Subscribe | Capability::Recover)
    {
        let usual = if capability.is_listing() { "metadata" } else { "data" };
        let named: Vec<_> = KV_ENDPOINTS
            .iter()
            .filter(|it| reaches(first, it.0) && (it.0 != "config" || tail.is_empty()))
            .collect();
        let name = if named.is_empty() && nearest(first, ["data", "metadata"]).is_none() {
            rest
        } else {
            tail
        };
        let is_whole = is_directory || name.is_empty() && !capability.is_listing();
        let is_served = named.iter().any(|it| has(it.1, capability.name()));
        if !is_served || rest == "data" {
            let star = if is_whole { "*" } else { "" };
            return wrong(
                &format!("{mount} is a KV version 2 mount"),
                format!("{mount}/{usual}/{name}{star}"),
            );
        }
    }
    if is_directory && backend.starts_with("engine/kv") {
        return wrong("it names a directory, not the secrets in it", format!("{mount}/{rest}*"));
    }
    if let Some((.., operations)) = NAMED.iter().find(|it| has(it.0, backend) && has(it.1, first)) {
        // Encrypting with a key that does not exist creates it.
        if !has(operations, capability.name())
            && (first, *capability) != ("encrypt", Capability::Create)
        {
            let usual = operations.split(' ').next()?;
            return wrong(
                &format!("{mount}/{first} has no {capability} operation"),
                format!("{usual} {pattern}"),
            );
        } else if tail.is_empty() {
            return wrong("it lacks the name of a role or key", format!("{mount}/{first}/*"));
        }
    }
    let near = Schemas::near_miss(backend, first).filter(|_| !backend.starts_with("engine/kv"))?;
    wrong(
        &format!("{mount} has no path {first:?}"),
        format!("{mount}/{near}{}", &rest[first.len()..]),
    )
}

/// Returns the pattern with the name of the mount that it nearly has.
fn respelled(pattern: &str, mounts: &[(String, &str)]) -> Option<String> {
    let variants =
        [pattern.strip_prefix("v1/").unwrap_or(pattern).to_owned(), format!("auth/{pattern}")];
    let near = |(mount, _): &(String, &str)| {
        let (mut segments, mut differences) = (pattern.split('/'), 0);
        for expected in mount.split('/') {
            let segment = segments.next()?;
            differences += usize::from(segment != nearest(segment, [expected])?);
        }
        (differences == 1)
            .then(|| Vec::from_iter([mount.as_str()].into_iter().chain(segments)).join("/"))
    };
    variants
        .into_iter()
        .find(|it| mounts.iter().any(|mount| reaches(it, &mount.0)))
        .or_else(|| mounts.iter().find_map(near))
}
