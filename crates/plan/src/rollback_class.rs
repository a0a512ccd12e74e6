//! Classifies the rollback of a completed change.

use std::fmt::{self, Display};

use vaultyard_model::{Cluster, Version};

use crate::change::{self, Violation};
use crate::proposal::{self, Before, Proposal};
use crate::versions::{self, UpgradePath};

/// The class of a rollback.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RollbackClass {
    /// The servers keep running.
    Reload,
    /// The servers are replaced again.
    Restart,
    /// The old version cannot read what the new one writes.
    Restore {
        /// The old and the new version.
        versions: [Version; 2],
        /// The backup taken before the change.
        kept: Before,
    },
    /// The old document would be rejected.
    None(Box<Violation>),
}

impl RollbackClass {
    /// Classifies the rollback from `new` to `old`.
    pub fn between(old: &Cluster, new: &Cluster, other_images: bool) -> Self {
        let (before, after) = (&old.servers.version, &new.servers.version);
        if before != after && versions::upgrade_path(new.servers.software, after, before).is_err() {
            let versions = [before.clone(), after.clone()];
            return Self::Restore { versions, kept: Before::new(new, true) };
        }
        if let Some(fault) =
            change::refuse(new, old).into_iter().next().or(change::shrunk(new, old))
        {
            return Self::None(Box::new(fault));
        }
        let replaces = Proposal::between(new, old, UpgradePath::BothWays).replaces();
        if replaces || other_images || change::beyond_servers(new, old) {
            Self::Restart
        } else {
            Self::Reload
        }
    }

    /// Returns whether the rollback loses no data.
    pub fn is_safe(&self) -> bool {
        matches!(self, Self::Reload | Self::Restart)
    }

    /// Returns the one-word name of the class.
    pub fn class(&self) -> &'static str {
        match self {
            Self::Reload => "reload",
            Self::Restart => "restart",
            Self::Restore { .. } => "restore",
            Self::None(_) => "none",
        }
    }
}

impl Display for RollbackClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reload => f.write_str("no server is restarted, and nothing is lost"),
            Self::Restart => {
                f.write_str("the changed components are replaced again, and nothing is lost")
            }
            Self::Restore { versions: [before, after], kept: Before::Snapshot } => write!(
                f,
                "{after} cannot be downgraded to {before}; `rollback --restore` restores the snapshot from before the change and loses all later writes"
            ),
            Self::Restore { versions: [before, after], kept } => {
                f.write_str(&proposal::rollback_path(before, after, UpgradePath::OneWay, *kept))
            }
            Self::None(fault) => write!(f, "a rollback would be refused: {fault}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::sample;

    use super::*;

    #[test]
    fn each_change_has_a_rollback_class() {
        let class = |change: fn(&mut Cluster), other_images| {
            let (mut old, new) = (sample::cluster(3), sample::cluster(3));
            change(&mut old);
            RollbackClass::between(&old, &new, other_images).class()
        };
        assert_eq!(class(|_| (), false), "reload");
        assert_eq!(class(|_| (), true), "restart");
        assert_eq!(
            class(|old| old.servers.version = Version::new("2.7.1").unwrap(), false),
            "restart"
        );
        assert_eq!(
            class(|old| old.servers.version = Version::new("2.6.2").unwrap(), false),
            "restore"
        );
        assert_eq!(class(|old| old.servers.volume_bytes /= 2, false), "none");
    }
}
