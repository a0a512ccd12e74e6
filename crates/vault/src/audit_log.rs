//! Extracts clients' reads from a server's audit log (OpenBao, `audit/format.go`; Vault writes the same fields).
//!
//! The log hashes all values, so only reads and lists can be replayed.

use std::collections::HashMap;
use std::io::{self, BufRead, Read as _};

use serde::{Deserialize, Serialize};
use vaultyard_model::access::OWN_MOUNT;

/// The maximum number of distinct reads to return.
const MOST: usize = 1000;
/// Lines and paths longer than these limits, in bytes, are skipped.
const LONGEST_LINE: u64 = 1 << 20;
const LONGEST_PATH: usize = 1024;
/// The engines whose reads have no side effects and do not depend on the specific token.
const ENGINES: [&str; 6] = ["kv", "generic", "transit", "pki", "ssh", "totp"];

/// A successful read or list request.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Read {
    /// The path, including its namespace.
    pub path: String,
    /// Whether it is a list.
    pub list: bool,
    /// The policies of the request's token.
    pub rights: Rights,
}

/// The policies of a token, and of its entity.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Rights {
    /// The namespace of the policies, with a trailing slash. Empty for the root namespace.
    pub namespace: String,
    /// The policy names. Empty for an unauthenticated request.
    pub policies: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Entry {
    r#type: String,
    error: String,
    auth: Auth,
    request: Request,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Auth {
    policies: Vec<String>,
    policy_results: PolicyResults,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PolicyResults {
    granting_policies: Vec<Policy>,
}

#[derive(Deserialize)]
struct Policy {
    namespace_path: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Request {
    operation: String,
    mount_type: String,
    namespace: Namespace,
    path: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Namespace {
    path: String,
}

/// Returns the most recent distinct reads, oldest first. Skips malformed lines, as the last one may be incomplete.
///
/// # Errors
/// Fails if the log cannot be read.
pub fn last_reads(mut log: impl BufRead) -> io::Result<Vec<Read>> {
    let (mut seen, mut line) = (HashMap::new(), Vec::new());
    for number in 0.. {
        line.clear();
        if (&mut log).take(LONGEST_LINE).read_until(b'\n', &mut line)? == 0 {
            break;
        }
        seen.extend(read(&line).map(|read| (read, number)));
        if seen.len() > 2 * MOST {
            seen = last(seen).collect();
        }
    }
    Ok(last(seen).map(|(read, _)| read).collect())
}

fn last(seen: HashMap<Read, u64>) -> impl Iterator<Item = (Read, u64)> {
    let mut all = Vec::from_iter(seen);
    all.sort_unstable_by_key(|(_, line)| *line);
    let older = all.len().saturating_sub(MOST);
    all.into_iter().skip(older)
}

fn read(line: &[u8]) -> Option<Read> {
    let Entry { r#type, error, auth, request } = serde_json::from_slice(line).ok()?;
    let (path, list) = (request.namespace.path + &request.path, request.operation == "list");
    let counts = r#type == "response"
        && error.is_empty()
        && (list || request.operation == "read")
        && ENGINES.contains(&&*request.mount_type)
        && path.len() <= LONGEST_PATH
        && path.split('/').next() != Some(OWN_MOUNT);
    // The log records the namespace of a token's policies, but not that of the token.
    let mut granting = auth.policy_results.granting_policies.into_iter();
    let namespace = granting.find_map(|it| it.namespace_path).unwrap_or_default();
    counts.then_some(Read { path, list, rights: Rights { namespace, policies: auth.policies } })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn line(operation: &str, engine: &str, path: &str) -> String {
        let request = json!({"operation": operation, "mount_type": engine, "path": path});
        json!({"type": "response", "request": request}).to_string() + "\n"
    }

    fn paths(log: &str) -> Vec<String> {
        last_reads(log.as_bytes()).unwrap().into_iter().map(|it| it.path).collect()
    }

    #[test]
    fn only_what_succeeded_and_changes_nothing_is_taken() {
        let read = line("read", "kv", "a");
        let log = [
            line("update", "kv", "a"),
            line("read", "database", "database/creds/a"),
            line("read", "kv", "vaultyard/data/probe"),
            line("read", "kv", &"a".repeat(3 << 20)),
            read.replace("response", "request"),
            read.replacen('{', r#"{"error":"permission denied","#, 1),
            line("list", "kv", "b/"),
            read[..20].to_owned(),
        ];
        assert_eq!(paths(&log.concat()), ["b/"]);
    }

    #[test]
    fn a_secret_that_is_read_all_the_time_crowds_out_no_other() {
        let pair =
            |number: usize| line("read", "kv", &number.to_string()) + &line("read", "kv", "hot");
        let last = (9 * MOST + 1..10 * MOST).map(|it| it.to_string()).chain(["hot".to_owned()]);
        assert_eq!(paths(&(0..10 * MOST).map(pair).collect::<String>()), Vec::from_iter(last));
    }
}
