//! The clock, randomness and environment, which all other code takes as arguments.

use std::ffi::OsString;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::LazyLock;

use jiff::Timestamp;
use vaultyard_model::cluster::Proxy;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_target_local::Spawner;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, cannot};
use crate::faults;

/// The wall clock of this machine.
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        Timestamp::now() + crate::faults::clock_error()
    }
}

/// The operating system's random bytes.
pub struct SystemRandom;

impl Random for SystemRandom {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), String> {
        getrandom::fill(bytes).map_err(|error| error.to_string())
    }
}

/// Prints to standard output. A closed pipe (`| head`) is not an error.
pub fn print(text: impl std::fmt::Display) -> Result<(), Failure> {
    use std::io::Write;
    match writeln!(std::io::stdout().lock(), "{text}") {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            Err(cannot("write to", "standard output")(error))
        }
        _ => Ok(()),
    }
}

/// Returns the user's home directory.
pub fn home() -> Option<PathBuf> {
    std::env::var_os("HOME").filter(|home| !home.is_empty()).map(PathBuf::from)
}

/// Returns this executable's path at startup. The kernel follows renames, and `pip install --upgrade` moves the old
/// file away first, so `main` calls this before anything else.
pub fn own_program() -> Option<PathBuf> {
    static STARTED: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
        let path = std::env::current_exe().ok()?;
        // The kernel adds this suffix if the file was already replaced.
        let text = path.to_str().and_then(|text| text.strip_suffix(" (deleted)"));
        Some(text.map(PathBuf::from).unwrap_or(path))
    });
    STARTED.clone()
}

/// Spawns a process that outlives this one. It inherits only the file descriptors that `command` specifies, so it
/// does not hold a calling script's locks or pipes open.
pub fn start_in_background(command: &mut Command) -> std::io::Result<Child> {
    // Descriptors that this process opens are already close-on-exec.
    close_fds::set_fds_cloexec_threadsafe(3, &[]);
    command.spawn()
}

/// Returns this executable's path at startup, or an error if it is unknown.
pub fn own_program_or_refuse() -> Result<PathBuf, Failure> {
    own_program().ok_or_else(|| RuntimeError::NoOwnProgram.failed())
}

/// Returns a command that runs the binary now at this executable's path with the same arguments.
pub fn own_call() -> std::io::Result<Command> {
    let program = own_program().ok_or(std::io::ErrorKind::NotFound)?;
    let mut call = Command::new(program);
    call.args(std::env::args_os().skip(1));
    Ok(call)
}

/// Re-executes this process with the same arguments. Returns only on error.
pub fn reexec() -> std::io::Error {
    own_call().map_or_else(|error| error, |mut call| call.exec())
}

/// Returns an environment variable, or `None` if it is unset or empty.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Removes a directory recursively, if it exists.
pub fn remove_folder(folder: &Path) -> Result<(), Failure> {
    vaultyard_durable::remove_folder(folder).map_err(cannot("remove", folder))
}

/// Reads a file as text.
pub fn read_text(file: &Path) -> Result<String, Failure> {
    std::fs::read_to_string(file).map_err(cannot("read", file))
}

/// Starts the server spawner on its own thread.
pub fn spawner() -> std::io::Result<Spawner> {
    Spawner::start().map(with_go_variables)
}

/// Runs `work` on another thread while the calling thread, which should be the main one, spawns servers.
pub fn spawning<T: Send>(work: impl FnOnce(Spawner) -> T + Send) -> std::io::Result<T> {
    Spawner::here(|spawner| work(with_go_variables(spawner)))
}

/// Passes this process's Go runtime variables on to servers.
fn with_go_variables(spawner: Spawner) -> Spawner {
    faults::spawner(spawner).with_environment(go_runtime_variables())
}

/// Returns the variables that limit a Go program's CPU and memory use (package "runtime", "Environment Variables").
fn go_runtime_variables() -> impl Iterator<Item = (OsString, OsString)> {
    // GODEBUG is excluded: it could make a server log tokens.
    let names = ["GOMAXPROCS", "GOMEMLIMIT", "GOGC"];
    names.into_iter().filter_map(|name| Some((name.into(), std::env::var_os(name)?)))
}

/// Returns the search path for executables.
pub fn search_path() -> OsString {
    std::env::var_os("PATH").unwrap_or_default()
}

/// Returns the default state directory of a local cluster (XDG Base Directory
/// Specification 0.8: `$XDG_STATE_HOME`, else `~/.local/state`).
pub fn default_state() -> Option<PathBuf> {
    own_folder("XDG_STATE_HOME", ".local/state")
}

/// Returns the default cache directory (`$XDG_CACHE_HOME`, else `~/.cache`).
pub fn default_cache() -> Option<PathBuf> {
    own_folder("XDG_CACHE_HOME", ".cache")
}

fn own_folder(variable: &str, below_home: &str) -> Option<PathBuf> {
    let stated = std::env::var_os(variable).map(PathBuf::from);
    let base = stated.filter(|path| path.is_absolute());
    let base = base.or_else(|| Some(home()?.join(below_home)))?;
    Some(base.join("vaultyard"))
}

/// Returns the dual-stack wildcard address with this port, or the IPv4 one if IPv6 is unavailable.
pub fn everywhere(port: u16) -> SocketAddr {
    match std::net::TcpListener::bind((Ipv6Addr::UNSPECIFIED, 0)) {
        Ok(_) => (Ipv6Addr::UNSPECIFIED, port).into(),
        Err(_) => (Ipv4Addr::UNSPECIFIED, port).into(),
    }
}

/// File descriptors reserved for everything except client connections: servers, files and sockets.
const RESERVED_DESCRIPTORS: u64 = 200;

/// Raises the open file limit to its maximum, and returns the number of client connections that it allows.
pub(crate) fn most_connections() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    // On failure, the current limit applies.
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).ok();
    let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    files.saturating_sub(RESERVED_DESCRIPTORS).clamp(64, Proxy::CONNECTIONS)
}

/// Returns whether to use animation and colours on standard error.
pub fn fancy_terminal() -> bool {
    use std::io::IsTerminal;
    std::io::stderr().is_terminal() && colours_are_welcome()
}

/// Returns whether the user allows colours (<https://no-color.org>).
pub fn colours_are_welcome() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}
