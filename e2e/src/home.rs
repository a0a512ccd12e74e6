//! The isolated environment of one cluster, and the commands run in it.

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::disk::Disk;
use crate::{Processes, addresses};

/// The file that contains the clock offset in seconds.
const CLOCK: &str = "clock";
/// The interval between checks for process exit.
const PAUSE: Duration = Duration::from_millis(50);

/// A private state directory and address block. Dropping it kills the processes left in it.
#[derive(Debug)]
pub struct Home {
    folder: TempDir,
    address: Ipv4Addr,
    logs: AtomicU16,
    disks: Mutex<Vec<Disk>>,
    environment: Vec<(String, String)>,
}

/// A fault point at which Vaultyard dies as if by `kill -9`.
#[derive(Debug, Clone)]
pub struct Faults {
    /// The name of a step and `/before` or `/after`.
    pub point: String,
    /// Whether the servers keep running, as when only Vaultyard crashes.
    pub servers_live: bool,
}

/// The result of a finished command.
#[derive(Debug)]
pub struct Said {
    /// The exit code; `None` after a signal.
    pub code: Option<i32>,
    /// Standard output.
    pub stdout: String,
    /// Standard error.
    pub stderr: String,
}

impl Home {
    /// Creates an empty home.
    #[must_use]
    pub fn new() -> Self {
        let folder = tempfile::Builder::new().prefix("vaultyard-e2e-").tempdir().unwrap();
        let (address, logs) = (addresses::free_block(), AtomicU16::new(0));
        Self { folder, address, logs, disks: Mutex::default(), environment: Vec::new() }
    }

    /// Adds these variables to the environment of its commands.
    #[must_use]
    pub fn with_environment(mut self, environment: Vec<(String, String)>) -> Self {
        self.environment = environment;
        self
    }

    /// Uses another address block, which must be unused.
    #[must_use]
    pub fn at(mut self, address: Ipv4Addr) -> Self {
        self.address = address;
        self
    }

    /// Installs this binary as the home's `vaultyard`, for later commands and for `restart`.
    ///
    /// # Panics
    /// When it cannot be copied.
    #[track_caller]
    pub fn has_program(&self, program: &Path) {
        let own = self.own_program();
        fs::create_dir_all(own.parent().unwrap()).unwrap();
        // Rename it into place, as package managers do, because the old binary may be running.
        let new = own.with_extension("new");
        fs::copy(program, &new).unwrap();
        fs::rename(new, own).unwrap();
    }

    fn own_program(&self) -> PathBuf {
        self.folder().join("bin/vaultyard")
    }

    fn program(&self) -> PathBuf {
        let own = self.own_program();
        if own.exists() { own } else { binary() }
    }

    /// Returns the working directory of commands, which contains the state directory.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the state directory.
    #[must_use]
    pub fn state(&self) -> PathBuf {
        self.folder().join("state")
    }

    /// Returns the proxy's address.
    #[must_use]
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Returns the processes running in this home.
    #[must_use]
    pub fn processes(&self) -> Processes {
        Processes::for_directory(self.folder())
    }

    /// Writes an input file and returns its path.
    pub fn write(&self, name: &str, content: &str) -> PathBuf {
        let path = self.folder().join(name);
        fs::write(&path, content).unwrap();
        path
    }

    /// Installs this OpenBao version as if it had been fetched.
    ///
    /// # Panics
    /// If it is missing from the test parts.
    #[track_caller]
    pub fn has_fetched(&self, version: &str) {
        self.has_binary(version, &openbao_of(version).join("bao"));
    }

    /// Installs this HashiCorp Vault version as if it had been fetched.
    ///
    /// # Panics
    /// If it is missing from the test parts.
    #[track_caller]
    pub fn has_vault(&self, version: &str) {
        let part = format!("vault-{version}");
        let program = parts::path(&part, &format!("{part}/vault"));
        self.has_binary(version, &program);
    }

    fn has_binary(&self, version: &str, program: &Path) {
        let folder = self.state().join("binaries").join(version);
        fs::create_dir_all(&folder).unwrap();
        let name = program.file_name().unwrap();
        std::os::unix::fs::symlink(program, folder.join(name)).unwrap();
    }

    /// Offsets Vaultyard's clock by this many seconds. The servers' clock is unaffected.
    pub fn set_clock(&self, wrong_by: i64) {
        // Rename it into place, so that readers never see a partial number.
        let new = self.write("clock.new", &wrong_by.to_string());
        fs::rename(new, self.folder().join(CLOCK)).unwrap();
    }

    /// Moves a directory of this home to its own file system of `mebibytes`.
    ///
    /// # Panics
    /// If mounting fails. It requires root.
    #[track_caller]
    pub fn put_on_a_disk(&self, folder: &Path, mebibytes: u32) -> Disk {
        let disk = Disk::mount_over(folder, mebibytes);
        self.disks.lock().unwrap().push(disk.clone());
        disk
    }

    /// Runs `vaultyard` with these arguments to completion.
    pub fn run(&self, words: &[&str]) -> Said {
        Said::from_command(self.vaultyard().args(words))
    }

    /// Runs a shell line as a user would in another terminal, with `vaultyard` on the `PATH`.
    pub fn shell(&self, line: &str) -> Said {
        parts::require_utilities(line);
        let mut shell = Command::new("sh");
        self.settle(&mut shell);
        Said::from_command(shell.args(["-e", "-c", line]))
    }

    /// Like [`Self::shell`], without `VAULTYARD_STATE`.
    pub fn new_terminal(&self, line: &str) -> Said {
        parts::require_utilities(line);
        let mut shell = Command::new("sh");
        self.settle(&mut shell);
        Said::from_command(shell.env_remove("VAULTYARD_STATE").args(["-e", "-c", line]))
    }

    /// Starts `vaultyard up` in the foreground with these extra arguments.
    pub fn up(&self, words: &[&str]) -> Up {
        self.start(words, None)
    }

    /// Starts `vaultyard up` so that it dies at a fault point.
    pub fn up_until(&self, faults: &Faults) -> Up {
        self.start(&[], Some(faults))
    }

    fn start(&self, words: &[&str], faults: Option<&Faults>) -> Up {
        let log =
            self.folder().join(format!("up-{}.log", self.logs.fetch_add(1, Ordering::Relaxed)));
        let talk = File::create(&log).unwrap();
        let mut command = self.vaultyard();
        command.arg("up").args(["--address", &self.address.to_string()]).args(words);
        if let Some(Faults { point, servers_live }) = faults {
            command.env("VAULTYARD_FAULT", point);
            command.env("VAULTYARD_FAULT_SERVERS", if *servers_live { "live" } else { "die" });
        }
        command.stdin(Stdio::null()).stdout(talk.try_clone().unwrap()).stderr(talk);
        Up { child: command.spawn().unwrap(), log }
    }

    /// Returns a `vaultyard` command without arguments.
    #[must_use]
    pub fn vaultyard(&self) -> Command {
        let mut command = Command::new(self.program());
        self.settle(&mut command);
        command
    }

    /// Sets the working directory, a clean environment, and a `PATH` with the binaries under test first.
    fn settle(&self, command: &mut Command) {
        let program_folder = self.program().parent().unwrap().to_path_buf();
        let machine = std::env::var_os("PATH").unwrap_or_default();
        let folders =
            [program_folder, openbao()].into_iter().chain(std::env::split_paths(&machine));
        command.env_clear().env("PATH", std::env::join_paths(folders).unwrap());
        command.env("HOME", self.folder()).env("VAULTYARD_STATE", self.state());
        command.env("VAULTYARD_FAULT_CLOCK", self.folder().join(CLOCK));
        // Pass through the Go runtime settings that limit the servers' CPU usage.
        let of_go = ["GOMAXPROCS", "GOGC"];
        command.envs(of_go.iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
        command.envs(self.environment.iter().cloned()).current_dir(self.folder());
    }
}

impl Default for Home {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        self.processes().sweep();
        // Mounts may be nested, so unmount in reverse order.
        self.disks.lock().unwrap().iter().rev().for_each(Disk::unmount);
        if std::thread::panicking() && std::env::var_os("VAULTYARD_E2E_KEEP").is_some() {
            self.folder.disable_cleanup(true);
            eprintln!("kept: {}", self.folder().display());
        }
    }
}

impl Said {
    /// Runs a command to completion.
    pub fn from_command(command: &mut Command) -> Self {
        let done = command.stdin(Stdio::null()).output().unwrap();
        Self {
            code: done.status.code(),
            stdout: String::from_utf8_lossy(&done.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&done.stderr).into_owned(),
        }
    }

    /// Returns the standard output of a successful command.
    ///
    /// # Panics
    /// If the command failed.
    #[track_caller]
    pub fn done(self) -> String {
        assert_eq!(self.code, Some(0), "{self:#?}");
        self.stdout
    }
}

/// A foreground `vaultyard up`. Dropping it kills it and its servers.
#[derive(Debug)]
pub struct Up {
    child: Child,
    log: PathBuf,
}

impl Up {
    /// Returns the process ID.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Returns all output so far.
    #[must_use]
    pub fn said(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Returns the exit status, if the process has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }

    /// Sends `SIGINT`, like Ctrl-C.
    pub fn interrupt(&self) {
        self.signal(Signal::INT);
    }

    /// Sends `SIGKILL` to Vaultyard only.
    pub fn kill(&mut self) -> ExitStatus {
        self.signal(Signal::KILL);
        self.child.wait().unwrap()
    }

    /// Waits for the process to exit.
    ///
    /// # Panics
    /// On timeout.
    #[track_caller]
    pub fn wait(&mut self, within: Duration) -> ExitStatus {
        let deadline = Instant::now() + within;
        loop {
            if let Some(status) = self.ended() {
                return status;
            }
            assert!(Instant::now() < deadline, "still running after {within:?}:\n{}", self.said());
            std::thread::sleep(PAUSE);
        }
    }

    fn signal(&self, signal: Signal) {
        let id = i32::try_from(self.id()).ok().and_then(Pid::from_raw).unwrap();
        // If the process has already exited, waiting for it reports that.
        let _ = kill_process(id, signal);
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        if self.ended().is_none() {
            self.kill();
        }
    }
}

/// Returns the path of the binary under test.
///
/// # Panics
/// When it is missing.
#[must_use]
pub fn binary() -> PathBuf {
    let named = std::env::var_os("VAULTYARD_BIN").map(PathBuf::from);
    let binary = named.unwrap_or_else(|| target().join("debug/vaultyard"));
    let missing = || panic!("{} is missing: run `cargo xtask test`", binary.display());
    binary.canonicalize().unwrap_or_else(|_| missing())
}

/// Returns the directory of the OpenBao binary that the tests use.
///
/// # Panics
/// When it is not there.
#[must_use]
pub fn openbao() -> PathBuf {
    openbao_of("2.7.2")
}

/// Returns the installation package with this suffix.
///
/// # Panics
/// When there is none.
#[must_use]
#[track_caller]
pub fn package(ending: &str) -> PathBuf {
    let folder = std::env::var_os("VAULTYARD_PACKAGES").map(PathBuf::from);
    let folder = folder.unwrap_or_else(|| parts::built("packages", "test-packages"));
    let all = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut all = all.filter(|path| path.to_string_lossy().ends_with(ending));
    all.next().unwrap_or_else(|| panic!("there is no package {ending}"))
}

/// Returns the HashiCorp Vault version that tests use, which depends on where this machine got it from.
///
/// # Panics
/// If Vault is missing from the test parts.
pub fn vault_version() -> String {
    parts::path("vault", "vault-version").read_link().unwrap().display().to_string()
}

fn openbao_of(version: &str) -> PathBuf {
    let part = format!("openbao-{version}");
    parts::path(&part, &part)
}

pub(crate) fn target() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("target")
}
