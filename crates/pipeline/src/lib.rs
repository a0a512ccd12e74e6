//! Deploys releases through the environments of a pipeline, by carrying out the decisions of `vaultyard_delivery`.
//!
//! Each environment is a separate cluster, managed through `vaultyard_admin` (`cluster`). Every step
//! is recorded in the environment's log (`logs`), from which the next call resumes.

mod approvals;
mod bucket;
mod cluster;
mod clusters;
mod context;
mod deliver;
mod documents;
mod error;
mod failed_release;
mod files;
mod folder;
mod isolation;
mod load;
mod logs;
mod manual;
mod metrics;
mod notify;
mod plan;
mod rehearsal;
mod releases;
mod rollback;
mod steps;
#[cfg(test)]
mod tests;
mod verdicts;
mod verify;
mod vulnerabilities;

pub use approvals::{Approval, Subject};
pub use clusters::{Clusters, RealClusters};
pub use context::DeliveryContext;
pub use deliver::{Ending, deliver, deliver_written, environment_of};
pub use error::PipelineError;
pub use files::{PipelineFiles, pipeline, pipeline_of};
pub use folder::Folder;
pub use manual::{begin_maintenance, promote};
pub use plan::Plan;
pub use rollback::{Data, plan_restore, roll_back};
pub use vulnerabilities::Vulnerabilities;
