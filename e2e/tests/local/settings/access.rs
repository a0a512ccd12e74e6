//! Compares the model of the ACL system with a real server.

use http::Method;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use vaultyard_access::Capability::{Delete, List, Read, Update};
use vaultyard_access::{Acl, Policy, Verdict};
use vaultyard_e2e::{Client, Cluster};

const CASES: usize = 60;
/// Few words, so that the rules overlap.
const PATTERN: &str = r"/?((a|ab|\+)/){0,3}(a|ab|\+|\+b|a/|\+/|\*|a\*|ab\*)";
const GRANT: &str =
    r#"capabilities = \["(read|list|update|deny)", "(read|delete)"\]|policy = "(read|write)""#;
const NAMES: [&str; 2] = ["first", "second"];

fn policy_texts() -> impl Strategy<Value = [String; 2]> {
    let rule =
        (PATTERN, GRANT).prop_map(|(pattern, grant)| format!("path {pattern:?} {{ {grant} }}\n"));
    prop::array::uniform2(prop::collection::vec(rule, 1..8).prop_map(|rules| rules.concat()))
}

async fn write(client: &mut Client, path: &str, body: Value) -> Value {
    let answer = client.send(Method::POST, path, &body).await.unwrap();
    assert!(answer.status < 300, "{path}: {answer:?}");
    answer.body
}

#[tokio::test]
async fn the_model_agrees_with_the_server_about_random_policies() {
    let cluster = Cluster::single_server();
    let client = &mut Client::new(&cluster.access());
    let request = json!({"policies": NAMES, "no_default_policy": true});
    let token =
        write(client, "auth/token/create-orphan", request).await["auth"]["client_token"].take();
    let mut runner = TestRunner::deterministic();
    for _ in 0..CASES {
        let texts = policy_texts().new_tree(&mut runner).unwrap().current();
        for (name, text) in NAMES.iter().zip(&texts) {
            write(client, &format!("sys/policies/acl/{name}"), json!({"policy": text})).await;
        }
        let policies = texts.each_ref().map(|text| Policy::parse(text).unwrap());
        let acl = Acl::new(&policies);
        let paths = acl.samples(Read, &"*".parse().unwrap()).unwrap();
        let answers =
            write(client, "sys/capabilities", json!({"token": token, "paths": paths})).await;
        for path in &paths {
            // The server answers for a directory as if it were listed.
            let capabilities: &[_] =
                if path.ends_with('/') { &[List] } else { &[Read, Update, Delete] };
            for capability in capabilities {
                let server =
                    answers["data"][path].as_array().unwrap().contains(&json!(capability.name()));
                let model = matches!(acl.verdict(*capability, path), Verdict::Allowed(_));
                assert_eq!(model, server, "{capability} on {path}:\n{}", texts.join("\n"));
            }
        }
    }
}
