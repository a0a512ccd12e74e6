//! Approvals: who says, with an SSH signature, that an environment may get a release, and whether that is enough.

mod judge;
mod judgement;
mod signed;
mod statement;

pub use judge::{enough, judge, unattainable};
pub use judgement::{Accepted, Judgement, Obstacle, Refusal, Refused};
pub use signed::{NAMESPACE, SignError, Signed, sign};
pub use statement::{FORMAT, Statement, StatementError};
