//! Releases and rollbacks on a cluster that people and OpenTofu configure too.

use vaultyard_e2e::Home;
use vaultyard_testkit::parts;

use crate::delivery::{approve, deliver, delivery_state, edit, in_production, initialised};

const MODULE: &str = r#"
terraform {
  required_providers {
    vault = { source = "registry.terraform.io/hashicorp/vault" }
  }
}
resource "vault_policy" "legacy" {
  name   = "legacy"
  policy = "path \"secret/data/mail/*\" { capabilities = [\"read\"] }"
}
resource "vault_approle_auth_backend_role" "all" {
  for_each       = toset(["mail", "batch"])
  role_name      = each.key
  token_policies = [vault_policy.legacy.name]
  token_num_uses = 7
}
"#;

#[test]
fn a_release_adopts_a_role_of_opentofu_and_its_rollback_restores_it() {
    let (prefix, home) = (parts::path("opentofu", "conda-opentofu"), initialised());
    let release = || {
        let (name, _) = delivery_state(&deliver(&home));
        approve(&home, &name);
        let _ = deliver(&home).done();
        name
    };
    let first = release();
    home.write("main.tf", MODULE);
    // With only a mirror, OpenTofu contacts no registry.
    home.write(
        ".tofurc",
        &format!(
            "provider_installation {{\n filesystem_mirror {{\n path = {:?}\n }}\n}}\n",
            prefix.join("plugins")
        ),
    );
    let tofu = |words: &str| {
        let variables = "CHECKPOINT_DISABLE=1 VAULT_ADDR=$BAO_ADDR VAULT_CACERT=$BAO_CACERT VAULT_TOKEN=$(vaultyard login --print)";
        in_production(
            &home,
            &format!("{variables} {}/bin/tofu {words} -input=false", prefix.display()),
        )
    };
    tofu("init");
    tofu("apply -auto-approve");
    let read = |field: &str| in_production(&home, &format!("bao read -field={field}"));
    let id = read("role_id auth/approle/role/mail/role-id");

    edit(&home, "settings.yaml", "billing, shop", "billing, mail, shop");
    let refused = home.run(&["settings", "plan", "--environment", "production"]);
    assert!(
        refused.code == Some(2) && refused.stderr.contains("role/batch, which is not declared"),
        "{refused:#?}"
    );
    edit(&home, "settings.yaml", "only: [", "only: [auth/approle/role/batch, ");
    edit(
        &home,
        "settings.yaml",
        "  engines:",
        "  external: {paths: [auth/approle/role/batch]}\n  engines:",
    );
    release();
    assert_eq!(read("token_policies auth/approle/role/mail"), "[mail-applications]");
    assert_eq!(read("token_num_uses auth/approle/role/mail"), "7");
    let holders =
        home.shell("vaultyard settings who-can read 'secret/*' --environment production").done();
    assert!(!holders.contains("possibly"), "{holders}");

    let rollback = || home.run(&["rollback", "production", &first]);
    if rollback().code == Some(5) {
        approve(&home, &first);
        let _ = rollback().done();
    }
    assert_eq!(read("role_id auth/approle/role/mail/role-id"), id);
    tofu("plan -detailed-exitcode");
}

#[test]
fn a_rollback_returns_aliases_limits_and_mounts_to_what_they_were() {
    let home = Home::new();
    home.has_fetched("2.7.2");
    let write = |file, kind: &str, spec: &str| {
        home.write(file, &format!("apiVersion: vaultyard.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: vault}}\nspec: {{{spec}}}\n"))
    };
    write("vaultyard.yaml", "VaultCluster", "servers: {replicas: 1}, settings: [settings.yaml]");
    write("pipeline.yaml", "Pipeline", "base: vaultyard.yaml, environments: [{name: production}]");
    let release = |kv: &str, more: &str| {
        let mounts = "auth: {approle: {type: approle}, userpass: {type: userpass}}, engines: {pki: {type: pki}";
        write("settings.yaml", "VaultSettings", &format!("{mounts}, {kv}: {{type: kv}}}}, {more}"));
        let _ = deliver(&home).done();
    };
    release("old", "");
    in_production(&home, "
        at=mount_accessor=$(bao read -field=accessor sys/auth/userpass); id='bao write -field=id'
        bao write identity/group-alias $at name=few canonical_id=$($id identity/group name=staff type=external)
        bao write identity/entity-alias $at name=ann custom_metadata=a=b canonical_id=$($id identity/entity name=first)
        bao write pki/roles/web allowed_domains=a.test max_ttl=1h; bao write old/a b=c
        bao policy read default | bao policy write p1 -; bao write pki/roles/r1 ttl=1h; bao write identity/group name=g1
        bao secrets enable transit; bao write -f transit/keys/k; bao secrets enable -path=ca pki
        bao write ca/root/generate/internal common_name=r key_type=ec; bao secrets enable kv-v2
        bao write ca/issuer/default issuer_name=r usage=issuing-certificates ocsp_servers=http://a.test
        bao write auth/approle/role/a role_id=first; bao write auth/approle/role/b token_bound_cidrs=127.0.0.0/8");
    let external = "external: {engines: [ca, kv-v2, transit]}";
    release(
        "old",
        &format!("{external}, paths: {{ca/issuer/r: {{leaf_not_after_behavior: truncate}}}}"),
    );
    in_production(&home, "bao kv metadata put -custom-metadata=a=b kv-v2/m");
    release(
        "old",
        &format!(
            "{external}, paths: {{auth/approle/role/b: {{token_ttl: 1h}}, kv-v2/metadata/m: {{custom_metadata: {{c: d}}}}}}"
        ),
    );
    let kept = in_production(&home, "bao read ca/issuer/r; bao read kv-v2/metadata/m");
    assert!(
        kept.contains("http://a.test") && !kept.contains("crl-signing") && kept.contains("a:b c:d"),
        "{kept}"
    );
    let state = || {
        in_production(&home, "
        for path in identity/group/name/staff identity/entity/name/first pki/roles/web old/a auth/approle/role/a/role-id \
            auth/approle/role/b transit/keys/k pki/roles/r1 identity/group/name/g1 sys/policy/p1
        do bao read -format=yaml -field=data $path; done | grep -Ev 'update_time|modif|merged_from'")
    };
    let before = state();
    release(
        "new",
        "moved: [{from: engines/old, to: engines/new}, {from: policies/p1, to: policies/p2}, \
        {from: groups/g1, to: groups/g2}, {from: pki/roles/r1, to: pki/roles/r2}], \
        policies: {p2: 'path \"a\" { policy = \"read\" }'}, groups: {g2: {}, staff: {alias: {userpass: all}}}, \
        entities: {second: {aliases: {userpass: ann}}}, external: {engines: [transit]}, \
        paths: {transit/keys/k/config: {deletion_allowed: true}, pki/roles/r2: {ttl: 2h}, \
        pki/roles/web: {allowed_domains: [a.test], max_ttl: 2h}, auth/approle/role/a: {role_id: second}}",
    );
    let taken = in_production(&home, "bao read identity/entity/name/second");
    assert!(taken.contains("custom_metadata:map[a:b]"), "{taken}");
    let _ = home.run(&["rollback", "production"]).done();
    assert_eq!(state(), before);
}
