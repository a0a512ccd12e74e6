//! Pure decision logic: determines the next action and the reason for it. There is no clock and no I/O, and no choice
//! is left to the caller. The same input always gives the same result.
//!
//! | file | decides |
//! |---|---|
//! | [`restart`] | when to restart a server that exited |
//! | [`watchdog`] | which server to restart because it only appears healthy |
//! | [`history`] | which past state the decisions need |
//! | [`reached`] | whether the leader has reached a server since it was unsealed |
//! | [`health_issue`] | each server's health issues |
//! | [`reconcilers`] | which reconcilers exist, and how each is reported |
//! | [`status`] | the phase, its reason and the conditions |
//! | [`quorum`] | whether quorum is lost, and which server can rebuild it |
//! | [`repair`] | when a step may change a server's data |
//! | [`compaction`] | the next step of a compaction |
//! | [`holds`] | what an operator's seal or pause suspends, and how it is reported |
//! | [`operation`] | the preconditions of each operation |
//! | [`capacity`] | when storage, leases or tokens need attention |
//! | [`change`] | which document changes an existing cluster rejects |
//! | [`production`] | why a cluster is not ready for production |
//! | [`proposal`] | how a document change would affect running servers |
//! | [`rollout`] | which server to replace next, and the preconditions |
//! | `scale` | which server to add or remove next |
//! | [`versions`] | which version changes are supported, and which are irreversible |
//! | [`shutdown`] | the order in which servers are stopped |

pub mod audit;
pub mod capacity;
pub mod change;
pub mod compaction;
pub mod health_issue;
pub mod history;
pub mod holds;
pub mod operation;
pub mod plugins;
pub mod production;
pub mod proposal;
pub mod quorum;
pub mod reached;
pub mod reconcilers;
pub mod repair;
pub mod restart;
pub mod rollback_class;
pub mod rollout;
mod scale;
pub mod shutdown;
pub mod spread;
pub mod status;
pub mod survival;
pub mod versions;
pub mod watchdog;
