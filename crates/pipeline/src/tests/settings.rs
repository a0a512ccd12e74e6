//! Settings in releases, plans, rehearsals and rollbacks.

use std::fs;

use super::*;

const ALONE: &str = "[{name: production}]";
/// A role whose policy reads the secrets below `PREFIX`.
const SHOP: &str = "{
    policies: {shop: {secret/data/PREFIX/*: [read]}},
    paths: {auth/token/roles/shop: {allowed_policies: [shop]}},
    access: [{to: read secret/data/billing/*, only: []}]}";

impl Fixture {
    /// Commits a cluster whose settings have this `spec`.
    pub(super) fn commit_settings(&self, spec: &str) -> usize {
        let header =
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultSettings\nmetadata: {name: vault}";
        fs::write(self.directory.path().join("settings.yaml"), format!("{header}\nspec: {spec}\n"))
            .unwrap();
        self.commit("ann", "{servers: {version: 2.7.2}, settings: [settings.yaml], settingsSecrets: {key: {file: /key}}}")
    }

    /// Delivers settings with one policy of this name.
    pub(super) async fn release_policy(&self, name: &str) -> Ending {
        self.commit_settings(&format!("{{policies: {{{name}: {{sys/health: [read]}}}}}}"));
        self.deliver().await
    }

    /// Like [`Self::calls`], without those that start the cluster.
    fn settings_calls(&self) -> Vec<String> {
        self.calls().into_iter().filter(|call| !call.contains(": up ")).collect()
    }
}

#[tokio::test]
async fn a_first_rehearsal_gets_the_settings_and_the_secrets_of_its_original() {
    let fixture = Fixture::new(
        "[{name: rehearsal, rehearses: production}, {name: production, after: [rehearsal]}]",
    );
    fixture.commit_settings(
        "{auth: {userpass: {type: userpass, paths: {users/a: {password: $(secret key)}}}}}",
    );
    assert!(fixture.deliver().await.arrived);
    assert_eq!(
        fixture.calls(),
        [
            "rehearsal: up 2.7.2",
            "production: read key",
            "rehearsal: rehearse settings [auth/userpass/users/a, userpass]",
            "rehearsal: discard",
            "production: read key",
            "production: up 2.7.2",
            "production: read key",
            "production: apply settings [auth/userpass/users/a, userpass]",
        ]
    );
}

#[tokio::test]
async fn an_approver_sees_who_gains_and_loses_access_and_only_the_approved_settings() {
    let fixture = Fixture::new(PROTECTED);
    let shown = |ending: Ending| ending.environments[0].plan.settings.as_ref().unwrap().to_string();
    fixture.commit_settings(&SHOP.replace("PREFIX", "old"));
    assert!(shown(fixture.deliver().await).contains("gains read on secret/data/old/*"));
    assert!(fixture.approve().await.environments[0].plan.settings.is_none());

    let commit = fixture.commit_settings(&SHOP.replace("PREFIX", "new"));
    let plan = shown(fixture.at(commit, preview).await.unwrap());
    assert!(
        plan.contains("gains read on secret/data/new/*")
            && plan.contains("loses read on secret/data/old/*"),
        "{plan}"
    );

    for file in fs::read_dir(fixture.directory.path().join("state/releases")).unwrap().flatten() {
        fs::write(file.path(), fs::read_to_string(file.path()).unwrap().replace("/old/", "/new/"))
            .unwrap();
    }
    let edited = fixture.at(commit, preview).await.err().unwrap();
    assert!(edited.message().contains("not the settings of the release"), "{}", edited.message());
}

#[tokio::test]
async fn a_failing_test_a_typo_or_an_unlisted_secret_stops_the_release() {
    let fixture = Fixture::new(ALONE);
    let user = |fields| {
        format!("{{auth: {{userpass: {{type: userpass, paths: {{users/a: {{{fields}}}}}}}}}}}")
    };
    for (spec, cause) in [
        (SHOP.replace("PREFIX", "+"), "secret/data/billing"),
        (user("password: $(secret key), token_tll: 1h"), "token_ttl"),
        (user("password: $(secret other)"), "the secret other"),
    ] {
        let failure = fixture.at(fixture.commit_settings(&spec), preview).await.err().unwrap();
        assert!(
            failure.kind() == Kind::BadInput && failure.message().contains(cause),
            "{}",
            failure.message()
        );
    }
}

#[tokio::test]
async fn settings_that_fail_are_rolled_back_even_to_a_release_without_settings() {
    let fixture = Fixture::new(ALONE);
    fixture.release("2.7.2").await;
    for (bad, apply, restored) in [
        ("bad", "production: apply settings [bad]", ""),
        ("worse", "production: apply settings [worse]", "good"),
    ] {
        fixture.calls();
        fixture.clusters.0.borrow_mut().fails = Some((apply, Kind::Failed));
        let failed = fixture.release_policy(bad).await.failed.concat();
        assert!(failed.contains("it failed") && failed.contains("rolled back"), "{failed}");
        assert_eq!(
            fixture.settings_calls(),
            [apply, &format!("production: roll back settings [{restored}]")]
        );
        assert!(fixture.release_policy("good").await.arrived);
    }
}

#[tokio::test]
async fn dropped_settings_are_pruned_once() {
    let fixture = Fixture::new(ALONE);
    fixture.release_policy("shop").await;
    fixture.calls();
    fixture.release("2.7.2").await;
    assert_eq!(fixture.settings_calls(), ["production: apply settings []"]);
    assert!(fixture.release("2.7.1").await.arrived && fixture.settings_calls().is_empty());
}

#[tokio::test]
async fn drifted_settings_are_reported_and_restored() {
    let fixture = Fixture::new(ALONE);
    fixture.release_policy("shop").await;
    fixture.calls();
    fixture.clusters.0.borrow_mut().settings.clear();
    let seen = fixture.at(0, async |context, _| survey(context).await).await.unwrap();
    assert_eq!(seen.environments[0].problem.as_deref(), Some("drift in sys/policies/acl/shop"));

    let restore = "production: roll back settings [shop]";
    fixture.clusters.0.borrow_mut().fails = Some((restore, Kind::Failed));
    assert!(fixture.deliver().await.failed.concat().contains("cannot be restored: it failed"));
    assert!(fixture.deliver().await.arrived && fixture.deliver().await.arrived);
    assert_eq!(fixture.calls(), [restore, restore]);
}

#[tokio::test]
async fn the_size_of_the_settings_does_not_affect_that_of_the_release() {
    let fixture = Fixture::new(ALONE);
    let policies = (0..500).map(|number| format!("team-{number}: {{sys/health: [read]}}, "));
    let commit =
        fixture.commit_settings(&format!("{{policies: {{{}}}}}", policies.collect::<String>()));
    let text = fixture.at(commit, async |context, _| Ok(context.release.1.text().unwrap())).await;
    assert!(text.unwrap().len() < 1024);
}

#[tokio::test]
async fn the_risks_include_access_that_no_role_s_policies_show() {
    let fixture = Fixture::new(ALONE);
    let spec = |path, role| {
        format!(
            "{{policies: {{ci: {{{path}: [read]}}}}, auth: {{approle: {{type: approle, paths: {{role/app: {role}}}}}}}}}"
        )
    };
    fixture.commit_settings(&spec("kv/ci/*", "{token_ttl: 1h}"));
    fixture.deliver().await;
    for (path, role, risks) in [
        ("kv/ci/a", "{token_ttl: 30m}", ""),
        (
            "kv/ci/a",
            "{token_ttl: 2h}",
            "auth/approle/role/app may issue credentials that last longer: token_ttl",
        ),
        ("kv/*", "{token_ttl: 1h}", "any token with the policy ci gains read on kv/*"),
        (
            "kv/ci/*",
            "{bind_secret_id: false, token_ttl: 1h}",
            "auth/approle/role/app may admit other clients: bind_secret_id",
        ),
    ] {
        let ending = fixture.at(fixture.commit_settings(&spec(path, role)), preview).await.unwrap();
        assert_eq!(
            String::from_iter(
                ending.environments[0].plan.risks.iter().map(|it| it.message.as_str())
            ),
            risks
        );
    }
}

#[tokio::test]
async fn a_field_counts_as_a_risk_unless_it_is_known_to_be_harmless() {
    let fixture = Fixture::new(ALONE);
    let spec = |more, paths| {
        format!(
            "{{engines: {{transit: {{type: transit, paths: {{keys/a: {{type: aes256-gcm96}}, {paths}}}, {more}}}}}}}"
        )
    };
    fixture.commit_settings(&spec("", ""));
    fixture.deliver().await;
    for (more, paths, kind) in [
        ("description: new", "", None),
        ("tune: {audit_non_hmac_response_keys: [plaintext]}", "", Some(crate::RiskKind::Safeguard)),
        ("", "keys/a/config: {exportable: true}", Some(crate::RiskKind::Data)),
    ] {
        let ending =
            fixture.at(fixture.commit_settings(&spec(more, paths)), preview).await.unwrap();
        assert_eq!(
            ending.environments[0].plan.risks.first().map(|it| it.kind),
            kind,
            "{more}{paths}"
        );
    }
}
