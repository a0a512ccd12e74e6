//! The runbook "A deleted secret", on a cluster whose database credentials must survive every copy of its snapshot.

use std::path::Path;
use std::time::Duration;

use vaultyard_e2e::postgres::Postgres;
use vaultyard_e2e::{Cluster, wait};

use crate::snapshots::with_token;

const PASSWORD: &str = "postgres-password";
const TIMEOUT: Duration = Duration::from_secs(30);

const SECRETS: &str = r#"set -e
    bao secrets enable -path=team/old -description=legacy -default-lease-ttl=1m kv
    echo '{"n":123456789012345678901234567890}' | bao write 'team/old/a b?%#/é' -
    bao secrets enable -path=secret kv-v2
    until bao kv list secret 2>&1 | grep -q "No value"; do :; done
    bao write secret/config cas_required=true
    for key in db gone same changed; do bao kv put -cas=0 secret/shop/$key password=hunter2; done
    bao kv metadata put -custom-metadata=owner=ann -max-versions=3 secret/shop/db
    bao kv delete secret/shop/gone"#;

const ACCIDENT: &str = "set -e
    bao secrets disable team/old
    bao kv metadata delete secret/shop/db
    bao kv put -cas=1 secret/shop/changed password=wrong
    bao kv put -cas=0 secret/shop/later password=later";

const PLAN: &str = "\
overwrite  secret/shop/changed
create     secret/shop/db
skip       secret/shop/gone (deleted in the snapshot)
unchanged  secret/shop/same

1 to create, 1 to overwrite, 1 unchanged, 1 skipped.
";

#[test]
fn secrets_are_restored_from_a_copy_that_revokes_no_credentials() {
    let cluster = Cluster::single_server();
    let home = cluster.home();
    let postgres = Postgres::start(home.address(), PASSWORD);
    let bao = |line: &str| with_token(&cluster, line).done();
    let _ = bao(SECRETS);

    // The lease expires within 5 s of the snapshot, but is renewed in the cluster. A server that starts with the expired
    // lease revokes it (OpenBao, `vault/expiration.go`, `Restore`), which drops the user.
    let credentials = bao(&format!(
        r#"set -e
        bao secrets enable database >&2
        bao write database/config/shop plugin_name=postgresql-database-plugin allowed_roles=shop username=vault \
            password={PASSWORD} connection_url='postgresql://{{{{username}}}}:{{{{password}}}}@{}/postgres' >&2
        bao write database/roles/shop db_name=shop default_ttl=1h \
            creation_statements="CREATE ROLE \"{{{{name}}}}\" LOGIN PASSWORD '{{{{password}}}}'" >&2
        bao read -format=json database/creds/shop"#,
        postgres.address
    ));
    let credentials: serde_json::Value = serde_json::from_str(&credentials).unwrap();
    let text = |pointer| credentials.pointer(pointer).unwrap().as_str().unwrap();
    let lease = text("/lease_id");
    let name = bao(&format!(
        "set -e; bao lease renew -increment=5s {lease} >&2; vaultyard snapshot take; bao lease renew {lease} >&2"
    ));
    let (name, expired) = (name.trim(), std::time::Instant::now() + Duration::from_secs(5));
    let _ = bao(ACCIDENT);
    wait("the lease has expired in the snapshot", TIMEOUT, || {
        (std::time::Instant::now() > expired).then_some(())
    });

    let tested = home.run(&["snapshot", "verify", "--restore"]);
    assert_eq!(tested.code, Some(0), "{tested:#?}");
    assert!(tested.stderr.contains("database (database secrets) is empty"), "{tested:#?}");

    // The command sees the old data, and cannot change the cluster. `vaultyard` is then killed.
    let script = "bao kv get -field=password secret/shop/db > seen; bao kv destroy -versions=1 secret/shop/same; \
                  bao list database/config >> seen; kill -9 $PPID";
    let scratch = tempfile::tempdir().unwrap();
    let open = format!("vaultyard snapshot open {name} -- sh -c '{script}'");
    let killed = home.shell(&format!("TMPDIR={} {open}", scratch.path().display()));
    let seen = std::fs::read_to_string(home.folder().join("seen"));
    assert_eq!(seen.unwrap_or_default().trim(), "hunter2", "{killed:#?}");
    wait("the copy is removed", TIMEOUT, || is_empty(scratch.path()).then_some(()));

    let restore = |path: &str, yes: &[&str]| {
        let said = home.run(&[&["snapshot", "restore", name, "--path", path], yes].concat());
        assert!(!format!("{said:?}").contains("hunter2"), "{said:#?}");
        said
    };
    assert_eq!(restore("secret/shop", &["--yes", "vault"]).done(), PLAN);
    let values = bao(
        "for key in db changed same later; do bao kv get -field=password secret/shop/$key; echo; done",
    );
    assert_eq!(
        values.split_whitespace().collect::<Vec<_>>(),
        ["hunter2", "hunter2", "hunter2", "later"]
    );
    let metadata = bao("bao kv metadata get -format=json secret/shop/db");
    assert!(metadata.contains(r#""owner": "ann""#) && metadata.contains(r#""max_versions": 3"#));

    let unconfirmed = restore("team/old", &[]);
    assert_eq!(unconfirmed.code, Some(5), "{unconfirmed:#?}");
    assert!(!bao("bao secrets list").contains("legacy"));
    let _ = restore("team/old", &["--yes", "vault"]).done();
    assert!(bao("bao secrets list").contains("legacy"));
    let number = bao("bao read -field=n 'team/old/a b?%#/é'");
    assert_eq!(number.trim(), "123456789012345678901234567890");

    let login = postgres.query(text("/data/username"), text("/data/password"), "SELECT 1");
    assert!(login.is_some(), "a copy revoked the credentials");
}

fn is_empty(directory: &Path) -> bool {
    std::fs::read_dir(directory).unwrap().next().is_none()
}
