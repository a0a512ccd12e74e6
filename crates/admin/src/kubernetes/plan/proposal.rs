//! Builds the plan and its consequences from the changed objects, without I/O.

use vaultyard_api::Status;
use vaultyard_api::plan::{Action, Change, Consequence, Field, KubernetesPlan};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{ConfigurationChange, configuration_change};
use vaultyard_plan::plugins;
use vaultyard_plan::proposal::{self, Before, Expected, how_replaced};
use vaultyard_plan::{change, versions};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::controllers;
use vaultyard_render::kubernetes::server_pod::SERVER;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::apply::Difference;

/// The current state of the cluster.
#[derive(Clone, Copy, Default)]
pub(crate) struct CurrentState<'a> {
    /// The document that is in effect.
    pub followed: Option<&'a Cluster>,
    /// The cluster's status.
    pub status: Option<&'a Status>,
}

/// Returns a change to this object.
pub(crate) fn change(reference: &Reference, action: Action) -> Change {
    Change {
        action,
        api_version: reference.kind().api_version.to_owned(),
        kind: reference.kind().kind.to_owned(),
        namespace: reference.namespace().map(str::to_owned),
        name: reference.name().to_owned(),
        fields: Vec::new(),
        reason: None,
    }
}

/// Returns an update of these fields.
pub(crate) fn update(reference: &Reference, differences: Vec<Difference>) -> Change {
    let field = |Difference { path, before, after }| Field { path, before, after };
    let fields = differences.into_iter().map(field).collect();
    Change { fields, ..change(reference, Action::Update) }
}

fn gives_servers_another_image(change: &Change) -> bool {
    let image = format!(".spec.template.spec.containers[{SERVER}].image");
    change.action == Action::Update
        && change.kind == "StatefulSet"
        && change.fields.iter().any(|field| field.path == image)
}

/// Returns whether the change modifies a pod template.
fn renews_pods(change: &Change) -> bool {
    change.action == Action::Update
        && change.fields.iter().any(|field| field.path.starts_with(".spec.template"))
}

/// Builds the plan. `compared` has `None` for each unchanged object. `snapshot` is whether to take a snapshot before a
/// version change.
pub(crate) fn plan(
    cluster: &Cluster,
    current_state: CurrentState<'_>,
    snapshot: bool,
    compared: Vec<Option<Change>>,
    notes: Vec<String>,
) -> KubernetesPlan {
    let names = Names::for_cluster(cluster);
    let objects = compared.len();
    let changes: Vec<_> = compared.into_iter().flatten().collect();
    KubernetesPlan {
        cluster: names.cluster().to_owned(),
        namespace: names.namespace().to_owned(),
        unchanged: objects - changes.len(),
        consequences: consequences((cluster, current_state), snapshot, &names, &changes),
        changes,
        notes,
        under_way: None,
    }
}

fn consequences(
    (cluster, CurrentState { followed, status }): (&Cluster, CurrentState<'_>),
    snapshot: bool,
    names: &Names,
    changes: &[Change],
) -> Vec<Consequence> {
    let renewed = |kind: &str, name: &str| {
        changes.iter().any(|it| it.kind == kind && it.name == name && renews_pods(it))
    };
    let servers = renewed("StatefulSet", names.stateful_set()).then(|| Consequence {
        of: "servers".to_owned(),
        what: match cluster.servers.replicas.count() {
            1 => format!("the only one is {}", how_replaced(1)),
            several => format!("are {}", how_replaced(several)),
        },
    });
    let expected = status.filter(|_| servers.is_some());
    let expected = expected.map(|status| status.expected(Expected::ON_KUBERNETES));
    let order = expected
        .as_ref()
        .map(|expected| Consequence { of: "order".to_owned(), what: expected.order() });
    let time = expected
        .as_ref()
        .map(|expected| Consequence { of: "time".to_owned(), what: expected.time() });
    let taken_over = followed.is_some_and(|followed| {
        let (before, after) = (&followed.servers.configuration, &cluster.servers.configuration);
        configuration_change(before, after) == ConfigurationChange::Reload
    });
    let servers = servers.or_else(|| {
        taken_over.then(|| Consequence {
            of: "servers".to_owned(),
            what: "reload the log level within two minutes; none is restarted".to_owned(),
        })
    });
    let proxies = renewed("Deployment", &names.proxy()).then(|| Consequence {
        of: "proxies".to_owned(),
        what: "are replaced one at a time; no request is lost".to_owned(),
    });
    let controllers = controllers::objects(names);
    let controllers = controllers.iter().any(|name| renewed("Deployment", name));
    let controllers = controllers.then(|| Consequence {
        of: "controllers".to_owned(),
        what: "are replaced; the new ones continue where the old ones stopped".to_owned(),
    });
    let volumes = followed.is_some_and(|followed| change::grown(followed, cluster));
    let volumes = volumes.then(|| Consequence {
        of: "volumes".to_owned(),
        what: "are expanded while their servers run; they cannot shrink again".to_owned(),
    });
    let kept = Before::new(cluster, snapshot);
    let version = followed.into_iter().flat_map(|it| rollback_path(it, cluster, kept));
    // A different image is treated as a version change.
    let other_image = changes.iter().any(gives_servers_another_image);
    let change = followed.is_some_and(|it| it.servers.version != cluster.servers.version);
    let snapshot = (change || other_image).then(|| Consequence {
        of: "snapshot".to_owned(),
        what: kept.said("is taken first, and stored on the leader's volume").to_owned(),
    });
    [controllers, proxies, servers, order, time, volumes, snapshot]
        .into_iter()
        .flatten()
        .chain(followed.into_iter().flat_map(|it| plugin_consequences(it, cluster)))
        .chain(version)
        .collect()
}

fn plugin_consequences(old: &Cluster, new: &Cluster) -> impl Iterator<Item = Consequence> {
    let (old, new) = (&old.servers, &new.servers);
    let mut lines = plugins::changes(&old.plugins, &new.plugins);
    if versions::plugins_come_first(old, new) {
        lines.push(format!("{} gets them first, so the servers are replaced twice", old.version));
    }
    lines.into_iter().map(|what| Consequence { of: "plugins".to_owned(), what })
}

/// Describes how a version change can be rolled back.
fn rollback_path(old: &Cluster, new: &Cluster, kept: Before) -> Option<Consequence> {
    let (before, after) = (&old.servers.version, &new.servers.version);
    // Rolling back from a version that never became the leader is not an upgrade path.
    let upgrade_path = versions::upgrade_path(new.servers.software, before, after).ok()?;
    let what = proposal::rollback_path(before, after, upgrade_path, kept);
    (before != after).then_some(Consequence { of: "way back".to_owned(), what })
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_target_kubernetes::Kind;

    use super::*;
    use vaultyard_runtime::document;

    fn changed(kind: &str, name: &str, path: &str) -> Change {
        let kind = Kind::find("apps/v1", kind).unwrap();
        let reference = Reference::within(kind, "vault", name);
        let (before, after) = (json!(1), json!(2));
        update(&reference, vec![Difference { path: path.to_owned(), before, after }])
    }

    fn cluster() -> Cluster {
        let Ok(document) = document::built_in(vaultyard_manifest::Target::Kubernetes) else {
            panic!("the built-in document is refused");
        };
        document.cluster
    }

    fn planned(changes: Vec<Option<Change>>) -> KubernetesPlan {
        plan(&cluster(), CurrentState::default(), true, changes, Vec::new())
    }

    #[test]
    fn a_level_is_taken_over_without_another_pod() {
        let (before, mut after) = (cluster(), cluster());
        let level = ("log_level".to_owned(), vaultyard_model::Value::Text("debug".to_owned()));
        after.servers.configuration = vaultyard_model::Value::Map([level].into());
        let of = |changes| {
            let current_state = CurrentState { followed: Some(&before), status: None };
            let all = plan(&after, current_state, true, changes, Vec::new()).consequences;
            all.into_iter().map(|it| (it.of, it.what)).collect::<Vec<_>>()
        };
        let [(whose, what)] = &of(Vec::new())[..] else { panic!("{:?}", of(Vec::new())) };
        assert!(whose == "servers" && what.contains("none is restarted"), "{what}");
        let replaced =
            of(vec![Some(changed("StatefulSet", "vault", ".spec.template.spec.volumes"))]);
        assert!(replaced[0].1.contains("replaced one at a time"), "{replaced:?}");
    }

    #[test]
    fn changed_templates_have_consequences_and_other_fields_have_none() {
        let template = ".spec.template.spec.containers[server].image";
        let changes = vec![
            Some(changed("StatefulSet", "vault", template)),
            Some(changed("Deployment", "vault-proxy", ".spec.replicas")),
            Some(changed("Deployment", "vault-cluster-controller", template)),
            None,
        ];
        let proposal = planned(changes);
        let of: Vec<_> = proposal.consequences.iter().map(|it| it.of.as_str()).collect();
        assert_eq!(of, ["controllers", "servers", "snapshot"]);
        assert_eq!((proposal.count(Action::Update), proposal.unchanged), (3, 1));
    }
}
