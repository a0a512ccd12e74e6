//! Approvals: SSH-signed statements that allow a release into an environment, and their evaluation.

mod judge;
mod judgement;
mod signed;
mod statement;
mod votes;

pub use judge::{enough, judge, unattainable};
pub use judgement::{Accepted, Judgement, MissingApprovals, Obstacle, Refusal, Refused};
pub use signed::{NAMESPACE, SignError, Signed, sign};
pub use statement::{FORMAT, Statement, StatementError};
pub use votes::{Tally, Vote, Votes};
