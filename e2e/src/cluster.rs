//! A running single-machine cluster, by default the built-in one with three servers.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use rustix::process::Signal;

use crate::journal::{self, Journal, Pace, Writing};
use crate::verdict::Fault;
use crate::{Access, Home, Status, Up, wait};

/// The server names of the built-in cluster.
pub const SERVERS: [&str; 3] = ["vault-0", "vault-1", "vault-2"];

/// Timeout for a cluster to become `Ready` on a busy machine.
const READY: Duration = Duration::from_secs(120);
/// Timeout for a graceful shutdown. A former leader waits for up to 10 s.
const END: Duration = Duration::from_secs(60);

/// The interval between status polls, each of which starts a process.
const PAUSE: Duration = Duration::from_millis(150);

/// A running cluster with its own [`Home`].
#[derive(Debug)]
pub struct Cluster {
    // Drop order matters: the process first, then its directory.
    up: Up,
    home: Home,
}

impl Cluster {
    /// Starts a cluster and waits for `Ready`.
    #[must_use]
    #[track_caller]
    pub fn new() -> Self {
        Self::from_parts(Home::new(), &[])
    }

    /// Starts a single-server cluster and waits for `Ready`.
    #[must_use]
    #[track_caller]
    pub fn single_server() -> Self {
        Self::single_server_in(Home::new())
    }

    /// Like [`Self::single_server`], in this home.
    #[must_use]
    #[track_caller]
    pub fn single_server_in(home: Home) -> Self {
        let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\n\
                        metadata: {name: vault}\nspec: {servers: {replicas: 1}}\n";
        let _ = home.write("vaultyard.yaml", document);
        Self::from_parts(home, &[])
    }

    /// Runs `up` with `words` in this home, keeping any existing state, and waits for `Ready`.
    #[must_use]
    #[track_caller]
    pub fn from_parts(home: Home, words: &[&str]) -> Self {
        let mut cluster = Self::starting(home, words);
        cluster.wait_until_said("is ready after");
        cluster.wait_until_ready();
        cluster
    }

    /// Like [`Self::from_parts`], without waiting.
    #[must_use]
    pub fn starting(home: Home, words: &[&str]) -> Self {
        Self { up: home.up(words), home }
    }

    /// Returns the cluster's home.
    #[must_use]
    pub fn home(&self) -> &Home {
        &self.home
    }

    /// Returns the `vaultyard up` process.
    pub fn up(&mut self) -> &mut Up {
        &mut self.up
    }

    /// Returns the output of `vaultyard status`, if available.
    #[must_use]
    pub fn status(&self) -> Option<Status> {
        let said = self.home.run(&["status", "--output", "json"]);
        serde_json::from_str(&said.stdout).ok()
    }

    /// Waits until `up` has printed `words`.
    ///
    /// # Panics
    /// On timeout, or if `up` exits first.
    #[track_caller]
    pub fn wait_until_said(&mut self, words: &str) {
        let deadline = Instant::now() + READY;
        while !self.up.said().contains(words) {
            let ended = self.up.ended();
            assert!(
                ended.is_none() && Instant::now() < deadline,
                "{words:?} was not said: up {ended:?}\n{}\n{:#?}",
                self.up.said(),
                self.home.run(&["why"])
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits for `Ready`.
    ///
    /// # Panics
    /// On timeout, or if `up` exits first.
    #[track_caller]
    pub fn wait_until_ready(&mut self) -> Status {
        self.wait_for("Ready", |_, status| status.is_ready())
    }

    /// Waits until the status satisfies `holds`.
    ///
    /// # Panics
    /// As [`Self::wait_until_ready`].
    #[track_caller]
    pub fn wait_for(&mut self, what: &str, holds: impl Fn(&Home, &Status) -> bool) -> Status {
        let deadline = Instant::now() + READY;
        loop {
            let ended = self.up.ended();
            let status = self.status();
            if let Some(status) = status.as_ref().filter(|status| holds(&self.home, status)) {
                return status.clone();
            }
            assert!(
                ended.is_none() && Instant::now() < deadline,
                "not {what}: up {ended:?}, {status:#?}\n{}",
                self.up.said()
            );
            std::thread::sleep(PAUSE);
        }
    }

    /// Returns the leader's name.
    #[track_caller]
    pub fn leader(&mut self) -> String {
        let status = self.wait_for("under a leader", |_, status| status.leader().is_some());
        status.leader().unwrap_or_default().to_owned()
    }

    /// Returns the name of a standby.
    #[track_caller]
    pub fn standby(&mut self) -> String {
        let leader = self.leader();
        SERVERS.iter().find(|name| **name != leader).map(|name| (*name).to_owned()).unwrap()
    }

    /// Returns the `data` directory below a running server's working directory.
    #[must_use]
    #[track_caller]
    pub fn data_of(&self, server: &str) -> PathBuf {
        self.home.processes().folder_of(server).join("data")
    }

    /// Sends a signal to a server.
    ///
    /// # Panics
    /// If the server is not running.
    #[track_caller]
    pub fn signal(&self, server: &str, signal: Signal) {
        let processes = self.home.processes();
        let id = processes.server(server).unwrap_or_else(|| panic!("{server} does not run"));
        processes.signal(id, signal);
    }

    /// Kills these servers at once with `SIGKILL` and waits until they have exited.
    #[track_caller]
    pub fn kill(&self, servers: &[&str]) {
        let processes = self.home.processes();
        let ids: Vec<u32> = servers.iter().filter_map(|name| processes.server(name)).collect();
        ids.iter().for_each(|id| processes.signal(*id, Signal::KILL));
        wait("killed servers are gone", Duration::from_secs(10), || {
            (!ids.iter().any(|id| processes.lives(*id))).then_some(())
        });
    }

    /// Applies `harm`, then waits until `up` reports a new exit for each server and the cluster is `Ready` again.
    #[track_caller]
    pub fn recovers_from(&mut self, servers: &[&str], harm: impl FnOnce(&Self)) -> Status {
        let status = self.status();
        let end = |status: &Status, name: &str| status.last_end(name).cloned();
        // A server that is not running yet is unaffected.
        let runs = |name: &&&str| self.home.processes().server(name).is_some();
        let before: Vec<_> = servers
            .iter()
            .filter(runs)
            .map(|name| (*name, status.as_ref().and_then(|status| end(status, name))))
            .collect();
        harm(self);
        self.wait_for("Ready after the failure", |_, status| {
            let ended = |(name, before): &(&str, _)| {
                let now = end(status, name);
                now.is_some() && now != *before
            };
            before.iter().all(ended) && status.is_ready()
        })
    }

    /// Stops the cluster gracefully, like Ctrl-C, and keeps its state.
    ///
    /// # Panics
    /// If `up` does not exit with code 0, or leaves a server running.
    #[track_caller]
    pub fn stop(self) -> Home {
        self.interrupt(0)
    }

    /// Like [`Self::stop`], for an `up` that was never ready and exits with 130.
    ///
    /// # Panics
    /// As [`Self::stop`].
    #[track_caller]
    pub fn stop_unready(self) -> Home {
        self.interrupt(130)
    }

    #[track_caller]
    fn interrupt(mut self, code: i32) -> Home {
        self.up.interrupt();
        let status = self.up.wait(END);
        assert_eq!(status.code(), Some(code), "{}", self.up.said());
        let left = self.home.processes().servers();
        assert!(left.is_empty(), "servers were left behind: {left:?}");
        self.home
    }

    /// Stops the cluster immediately, like a second Ctrl-C.
    ///
    /// # Panics
    /// If `up` does not exit immediately with code 130, or leaves a server running.
    #[track_caller]
    pub fn stop_at_once(mut self) -> Home {
        self.up.interrupt();
        let status = self.up.wait(Duration::from_secs(2));
        assert_eq!(status.code(), Some(130), "{}", self.up.said());
        self.home.processes().wait_until_no_server_runs();
        self.home
    }

    /// Kills Vaultyard with `SIGKILL` and returns its home.
    #[must_use]
    pub fn crash(mut self) -> Home {
        self.up.kill();
        self.home
    }

    /// Stops the cluster gracefully and starts it again.
    #[must_use]
    #[track_caller]
    pub fn restart(self) -> Self {
        Self::from_parts(self.stop(), &[])
    }

    /// Returns administrator access, obtained as a script would.
    #[track_caller]
    pub fn access(&self) -> Access {
        let line = "eval \"$(vaultyard env)\"; printf '%s\\n' \"$BAO_ADDR\" \"$BAO_CACERT\"; \
                    vaultyard login --print";
        let said = self.home.shell(line).done();
        Access::new(&said.lines().collect::<Vec<_>>())
    }

    /// Starts clients that write through the proxy.
    #[must_use]
    #[track_caller]
    pub fn start_writing(&self) -> Writing {
        journal::start(&self.access(), Pace { writers: 4, every: Duration::from_millis(100) })
    }

    /// Returns the journal's violations. Call it once the cluster is `Ready`.
    #[must_use]
    #[track_caller]
    pub fn faults_of(&self, journal: &Journal) -> Vec<Fault> {
        journal.verdict(&journal::read_back(&self.access(), journal))
    }

    /// Asserts that the stored keys decrypt and every share matches its record.
    #[track_caller]
    pub fn keys_verify(&self) {
        let _ = self.home.run(&["keys", "verify"]).done();
    }
}

impl Default for Cluster {
    fn default() -> Self {
        Self::new()
    }
}
