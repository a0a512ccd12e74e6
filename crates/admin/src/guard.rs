//! The check that keeps manual changes out of a pipeline's protected environment.

use async_trait::async_trait;

use crate::Result;
use crate::kubernetes::{Kubernetes, protection};
use crate::local::Local;

/// A cluster that a pipeline may protect.
#[async_trait(?Send)]
pub trait Guarded {
    /// Fails if protection forbids manual changes. Every change checks this; a caller may also do so before it prompts.
    async fn refuse_if_protected(&self) -> Result<()>;
}

#[async_trait(?Send)]
impl Guarded for Local {
    async fn refuse_if_protected(&self) -> Result<()> {
        self.guard()
    }
}

#[async_trait(?Send)]
impl Guarded for Kubernetes {
    async fn refuse_if_protected(&self) -> Result<()> {
        let cluster = self.cluster().await?;
        protection::by_hand(&cluster.api, &cluster.names).await
    }
}
