//! Vaultyard's main job from start to finish, with one set of clusters. `make test` runs it on both targets.

use std::time::{Duration, Instant};

use serde_json::Value;

use crate::journal::{self, Journal, Pace};
use crate::{Access, Said, Status, wait};

const PACE: Pace = Pace { writers: 4, every: Duration::from_millis(300) };
const PRODUCTION: &str = "--environment production";

/// The steps that differ between the targets.
pub struct Lifecycle<'a> {
    /// Runs a shell line in a directory that lasts for the test, and has the files of [`crate::write_approvers`].
    pub shell: &'a dyn Fn(&str) -> Said,
    /// The name of the production cluster.
    pub name: &'a str,
    /// The rest of the shell line that starts with `vaultyard init`.
    pub init: &'a str,
    /// A sed script that an upgrade from 2.7.1 to 2.7.2 applies to `pipeline.yaml`.
    pub upgrade: &'a str,
    /// Logs in to production as the administrator.
    pub access: &'a dyn Fn() -> Access,
    /// Kills all servers of production, and returns once they have been restarted.
    pub crash: &'a dyn Fn(),
}

impl Lifecycle<'_> {
    /// Delivers a first release and an upgrade, and then crashes and restores production.
    ///
    /// # Panics
    /// If a step fails, a request fails during the upgrade, or an acknowledged write is lost.
    pub fn play(&self) {
        timed("the first release", || self.first_release());
        let before = timed("the upgrade", || self.upgrade_under_load());
        let during = timed("the crash", || self.under_load(self.crash));
        timed("the restore", || self.restore());
        for journal in [before, during] {
            assert_eq!(journal.verdict(&journal::read_back(&(self.access)(), &journal)), []);
        }
    }

    fn first_release(&self) {
        self.run(&format!(
            "cut -d ' ' -f 2- approvers > bob.pub; rm approvers
             vaultyard init --server-version 2.7.1 --approver bob@example.com=bob.pub {}",
            self.init
        ));
        // By default, a leader that gets no CPU time for half a second steps down.
        self.run(r"sed -i '/^  servers:/a\    storage: {raft: {performanceMultiplier: 5}}' production.yaml");
        let release = self.deliver([true, true, false]);
        self.approve(&release);
        self.deliver([true; 3]);
        self.in_production("bao kv put secret/shop/db v=shop; bao kv put secret/mail/db v=mail");
        assert_eq!(self.readable_by("shop"), "shop");
    }

    fn upgrade_under_load(&self) -> Journal {
        self.run(&format!(
            "sed -i 's/version: 2.7.1/version: 2.7.2/' vaultyard.yaml; sed -i '{}' pipeline.yaml
             sed -i 's/billing, shop/billing, mail, shop/' settings.yaml",
            self.upgrade
        ));
        let release = self.deliver([true, true, false]);
        self.wait_for_version("2.7.1");
        let plan = self.run(&format!("vaultyard releases show {release}"));
        assert!(plan.contains("auth/approle/role/mail gains"), "{plan}");
        self.approve(&release);
        let journal = self.under_load(|| drop(self.deliver([true; 3])));
        journal.expect_no_failure();
        assert_eq!(self.readable_by("mail"), "mail");
        journal
    }

    fn restore(&self) {
        let snapshot = self.run(&format!("vaultyard snapshot take {PRODUCTION}"));
        self.in_production("bao kv put secret/shop/db v=overwritten");
        let restore = format!(
            "vaultyard snapshot restore {} --yes {} {PRODUCTION}",
            snapshot.trim(),
            self.name
        );
        let refused = (self.shell)(&restore);
        assert!(refused.code == Some(5) && refused.stderr.contains("protected"), "{refused:#?}");
        self.approve("maintenance");
        self.run(&format!("vaultyard maintenance production; {restore}"));
        self.wait_for_version("2.7.2");
        assert_eq!(self.readable_by("shop"), "shop");
        self.run(&format!("vaultyard keys verify {PRODUCTION}; vaultyard history verify"));
    }

    fn under_load(&self, change: impl FnOnce()) -> Journal {
        let writing = journal::start(&(self.access)(), PACE);
        writing.wait_for(10);
        change();
        self.wait_for_version("2.7.2");
        writing.wait_for(10);
        writing.stop()
    }

    /// Waits until production is ready with three servers of this version.
    #[track_caller]
    fn wait_for_version(&self, version: &str) {
        let status = wait("production is ready", Duration::from_secs(180), || {
            let output = (self.shell)(&format!("vaultyard status --output json {PRODUCTION}"));
            serde_json::from_str(&output.stdout).ok().filter(Status::is_ready)
        });
        let versions: Vec<_> = status.servers.iter().map(|it| it.version.as_deref()).collect();
        assert_eq!(versions, [Some(version); 3]);
    }

    /// Logs in as a team's application, and returns the values of the teams' secrets that it can read.
    fn readable_by(&self, team: &str) -> String {
        self.in_production(&format!(
            "role=auth/approle/role/{team}
             BAO_TOKEN=$(bao write -field=token auth/approle/login role_id=$(bao read -field=role_id $role/role-id) \
                 secret_id=$(bao write -f -field=secret_id $role/secret-id))
             export BAO_TOKEN; for team in mail shop; do bao kv get -field=v secret/$team/db || true; done"
        ))
    }

    /// Runs `deliver`, asserts which environments have the release, and returns its name.
    #[track_caller]
    fn deliver(&self, expected: [bool; 3]) -> String {
        let output = (self.shell)("vaultyard deliver --author ann@example.com --output json");
        assert_eq!(
            output.code,
            Some(if expected[2] { 0 } else { 5 }),
            "{}{}",
            output.stderr,
            output.stdout
        );
        let report: Value = serde_json::from_str(&output.stdout).unwrap();
        assert_eq!(
            [0, 1, 2].map(|it| report["environments"][it]["done"] == true),
            expected,
            "{output:#?}"
        );
        report["release"].as_str().unwrap().to_owned()
    }

    fn approve(&self, subject: &str) {
        self.run(&format!("vaultyard approve {subject} --key bob --reason reviewed"));
    }

    #[track_caller]
    fn in_production(&self, line: &str) -> String {
        self.run(&format!(
            "eval \"$(vaultyard env {PRODUCTION})\"; vaultyard login -q {PRODUCTION}; {line}"
        ))
    }

    #[track_caller]
    fn run(&self, line: &str) -> String {
        (self.shell)(line).done()
    }
}

fn timed<T>(name: &str, step: impl FnOnce() -> T) -> T {
    let (started, result) = (Instant::now(), step());
    println!("{name} took {:.0?}", started.elapsed());
    result
}
