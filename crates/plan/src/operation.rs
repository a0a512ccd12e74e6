//! The preconditions of every operation on an existing cluster. docs/preconditions.md is generated from this table.

/// Whether a pipeline's protected environment allows an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Approval {
    /// It needs an approved release or maintenance.
    Required,
    /// It is allowed, for this reason.
    Exempt(&'static str),
}

/// What an operation does if a precondition does not hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Response {
    /// It is attempted.
    Proceed,
    /// It first states what would be lost.
    Warn,
    /// It is accepted, and no server is stopped until the precondition holds.
    Wait,
    /// It changes nothing.
    Refuse,
}

/// A state in which an operation may be unsafe. Each is a column of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hazard {
    /// `vaultyard seal` is in effect.
    Sealed,
    /// The stored keys cannot unseal the current data.
    UnusableKeys,
    /// Quorum is lost.
    LostQuorum,
    /// A server's disk is nearly full.
    FullDisk,
    /// A server's volume is deleted as soon as its pod is.
    TerminatingVolume,
    /// Servers are being replaced.
    Rollout,
    /// Another operation holds the cluster's lock.
    Locked,
}

impl Hazard {
    /// The hazards that are read from the status.
    pub const IN_STATUS: [Self; 4] =
        [Self::LostQuorum, Self::FullDisk, Self::TerminatingVolume, Self::Rollout];
}

/// One row of the table.
#[derive(Debug, Clone, Copy)]
pub struct Preconditions {
    /// The command that performs the operation.
    pub command: &'static str,
    /// The response to protection.
    pub approval: Approval,
    /// The response to each [`Hazard`], in the order of their declaration.
    pub responses: [Response; 7],
}

/// Declares the enum and the table together, so that no operation can lack its row.
macro_rules! operations {
    (@ -) => { Response::Proceed };
    (@ $response:ident) => { Response::$response };
    ($($name:ident: $command:literal, $approval:expr, [$($response:tt)*];)*) => {
        /// An operation on an existing cluster.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Operation {
            $(#[doc = concat!("`vaultyard ", $command, "`")] $name,)*
        }

        impl Operation {
            /// Every operation.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the operation's row.
            pub fn preconditions(self) -> Preconditions {
                use Approval::{Exempt, Required};
                match self {
                    $(Self::$name => Preconditions {
                        command: $command,
                        approval: $approval,
                        responses: [$(operations!(@ $response)),*],
                    },)*
                }
            }
        }
    };
}

impl Operation {
    /// Returns what the operation does in a hazard.
    pub fn response(self, hazard: Hazard) -> Response {
        self.preconditions().responses[hazard as usize]
    }

    /// Returns the first of these hazards in which a reconciler must not continue the operation.
    pub fn first_obstacle<T>(self, hazards: impl IntoIterator<Item = (Hazard, T)>) -> Option<T> {
        let blocks = |hazard| matches!(self.response(hazard), Response::Wait | Response::Refuse);
        hazards.into_iter().find_map(|(hazard, detail)| blocks(hazard).then_some(detail))
    }

    /// Returns whether the operation takes the cluster's lock.
    pub fn is_exclusive(self) -> bool {
        self.response(Hazard::Locked) == Response::Refuse
    }
}

const EMERGENCY: &str = "an emergency cannot wait for an approval";
const KEY_HOLDER: &str = "it needs access to the unseal keys, which already gives full control";
const READS: &str = "it changes no data";

operations! {
    //   sealed keys   quorum disk   volume rollout lock
    Apply: "apply", Required,
        [Refuse Wait   Wait   -      Wait   -      Refuse];
    RollBack: "rollback --restore", Required,
        [Refuse -      -      Refuse Refuse -      Refuse];
    ApplySettings: "settings apply", Required,
        [Refuse -      Refuse -      -      -      -];
    LogIn: "login", Exempt("the server audits what the token does"),
        [Refuse -      -      -      -      -      -];
    Restart: "restart", Exempt("the servers keep running"),
        [-      Refuse -      Refuse -      -      Refuse];
    Stop: "down", Exempt(EMERGENCY),
        [-      Warn   -      -      Warn   -      -];
    Destroy: "destroy", Required,
        [-      -      -      -      -      -      -];
    Seal: "seal", Exempt(EMERGENCY),
        [-      Warn   -      -      -      -      -];
    Unseal: "unseal", Required,
        [-      -      -      -      -      -      Refuse];
    RestoreSealed: "unseal --restore", Required,
        [-      -      -      -      -      -      Refuse];
    Pause: "pause", Exempt(EMERGENCY),
        [-      -      -      -      -      -      -];
    Resume: "resume", Exempt("it returns to the approved state"),
        [-      -      -      -      -      -      -];
    Recover: "recover", Required,
        [Refuse Refuse -      -      -      -      Refuse];
    DeleteCopies: "recover --delete-copies", Required,
        [Refuse Refuse Refuse -      -      -      Refuse];
    Replace: "replace", Required,
        [Refuse Refuse Refuse -      -      -      Refuse];
    Compact: "compact", Required,
        [Refuse Refuse Refuse Refuse Refuse Refuse Refuse];
    TakeSnapshot: "snapshot take", Exempt(READS),
        [Refuse -      Refuse Warn   -      -      -];
    VerifySnapshot: "snapshot verify", Exempt(READS),
        [-      -      -      -      -      -      -];
    OpenSnapshot: "snapshot open", Required,
        [-      -      -      -      -      -      -];
    RestoreSnapshot: "snapshot restore", Required,
        [Refuse -      -      Refuse -      Refuse Refuse];
    RestoreSecrets: "snapshot restore --path", Required,
        [Refuse -      Refuse -      -      -      Refuse];
    ImportSnapshot: "snapshot import", Exempt("it refuses a cluster that has data"),
        [-      -      -      -      -      -      -];
    DeleteSnapshot: "snapshot delete", Required,
        [-      -      -      -      -      -      Refuse];
    Rekey: "keys rekey", Required,
        [Refuse Refuse Refuse Refuse -      Refuse Refuse];
    Rewrap: "keys rewrap", Exempt("it uses the encryption of the approved document"),
        [Refuse Refuse Refuse -      -      Refuse Refuse];
    AdoptKeys: "keys adopt", Exempt(KEY_HOLDER),
        [-      -      -      -      -      -      -];
    RepairLogin: "keys repair-login", Exempt(KEY_HOLDER),
        [-      -      Refuse -      -      -      Refuse];
    GenerateRoot: "keys generate-root", Exempt(KEY_HOLDER),
        [-      -      Refuse -      -      -      -];
    RotateCa: "certificates rotate-ca", Exempt("a compromised CA cannot wait for an approval"),
        [-      Refuse -      Refuse -      -      Refuse];
    RestoreCa: "certificates restore-ca", Exempt(KEY_HOLDER),
        [Refuse Refuse -      -      Refuse -      Refuse];
    RenewCertificate: "certificates renew", Exempt("it uses the issuer of the approved document"),
        [-      -      -      -      -      -      -];
    ApproveDnsDeletions: "dns approve", Exempt("it completes a change that was already accepted"),
        [-      -      -      -      -      -      -];
}
