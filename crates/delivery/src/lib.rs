//! Delivery of releases through a pipeline: the release format, approvals, the next step, and the release log.
//! Everything here is pure.

pub mod approval;
pub mod approvers;
pub mod canonical;
pub mod difference;
pub mod identity;
pub mod log;
pub mod next_steps;
pub mod protection;
pub mod release;
pub mod source;
pub mod window;
