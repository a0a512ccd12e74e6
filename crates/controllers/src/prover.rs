//! `vaultyard controller prover`: runs a temporary server while the unsealer keeps its configuration on the volume.
//!
//! It is a separate container without the unsealer's mounts, because it executes the binary of this pod's server, which
//! a compromised server controls.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};
use tokio::time::sleep;
use tracing::{info, warn};
use vaultyard_durable as durable;
use vaultyard_durable::absent;
use vaultyard_model::chain;
use vaultyard_model::duration::Short;
use vaultyard_render::server_log::reason_of_end;
use vaultyard_runtime::failure::{Advice, Failure, cannot};
use vaultyard_runtime::isolation::{NetworkIsolation, names_a_proxy};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;
use vaultyard_target_kubernetes::pod::{Paths, server_process};
use vaultyard_target_local::Spawner;
use zeroize::Zeroizing;

use crate::error::ControllerError;
use crate::throw_away;

/// How often to check whether a temporary server is requested.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often to check whether it is still requested.
const SOON: Duration = Duration::from_millis(100);
/// The maximum lifetime of a temporary server. It holds a copy of all data, and its requester may hang.
const LONGEST: Duration = Duration::from_hours(1);
/// The name of its log file.
pub(crate) const LOG: &str = "log";
const MODE: u32 = 0o600;

/// Runs temporary servers one at a time until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    let mut stops = Stops::listen()?;
    let prover = Prover {
        paths: Paths::default(),
        spawner: system::spawner().map_err(cannot("start", "a thread"))?,
    };
    tokio::select! {
        () = prover.work() => Err(ControllerError::TaskEnded("the prover").failed()),
        _ = stops.next() => Ok(()),
    }
}

struct Prover {
    paths: Paths,
    spawner: Spawner,
}

impl Prover {
    /// Handles requests for temporary servers forever.
    async fn work(&self) {
        // A previous prover died with its server. The requester cannot continue with a different server, so report a
        // failure.
        if self.is_wanted() {
            self.report_exit("the prover was restarted");
            self.unwanted().await;
        }
        self.clear();
        loop {
            while !self.is_wanted() {
                sleep(POLL_INTERVAL).await;
            }
            self.run_one().await;
            self.clear();
        }
    }

    fn is_wanted(&self) -> bool {
        if self.paths.throw_away().exists()
            && let Err(error) = throw_away::clear_abandoned(&self.paths)
        {
            warn!("cannot check whether the temporary server is still needed: {error}");
        }
        self.paths.throw_away().exists()
    }

    /// Runs one temporary server until the request is withdrawn.
    async fn run_one(&self) {
        match self.start().await {
            Ok((mut child, _spawner)) => {
                info!("started a temporary server");
                let group = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
                tokio::select! {
                    ended = child.wait() => {
                        let ended = ended.map_or_else(|error| error.to_string(), |it| it.to_string());
                        self.report_exit(&format!("it exited ({ended}){}", self.exit_reason()));
                    }
                    () = self.unwanted() => {}
                    () = sleep(LONGEST) => self.report_exit(&format!("it was stopped after {}", Short(LONGEST))),
                }
                // Its plugins would outlive it.
                if let Some(group) = group {
                    kill_process_group(group, Signal::KILL).ok();
                }
                // This fails if it has already exited.
                child.kill().await.ok();
                info!("the temporary server has stopped");
            }
            Err(error) => {
                self.report_exit(&format!("cannot start the server binary: {}", chain(&error)))
            }
        }
        self.unwanted().await;
    }

    async fn unwanted(&self) {
        while self.is_wanted() {
            sleep(SOON).await;
        }
    }

    /// Starts the server. It is killed when the returned spawner is dropped.
    async fn start(&self) -> io::Result<(Child, Spawner)> {
        let folder = self.paths.throw_away_folder();
        durable::make_private_folder(&folder.join("data"))?;
        let server = server_process(&self.paths)?;
        let server = server.ok_or_else(|| io::Error::other("this pod's server is not running"))?;
        let log = File::create(folder.join(LOG))?;
        let environment = Zeroizing::new(fs::read(format!("/proc/{server}/environ"))?);
        // The binary is in another container, and is reachable through its process. An isolated process may not follow
        // that link (landlock(7), "Ptrace restrictions"), so it is opened here.
        let program = File::open(format!("/proc/{server}/exe"))?;
        let mut command = Command::new(format!("/proc/self/fd/{}", program.as_raw_fd()));
        command
            .arg("server")
            .arg(format!("-config={}", self.paths.throw_away().display()))
            .current_dir(&folder)
            .env_clear()
            .envs(inherited(&environment))
            .env("TMPDIR", &folder)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log);
        let mut spawner = self.spawner.clone();
        let isolation = durable::read(&self.paths.throw_away_isolation())?;
        let isolation: Option<NetworkIsolation> =
            isolation.as_deref().map(serde_json::from_slice).transpose()?;
        // An admission webhook may have added a proxy that the seal needs.
        let has_proxy = inherited(&environment).any(|(name, _)| names_a_proxy(name));
        if let Some(isolation) = isolation.filter(|it| it.ports.is_empty() || !has_proxy) {
            command.envs(isolation.environment);
            let (isolated, blocked) = spawner.isolated(isolation.ports).await?;
            info!(?blocked, "isolating the temporary server");
            spawner = isolated;
        }
        Ok((spawner.spawn(command).await?, spawner))
    }

    /// Reports why the temporary server is not running.
    fn report_exit(&self, why: &str) {
        warn!("{why}");
        let sent = durable::replace(&self.paths.throw_away_ended(), why.as_bytes(), MODE);
        sent.unwrap_or_else(|error| warn!("cannot record the exit reason: {error}"));
    }

    fn exit_reason(&self) -> String {
        let log = read(&self.paths.throw_away_folder().join(LOG));
        reason_of_end(&log).map(|reason| format!(": {reason}")).unwrap_or_default()
    }

    /// Removes the files of the last temporary server.
    fn clear(&self) {
        let removed = absent(fs::remove_dir_all(self.paths.throw_away_folder()));
        if let Err(error) = removed {
            warn!("cannot remove the files of a temporary server: {error}");
        }
    }
}

fn read(path: &Path) -> String {
    fs::read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

/// Returns the server's environment variables (proc_pid_environ(5)) that the temporary server inherits: the proxy
/// settings, so that it cannot reach more than the server can, and the cloud credentials for its seal. Other variables
/// could point it at the server's own data or ports.
fn inherited(environment: &[u8]) -> impl Iterator<Item = (&str, &str)> {
    const PROXY: [&str; 3] = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"];
    const CLOUDS: [&str; 3] = ["AWS_", "AZURE_", "GOOGLE_"];
    let all = environment
        .split(|byte| *byte == 0)
        .filter_map(|it| str::from_utf8(it).ok()?.split_once('='));
    all.filter(|(name, _)| {
        PROXY.iter().any(|it| it.eq_ignore_ascii_case(name))
            || CLOUDS.iter().any(|it| name.starts_with(it))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_proxy_and_cloud_credential_variables_are_inherited_from_the_server() {
        let environment = b"BAO_RAFT_PATH=x\0HTTPS_PROXY=http://a:b=c@proxy\0\xff\0no_proxy=.svc\0AWS_ROLE_ARN=r\0";
        assert_eq!(
            Vec::from_iter(inherited(environment)),
            [("HTTPS_PROXY", "http://a:b=c@proxy"), ("no_proxy", ".svc"), ("AWS_ROLE_ARN", "r")]
        );
    }
}
