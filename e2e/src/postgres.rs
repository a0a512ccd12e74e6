//! A PostgreSQL server for one test.

use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, geteuid, kill_process};
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::{Said, wait};

/// PostgreSQL refuses to run as root.
const NOBODY: u32 = 65_534;

/// A running server with the superuser `vault`. Dropping it stops it.
pub struct Postgres {
    /// Where it listens.
    pub address: SocketAddr,
    server: Child,
    _directory: TempDir,
}

fn command(program: &str) -> Command {
    parts::require("postgresql");
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let directory: Option<PathBuf> = versions.map(|it| it.path().join("bin")).max();
    let mut command =
        Command::new(directory.expect("run: sudo apt-get install postgresql").join(program));
    if geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    command.current_dir("/").env("LC_ALL", "C");
    command
}

impl Postgres {
    /// Starts a server on an address that the test owns.
    #[must_use]
    pub fn start(host: Ipv4Addr, password: &str) -> Self {
        let directory = tempfile::tempdir_in("/tmp").unwrap();
        let [data, password_file] = ["data", "password"].map(|it| directory.path().join(it));
        std::fs::write(&password_file, password).unwrap();
        for (path, mode) in [(directory.path(), 0o777), (&password_file, 0o644)] {
            std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
        }
        let mut create = command("initdb");
        create.args(["--no-sync", "--username=vault", "--auth=scram-sha-256", "--pwfile"]);
        drop(Said::from_command(create.arg(&password_file).arg(&data)).done());
        let mut server = command("postgres");
        server.args(["-F", "-k", "", "-p", "15432", "-h", &host.to_string(), "-D"]).arg(&data);
        let server = server.stderr(Stdio::null()).spawn().unwrap();
        let postgres = Self { address: (host, 15_432).into(), server, _directory: directory };
        wait("PostgreSQL", Duration::from_secs(60), || {
            postgres.query("vault", password, "SELECT 1")
        });
        postgres
    }

    /// Runs SQL, and returns its output; `None` if the login or a statement fails.
    #[must_use]
    pub fn query(&self, user: &str, password: &str, sql: &str) -> Option<String> {
        let mut psql = command("psql");
        psql.env("PGPASSWORD", password).args([
            "-Atc",
            sql,
            &format!("postgresql://{user}@{}/postgres", self.address),
        ]);
        Some(Said::from_command(&mut psql)).filter(|it| it.code == Some(0)).map(|it| it.stdout)
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        kill_process(Pid::from_child(&self.server), Signal::QUIT).ok();
        self.server.wait().ok();
    }
}
