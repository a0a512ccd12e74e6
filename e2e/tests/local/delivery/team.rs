//! A pipeline as a team uses it, with Git, ssh-agent and the team's own scripts.

use vaultyard_e2e::{Home, Team, openbao};

use super::{deliver, delivery_state, written};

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

    // The base document in the working directory does not replace the environment's.
    let line =
        "test -e server.new; vaultyard down --all; vaultyard --state state/production up --detach
                grep -q default_lease_ttl state/production/servers/*/server.json";
    let _ = home.shell(line).done();
}
