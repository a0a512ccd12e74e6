//! Sequences of operations and faults on one machine.

use std::time::Duration;

use rustix::process::Signal;
use vaultyard_e2e::sequences::{self, SERVERS, Target};
use vaultyard_e2e::{Access, Disk, Home, Said, wait};

use crate::preconditions::declare;

#[test]
fn operations_overlap_and_follow_each_other() {
    play("rekey+100+rewrap replace hide-keys,restart restore");
}

pub(crate) fn play(steps: &str) {
    let home = Home::new();
    // Only a change of the minor version is rolled back with a restore.
    let version = if steps.contains("rollback") { "2.6.2" } else { "2.7.2" };
    home.has_fetched(version);
    declare(&home, &format!("servers: {{version: {version}, {SERVERS}}}"));
    let disk = steps.contains("fill-disk").then(|| home.put_on_a_disk(&home.state(), 1024));
    home.shell(&format!("vaultyard up --detach --address {}", home.address())).done();
    sequences::play(&Machine { home, disk }, steps);
}

struct Machine {
    home: Home,
    disk: Option<Disk>,
}

impl Target for Machine {
    fn shell(&self, line: &str) -> Said {
        self.home.shell(&format!("NAME=vault FILE=vaultyard.yaml; {line}"))
    }

    fn access(&self) -> Access {
        let line =
            "eval \"$(vaultyard env)\"; echo $BAO_ADDR; echo $BAO_CACERT; vaultyard login --print";
        // Under load, the leader can change at any time.
        let output = wait("a login works", Duration::from_secs(30), || {
            Some(self.shell(line)).filter(|it| it.code == Some(0))
        });
        Access::new(&Vec::from_iter(output.stdout.lines()))
    }

    fn inject(&self, fault: &str, servers: &[&str]) {
        let processes = self.home.processes();
        let ids = Vec::from_iter(servers.iter().filter_map(|it| processes.server(it)));
        let signal = |signal| ids.iter().for_each(|it| processes.signal(*it, signal));
        match fault {
            "kill" => ids.iter().for_each(|it| processes.kill(*it)),
            "cut-off" => signal(Signal::STOP),
            "lose-data" => {
                signal(Signal::STOP);
                for server in servers {
                    let _ =
                        self.shell(&format!("rm -rf \"$VAULTYARD_STATE\"/servers/{server}/data/*"));
                }
                self.inject("kill", servers);
            }
            "hide-keys" => drop(self.shell("mv $VAULTYARD_STATE/keys hidden").done()),
            "fill-disk" => self.disk.iter().for_each(Disk::fill),
            _ => panic!("cannot play {fault:?}"),
        }
    }

    fn revert(&self, fault: &str) {
        let processes = self.home.processes();
        match fault {
            "cut-off" => {
                processes.servers().into_iter().for_each(|it| processes.signal(it, Signal::CONT))
            }
            "hide-keys" => drop(self.shell("mv -T hidden $VAULTYARD_STATE/keys").done()),
            "fill-disk" => self.disk.iter().for_each(Disk::empty),
            _ => {}
        }
    }

    fn fingerprint(&self) -> String {
        let files =
            "cluster.yaml sealed paused keys/* snapshots/* pki/ca/* servers/*/data.*/vault.db";
        self.shell(&format!("cd $VAULTYARD_STATE; cksum {files}")).stdout
    }
}
