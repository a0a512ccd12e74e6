//! Measures an upgrade through a pipeline while production serves requests, and the verification of a long log.

use std::time::Instant;

use serde_json::json;
use sha2::{Digest, Sha256};
use vaultyard_e2e::{Access, Client, Home, journal};

use crate::open_loop::{self, EVERYTHING};
use crate::outcome::failed;
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};
use crate::{Effort, rollout, runtime};

const HEAD: &str = "apiVersion: vaultyard.dev/v1alpha1\nmetadata: {name: vault}\n";
const PIPELINE: &str = "kind: Pipeline
spec:
  base: vaultyard.yaml
  signing: {keyFile: key, signers: signers}
  environments:
  - {name: acceptance}
  - {name: rehearsal, rehearses: production, after: [acceptance]}
  - {name: production, overlay: production.yaml, protected: true, approvals: {approvers: signers}}
";
const DELIVER: &str = "export VAULTYARD_AUTHOR=ann@example.com
    release=$(vaultyard deliver | sed -n 's/^release //p')
    vaultyard approve $release --key key --reason measured; vaultyard deliver";
/// The baseline: the essential commands, without release, plan, log or checks. Their directory has no document.
const BY_HAND: &str = "cd state; export VAULTYARD_DELIVERY=1
    mkdir -m 700 copy; ln -s $PWD/binaries copy/binaries
    sed 's/replicas: 1/replicas: 3/; s/2.7.2/2.7.1/' ../vaultyard.yaml > copy.yaml
    vaultyard --state production snapshot take; vaultyard --state copy up --detach -f copy.yaml
    for it in acceptance copy production; do vaultyard --state $it upgrade --to 2.7.2 --yes; done
    vaultyard --state copy destroy --yes vault";
const ENTRIES: u64 = 10_000;

pub(crate) fn run(effort: Effort) -> Report {
    let (mut ours, mut floor, mut failures, mut sent) =
        (Samples::default(), Samples::default(), 0, 0);
    for _ in 0..effort.choose(3, 1) {
        let (took, bad, all) = changed_by(DELIVER);
        ours.push(took);
        (failures, sent) = (failures + bad, sent + all);
        floor.push(changed_by(BY_HAND).0);
    }
    let (ratio, verified) = (ours.median() / floor.median(), verified());
    let whole = format!("{}: {ratio:.2} times", median_and_max(&ours));
    let rows = vec![
        Row::new("2.7.1 -> 2.7.2 in three environments", whole, median_and_max(&floor))
            .goal("<= 1.5 times", ratio <= 1.5),
        Row::new("failed requests to production", format!("{failures} of {sent}"), String::new())
            .goal("0", failures == 0),
        Row::new("`history verify`, 10,000 entries", median_and_max(&verified), String::new())
            .goal("< 1 s", verified.max() < 1.0),
    ];
    let note = "Medians and maxima of three alternating runs, each with new clusters: one server in acceptance, and \
        three in production and in its copy. Production receives 200 requests per second. `deliver`, `approve` and \
        `deliver` are compared with a baseline of the essential commands: a snapshot, a new cluster, three upgrades and one destroy. \
        The log entries are as long as signed ones; the last signature, which covers all entries, is verified.";
    Report { against: "baseline", rows, notes: vec![note.to_owned()] }
}

fn written() -> Home {
    let home = Home::new();
    let _ = home.write("pipeline.yaml", &format!("{HEAD}{PIPELINE}"));
    let _ = home.write("production.yaml", "spec: {servers: {replicas: 3}}");
    let keys =
        "ssh-keygen -q -t ed25519 -N '' -f key; echo bob@example.com $(cat key.pub) > signers";
    let _ = home.shell(keys).done();
    ["2.7.1", "2.7.2"].iter().for_each(|it| home.has_fetched(it));
    home
}

/// Returns the duration of these commands in seconds, and the numbers of failed and sent requests.
fn changed_by(commands: &str) -> (f64, usize, usize) {
    let home = written();
    let declare = |version: &str| {
        let spec =
            format!("kind: VaultCluster\nspec: {{servers: {{replicas: 1, version: {version}}}}}");
        home.write("vaultyard.yaml", &format!("{HEAD}{spec}"))
    };
    declare("2.7.1");
    let _ = home.shell(DELIVER).done();
    let login = r#"eval "$(vaultyard --state state/production env)"; echo $BAO_ADDR; echo $BAO_CACERT; vaultyard login --print"#;
    let access = Access::new(&home.shell(login).done().lines().collect::<Vec<_>>());
    journal::provide(&access);
    let mut client = Client::new(&access);
    runtime().block_on(async {
        rollout::write_hello(&mut client).await;
        open_loop::provide(&mut client).await;
    });
    declare("2.7.2");
    let load = open_loop::start(&access, "delivery", EVERYTHING);
    let (sent, began, over) = rollout::applied(load, || home.shell(commands));
    ((over - began).as_secs_f64(), failed(&sent).count(), sent.len())
}

fn verified() -> Samples {
    let (home, mut log, mut previous) = (written(), String::new(), None::<String>);
    for sequence in 1..ENTRIES {
        // The fields are in canonical order.
        let line = json!({
            "at": "2026-01-01T00:00:00Z", "environment": "production", "event": {"kind": "began"}, "format": 1,
            "previous": previous, "release": previous, "sequence": sequence, "signature": "A".repeat(310),
        });
        let digits = Sha256::digest(line.to_string()).into_iter().map(|it| format!("{it:02x}"));
        previous = Some(format!("sha256:{}", digits.collect::<String>()));
        log += &format!("{line}\n");
    }
    let _ = home.write("state/production.log", &log);
    let _ = home.run(&["history", "sign"]).done();
    let once = |_| {
        let began = Instant::now();
        assert!(home.run(&["history", "verify"]).done().contains(&format!(" {ENTRIES} ")));
        began.elapsed()
    };
    (0..3).map(once).collect()
}
