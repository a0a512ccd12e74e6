//! A pipeline as a team uses it, with Git, ssh-agent and the team's own scripts.

use vaultyard_e2e::{Home, Team, openbao};

use super::{deliver, delivery_state, production_alone, written};

#[test]
fn two_people_and_a_ci_job_deliver_a_revert_and_a_hot_fix() {
    let home = Home::new();
    home.has_fetched("2.7.2");
    let edit = "vaultyard down --environment production
        sed 's/retain: 6/retain: 1/' vaultyard.yaml > ../edited.yaml
        VAULTYARD_DELIVERY=1 vaultyard up --environment production -f ../edited.yaml --detach";
    let shell = &|line: &str| home.shell(line);
    Team { shell, name: "vault", fields: [""; 3], edit, reboot: "vaultyard down --all" }
        .first_month();
}

#[test]
fn the_files_that_servers_and_checks_run_are_part_of_the_release() {
    let home = written();
    let wrapper = format!("#!/bin/sh\nexec {}/bao \"$@\"\n", openbao().display());
    let binary = home.write("server", &wrapper).display().to_string();
    let set_up = format!(
        r#"chmod +x server; echo 'bao status && echo "$1" >> ran' > smoke.sh
        echo 'spec: {{servers: {{binary: {binary}, version: 2.7.2, configuration: {{default_lease_ttl: 1h}}}}}}' > production.yaml
        sed -i '/acceptance/d; /after:/d; /protected:/d; /approvals:/d' pipeline.yaml
        echo "  - {{name: smoke, retries: 1, command: [sh, smoke.sh, '{{environment}}']}}" >> checks.yaml"#
    );
    let _ = home.shell(&set_up).done();
    let release = || {
        let delivered = deliver(&home);
        assert_eq!(delivered.code, Some(0), "{delivered:#?}");
        delivery_state(&delivered).0
    };
    let first = release();
    assert_eq!((home.shell("cat ran").done().as_str(), release()), ("production\n", first.clone()));
    let _ = home.shell("echo '# changed' >> smoke.sh").done();
    let second = release();
    let _ = home.shell("sed -i '1a touch \"$0.new\"' server").done();
    let third = release();
    assert!(first != second && second != third);

    // The rollback does not fail on the broken script, which is not its own.
    let broken = home.shell(r"sed -i '1i set -e\r' smoke.sh; vaultyard deliver");
    let rolled_back = format!("production is rolled back to {third}");
    for message in ["smoke.sh has Windows line endings", "skipping the check", &rolled_back] {
        assert!(broken.stderr.contains(message), "{broken:#?}");
    }
    assert!(!broken.stderr.contains("the rollback failed too"), "{broken:#?}");

    // The base document in the working directory does not replace the environment's.
    let line =
        "test -e server.new; vaultyard down --all; vaultyard --state state/production up --detach
                grep -q default_lease_ttl state/production/servers/*/server.json";
    let _ = home.shell(line).done();
}

/// Production waits for approval throughout, so no cluster starts.
#[test]
fn git_history_decides_the_authors_and_the_order() {
    let home = written();
    production_alone(&home, 1, "");
    let git = |line: &str| {
        let commit = r#"commit() { git add *.yaml approvers; git -c user.name=$1 -c user.email=$1@example.org commit -qm change $2; }"#;
        home.shell(&format!("{commit}\n{line}"))
    };
    let first = git(
        "git init -qb main; commit ann; git branch stale
         echo '  snapshots: {retain: 3}' >> vaultyard.yaml; commit cy
         git mv vaultyard.yaml base.yaml; sed -i s/vaultyard.yaml/base.yaml/ pipeline.yaml; commit dee
         vaultyard deliver",
    );
    let authors = "Authors: ann <ann@example.org>, cy <cy@example.org>, dee <dee@example.org>\n";
    assert!(first.stdout.contains(authors), "{first:#?}");
    let amended =
        git("sed -i 's/retain: 3/retain: 4/' base.yaml; commit dee --amend; vaultyard deliver");
    assert!(amended.stdout.contains("waits for approvals"), "{amended:#?}");

    let stale = git(
        "git checkout -q stale; echo '  snapshots: {retain: 5}' >> vaultyard.yaml; commit ann; vaultyard deliver",
    );
    assert_eq!((stale.code, stale.stdout.as_str()), (Some(5), ""), "{stale:#?}");
    let hint = stale.stderr.rsplit('`').nth(1).unwrap();
    assert!(hint.contains("--supersede") && git(hint).stdout.contains("waits for approvals"));

    let renamed = home.new_terminal(
        "vaultyard deliver || true; sed -i 's/name: vault/name: other/' pipeline.yaml; vaultyard deliver",
    );
    assert!(
        renamed.code == Some(2) && renamed.stderr.contains("another metadata.name"),
        "{renamed:#?}"
    );
}
