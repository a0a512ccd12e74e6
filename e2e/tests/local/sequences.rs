//! Sequences of operations and failures on three servers, while clients keep a journal. `STEPS` replays a sequence, and
//! `SEED` chooses another random one.

use std::time::Duration;

use vaultyard_e2e::journal::{self, Journal, Pace};
use vaultyard_e2e::{Access, Dice, Home, Status, wait};

use crate::preconditions::declare;

const STEPS: [&str; 12] = [
    "rekey",
    "rewrap",
    "roll",
    "replace",
    "replace-leader",
    "compact",
    "restart",
    "restore",
    "seal",
    "kill-leader",
    "hide-keys",
    "down",
];
const PACE: Pace = Pace { writers: 2, every: Duration::from_millis(200) };

#[test]
fn a_rekey_is_followed_by_a_replacement_and_a_restore() {
    play("rekey replace-leader hide-keys restore");
}

pub(crate) fn random_operations_lose_no_write() {
    let mut dice = Dice::new(std::env::var("SEED").map_or(1, |it| it.parse().unwrap()), 0);
    let steps = [(); 8].map(|()| STEPS[dice.below(STEPS.len() as u64) as usize]);
    play(&std::env::var("STEPS").unwrap_or_else(|_| steps.join(" ")));
}

fn play(steps: &str) {
    println!("to replay: STEPS='{steps}' make test-all ONLY=random_operations");
    let mut driver = Driver { home: Home::new(), snapshot: String::new() };
    declare(
        &driver.home,
        "servers: {environment: {ROUND: x}, storage: {raft: {performanceMultiplier: 2}}}",
    );
    driver.run(&format!("vaultyard up --detach --address {}", driver.home.address()));
    journal::provide(&driver.access());
    driver.snapshot = driver.run("vaultyard snapshot take");
    // The last step proves that the stored keys unseal every server.
    let journals: Vec<_> = steps.split(' ').chain(["down"]).map(|it| driver.step(it)).collect();
    let access = driver.access();
    for journal in journals {
        assert_eq!(journal.verdict(&journal::read_back(&access, &journal)), []);
    }
    driver.run("vaultyard keys verify; vaultyard down");
}

struct Driver {
    home: Home,
    /// The snapshot from before the first step.
    snapshot: String,
}

impl Driver {
    fn step(&self, step: &str) -> Journal {
        println!("{step}");
        // A restore loses concurrent writes, as its plan says.
        if step == "restore" {
            self.restore(&self.restore(self.snapshot.trim()));
        }
        let (status, writing) = (self.ready(), journal::start(&self.access(), PACE));
        let (leader, standby) = (status.leader().unwrap(), status.named("standby").next().unwrap());
        writing.wait_for(2);
        match step {
            "restore" => {}
            "kill-leader" => {
                let processes = self.home.processes();
                processes.kill(processes.server(leader).unwrap());
                wait("the exit is reported", Duration::from_secs(60), || {
                    (self.ready().last_end(leader) != status.last_end(leader)).then_some(())
                });
            }
            "hide-keys" => self.without_keys(standby),
            _ => drop(self.run(&command(step, leader, standby))),
        }
        self.ready();
        writing.wait_for(2);
        writing.stop()
    }

    /// Restores a snapshot, and returns the one that undoes the restore.
    fn restore(&self, name: &str) -> String {
        let output = self.run(&format!("vaultyard snapshot restore {name} --yes vault 2>&1"));
        let (_, rest) = output.split_once("is saved in the snapshot ").expect(&output);
        rest.split_whitespace().next().unwrap().to_owned()
    }

    fn without_keys(&self, standby: &str) {
        let (keys, servers) = (self.home.state().join("keys"), self.home.processes().servers());
        self.run(&format!("mv {keys:?} hidden"));
        for step in ["restart", "replace", "compact", "rewrap"] {
            let output = self.home.shell(&command(step, "", standby));
            assert!(output.code == Some(5) && output.stderr.contains("stored keys"), "{output:#?}");
        }
        assert_eq!(self.home.processes().servers(), servers);
        self.run(&format!("mv -T hidden {keys:?}; vaultyard keys verify"));
    }

    fn ready(&self) -> Status {
        wait("the cluster is ready", Duration::from_secs(120), || {
            serde_json::from_str(&self.home.run(&["status", "--output", "json"]).stdout)
                .ok()
                .filter(Status::is_ready)
        })
    }

    fn access(&self) -> Access {
        let lines = self.run(
            "eval \"$(vaultyard env)\"; echo $BAO_ADDR; echo $BAO_CACERT; vaultyard login --print",
        );
        Access::new(&Vec::from_iter(lines.lines()))
    }

    #[track_caller]
    fn run(&self, line: &str) -> String {
        self.home.shell(line).done()
    }
}

fn command(step: &str, leader: &str, standby: &str) -> String {
    match step {
        "rekey" => "vaultyard keys rekey --yes vault",
        "rewrap" => "vaultyard keys rewrap",
        "roll" => "sed -i 's/ROUND: x/&x/' vaultyard.yaml; vaultyard apply --yes",
        "replace" => return format!("timeout 120 vaultyard replace {standby} --yes vault"),
        "replace-leader" => return command("replace", leader, leader),
        "compact" => "vaultyard compact --yes vault",
        "restart" => "vaultyard restart",
        "seal" => "vaultyard seal --reason drill --yes vault; vaultyard unseal --yes vault",
        "down" => "vaultyard down; vaultyard up --detach",
        _ => panic!("cannot play {step:?}: the steps are {STEPS:?}"),
    }
    .to_owned()
}
