//! Deploys releases through the environments of a pipeline, by carrying out the decisions of `vaultyard_delivery`.
//!
//! Each environment is a separate cluster, managed through `vaultyard_admin` (`cluster`). Every step
//! is recorded in the environment's log (`logs`), from which the next call resumes.

mod approvals;
mod ballot;
mod bucket;
mod choices;
mod cluster;
mod clusters;
mod context;
mod declared_clusters;
mod deliver;
mod documents;
mod environments;
mod error;
mod executables;
mod expectation;
mod failed_release;
mod files;
mod folder;
mod health;
mod history;
mod identity;
mod isolation;
mod load;
mod locks;
mod logs;
mod manual;
mod metrics;
mod notify;
mod obstacles;
mod order;
mod plan;
mod proposal;
mod protection;
mod public_name;
mod reader;
mod rehearsal;
mod releases;
mod remains;
mod rollback;
mod selection;
mod settings;
mod signers;
mod state;
mod steps;
mod survey;
#[cfg(test)]
mod tests;
mod verdicts;
mod verify;
mod vulnerabilities;

pub use ballot::{Ballot, Subject};
pub use choices::choices;
pub use clusters::{Clusters, RealClusters};
pub use context::DeliveryContext;
pub use declared_clusters::DeclaredClusters;
pub use deliver::{deliver, deliver_files};
pub use error::PipelineError;
pub use expectation::Expectation;
pub use files::{PipelineFiles, declared_policy, pipeline, pipeline_of};
pub use folder::Folder;
pub use manual::{Operator, promote};
pub use order::{Checkout, Since};
pub use plan::{Impact, Plan, Restart, Risk, RiskKind};
pub use protection::{begin_maintenance, end_maintenance, reset_approvers};
pub use reader::PipelineReader;
pub use rollback::{RollbackPlan, plan_rollback, roll_back};
pub use selection::{Access, Selected, select};
pub use state::{EnvironmentRecord, PipelineState, ReleaseRecord, VerifiedLog};
pub use survey::{Ending, EnvironmentReport, preview, survey};
pub use vulnerabilities::Vulnerabilities;
