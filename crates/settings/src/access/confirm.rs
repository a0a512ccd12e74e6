//! Checks the access tests against a server.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use serde_json::{Value, json};
use vaultyard_access::Capability;
use vaultyard_model::port::server::CallError;

use super::Directory;
use super::claim::{Claim, is_covered};
use super::evaluator::{Evaluator, evaluate};
use super::policies::{DEFAULT, ROOT};
use crate::api::Api;
use crate::{AccessTest, Address, Diagnostic, Settings};

const CONCURRENT_TOKENS: usize = 8;
const PATHS_PER_REQUEST: usize = 500;
/// The TTL of a test token, so that it expires if the run is interrupted.
const TOKEN_TTL: &str = "5m";
/// The number of additional principal checks shared by all `only` tests, which bounds the total work. Principals with a
/// rule that could contradict a test are always checked.
const EXTRA_CHECKS: usize = 2_000;

/// The namespace and the policies of a token.
type PolicySet = (String, BTreeSet<String>);

/// The expected answers for one test and one principal.
struct Probe<'a> {
    test: &'a AccessTest,
    principal: String,
    capability: Capability,
    is_allowed: bool,
    /// The sample paths, relative to the token's namespace.
    paths: Vec<String>,
}

/// Asks the server for the capabilities of each tested set of policies, and returns the tests that it contradicts.
///
/// The tokens have no entity, so the server ignores rules with templates. Tests that those affect fail in
/// [`test`](super::test).
///
/// # Errors
/// Fails if a token cannot be created, used or revoked.
pub(crate) async fn confirm(
    api: &dyn Api,
    directory: &Directory,
    settings: &Settings,
) -> Result<Vec<Diagnostic>, CallError> {
    let sets = evaluate(directory, |evaluator| probes(evaluator, settings));
    let asked: Vec<_> = sets.iter().map(|(set, probes)| ask(api, set, probes)).collect();
    // An error does not cancel the others, which must revoke their tokens.
    let results: Vec<_> = stream::iter(asked).buffered(CONCURRENT_TOKENS).collect().await;
    Ok(results.into_iter().collect::<Result<Vec<_>, _>>()?.concat())
}

fn probes<'s>(
    evaluator: &Evaluator<'_>,
    settings: &'s Settings,
) -> BTreeMap<PolicySet, Vec<Probe<'s>>> {
    let (mut sets, all) = (BTreeMap::<_, Vec<_>>::new(), evaluator.principals);
    let claims: Vec<_> = settings
        .tests
        .iter()
        .filter_map(|it| Some((it, Claim::new(evaluator, it).ok()?)))
        .collect();
    let extra =
        EXTRA_CHECKS / claims.iter().filter(|(_, claim)| claim.exempt.is_some()).count().max(1);
    for (test, Claim { question, is_allowed, mut principals, exempt }) in claims {
        if let Some(exempt) = exempt {
            // Undeclared principals with the access have been reported already.
            principals.retain(|name| evaluator.witness(name, &question, true) == Ok(None));
            let declared = all.iter().filter(|it| it.1.is_declared).map(|it| it.0.as_str());
            principals.extend(
                declared
                    .filter(|it| !exempt.contains(it) && !is_covered(evaluator, it, &exempt))
                    .take(extra),
            );
        }
        for name in principals {
            let principal = &all[name];
            // A token that requests no policies inherits those of its creator, and only root can create a root token.
            if principal.policies.is_empty() || principal.policies.contains(ROOT) {
                continue;
            }
            let prefix = Address::new(principal.namespace, "").to_string();
            let samples = evaluator
                .acl(principal.namespace, principal.policies.clone())
                .and_then(|acl| question.samples(&acl, is_allowed));
            let paths: Vec<_> = (samples.iter().flatten())
                // The server answers for a directory as if it were listed.
                .filter(|path| question.capability.is_listing() || !path.ends_with('/'))
                .filter_map(|path| {
                    Some(path.strip_prefix(&prefix).filter(|it| !it.is_empty())?.to_owned())
                })
                .collect();
            if !paths.is_empty() {
                let set = (principal.namespace.to_owned(), principal.policies.clone());
                let capability = question.capability;
                sets.entry(set).or_default().push(Probe {
                    test,
                    principal: name.to_owned(),
                    capability,
                    is_allowed,
                    paths,
                });
            }
        }
    }
    sets
}

async fn ask(
    api: &dyn Api,
    (namespace, policies): &PolicySet,
    probes: &[Probe<'_>],
) -> Result<Vec<Diagnostic>, CallError> {
    // A child token would inherit the entity of its parent, and with it more policies.
    let request = json!({
        "policies": policies,
        "no_default_policy": !policies.contains(DEFAULT),
        "ttl": TOKEN_TTL,
        "renewable": false,
        "display_name": "vaultyard-access-test",
    });
    let created = api.write(&Address::new(namespace, "auth/token/create-orphan"), &request).await?;
    let token = &created["auth"]["client_token"];
    let paths: BTreeSet<_> = probes.iter().flat_map(|probe| &probe.paths).collect();
    let answers = capabilities(api, namespace, token, Vec::from_iter(paths)).await;
    let revoked =
        api.write(&Address::new(namespace, "auth/token/revoke"), &json!({"token": token})).await;
    let answers = answers?;
    revoked?;
    Ok(probes.iter().filter_map(|probe| probe.contradiction(&answers)).collect())
}

async fn capabilities<'a>(
    api: &dyn Api,
    namespace: &str,
    token: &Value,
    paths: Vec<&'a String>,
) -> Result<BTreeMap<&'a String, Vec<Value>>, CallError> {
    let (address, mut answers) = (Address::new(namespace, "sys/capabilities"), BTreeMap::new());
    for batch in paths.chunks(PATHS_PER_REQUEST) {
        let response = api.write(&address, &json!({"token": token, "paths": batch})).await?;
        for path in batch {
            let missing = || CallError::Malformed(format!("{address} returned nothing for {path}"));
            answers.insert(*path, response["data"][path].as_array().ok_or_else(missing)?.clone());
        }
    }
    Ok(answers)
}

impl Probe<'_> {
    fn contradiction(&self, answers: &BTreeMap<&String, Vec<Value>>) -> Option<Diagnostic> {
        let Self { test, principal, capability, is_allowed, paths } = self;
        let has = |path: &String| answers[path].iter().any(|name| name == capability.name());
        let path = paths.iter().find(|path| has(path) != *is_allowed)?;
        let verb = if *is_allowed { "lacks" } else { "has" };
        let message = format!(
            "the server contradicts the access test `{test}`: {principal} {verb} {capability} on {path}"
        );
        Some(
            Diagnostic::new(&test.origin, message)
                .hint("this server ranks the rules differently: add a rule for exactly this path"),
        )
    }
}
