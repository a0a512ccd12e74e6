//! Deploys releases through the environments of a pipeline, by carrying out the decisions of `vaultyard_delivery`.
//!
//! Each environment is a separate cluster, managed through `vaultyard_admin` (`cluster`). Every step
//! is recorded in the environment's log (`logs`), from which the next call resumes.

mod apart;
mod approvals;
mod bucket;
mod by_hand;
mod cluster;
mod clusters;
mod deliver;
mod documents;
mod error;
mod folder;
mod load;
mod logs;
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
mod way;
mod way_back;
mod written;

pub use approvals::{Approval, Subject};
pub use by_hand::{begin_maintenance, promote};
pub use clusters::{Clusters, RealClusters};
pub use deliver::{Ending, deliver, deliver_written, environment_of};
pub use error::PipelineError;
pub use folder::Folder;
pub use plan::Plan;
pub use rollback::{Data, plan_restore, roll_back};
pub use vulnerabilities::Vulnerabilities;
pub use way::Way;
pub use written::{Written, pipeline, pipeline_of};
