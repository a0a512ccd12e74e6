//! The state directory of a pipeline.
//!
//! | file | holds |
//! |---|---|
//! | `lock`, `*.lock` | the holder; one command at a time changes the pipeline or the logs |
//! | `releases/DIGEST.json` | a release |
//! | `releases/KIND-DIGEST.json` | the compiled settings, a script or a plan of a release |
//! | `approvals/DIGEST-ENVIRONMENT-ID.json` | an approval, exception or rejection |
//! | `notified.json` | how many entries of each log were sent to the webhook |
//! | `metrics.prom` | the state of each environment, for the textfile collector of Prometheus' node exporter |
//! | `binaries/` | the server binaries, for all environments |
//! | `ENVIRONMENT.log` | the environment's audit log |
//! | `ENVIRONMENT.plan` | a cache of the vulnerabilities that the pending release fixes and introduces |
//! | `ENVIRONMENT.*.yaml` | its merged document, for commands with `--environment` |
//! | `ENVIRONMENT/` | the state directory of its cluster, under the environment's first name |

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vaultyard_daemon::document::pipeline_directory;
use vaultyard_delivery::approvers::Approvers;
use vaultyard_delivery::canonical::Digest;
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Pipeline, Signing};
use vaultyard_model::port::snapshots::SnapshotStore;
use vaultyard_runtime::failure::{Advice, Failure, cannot};
use vaultyard_runtime::key_store;

use crate::PipelineError;
use crate::files::{beside, signers};
use crate::history::Preview;
use crate::logs::LogCache;

/// The directories of immutable files.
pub(crate) const RELEASES: &str = "releases";
pub(crate) const APPROVALS: &str = "approvals";

/// The state directory of a pipeline.
#[derive(Clone, Default)]
pub struct Folder {
    root: PathBuf,
    /// The directory of the pipeline file, in which the commands of checks run.
    pub checkout: PathBuf,
    /// The settings in the checkout, as [`PipelineFiles::settings`](crate::PipelineFiles::settings). They are stored
    /// with their release.
    pub checkout_settings: BTreeMap<Digest, String>,
    /// The file with the key that signs the logs, and the trusted signers.
    pub(crate) signing: Option<(PathBuf, Approvers)>,
    /// The bucket that releases, approvals and logs are written to before the directory, if any.
    pub(crate) bucket: Option<Arc<dyn SnapshotStore>>,
    /// The previous name of each renamed environment.
    pub(crate) renames: BTreeMap<ClusterName, ClusterName>,
    /// The in-memory store that replaces all writes during a dry run.
    pub(crate) preview: RefCell<Option<Preview>>,
    pub(crate) logs: LogCache,
}

impl Folder {
    /// Opens the given directory, or the pipeline's default next to the platform's state directory, and synchronises it
    /// with the pipeline's bucket. `file` is the pipeline document.
    ///
    /// # Errors
    /// The directory belongs to a cluster, there is no home directory, or the bucket cannot be read.
    pub async fn open(
        named: Option<&Path>,
        pipeline: &Pipeline,
        file: &Path,
    ) -> Result<Self, Failure> {
        Self::open_with(named, pipeline, file, LogCache::default()).await
    }

    /// Like [`Self::open`], and reuses the logs that have not changed since they were cached.
    pub(crate) async fn open_with(
        named: Option<&Path>,
        pipeline: &Pipeline,
        file: &Path,
        logs: LogCache,
    ) -> Result<Self, Failure> {
        let mut folder = Self { logs, ..Self::locate(named, pipeline, file)? };
        folder.synchronise().await?;
        folder.renames = folder.read_renames(pipeline)?;
        Ok(folder)
    }

    /// Opens the directory as it was last synchronised, for a command that must work while the bucket is down.
    ///
    /// # Errors
    /// The directory belongs to a cluster, or there is no home directory.
    pub fn open_copy(
        named: Option<&Path>,
        pipeline: &Pipeline,
        file: &Path,
    ) -> Result<Self, Failure> {
        let folder = Self::locate(named, pipeline, file)?;
        Ok(Self { renames: folder.read_renames(pipeline)?, ..folder })
    }

    fn locate(named: Option<&Path>, pipeline: &Pipeline, file: &Path) -> Result<Self, Failure> {
        let root = match named {
            Some(named) => std::path::absolute(named).map_err(cannot("find", named))?,
            None => {
                let default = vaultyard_daemon::state::folder(None)?;
                let root =
                    default.with_file_name("vaultyard-pipelines").join(pipeline.name.as_str());
                refuse_renamed(&root, file)?;
                root
            }
        };
        // After `eval "$(vaultyard env)"`, VAULTYARD_STATE names the directory of an environment.
        // If that directory is lost, only the other variables show this.
        let is_lost = !root.exists()
            && pipeline.environments.iter().any(|it| root.ends_with(it.name.as_str()))
            && vaultyard_runtime::system::variable("VAULT_CACERT")
                .is_some_and(|it| Path::new(&it).starts_with(&root));
        let root = pipeline_directory(&root)
            .or(root.parent().filter(|_| is_lost))
            .unwrap_or(&root)
            .to_owned();
        if root.join("state.json").exists() {
            return Err(PipelineError::OfACluster(root).bad_input());
        }
        let signing = |it: &Signing| {
            Ok::<_, Failure>((beside(file, &it.key), signers(&beside(file, &it.signers))?.0))
        };
        let signing = pipeline.signing.as_ref().map(signing).transpose()?;
        let bucket = pipeline.store.as_ref().and_then(key_store::for_snapshots);
        let checkout = std::path::absolute(file).map_err(cannot("find", file))?.with_file_name("");
        Ok(Self { root, checkout, signing, bucket, ..Self::default() })
    }

    /// Returns the path of the directory.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the state directory of an environment's cluster.
    #[must_use]
    pub fn environment(&self, name: &ClusterName) -> PathBuf {
        self.root.join(self.lineage(name).last().unwrap_or(&name).as_str())
    }

    /// Writes an environment's merged document, and returns the path. `origin` distinguishes its versions.
    ///
    /// # Errors
    /// The directory is not writable.
    pub fn write_document(
        &self,
        environment: &ClusterName,
        origin: &str,
        text: &str,
    ) -> Result<PathBuf, Failure> {
        let file = self.environment_file(environment, &format!("{origin}.yaml"));
        durable::make_private_folder(&self.root)
            .and_then(|()| durable::replace(&file, text.as_bytes(), durable::PRIVATE))
            .map_err(cannot("write", &file))?;
        Ok(file)
    }

    pub(crate) fn environment_file(&self, environment: &ClusterName, ending: &str) -> PathBuf {
        self.root.join(format!("{environment}.{ending}"))
    }

    pub(crate) fn binaries(&self) -> PathBuf {
        self.root.join("binaries")
    }

    pub(crate) fn notified(&self) -> PathBuf {
        self.root.join("notified.json")
    }

    pub(crate) fn metrics(&self) -> PathBuf {
        self.root.join("metrics.prom")
    }

    /// Returns the names of the complete files in [`RELEASES`] or [`APPROVALS`].
    pub(crate) fn names(&self, kind: &str) -> Result<Vec<String>, Failure> {
        let folder = self.root.join(kind);
        let listed =
            durable::absent(std::fs::read_dir(&folder)).map_err(cannot("read", &folder))?;
        let names = listed.into_iter().flatten().flatten().map(|entry| entry.file_name());
        let names = names.filter_map(|name| name.into_string().ok());
        Ok(names.filter(|name| name.ends_with(".json")).collect())
    }
}

/// Refuses a new default directory if another one was used with the same file. The pipeline's name has changed then,
/// and a delivery would create all environments again.
fn refuse_renamed(root: &Path, file: &Path) -> Result<(), Failure> {
    let (Some(all), Ok(file), false) = (root.parent(), std::path::absolute(file), root.exists())
    else {
        return Ok(());
    };
    for other in std::fs::read_dir(all).into_iter().flatten().flatten() {
        let other = Folder { root: other.path(), ..Folder::default() };
        if other
            .last_proposal()
            .ok()
            .flatten()
            .is_some_and(|(_, it)| Path::new(&it.source.path) == file)
        {
            return Err(PipelineError::PipelineRenamed(other.root, root.to_owned()).bad_input());
        }
    }
    Ok(())
}
