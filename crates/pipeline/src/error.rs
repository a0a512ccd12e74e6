//! What can go wrong with a pipeline.

use std::path::PathBuf;

use vaultyard_delivery::approval::{Obstacle, Refused};
use vaultyard_delivery::log::{LogError, Untrusted};
use vaultyard_model::ClusterName;

/// Why a pipeline does not do what it was asked.
#[derive(Debug, thiserror::Error)]
pub enum PipelineError {
    /// The folder belongs to a cluster.
    #[error("{} is the state directory of a cluster, and a pipeline needs one of its own", .0.display())]
    OfACluster(PathBuf),
    /// Two at once.
    #[error("another command changes the pipeline in {}", .0.display())]
    Busy(PathBuf),
    /// Where approvals are wanted, nobody may approve what he wrote himself.
    #[error("nobody is named as the author of the release, and approvals are wanted")]
    NoAuthor,
    /// Two environments would change each other.
    #[error(
        "{one} and {other} are both in the namespace {namespace}; give one of them another metadata.namespace in its \
         overlay"
    )]
    SameNamespace {
        /// One of them.
        one: String,
        /// The other.
        other: String,
        /// Which.
        namespace: String,
    },
    /// Two environments would use the same store or host name.
    #[error(
        "{one} and {other} would share {what}; set {field} to another value in the overlay of one of them"
    )]
    Shared {
        /// One of them.
        one: ClusterName,
        /// The other.
        other: ClusterName,
        /// What they would share.
        what: String,
        /// The field that names it.
        field: &'static str,
    },
    /// After this release, no other could be approved.
    #[error(
        "cannot accept the approval policy of {0}: {1}; add approvers, or lower approvals.required"
    )]
    Unattainable(ClusterName, Obstacle),
    /// Pods need images.
    #[error("a release for Kubernetes names both images by digest")]
    NoImages,
    /// A check would never run.
    #[error(
        "the check {check:?} names the environment {environment}, which the pipeline does not have"
    )]
    CheckOfNobody {
        /// Its name.
        check: String,
        /// What it names.
        environment: ClusterName,
    },
    /// There is no such release.
    #[error("there is no release {0}")]
    NoRelease(String),
    /// More than one release begins so.
    #[error("{0} means more than one release")]
    Ambiguous(String),
    /// There is no such environment.
    #[error("the pipeline has no environment {0}")]
    NoEnvironment(String),
    /// Nobody must approve a release there.
    #[error("{0} wants no approvals")]
    NotProtected(ClusterName),
    /// Approvals are for one environment.
    #[error("more than one environment wants approvals: {0}")]
    WhichEnvironment(String),
    /// The approval that was just signed is not kept.
    #[error("an approval by {} does not count: {}", .0.who, .0.why)]
    DoesNotCount(Refused),
    /// The log of an environment cannot be trusted.
    #[error("the log of {environment}, {}, is broken: {why}", file.display())]
    Log {
        /// Whose.
        environment: ClusterName,
        /// The file.
        file: PathBuf,
        /// What is wrong with it.
        why: LogError,
    },
    /// Nothing was ever verified there.
    #[error("there is no release to which {0} could go back")]
    NothingBefore(ClusterName),
    /// A file of ours does not hold what it should.
    #[error("{}: {why}", file.display())]
    Unreadable {
        /// The file.
        file: PathBuf,
        /// What is wrong with it.
        why: String,
    },
    /// A command on an environment has failed; it has said why.
    #[error("{0}")]
    Command(String),
    /// No copy of it can be made.
    #[error(
        "{0} cannot be rehearsed, since its data is in a bucket; remove the rehearsal, and say so in withoutRehearsal"
    )]
    NoCopy(ClusterName),
    /// A rollback is no way around approvals.
    #[error("{release} has never passed its checks in {environment}, so that is no way back")]
    NeverVerified {
        /// Where.
        environment: ClusterName,
        /// Which.
        release: String,
    },
    /// It has no cluster yet.
    #[error("{0} has no release yet")]
    NothingRuns(ClusterName),
    /// Something would be lost, or refused.
    #[error("cannot roll back {environment}: {why}")]
    NoWayBack {
        /// The environment.
        environment: ClusterName,
        /// The reason.
        why: String,
        /// Whether a rollback with a restore is possible.
        restores: bool,
    },
    /// A restore in a protected environment needs an approved maintenance.
    #[error("cannot restore a snapshot in {0}: it is protected, and no maintenance is approved")]
    NeedsMaintenance(ClusterName),
    /// Too few approvals.
    #[error("maintenance of {0} waits for approvals: {1}")]
    NoMaintenance(ClusterName, String),
    /// Nobody vouches for a log.
    #[error("the log of {0} cannot be trusted: {1}")]
    Untrusted(ClusterName, Untrusted),
    /// There is nothing to sign with.
    #[error("the pipeline has no spec.signing")]
    NoSigning,
    /// Two machines at once.
    #[error("somebody else has written to the log of {0} meanwhile; run the command again")]
    Overtaken(ClusterName),
    /// One of two logs was written anew.
    #[error("the log of {environment} in {bucket} is another one than {}; compare them, and move the wrong one away", file.display())]
    Diverged {
        /// Whose.
        environment: ClusterName,
        /// Where one is.
        bucket: String,
        /// Where the other is.
        file: PathBuf,
    },
}
