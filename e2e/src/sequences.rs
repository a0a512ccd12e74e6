//! Plays operations and faults on three servers while clients keep a journal. After each step, the driver follows only
//! the remedies in `status`. The servers judge: the cluster must become ready, and have every acknowledged write.

mod steps;

use std::time::{Duration, Instant};

use crate::journal::{self, Journal, Pace};
use crate::{Access, Said, Status, wait};

pub use self::steps::{pairs, random};

/// The part of the document's `spec.servers` that the steps rely on.
pub const SERVERS: &str = "environment: {ROUND: x}, storage: {raft: {performanceMultiplier: 2}}";
const SETTINGS: &str = "{apiVersion: vaultyard.dev/v1alpha1, kind: VaultSettings, metadata: {name: $NAME}, \
                        spec: {groups: {round-x: {policies: [default]}}}}";
const PACE: Pace = Pace { writers: 1, every: Duration::from_millis(300) };
/// The time limit of a command that must succeed, and of one that may be waiting for a remedy.
const LIMITS: [&str; 2] = ["-k 60 400", "-k 60 30"];
const READY_TIMEOUT: Duration = Duration::from_secs(400);
const DIAGNOSTICS: &str = "vy why; for n in 0 1 2; do vy logs $NAME-$n | tail -n 40; done";
/// The exit code of a command that ignored SIGTERM.
const KILLED: i32 = 137;

/// A running cluster on either target.
pub trait Target: Sync {
    /// Runs a shell line with `NAME` and `FILE`, the cluster's name and document, and `SELECT`, the options that select it.
    fn shell(&self, line: &str) -> Said;
    /// Logs in as the administrator.
    fn access(&self) -> Access;
    /// Applies `kill`, `lose-data`, `cut-off`, `hide-keys` or `fill-disk`.
    fn inject(&self, fault: &str, servers: &[&str]);
    /// Ends a fault if it is a temporary one.
    fn revert(&self, fault: &str);
    /// Describes the document, holds, keys and snapshots, which a refused command must not change.
    fn fingerprint(&self) -> String;
}

/// Returns the sequence in `STEPS`, or the one for `SEED`.
pub fn chosen(for_seed: impl FnOnce(u64) -> String) -> String {
    let seed = std::env::var("SEED").ok().and_then(|it| it.parse().ok());
    std::env::var("STEPS").unwrap_or_else(|_| for_seed(seed.unwrap_or(1)))
}

/// Plays the steps, and then restarts all servers.
///
/// # Panics
/// If the cluster does not recover, a write is lost, or a refused command changes anything.
pub fn play(target: &dyn Target, steps: &str) {
    println!("to replay: STEPS='{steps}' make test-all ONLY=random_operations");
    target.shell(&format!("echo \"{SETTINGS}\" > ~/settings.yml")).done();
    let mut driver = Driver {
        target,
        journals: Vec::new(),
        snapshot: (String::new(), 0),
        access: target.access(),
    };
    journal::provide(&driver.access);
    journal::write_once(&driver.access, "marker", "1");
    steps
        .split(' ')
        .chain(["down"])
        .enumerate()
        .for_each(|(number, step)| driver.step(number, step));
    driver.journals.iter().for_each(|it| driver.verify(it));
}

struct Driver<'a> {
    target: &'a dyn Target,
    access: Access,
    journals: Vec<Journal>,
    /// The snapshot that restores use, and the number of journals that it has.
    snapshot: (String, usize),
}

impl Driver<'_> {
    fn step(&mut self, number: usize, step: &str) {
        let (started, status) = (Instant::now(), self.follow_remedies().0);
        let names = Vec::from_iter(step.split([',', '+', '@']));
        // On Kubernetes, a snapshot is lost with its volume.
        if self.snapshot.0.is_empty()
            || !self.run("vy snapshot list", LIMITS[0]).done().contains(&self.snapshot.0)
        {
            self.snapshot = (
                self.run("vy snapshot take", LIMITS[0]).done().trim().to_owned(),
                self.journals.len(),
            );
        }
        let mut servers = Vec::from_iter(status.named("leader").chain(status.named("standby")));
        // Steps alternate between the leader and a standby. Only a surviving leader has every write.
        servers.rotate_left(if step == "recover" { 0 } else { number % 2 });
        if names.contains(&"undelete") {
            journal::remove(&self.access, "marker");
        }
        let writing = journal::start(&self.access, PACE);
        writing.wait_for(1);
        let output = self.perform(step, &names, &servers);
        names.iter().for_each(|it| self.target.revert(it));
        let has_recovered =
            self.follow_remedies().1 || names.len() > 1 && names.contains(&"recover");
        let journal = writing.stop();
        self.access = self.target.access();
        if step == "take" {
            self.snapshot = (output.trim().to_owned(), self.journals.len());
        }
        if names.contains(&"undelete") && names.len() > 1 {
            journal::remove(&self.access, "marker");
            journal::write_once(&self.access, "marker", "1");
        }
        // These losses are in the plans that the driver has confirmed.
        if step.contains("restore") {
            self.journals.truncate(self.snapshot.1);
        } else if step != "rollback" && !has_recovered {
            self.journals.push(journal);
        }
        self.journals.iter().rev().take(2).for_each(|it| self.verify(it));
        println!("{step} took {:.0?}", started.elapsed());
    }

    /// Performs a step, and returns the output of a single operation.
    fn perform(&self, step: &str, names: &[&str], servers: &[&str]) -> String {
        let attempt = |name| {
            let code = self.act(name, servers, LIMITS[1])?.code;
            assert!(
                ![Some(KILLED), Some(101)].contains(&code),
                "{name} ignored SIGTERM, or panicked"
            );
            code
        };
        match *names {
            [name] => {
                if name == "recover" {
                    attempt("lose-quorum");
                }
                let mut output = self.act(name, servers, LIMITS[0]);
                // An overloaded machine can cause an election just after the cluster was ready.
                if output
                    .as_ref()
                    .is_some_and(|it| it.code == Some(5) && it.stderr.contains("must be healthy"))
                {
                    self.follow_remedies();
                    output = self.act(name, servers, LIMITS[0]);
                }
                return output.map(Said::done).unwrap_or_default();
            }
            [name, delay] if step.contains('@') => {
                drop(self.act(name, servers, &format!("-s KILL {delay}e-3")))
            }
            [first, second] => {
                attempt(first);
                let before = self.target.fingerprint();
                if matches!(attempt(second), Some(2 | 5)) {
                    assert_eq!(self.target.fingerprint(), before, "{second} was refused");
                }
            }
            [first, delay, second] => std::thread::scope(|scope| {
                scope.spawn(|| attempt(first));
                std::thread::sleep(Duration::from_millis(delay.parse().unwrap()));
                attempt(second);
            }),
            _ => panic!("cannot parse the step {step:?}"),
        }
        String::new()
    }

    fn act(&self, name: &str, servers: &[&str], limit: &str) -> Option<Said> {
        match (name, steps::OPERATIONS.iter().find(|it| it.0 == name)) {
            (_, Some((_, line))) => {
                let output = self.run(&format!("SERVER={}; {line}", servers[0]), limit);
                if output.code != Some(0) {
                    println!("  {name} exited with {:?}: {}", output.code, output.stderr.trim());
                }
                return Some(output);
            }
            ("kill-all", _) => self.target.inject("kill", servers),
            ("lose-quorum", _) => self.target.inject("lose-data", &servers[1..]),
            _ => self.target.inject(name, &servers[..1]),
        }
        None
    }

    /// Returns the status once the cluster is ready and has no remedy, and whether that took a recovery.
    fn follow_remedies(&self) -> (Status, bool) {
        let (mut has_recovered, mut reason, started) = (false, String::new(), Instant::now());
        let status = wait("the remedies make the cluster ready", 2 * READY_TIMEOUT, || {
            let output = self.run("vy status --output json", LIMITS[0]);
            let Ok(status) = serde_json::from_str::<Status>(&output.stdout) else {
                // A stopped cluster on one machine has no status.
                println!("  up: {:?}", self.run("vy up --detach -q", LIMITS[0]));
                return None;
            };
            if std::mem::replace(&mut reason, status.reason.clone()) != status.reason
                && !status.is_ready()
            {
                println!("  {reason}");
            }
            assert!(
                started.elapsed() < READY_TIMEOUT,
                "no remedy helps: {}",
                self.run(DIAGNOSTICS, LIMITS[1]).stdout
            );
            let remedy = status.conditions.iter().map(|it| &it.remedy).rfind(|it| !it.is_empty());
            let Some(remedy) = remedy else { return status.is_ready().then_some(status) };
            has_recovered |= remedy["action"] == "Recover";
            let options = match remedy["action"].as_str() {
                "Start" => "-f $FILE",
                "ResumeRollout" => "--yes -f $FILE",
                "Resume" => "--yes",
                "FreeSpace" | "RestoreKeys" => "",
                _ => "$YES",
            };
            let line = format!("{} {options}", remedy["command"].replacen("vaultyard", "vy", 1));
            let Said { code, stderr, .. } = self.run(&line, LIMITS[0]);
            println!("  remedy: {line}: {code:?} {}", if code == Some(0) { "" } else { &stderr });
            None
        });
        (status, has_recovered)
    }

    fn verify(&self, journal: &Journal) {
        assert_eq!(journal.verdict(&journal::read_back(&self.access, journal)), []);
    }

    fn run(&self, line: &str, limit: &str) -> Said {
        let variables = format!("YES=\"--yes $NAME\" SNAPSHOT={}", self.snapshot.0);
        self.target.shell(&format!(
            "{variables}; vy() {{ timeout --foreground {limit} vaultyard $SELECT \"$@\"; }}; {line}"
        ))
    }
}
