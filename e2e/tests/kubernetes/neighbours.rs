//! Other workloads in the same cluster or namespace are unaffected, and standard tools work with our clusters.

use std::process::Command;
use std::time::Duration;

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE, image};
use vaultyard_e2e::{Said, wait};

/// Follows the upstream guide: only the API server address and a role, for a ServiceAccount in any namespace.
pub(crate) fn an_application_logs_in_with_its_service_account_as_documented(cluster: &Kube) {
    let (name, shop) = (cluster.name(), format!("{}-shop", cluster.name()));
    let _ = cluster.kubectl(&["create", "namespace", &shop]);
    let _ = cluster.kubectl_in(&shop, &["create", "serviceaccount", "web"]);
    let jwt = cluster.kubectl_in(&shop, &["create", "token", "web"]);
    let vaultyard = format!("vaultyard --namespace {name}");
    let said = cluster.shell(&format!(
        "eval \"$({vaultyard} env)\"; {vaultyard} login\n\
         bao auth enable kubernetes\n\
         bao write auth/kubernetes/config kubernetes_host=https://kubernetes.default.svc\n\
         bao write auth/kubernetes/role/shop bound_service_account_names=web \
             bound_service_account_namespaces={shop} policies=default\n\
         bao write -field=token auth/kubernetes/login role=shop jwt={}",
        jwt.trim()
    ));
    assert!(said.done().lines().last().is_some_and(|token| token.starts_with("s.")));
    let _ = cluster.kubectl(&["delete", "namespace", &shop, "--wait=false"]);
}

/// Reapplies the manifests, as Flux and Argo CD do.
pub(crate) fn reapplying_rendered_objects_changes_nothing(cluster: &Kube) {
    let file = cluster.write("again.yaml", &cluster.render());
    let kubectl = |words: &[&str]| {
        Said::from_command(Command::new("kubectl").args(words).args(["--server-side", "-f", &file]))
    };
    let _ = kubectl(&["apply"]).done();
    let _ = kubectl(&["apply", "--force-conflicts"]).done();
    let diff = kubectl(&["diff", "--force-conflicts"]);
    assert_eq!((diff.code, diff.stdout.as_str()), (Some(0), ""), "{diff:#?}");
}

pub(crate) fn other_workloads_in_the_namespace_keep_running_and_survive_destroy() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    let name = cluster.name().to_owned();
    let _ = cluster.kubectl(&["create", "namespace", &name]);
    // The Deployment sets no limits, so a stricter namespace would reject it.
    let image = format!("--image={}", image("pause"));
    let _ = cluster.kubectl(&["create", "deployment", "shop", &image]);
    let labels = || cluster.object(&["namespace", &name]).unwrap()["metadata"]["labels"].clone();
    let before = labels();
    let said = cluster.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    assert_eq!(labels(), before);
    let works = || {
        wait("the shop is open", Duration::from_secs(60), || {
            let shop = cluster.object(&["deployment", "shop"])?;
            (shop["status"]["readyReplicas"] == 1).then_some(())
        });
    };
    let _ = cluster.kubectl(&["delete", "pod", "-l", "app=shop"]);
    works();
    for policy in cluster.object(&["networkpolicies"]).unwrap()["items"].as_array().unwrap() {
        let selects = &policy["spec"]["podSelector"]["matchLabels"];
        assert_eq!(selects["app.kubernetes.io/instance"], name.as_str(), "{policy:#}");
    }

    // Retained objects are found even when no VaultCluster is left.
    let destroy = |more: &[&str]| cluster.vaultyard(&[&["destroy", "--yes", &name], more].concat());
    let _ = destroy(&[]).done();
    let claim = format!("data-{name}-0");
    assert!(cluster.object(&["persistentvolumeclaim", &claim]).is_some());
    let _ = destroy(&["--volumes", "--keys"]).done();
    assert!(cluster.object(&["persistentvolumeclaim", &claim]).is_none());
    let nothing = destroy(&["--volumes", "--keys"]);
    assert_eq!(nothing.code, Some(2), "{nothing:#?}");
    assert_eq!(labels(), before);
    works();
}

#[test]
fn the_requested_namespace_also_applies_to_a_document() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    let team = format!("{}-team", cluster.name());
    let render = |namespace: &str, document: &str| {
        cluster.vaultyard(&["render", "-f", document, "--namespace", namespace])
    };
    let rendered = render(&team, &cluster.document()).done();
    assert!(rendered.contains(&format!("namespace: {team}\n")), "{rendered}");
    assert!(!rendered.contains(&format!("namespace: {}\n", cluster.name())), "{rendered}");
    let text = std::fs::read_to_string(cluster.document()).unwrap();
    let named = text.replace("metadata:\n", "metadata:\n  namespace: other\n");
    let refused = render(&team, &cluster.write("named.yaml", &named));
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    assert!(refused.stderr.contains("\"other\"") && refused.stderr.contains(&team), "{refused:#?}");
}

/// A Kubernetes administrator applies the prerequisites once and grants a team its two namespaces.
#[test]
fn the_admin_role_in_two_namespaces_is_enough_for_a_prepared_cluster() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    let (name, operations) = (cluster.name().to_owned(), cluster.operations());
    let document = cluster.document();
    let prepared = ["render", "--prerequisites", "kubernetes", "-f", &document];
    let prepared = cluster.write("prepared.yaml", &cluster.vaultyard(&prepared).done());
    let definition = cluster.write("definition.yaml", &cluster.definition());
    for file in [&definition, &prepared] {
        let _ = cluster.kubectl_in("default", &["apply", "--server-side", "-f", file]);
    }
    let _ = cluster.kubectl(&["create", "serviceaccount", "team"]);
    let whom = format!("--serviceaccount={name}:team");
    for namespace in [&name, &operations] {
        let give = ["create", "rolebinding", "team", "--clusterrole=admin", &whom];
        let _ = cluster.kubectl_in(namespace, &give);
    }
    let team = cluster.account(&name, "team");
    let said = cluster.up(&["--kubeconfig", team.kubeconfig()]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    assert!(said.stderr.contains(&format!("kubectl --kubeconfig {}", team.kubeconfig())));
    let as_team =
        |words: &[&str]| cluster.vaultyard(&[words, &["--kubeconfig", team.kubeconfig()]].concat());
    assert!(as_team(&["status"]).done().contains("Ready"));
    let _ = cluster.up(&["--kubeconfig", team.kubeconfig()]).done();
    let destroyed = as_team(&["destroy", "--yes", &name, "--volumes", "--keys"]);
    assert_eq!(destroyed.code, Some(0), "{destroyed:#?}");
    assert!(cluster.object(&["statefulset", &name]).is_none());
}
