//! The runbooks of docs/disaster-recovery.md for one server, quorum, a region and the keys, and `compact`.

use std::net::Ipv4Addr;
use std::os::unix::fs::MetadataExt;

use vaultyard_e2e::{Cluster, Google, Home, SERVERS, Status, journal};

use crate::safety::declare_one;
use crate::snapshots::with_token;

/// Overwrites both meta pages of `vault.db`. bbolt then refuses the file (`DB.mmap` in etcd-io/bbolt, `db.go`).
const CORRUPT: &str = "dd if=/dev/urandom of=data/vault.db bs=4096 count=2 conv=notrunc";
const LOSE: &str = "rm -r data";

/// Stops these servers, runs a shell line in the directory of each, and kills them together.
#[track_caller]
fn harm(cluster: &Cluster, harms: &[(&str, &str)]) {
    for (server, _) in harms {
        cluster.signal(server, rustix::process::Signal::STOP);
    }
    for (server, line) in harms {
        let _ = cluster.home().shell(&format!("cd state/servers/{server}; {line}")).done();
    }
    cluster.kill(&harms.iter().map(|(server, _)| *server).collect::<Vec<_>>());
}

#[track_caller]
fn lost_quorum(cluster: &mut Cluster) -> Status {
    cluster.wait_for("without quorum", |_, status| status.holds("Quorum") == Some(false))
}

#[test]
fn one_server_is_replaced_and_lost_quorum_is_recovered_or_restored() {
    let mut cluster = Cluster::new();
    let refused = cluster.home().run(&["recover", "--yes", "vault"]);
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    let snapshot = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let writing = cluster.start_writing();
    writing.wait_for(10);

    let damaged = cluster.standby();
    harm(&cluster, &[(&damaged, CORRUPT)]);
    let remedy = format!("vaultyard replace {damaged}");
    cluster.wait_for("naming the remedy", |_, status| status.reason.contains(&remedy));
    let _ = cluster.home().shell(&format!("{remedy} --yes vault")).done();
    cluster.wait_until_ready();
    writing.wait_for(10);
    let written = writing.stop();

    // Only a standby survives, after it has applied a later write.
    let survivor = cluster.standby();
    let applied = |status: &Status, name: &str| {
        status.servers.iter().find(|it| it.name == name)?.applied_index
    };
    let _ = with_token(&cluster, "bao kv put secret/last it=is").done();
    let status = cluster.status().unwrap();
    let index = applied(&status, status.leader().unwrap());
    cluster.wait_for("caught up", |_, status| applied(status, &survivor) >= index);
    let others: Vec<_> = SERVERS.into_iter().filter(|it| *it != survivor).collect();
    harm(
        &cluster,
        &[(others[0], "mv data old"), (others[1], &format!("cp -a data old; {CORRUPT}"))],
    );
    let reason = lost_quorum(&mut cluster).reason;
    let servers =
        format!("surviving: {survivor}; without data: {}; damaged: {}", others[0], others[1]);
    assert!(
        reason.starts_with(&format!("quorum lost ({servers}); run `vaultyard recover`")),
        "{reason}"
    );
    let unconfirmed = cluster.home().run(&["recover"]);
    assert!(
        unconfirmed.code == Some(5) && unconfirmed.stderr.contains("are lost"),
        "{unconfirmed:#?}"
    );
    for point in [
        "copy/before",
        "copy/after",
        "fence/before",
        "fence/after",
        "promote/before",
        "promote/after",
    ] {
        let killed = cluster
            .home()
            .shell(&format!("VAULTYARD_FAULT=repair/{point} exec vaultyard recover --yes vault"));
        assert_eq!(killed.code, None, "{point}: {killed:#?}");
    }
    let _ = cluster.home().run(&["recover", "--yes", "vault"]).done();
    assert_eq!(cluster.faults_of(&written), []);
    assert!(
        cluster
            .home()
            .state()
            .join(format!("servers/{survivor}/data.before-recovery/vault.db"))
            .exists()
    );

    // With their old data, the two would elect a leader and overwrite the survivor.
    let returns = "rm -r data; mv old data";
    harm(&cluster, &[(others[0], returns), (others[1], returns)]);
    let fenced = format!("damaged: {}", others.join(", "));
    cluster.wait_for("fenced", |_, status| status.reason.contains(&fenced));
    let why = cluster.home().run(&["why"]).done();
    assert!(why.contains("predates the recovery"), "{why}");
    let _ = cluster.home().run(&["snapshot", "restore", &snapshot, "--yes", "vault"]).done();
    let kept = format!("servers/{}/data.before-recovery/vault.db", others[0]);
    assert!(cluster.home().state().join(kept).exists());
    let cluster = Cluster::from_parts(cluster.crash(), &[]);
    assert_eq!(with_token(&cluster, "bao kv get secret/last").code, Some(2));
}

#[test]
fn quorum_is_recovered_after_a_restart_with_lost_disks() {
    let cluster = Cluster::new();
    let _ = with_token(&cluster, "bao kv put secret/kept it=is").done();
    let home = cluster.stop();
    let _ = home.shell(&format!("cd state/servers/vault-0; {LOSE}; cd ../vault-1; {LOSE}")).done();
    let mut cluster = Cluster::starting(home, &[]);
    cluster.wait_until_said("the servers keep running");
    let _ = cluster.home().run(&["recover", "--yes", "vault"]).done();
    let _ = with_token(&cluster, "bao kv get secret/kept").done();

    // Neither a recovery nor a pause leaves a file that would block the next cluster.
    let _ = cluster.home().run(&["pause", "--yes"]).done();
    let home = cluster.stop();
    let _ = home.run(&["destroy", "--yes", "vault"]).done();
    assert!(!home.state().exists());
}

#[test]
fn a_new_cluster_is_created_from_the_buckets_of_a_lost_one() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    let [old, new] = [(); 2].map(|()| Home::new().with_environment(google.environment()));
    for home in [&old, &new] {
        declare_one(
            home,
            &format!("keys: {}, snapshots: {{store: {}}}", google.keys(), google.snapshots()),
        );
    }
    let lost = Cluster::from_parts(old, &[]);
    let name = with_token(
        &lost,
        "bao secrets enable kv >&2; bao kv put kv/kept it=is >&2; vaultyard snapshot take",
    )
    .done();
    drop(lost.crash());

    let mut up = new.up(&[]);
    assert_eq!(up.wait(std::time::Duration::from_secs(30)).code(), Some(1));
    assert!(up.said().contains("No server here has any data"), "{}", up.said());
    let _ = new.run(&["keys", "adopt", "--yes", "vault"]).done();
    assert!(new.run(&["snapshot", "list"]).done().contains(name.trim()));
    let _ = new.run(&["snapshot", "restore", name.trim(), "--yes", "vault"]).done();
    let cluster = Cluster::from_parts(new, &[]);
    let _ = with_token(&cluster, "bao kv get kv/kept && vaultyard snapshot take").done();
}

#[test]
fn lost_keys_are_restored_while_the_servers_keep_running() {
    let cluster = Cluster::single_server();
    let (servers, run) = (cluster.home().processes().servers(), |line| cluster.home().shell(line));
    let _ = run("mv state/keys backup && vaultyard pause --yes").done();
    let missing = run("vaultyard keys verify");
    assert!(missing.code == Some(1) && missing.stderr.contains("state/keys"), "{missing:#?}");
    let _ = with_token(&cluster, "bao secrets enable kv").done();
    let _ = run("mv backup state/keys && vaultyard keys verify && vaultyard resume --yes").done();
    assert_eq!(cluster.home().processes().servers(), servers);
}

#[test]
fn compaction_shrinks_the_files_without_a_failed_request() {
    let cluster = Cluster::new();
    let _ =
        with_token(&cluster, &format!("{}; bao secrets disable bulk", journal::bulk_script(12)))
            .done();
    let used = |file: &str| {
        SERVERS.map(|it| std::fs::metadata(cluster.data_of(it).join(file)).unwrap().blocks() >> 11)
    };
    let mebibytes = || [used("vault.db"), used("raft/raft.db")].concat();
    assert!(mebibytes().iter().all(|size| *size >= 10), "{:?}", mebibytes());
    let writing = cluster.start_writing();
    writing.wait_for(10);
    let killed = cluster
        .home()
        .shell("VAULTYARD_FAULT=repair/wipe/after exec vaultyard compact --yes vault");
    assert_eq!(killed.code, None, "{killed:#?}");
    let _ = cluster.home().run(&["compact", "--yes", "vault"]).done();
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    assert!(mebibytes().iter().all(|size| *size < 8), "{:?}", mebibytes());
}
