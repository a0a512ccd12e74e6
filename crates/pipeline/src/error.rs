//! Pipeline errors.

mod advice;

use std::path::PathBuf;

use vaultyard_delivery::approval::{Obstacle, Refused};
use vaultyard_delivery::log::{LogError, Untrusted};
use vaultyard_model::ClusterName;
use vaultyard_settings::Diagnostics;

/// An error in a pipeline operation.
#[derive(Debug, thiserror::Error)]
pub enum PipelineError {
    /// The directory belongs to a cluster.
    #[error("cannot use {}: it is the state directory of a cluster, and a pipeline needs its own", .0.display())]
    OfACluster(PathBuf),
    /// Another command holds the lock.
    #[error("another command is changing the pipeline in {}: {}", .0.display(), .1)]
    Busy(PathBuf, String),
    /// A command would create a protected environment's cluster again. Holds the value for `replacesCluster`.
    #[error("cannot create a cluster for {0}: it is protected, and its cluster {1} is not here")]
    RebuildNeedsApprovals(ClusterName, String),
    /// Approvals require an author, because authors may not approve their own release.
    #[error("the release requires approvals, but has no author")]
    NoAuthor,
    /// Two environments would use the same namespace.
    #[error(
        "{one} and {other} are both in the namespace {namespace}; set kubernetes.namespace or kubernetes.context \
         for one of them"
    )]
    SameNamespace {
        /// The first environment.
        one: String,
        /// The second environment.
        other: String,
        /// The shared namespace.
        namespace: String,
    },
    /// Two environments would use the same store or host name.
    #[error(
        "{one} and {other} would share {what}; set {field} to another value in the overlay of one of them"
    )]
    Shared {
        /// The first environment.
        one: ClusterName,
        /// The second environment.
        other: ClusterName,
        /// The shared store or host name.
        what: String,
        /// The field that specifies it.
        field: &'static str,
    },
    /// The release's approval policy could never be satisfied by a later release.
    #[error(
        "cannot accept the approval policy of {0}: {1}; add approvers, or lower approvals.required"
    )]
    Unattainable(ClusterName, Obstacle),
    /// A release for Kubernetes lacks an image.
    #[error("a release for Kubernetes must specify both images by digest")]
    NoImages,
    /// A check refers to an unknown environment, so it would never run.
    #[error(
        "the check {check:?} refers to the environment {environment}, which the pipeline does not have"
    )]
    CheckOfNobody {
        /// The name of the check.
        check: String,
        /// The unknown environment.
        environment: ClusterName,
    },
    /// An environment's settings have an unknown field or a failing access test.
    #[error("cannot create a release for {0}: {1}")]
    Settings(ClusterName, Diagnostics),
    /// An environment's settings refer to a secret that its document does not list.
    #[error(
        "cannot create a release for {0}: its settings use the secret {1}; add it to spec.settingsSecrets"
    )]
    UnlistedSecret(ClusterName, String),
    /// There is no such release.
    #[error("there is no release {0}")]
    NoRelease(String),
    /// The prefix matches more than one release.
    #[error("{0} matches more than one release")]
    Ambiguous(String),
    /// There is no such environment.
    #[error("the pipeline has no environment {0}")]
    NoEnvironment(String),
    /// There is no such environment. Holds the names of the others.
    #[error("the pipeline has no environment {0}; it has {1}")]
    UnknownEnvironment(String, String),
    /// The files are older than the newest release. Holds its name and origin.
    #[error("cannot deliver these files: they are not based on the newest release, {0}{1}")]
    Outdated(String, String),
    /// The first release was replaced by the second.
    #[error("{0} is superseded by {1}")]
    Superseded(String, String),
    /// An environment would adopt the cluster of another pipeline.
    #[error("cannot use {environment}: the cluster in {place} belongs to the pipeline {pipeline}")]
    OtherPipeline {
        /// The environment.
        environment: ClusterName,
        /// The cluster's location.
        place: String,
        /// The other pipeline's name.
        pipeline: String,
    },
    /// The cluster at an environment's location is not the one in its log.
    #[error("{environment} {expected}, but {here}")]
    OtherCluster {
        /// The affected environment.
        environment: ClusterName,
        /// A description of the cluster in the log.
        expected: String,
        /// A description of the cluster that was found.
        here: String,
        /// The value for `replacesCluster`, if a delivery could use it.
        id: Option<String>,
    },
    /// Two environments resolve to the same cluster.
    #[error("{0} and {1} are the same cluster; give {1} another location, or use renamedFrom")]
    SameCluster(ClusterName, ClusterName),
    /// An environment with a cluster is missing from the pipeline.
    #[error("cannot deliver: the environment {0} has a cluster, but is no longer in the pipeline")]
    Abandoned(ClusterName),
    /// An environment has the previous name of another one.
    #[error("cannot use the name {0}: it is the previous name of {1}; choose another name")]
    NameReused(ClusterName, ClusterName),
    /// A file that the servers run is not the one in the release.
    #[error("cannot run {}: it is missing or differs from the file in the release", .0.display())]
    FileChanged(PathBuf),
    /// A check's script is not the one in the release.
    #[error(
        "cannot run the release's checks: {0} is missing or differs from the file in the release; check out its commit"
    )]
    ScriptChanged(String),
    /// The rollback target was itself rolled back, so it must pass the gates again.
    #[error("cannot roll back to {0}: it was rolled back in {1}")]
    WasRolledBack(String, ClusterName),
    /// The pipeline's name has changed, and with it the default state directory.
    #[error("cannot start a new pipeline: this file was delivered under another metadata.name, in {}; restore the name, or create {} if this is another pipeline", .0.display(), .1.display())]
    PipelineRenamed(PathBuf, PathBuf),
    /// The environment changed after the user confirmed the plan.
    #[error("{0} has changed since the plan was shown; run the command again")]
    ChangedMeanwhile(ClusterName),
    /// `promote --exception` was used for a protected environment.
    #[error("cannot grant an exception for {0}: {1} requires approvals")]
    ExceptionNeedsApprovals(String, ClusterName),
    /// The environment has no approval policy.
    #[error("{0} does not require approvals")]
    NotProtected(ClusterName),
    /// Several environments require approvals, and none was selected.
    #[error("more than one environment requires approvals: {0}")]
    WhichEnvironment(String),
    /// The new approval is invalid, and is not stored.
    #[error("cannot accept the signature from {}: {}", .0.who, .0.why)]
    DoesNotCount(Refused),
    /// The log of an environment cannot be trusted.
    #[error("the log of {environment}, {}, is corrupt: {why}", file.display())]
    Log {
        /// The environment that the log belongs to.
        environment: ClusterName,
        /// The path of the log file.
        file: PathBuf,
        /// The validation error.
        why: LogError,
    },
    /// No earlier release was verified in the environment.
    #[error("cannot roll back {0}: there is no earlier verified release")]
    NothingBefore(ClusterName),
    /// A file has invalid content.
    #[error("{}: {why}", file.display())]
    Unreadable {
        /// The path of the file.
        file: PathBuf,
        /// The reason why the content is invalid.
        why: String,
    },
    /// A step in an environment failed with this message.
    #[error("{0}")]
    Command(String),
    /// The environment cannot be copied.
    #[error(
        "cannot rehearse {0}: its data is in a bucket; remove the rehearsal, and give the reason in withoutRehearsal"
    )]
    NoCopy(ClusterName),
    /// The rollback target was never verified here, so rolling back to it would bypass approvals.
    #[error("cannot roll back to {release}: it has never passed its checks in {environment}")]
    NeverVerified {
        /// The environment to roll back.
        environment: ClusterName,
        /// The rollback target.
        release: String,
    },
    /// No release has been deployed to the environment yet.
    #[error("{0} has no release yet")]
    NothingRuns(ClusterName),
    /// The rollback would lose data, or be refused.
    #[error("cannot roll back {environment}: {why}")]
    NoRollback {
        /// The environment to roll back.
        environment: ClusterName,
        /// The reason why the rollback is not possible.
        why: String,
        /// Whether a rollback with a restore is possible.
        restores: bool,
    },
    /// A restore in a protected environment needs an approved maintenance.
    #[error("cannot restore a snapshot in {0}: it is protected, and no maintenance is approved")]
    NeedsMaintenance(ClusterName),
    /// The maintenance does not have enough approvals.
    #[error("maintenance of {0} is waiting for approvals: {1}")]
    NoMaintenance(ClusterName, String),
    /// A log has no trusted signature.
    #[error("the log of {0} cannot be trusted: {1}")]
    Untrusted(ClusterName, Untrusted),
    /// No signing key is configured.
    #[error("cannot sign the log: spec.signing is not set in the pipeline")]
    NoSigning,
    /// Another machine wrote to the log concurrently.
    #[error("another machine has written to the log of {0}; run the command again")]
    Overtaken(ClusterName),
    /// The local log and the one in the bucket differ, so one was rewritten.
    #[error(
        "the log of {environment} in {bucket} has diverged from {}; compare them, then rename the incorrect copy",
        file.display()
    )]
    Diverged {
        /// The environment that the log belongs to.
        environment: ClusterName,
        /// The bucket with the remote copy.
        bucket: String,
        /// The local file.
        file: PathBuf,
    },
}
