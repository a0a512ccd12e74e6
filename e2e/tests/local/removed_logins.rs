//! An upgrade to a version that drops an auth method in use is refused, so that no client is locked out.

use vaultyard_e2e::Cluster;

use crate::rollout::{cluster_of, document, versions};

fn as_administrator(cluster: &Cluster, line: &str) {
    let line = format!("eval \"$(vaultyard env)\"; vaultyard login > /dev/null 2>&1; {line}");
    let _ = cluster.home().shell(&line).done();
}

#[test]
fn a_version_that_removes_auth_methods_is_refused_while_they_are_in_use() {
    let (mut cluster, _) = cluster_of("2.6.2");
    as_administrator(
        &cluster,
        "bao namespace create team && bao auth enable -namespace=team -path=corp ldap",
    );
    let file = document(cluster.home(), "2.7.2", "");
    for words in
        [&["plan", "-f", &file][..], &["check", "-f", &file], &["apply", "-f", &file, "--yes"]]
    {
        let refused = cluster.home().run(words);
        assert_eq!(refused.code, Some(5), "{refused:#?}");
        assert!(refused.stderr.contains("team/auth/corp (ldap auth)"), "{refused:#?}");
    }
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.6.2"; 3].map(str::to_owned));
    as_administrator(&cluster, "bao auth disable -namespace=team corp");
    let plan = cluster.home().run(&["plan", "-f", &file]);
    assert_eq!(plan.code, Some(0), "{plan:#?}");
}
