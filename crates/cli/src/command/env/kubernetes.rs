//! `vaultyard env --target kubernetes`
//!
//! If the proxies have an Ingress or a Gateway, that is the address. Otherwise a background process forwards a local
//! port to them. Each shell session has its own forwarder, which exits with the session, so that no process is left
//! behind and terminals do not interfere with each other.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vaultyard_admin::kubernetes::login::external_endpoint;
use vaultyard_controllers::{declared, trust};
use vaultyard_durable::{PRIVATE, PUBLIC, make_private_folder, read, remove, replace};
use vaultyard_model::{Cluster, chain};
use vaultyard_runtime::background::{fall_silent, leave_the_terminal};
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;
use vaultyard_target_local::process::identity::Identity;

use crate::arguments::Common;
use crate::environment::{both, export, export_own_path, on_this_machine};
use crate::output;
use vaultyard_admin::kubernetes::connect::ClusterHandle;
use vaultyard_admin::kubernetes::port_forward::Forward;

/// The interval between checks that the session is alive.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Prints the environment variables for a shell.
pub(crate) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    let found = common.cluster().await?;
    let folder = Folder::for_cluster(&found).await?;
    let root = trust::read(&found.api, &found.names).await?;
    let (address, roots, more) = match external_endpoint(&folder.cluster, &root) {
        Some(endpoint) => (endpoint.url, endpoint.roots, Vec::new()),
        None => {
            let address = format!("https://127.0.0.1:{}", forwarding(common, &folder)?.port);
            (address, Some(root), on_this_machine("127.0.0.1"))
        }
    };
    // An empty value makes clients trust the system's CAs.
    let mut authority = String::new();
    if let Some(roots) = roots {
        let file = folder.path.join("ca.crt");
        replace(&file, roots.as_bytes(), PUBLIC).map_err(cannot("write", &file))?;
        authority = file.display().to_string();
    }
    let own = both([("ADDR", address), ("CACERT", authority), ("NAMESPACE", String::new())]);
    let variables = own.into_iter().chain(more);
    let mut lines: Vec<_> = variables.map(|(name, value)| export(&name, &value)).collect();
    lines.extend(export_own_path());
    output::data(lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

/// The local directory for one cluster. It is keyed by UID, so a recreated cluster, or one with the same name on
/// another API server, gets its own.
struct Folder {
    path: PathBuf,
    cluster: Cluster,
}

impl Folder {
    async fn for_cluster(found: &ClusterHandle) -> Result<Self, Failure> {
        let (object, names) = (found.read().await?, &found.names);
        let cluster = declared::read(&object, names)?.cluster;
        let uid = vaultyard_api::object::VaultCluster::new(&object).uid.unwrap_or_default();
        let homeless = || {
            Failure::text(Kind::BadInput, "cannot save the root certificate: no home directory")
                .hint("set HOME or XDG_STATE_HOME")
        };
        let beside = system::default_state().ok_or_else(homeless)?;
        let path = beside.with_file_name("vaultyard-kubernetes").join(uid);
        make_private_folder(&path).map_err(cannot("create", &path))?;
        Ok(Self { path, cluster })
    }

    /// Returns the path of the file in which this session's forwarder records itself.
    fn record(&self, session: u32) -> PathBuf {
        self.path.join(format!("forward-{session}.json"))
    }
}

/// A port forwarder process.
#[derive(Serialize, Deserialize)]
struct Forwarding {
    process: Identity,
    port: u16,
}

impl Forwarding {
    /// Returns the recorded forwarder if it is still running.
    fn read(record: &Path) -> Option<Self> {
        let text = read(record).ok().flatten()?;
        let known: Self = serde_json::from_slice(&text).ok()?;
        lives(&known.process).then_some(known)
    }
}

fn lives(process: &Identity) -> bool {
    Identity::for_pid(process.pid).is_ok_and(|now| now == *process)
}

/// Returns this session's forwarder, starting it if necessary.
fn forwarding(common: &Common, folder: &Folder) -> Result<Forwarding, Failure> {
    let session = session().map_err(cannot("read", "/proc/self/stat"))?;
    if let Some(known) = Forwarding::read(&folder.record(session)) {
        return Ok(known);
    }
    let program = system::own_program_or_refuse()?;
    let mut command = Command::new(&program);
    command.args(std::env::args_os().skip(1)).arg("--forward-for").arg(session.to_string());
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    let mut child = system::start_in_background(&mut command).map_err(cannot("start", &program))?;
    let mut said = String::new();
    if let Some(stdout) = child.stdout.take() {
        BufReader::new(stdout)
            .read_line(&mut said)
            .map_err(cannot("read", "the output of the port forwarder"))?;
    }
    let Ok(known) = serde_json::from_str::<Forwarding>(&said) else {
        // It has printed the reason to standard error.
        child.wait().map_err(cannot("wait for", "the port forwarder"))?;
        return Err(Failure::text(Kind::Failed, "cannot reach the proxies"));
    };
    if !common.quiet {
        let (port, pid) = (known.port, known.process.pid);
        eprintln!(
            "Process {pid} forwards 127.0.0.1:{port} to the proxies until this session ends; stop it with `kill {pid}`."
        );
    }
    Ok(known)
}

/// Runs in the background process, and forwards until its session ends.
pub(crate) async fn forward(common: &Common, session: u32) -> Result<ExitCode, Failure> {
    leave_the_terminal()?;
    let owner = Identity::for_pid(session).map_err(cannot("find", "the session's process"))?;
    let mut stops = Stops::listen()?;
    let found = common.cluster().await?;
    let folder = Folder::for_cluster(&found).await?;
    let record = folder.record(session);
    let forward = Forward::open((found.api, found.names)).await?;
    let process = Identity::for_pid(std::process::id()).map_err(cannot("find", "this process"))?;
    let own = Forwarding { process, port: forward.address().port() };
    let text = serde_json::to_string(&own).map_err(failed)?;
    replace(&record, text.as_bytes(), PRIVATE).map_err(cannot("write", &record))?;
    output::data(text)?;
    fall_silent();
    let ended = async {
        while lives(&owner) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let outcome = tokio::select! {
        failure = forward.run() => Err(failure),
        () = ended => Ok(ExitCode::SUCCESS),
        _ = stops.next() => Ok(ExitCode::SUCCESS),
    };
    if let Err(error) = remove(&record) {
        tracing::debug!("{}", chain(&error));
    }
    outcome
}

/// Returns the process whose exit ends this session: the session leader, or our parent if the leader has exited or is
/// in another PID namespace.
fn session() -> std::io::Result<u32> {
    let stat = std::fs::read_to_string("/proc/self/stat")?;
    let (parent, session) = parent_and_session(&stat).ok_or(std::io::ErrorKind::InvalidData)?;
    let own = std::process::id();
    let lasts = session != 0 && session != own && Identity::for_pid(session).is_ok();
    Ok(if lasts { session } else { parent })
}

/// Parses the fourth and sixth fields of `/proc/PID/stat` (proc_pid_stat(5)). The command name is in parentheses and
/// may contain any character.
fn parent_and_session(stat: &str) -> Option<(u32, u32)> {
    let (_, behind_name) = stat.rsplit_once(')')?;
    let mut fields = behind_name.split_ascii_whitespace().skip(1);
    let parent = fields.next()?.parse().ok()?;
    let session = fields.nth(1)?.parse().ok()?;
    Some((parent, session))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parent_and_session_are_found_behind_any_name() {
        let stat = "7 (a) b) c) S 11 12 13 0 -1 4194304";
        assert_eq!(parent_and_session(stat), Some((11, 13)));
        assert_eq!(parent_and_session("7 (a) S"), None);
    }

    #[test]
    fn a_record_counts_while_its_process_lives() {
        let folder = tempfile::tempdir().unwrap();
        let record = folder.path().join("forward-1.json");
        assert!(Forwarding::read(&record).is_none());
        let process = Identity::for_pid(std::process::id()).unwrap();
        let living = serde_json::to_vec(&Forwarding { process, port: 7 }).unwrap();
        replace(&record, &living, PRIVATE).unwrap();
        assert_eq!(Forwarding::read(&record).unwrap().port, 7);
        let ended = String::from_utf8(living).unwrap();
        let ended = ended.replace(&format!("\"pid\":{}", std::process::id()), "\"pid\":1");
        replace(&record, ended.as_bytes(), PRIVATE).unwrap();
        assert!(Forwarding::read(&record).is_none());
    }
}
