//! Manages an environment's cluster by running the same commands that a user would.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::Command;
use vaultyard_daemon::change::takes_a_restart;
use vaultyard_daemon::state::{control, known};
use vaultyard_delivery::protection::Permit;
use vaultyard_delivery::release::Images;
use vaultyard_durable as durable;
use vaultyard_manifest::Target;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::system::own_program_or_refuse;
use vaultyard_vault::verification::replay::Replayed;
use zeroize::Zeroizing;

use crate::documents::namespace;
use crate::{PipelineError, Way};

/// How long a cluster may take to become ready.
const PATIENCE: &str = "--timeout=10m";
/// Starts a local cluster at its previous addresses.
const START: &[&str] = &["up", "--detach", PATIENCE];
const RESTART: &str = "the change affects more than the servers, so the cluster is restarted; requests fail during the restart";

/// The variable that marks a command as started by a delivery.
pub const BY_DELIVERY: &str = "VAULTYARD_DELIVERY";

/// An environment's cluster, as one release declares it.
pub(crate) struct Cluster<'a> {
    pub(crate) way: &'a Way<'a>,
    pub(crate) environment: &'a ClusterName,
    pub(crate) document: Value,
    pub(crate) images: Option<&'a Images>,
}

impl Cluster<'_> {
    fn state(&self) -> PathBuf {
        self.way.folder.environment(self.environment)
    }

    /// Applies the release, and waits until the cluster is ready.
    pub(crate) async fn bring(&self) -> Result<(), Failure> {
        let state = self.state();
        let command: &[&str] = if self.way.place.is_kubernetes {
            &["up", PATIENCE]
        } else if !state.join("state.json").exists() {
            self.share_programs()?;
            &["up", "--detach", "--address=auto", PATIENCE]
        } else if control(Some(&state))?.status().await.is_err() {
            START
        } else if self.takes_a_restart() {
            self.way.progress.done(format!("{}: {RESTART}", self.environment));
            self.call(&["down"], &[]).await?;
            START
        } else {
            &["apply", "--yes", PATIENCE]
        };
        self.with_document(command, self.of_images()).await.map(drop)
    }

    /// Returns the human-readable plan for applying the release.
    pub(crate) async fn plan(&self) -> Result<String, Failure> {
        if !self.way.place.is_kubernetes && self.takes_a_restart() {
            return Ok(format!("Plan: {RESTART}."));
        }
        self.with_document(&["plan"], self.of_images()).await
    }

    /// Runs `rollback --restore` to this release, with `--dry-run` or `--yes`.
    pub(crate) async fn restore(&self, mode: &str) -> Result<String, Failure> {
        self.with_document(&["rollback", "--restore", mode, PATIENCE], self.of_images()).await
    }

    /// Returns whether the change needs a restart. The command itself reports unreadable input.
    fn takes_a_restart(&self) -> bool {
        let new = vaultyard_manifest::parse(
            self.environment.as_str(),
            self.document.to_string(),
            Target::Local,
        );
        known(Some(&self.state()))
            .ok()
            .zip(new.ok())
            .is_some_and(|(known, new)| takes_a_restart(&known, &new))
    }

    /// Passes a permit to the cluster's controllers.
    pub(crate) async fn show(&self, permit: &Permit) -> Result<(), Failure> {
        let file = self.written("permit", permit)?;
        self.with_document(&["environment", "permit"], vec![file]).await.map(drop)
    }

    /// Creates this cluster as a copy of `original`. Returns false if that does not exist.
    pub(crate) async fn copy(&self, original: &Cluster<'_>) -> Result<bool, Failure> {
        if !self.way.place.is_kubernetes {
            self.share_programs()?;
        }
        let said = self.with_document(&["environment", "copy"], vec![original.place()]).await?;
        Ok(!said.is_empty())
    }

    /// Returns the most recent client reads from `original`, with tokens for this copy.
    pub(crate) async fn load(&self, original: &Cluster<'_>) -> Result<Vec<Replayed>, Failure> {
        let said = self.with_document(&["environment", "load"], vec![original.place()]).await?;
        serde_json::from_str(&Zeroizing::new(said)).map_err(failed)
    }

    fn place(&self) -> OsString {
        if self.way.place.is_kubernetes {
            namespace(&self.document).into()
        } else {
            self.state().into()
        }
    }

    /// Deletes a copy with its data and keys, if it exists.
    pub(crate) async fn discard(&self) -> Result<(), Failure> {
        self.with_document(&["environment", "discard"], Vec::new()).await.map(drop)
    }

    /// Links to the shared directory of server binaries, so that each version is fetched once.
    fn share_programs(&self) -> Result<(), Failure> {
        let (shared, own) = (self.way.folder.binaries(), self.state().join("binaries"));
        let share = || {
            durable::make_private_folder(&shared)?;
            durable::make_private_folder(&self.state())?;
            if own.exists() { Ok(()) } else { std::os::unix::fs::symlink(&shared, &own) }
        };
        share().map_err(cannot("create", &own))
    }

    fn of_images(&self) -> Vec<OsString> {
        let Some(Images { vaultyard, server }) = self.images else { return Vec::new() };
        let named = [format!("--image={vaultyard}"), format!("--server-image={server}")];
        named.into_iter().map(OsString::from).chain(self.way.place.of_images()).collect()
    }

    fn written(&self, what: &str, content: &impl serde::Serialize) -> Result<OsString, Failure> {
        let file = self.way.folder.of_environment(self.environment, what);
        let text = serde_json::to_vec_pretty(content).map_err(failed)?;
        durable::replace(&file, &text, 0o600).map_err(cannot("write", &file))?;
        Ok(file.into())
    }

    async fn with_document(
        &self,
        command: &[&str],
        mut more: Vec<OsString>,
    ) -> Result<String, Failure> {
        more.extend(["--file".into(), self.written("json", &self.document)?]);
        self.call(command, &more).await
    }

    /// Runs a `vaultyard` command on the cluster and returns its standard output. Its progress is forwarded.
    pub(crate) async fn call(&self, words: &[&str], more: &[OsString]) -> Result<String, Failure> {
        let (Way { folder, place, .. }, program) = (self.way, own_program_or_refuse()?);
        let mut command = Command::new(&program);
        command.args(place.of_cluster(&self.state(), namespace(&self.document)));
        // The command must not pick up files from the caller's working directory.
        command.args(words).args(more).current_dir(folder.root());
        command.env_remove("VAULTYARD_STATE").env_remove("VAULTYARD_TARGET");
        command.env(BY_DELIVERY, "1");
        // A command outlives a delivery that is killed. So it holds a lock, for which the next one waits.
        command.stdin(folder.wait_for("command.lock").await?);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        // Kill the command if a rehearsal times out.
        command.kill_on_drop(true);
        let mut child = command.spawn().map_err(cannot("start", &program))?;
        let (out, said) = (child.stdout.take(), child.stderr.take());
        let data = async {
            let mut data = String::new();
            if let Some(mut out) = out {
                out.read_to_string(&mut data).await.ok();
            }
            data
        };
        let (data, error) = tokio::join!(data, self.pass_on(said));
        let ended = child.wait().await.map_err(cannot("wait for", &program))?;
        if ended.success() {
            return Ok(data);
        }
        let kinds = [Kind::BadInput, Kind::NotInTime, Kind::Refused, Kind::Interrupted];
        // A command that was killed by a signal does not indicate a bad release.
        let code = ended.code().unwrap_or(Kind::Interrupted as i32);
        let kind = kinds.into_iter().find(|kind| code == *kind as i32);
        let why = error.unwrap_or_else(|| format!("a command on the cluster failed with {ended}"));
        Err(Failure::new(kind.unwrap_or(Kind::Failed), PipelineError::Command(why)))
    }

    /// Forwards the command's progress, and returns its error message.
    async fn pass_on(&self, said: Option<tokio::process::ChildStderr>) -> Option<String> {
        let (mut lines, mut error) = (BufReader::new(said?).lines(), None);
        let mut is_ready = false;
        while let Ok(Some(line)) = lines.next_line().await {
            // The summary after this line is for interactive users.
            is_ready |= line.contains(" is ready after ");
            match (line.strip_prefix("Error: "), &mut error) {
                (Some(wrong), _) => error = Some(wrong.to_owned()),
                // An error can have several lines.
                (None, Some(error)) if line.starts_with("  ") => {
                    *error += &format!("; {}", line.trim_start());
                }
                // A table or a hint is shown, but not recorded in the log.
                (None, Some(_)) if !line.is_empty() => {
                    self.way.progress.say(format!("  {}: {line}", self.environment))
                }
                (None, None) if line.starts_with("  ") && !is_ready => {
                    self.way.progress.say(format!("  {}: {}", self.environment, line.trim_start()));
                }
                _ => {}
            }
        }
        error
    }
}
