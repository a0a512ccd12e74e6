//! Production changes only as a signed plan says, although it is restored, changed by hand and rolled back. The server
//! judges: its engines and the capabilities of real tokens are compared before and after each delivery.

use std::collections::BTreeSet;

use vaultyard_e2e::Home;

use super::{approve, deliver, delivery_state, edit, in_production, production_alone, written};

/// Prints each engine, and each path that a role may read, in the words of a plan.
const FACTS: &str = r#"bao secrets list | sed -n 's|^\([a-z]*\)/ .*|sys/mounts/\1: deletes its data|p'
for role in $(bao list auth/token/roles | tail -n +3); do
  token=$(bao token create -role=$role -field=token)
  for path in kv/a kv/b kv/c; do
    [ "$(bao token capabilities $token $path)" != read ] || echo "auth/token/roles/$role gains read on $path"
  done
done"#;

struct Team {
    home: Home,
    /// The last plan that was signed.
    signed: String,
}

impl Team {
    fn commit(&self, engines: &str, path: &str) {
        let header =
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultSettings\nmetadata: {name: vault}";
        let policies =
            format!("policies: {{app: {{{path}: [read]}}, other: {{sys/health: [read]}}}}");
        let paths = "paths: {auth/token/roles/app: {allowed_policies: [app]}}";
        let _ = self.home.write(
            "settings.yaml",
            &format!("{header}\nspec: {{{engines}, {policies}, {paths}}}\n"),
        );
    }

    fn sign(&mut self) {
        let (release, _) = delivery_state(&deliver(&self.home));
        let output = self.home.run(&["approve", &release, "--key", "bob", "--reason", "ok"]);
        assert_eq!(output.code, Some(0), "{output:#?}");
        self.signed = output.stderr;
    }

    #[track_caller]
    fn deliver(&self, code: i32) {
        let facts =
            || BTreeSet::from_iter(in_production(&self.home, FACTS).lines().map(str::to_owned));
        let (before, output, after) = (facts(), deliver(&self.home), facts());
        let deleted = before.difference(&after).filter(|it| it.contains("deletes"));
        for difference in deleted.chain(after.difference(&before).filter(|it| it.contains("gains")))
        {
            assert!(
                self.signed.contains(difference),
                "nobody signed {difference:?}: {}",
                self.signed
            );
        }
        assert_eq!((output.code, before != after), (Some(code), code == 0), "{output:#?}");
    }

    fn run(&self, arguments: &str) -> String {
        self.home.shell(&format!("vaultyard {arguments}")).done()
    }
}

#[test]
fn every_difference_in_production_is_in_a_signed_plan() {
    const REMOVE: &str = "remove: [engines/archive]";
    let mut team = Team { home: written(), signed: String::new() };
    production_alone(&team.home, 1, "");
    edit(&team.home, "vaultyard.yaml", "  servers:", "  settings: [settings.yaml]\n  servers:");
    team.commit("engines: {archive: {type: kv}}", "kv/a");
    team.sign();
    deliver(&team.home).done();

    // A role appears between the approval and the delivery.
    team.commit(REMOVE, "kv/b");
    team.sign();
    in_production(&team.home, "bao write auth/token/roles/manual allowed_policies=app");
    team.deliver(5);
    team.sign();
    in_production(&team.home, "bao write archive/written later=yes");
    let snapshot = team.run("snapshot take --environment production");
    team.deliver(0);

    // A rollback leaves an unrelated manual change, and reports what it cannot undo.
    in_production(
        &team.home,
        r#"echo 'path "sys/health" {capabilities = ["deny"]}' | bao policy write other -"#,
    );
    assert!(team.run("rollback production --dry-run").contains("manual gains read on kv/a"));
    team.run("rollback production");
    assert!(in_production(&team.home, "bao policy read other").contains("deny"));
    assert!(team.run("releases").contains("sys/mounts/archive: deletes its data"));

    // A restore brings back an engine that `remove` still names.
    team.commit(REMOVE, "kv/c");
    team.sign();
    team.deliver(0);
    team.commit(REMOVE, "kv/a");
    team.sign();
    assert!(!team.signed.contains("deletes its data"), "{}", team.signed);
    approve(&team.home, "maintenance");
    team.run("maintenance production");
    team.run(&format!("snapshot restore {} --environment production --yes vault", snapshot.trim()));
    team.deliver(5);
    team.run("maintenance production --end");
    assert_eq!(deliver(&team.home).code, Some(5));
    assert!(in_production(&team.home, "bao read archive/written").contains("later"));
    team.sign();
    in_production(&team.home, "bao secrets disable archive; bao secrets enable -path=archive kv");
    assert!(deliver(&team.home).stdout.contains("another mount at sys/mounts/archive"));
    team.sign();
    team.deliver(0);
}
