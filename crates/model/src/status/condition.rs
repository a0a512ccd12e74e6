//! Kubernetes-style status conditions. docs/status.md describes each type.

use super::Remedy;

macro_rules! condition_types {
    ($($healthy:literal => $($name:ident),*;)*) => {
        /// The type of a condition. Another version of Vaultyard may report others.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum ConditionType {
            $($(#[doc = concat!("Healthy if ", $healthy, ".")] $name,)*)*
        }

        impl ConditionType {
            /// Every type.
            pub const ALL: &[Self] = &[$($(Self::$name,)*)*];

            /// Returns the name in `status` and in metrics.
            pub fn name(self) -> &'static str {
                match self { $($(Self::$name => stringify!($name),)*)* }
            }

            /// Returns the status that a healthy cluster has.
            pub fn healthy_status(self) -> bool {
                match self { $($(Self::$name)|* => $healthy,)* }
            }
        }
    };
}

condition_types! {
    true => Ready, Quorum, RolledOut, RootTokenRevoked, KeysKept,
        StoresOwned, CertificatesValid, PublicCertificate, NamesPublished, Reachable,
        PluginsRunning, SnapshotRestored, ImagesAllowed, SettingsInSync, AuditDelivered,
        ServiceAccountLogins, WithinCapacity, ProductionReady, OptionalObjectsApplied, ExtraContainersHealthy,
        VolumesIntact, ProxiesSpread, CaBackedUp;
    false => Sealed, Paused, SealUndone, KeyBesideData, KnownVulnerabilities,
        DriftCorrected, Reconciling, Stalled;
}

impl ConditionType {
    /// Returns the type with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|it| it.name() == name)
    }

    /// Returns whether it describes a lasting choice or automatic work, and so calls for no action now.
    pub fn is_informational(self) -> bool {
        matches!(
            self,
            Self::KeyBesideData
                | Self::ProductionReady
                | Self::KnownVulnerabilities
                | Self::DriftCorrected
                | Self::RolledOut
        )
    }
}

impl PartialEq<ConditionType> for String {
    fn eq(&self, other: &ConditionType) -> bool {
        self == other.name()
    }
}

/// One observation about a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    /// The condition type.
    pub kind: ConditionType,
    /// Whether the condition is true.
    pub holds: bool,
    /// The machine-readable reason.
    pub reason: &'static str,
    /// The human-readable message.
    pub message: String,
    /// What an operator can do, if that is one known action.
    pub remedy: Option<Remedy>,
}

impl Condition {
    /// Creates a condition without a remedy.
    pub fn new(kind: ConditionType, holds: bool, reason: &'static str, message: String) -> Self {
        Self { kind, holds, reason, message, remedy: None }
    }

    /// Sets the remedy.
    #[must_use]
    pub fn with_remedy(self, remedy: impl Into<Option<Remedy>>) -> Self {
        Self { remedy: remedy.into(), ..self }
    }
}
