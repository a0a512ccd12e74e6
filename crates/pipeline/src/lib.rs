//! Deploys releases through the environments of a pipeline, by carrying out the decisions of `vaultyard_delivery`.
//!
//! Each environment is a separate cluster, managed with the same commands that a user would run (`cluster`). Every step
//! is recorded in the environment's log (`logs`), from which the next call resumes.

mod apart;
mod approvals;
mod bucket;
mod by_hand;
mod cluster;
mod deliver;
mod documents;
mod error;
mod folder;
mod load;
mod logs;
mod metrics;
mod notify;
mod place;
mod plan;
mod rehearsal;
mod releases;
mod rollback;
mod steps;
mod verdicts;
mod verify;
mod vulnerabilities;
mod way;
mod way_back;
mod written;

pub use approvals::{Approval, Subject};
pub use by_hand::{begin_maintenance, is_protected, promote};
pub use cluster::BY_DELIVERY;
pub use deliver::{Ending, deliver, deliver_written, environment_of};
pub use error::PipelineError;
pub use folder::Folder;
pub use place::Place;
pub use plan::Plan;
pub use rollback::{Data, plan_restore, roll_back};
pub use vulnerabilities::Vulnerabilities;
pub use way::Way;
pub use written::{Written, pipeline, pipeline_of};
