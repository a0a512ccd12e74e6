//! Indirect access: the requests with which a principal obtains policies that it does not have.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;

use vaultyard_access::{Acl, Capability, Verdict};

use super::evaluator::Evaluator;
use super::methods::{self, Entry};
use super::principals::{self, Role};
use super::question::Question;
use crate::Address;

/// The paths of every namespace whose writer can give itself any access there, and what they change.
const ADMINISTRATION: [(&str, &str); 5] = [
    ("write policies", "sys/policies/acl/* sys/policy/*"),
    ("write groups", "identity/group identity/group/name/* identity/group/id/+"),
    (
        "write entities",
        "identity/entity identity/entity/name/* identity/entity/id/+ identity/entity/merge",
    ),
    (
        "write aliases",
        "identity/entity-alias identity/entity-alias/id/+ identity/group-alias identity/group-alias/id/+ \
        identity/alias identity/alias/id/+ identity/persona identity/persona/id/+",
    ),
    ("replace all data", "sys/storage/raft/snapshot-force"),
];
const TOKEN_CREATION: [&str; 2] = ["auth/token/create", "auth/token/create-orphan"];
const WRITE: &[Capability] = &[Capability::Update, Capability::Create];

/// What a request obtains.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Gain {
    /// Any access in this namespace and below it.
    Administration(String),
    /// The access of this principal.
    Principal(String),
    /// A token with only some of its policies, and so without their deny rules.
    Subset,
}

/// One link of a chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Link {
    action: String,
    pub(super) request: String,
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "can {} ({})", self.action, self.request)
    }
}

/// The links that start at each principal.
pub(super) struct Escalations<'e, 'a> {
    evaluator: &'e Evaluator<'a>,
    pub(super) links: BTreeMap<&'a str, BTreeMap<Gain, Link>>,
}

impl<'e, 'a> Escalations<'e, 'a> {
    pub(super) fn new(evaluator: &'e Evaluator<'a>) -> Self {
        let (mut all, directory) =
            (Self { evaluator, links: BTreeMap::new() }, evaluator.directory);
        let administration = |it: &Address| Gain::Administration(it.namespace.clone());
        for root in directory.mounts.0.keys().filter(|it| it.path == "sys") {
            // This comes first, because such a token can make requests that a deny rule forbids.
            for path in TOKEN_CREATION {
                all.add(
                    WRITE,
                    root.sibling(path),
                    Gain::Subset,
                    "create a token with fewer policies",
                );
            }
            for (action, paths) in ADMINISTRATION {
                paths
                    .split(' ')
                    .for_each(|it| all.add(WRITE, root.sibling(it), administration(root), action));
            }
            for path in TOKEN_CREATION.map(|it| root.sibling(it)) {
                all.add(
                    &[Capability::Sudo],
                    path,
                    administration(root),
                    "create a token with any policies",
                );
            }
        }
        for (path, mount) in directory.mounts.0.iter().filter(|it| it.0.path.starts_with("auth/")) {
            let at = |rest: &str| path.sibling(format!("{}/{rest}", path.path));
            let entries = methods::entries(&mount.backend).unwrap_or(&[("*", Entry::Config)]);
            for (prefix, entry) in entries {
                let suffixes: &[_] = match entry {
                    Entry::Config => &[""],
                    _ if methods::has_free_names(&mount.backend) => &["*"],
                    Entry::AppRole | Entry::User => &["+", "+/policies"],
                    _ => &["+"],
                };
                for suffix in suffixes {
                    all.add(
                        WRITE,
                        at(&format!("{prefix}{suffix}")),
                        administration(path),
                        "write roles or users",
                    );
                }
            }
        }
        for (key, _, object) in directory.below("auth/") {
            let name = principals::name(directory, key);
            let Some(principal) = evaluator.principals.get(&name) else { continue };
            let Role::Login(mount, entry) = principal.role else { continue };
            let below = |rest: &str| key.sibling(format!("{}/{rest}", key.path));
            let requests = match entry {
                Entry::AppRole if object.flag("bind_secret_id") == Some(false) => {
                    vec![(&[Capability::Read, Capability::Update][..], below("role-id"))]
                }
                Entry::AppRole => ["secret-id", "custom-secret-id", "bind-secret-id"]
                    .map(|it| (WRITE, below(it)))
                    .into(),
                Entry::User => vec![(WRITE, below("password"))],
                Entry::TokenRole => {
                    vec![(WRITE, key.sibling(key.path.replacen("/roles/", "/create/", 1)))]
                }
                // The configuration decides which identity provider is trusted.
                _ if directory.mounts.0[mount].backend == "auth/cert" => Vec::new(),
                _ => ["config", "config/+"]
                    .map(|it| (WRITE, key.sibling(format!("{}/{it}", mount.path))))
                    .into(),
            };
            for (capabilities, path) in requests {
                if principal.inherits_caller {
                    // With only disallowed policies, a client can request any others (`token_store.go`).
                    let is_open = ["disallowed_policies", "disallowed_policies_glob"]
                        .iter()
                        .any(|it| !object.names(it).is_empty());
                    let needs = if is_open { WRITE } else { &[Capability::Sudo] };
                    all.add(
                        needs,
                        path.clone(),
                        administration(key),
                        "create a token with other policies",
                    );
                    all.add(
                        WRITE,
                        path.clone(),
                        Gain::Subset,
                        "create a token with fewer policies",
                    );
                }
                all.add(
                    capabilities,
                    path,
                    Gain::Principal(name.clone()),
                    &format!("obtain a token of {name}"),
                );
            }
        }
        all
    }

    /// Adds a link for each principal that has one of these capabilities on some path of a pattern.
    fn add(&mut self, capabilities: &[Capability], pattern: Address, gain: Gain, action: &str) {
        let (evaluator, everything) = (self.evaluator, Gain::Administration(String::new()));
        let Ok(scope) = pattern.to_string().parse() else { return };
        let mut question = Question { capability: Capability::Update, scope };
        for &capability in capabilities {
            question.capability = capability;
            let mut answers = BTreeMap::new();
            let everyone = |_| evaluator.principals.keys().map(String::as_str).collect();
            for name in evaluator.candidates(&question).unwrap_or_else(everyone) {
                if self
                    .links
                    .get(name)
                    .is_some_and(|it| it.contains_key(&everything) || it.contains_key(&gain))
                {
                    continue;
                }
                let principal = &evaluator.principals[name];
                let splits = principal.is_token_role()
                    || self.links.get(name).is_some_and(|it| it.contains_key(&Gain::Subset));
                let request = answers
                    .entry((principal.namespace, &principal.policies, splits))
                    .or_insert_with(|| {
                        let policies = || evaluator.policies_of(principal).map(|it| it.1);
                        let singly = || {
                            policies()
                                .filter(|_| splits)
                                .find_map(|it| permitted(&Acl::literal([it]), &question))
                        };
                        permitted(&Acl::literal(policies()), &question).or_else(singly)
                    });
                if let Some(request) = request.clone() {
                    self.links
                        .entry(name)
                        .or_default()
                        .insert(gain.clone(), Link { action: action.to_owned(), request });
                }
            }
        }
    }

    /// Returns the shortest chain from a principal to a gain for which `is_goal` holds.
    pub(super) fn chain(
        &self,
        start: &'a str,
        is_goal: impl Fn(&'a str, &Gain) -> bool,
    ) -> Option<Vec<String>> {
        let (mut visited, mut pending) =
            (BTreeSet::from([start]), VecDeque::from([(start, Vec::new())]));
        while let Some((name, chain)) = pending.pop_front() {
            for (gain, link) in self.links.get(name).into_iter().flatten() {
                let longer = || [chain.clone(), vec![link.to_string()]].concat();
                if is_goal(name, gain) {
                    return Some(longer());
                }
                if let Gain::Principal(next) = gain
                    && let Some((next, _)) = self.links.get_key_value(next.as_str())
                    && visited.insert(next)
                {
                    pending.push_back((next, longer()));
                }
            }
        }
        None
    }

    /// Returns the shortest chain that gives a principal the capability. `candidates` are those of the question.
    pub(super) fn chain_to(
        &self,
        start: &'a str,
        question: &Question,
        candidates: &BTreeSet<&'a str>,
    ) -> Option<Vec<String>> {
        let evaluator = self.evaluator;
        self.chain(start, |name, gain| match gain {
            Gain::Administration(namespace) => {
                namespace.is_empty() || super::paths::reaches(question.scope.as_str(), namespace)
            }
            Gain::Principal(other) => {
                candidates.contains(other.as_str())
                    && evaluator.witness(other, question, true) != Ok(None)
                    || evaluator.principals[other].has_any_entity
                        && evaluator.companion(other, candidates, question, true).is_some()
            }
            Gain::Subset => {
                let principal = &evaluator.principals[name];
                let sets = principal.policies.iter().map(|it| [it.clone()].into());
                candidates.contains(name)
                    && evaluator.search(principal, sets, question, true) != Ok(None)
            }
        })
    }
}

/// Describes a request of the question that an ACL permits.
fn permitted(acl: &Acl<'_>, question: &Question) -> Option<String> {
    let Question { capability, scope } = question;
    let Ok(paths) = question.samples(acl, true) else {
        return Some(format!("possibly {capability} {scope}"));
    };
    paths.iter().find_map(|path| match acl.verdict(*capability, path) {
        Verdict::Allowed(rule) => Some(format!("{capability} {}", rule.pattern)),
        Verdict::Unknown(_) => {
            Some(format!("{capability} {path}, if the rule's constraints allow it"))
        }
        Verdict::Denied(_) => None,
    })
}

/// Joins the links of a chain into a clause.
pub(super) fn clause(chain: &[String]) -> String {
    format!("it {}", chain.join(", which "))
}
