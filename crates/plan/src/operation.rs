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

/// One row of the table.
#[derive(Debug, Clone, Copy)]
pub struct Preconditions {
    /// The command that performs the operation.
    pub command: &'static str,
    /// The response to protection.
    pub approval: Approval,
    /// The response to `vaultyard seal`.
    pub if_sealed: Response,
    /// The response to stored keys that cannot unseal the current data.
    pub without_keys: Response,
}

/// Declares the enum and the table together, so that no operation can lack its row.
macro_rules! operations {
    ($($name:ident: $command:literal, $if_sealed:ident, $without_keys:ident, $approval:expr;)*) => {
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
                        if_sealed: Response::$if_sealed,
                        without_keys: Response::$without_keys,
                    },)*
                }
            }
        }
    };
}

const EMERGENCY: &str = "an emergency cannot wait for an approval";
const KEY_HOLDER: &str = "it needs access to the unseal keys, which already gives full control";
const READS: &str = "it changes no data";

operations! {
    //                command                    sealed   no keys  approval
    Apply:            "apply",                   Refuse,  Wait,    Required;
    RollBack:         "rollback --restore",      Refuse,  Proceed, Required;
    ApplySettings:    "settings apply",          Refuse,  Proceed, Required;
    LogIn:            "login",                   Refuse,  Proceed, Exempt("the server audits what the token does");
    Restart:          "restart",                 Proceed, Refuse,  Exempt("the servers keep running");
    Stop:             "down",                    Proceed, Warn,    Exempt(EMERGENCY);
    Destroy:          "destroy",                 Proceed, Proceed, Required;
    Seal:             "seal",                    Proceed, Warn,    Exempt(EMERGENCY);
    Unseal:           "unseal",                  Proceed, Proceed, Required;
    Pause:            "pause",                   Proceed, Proceed, Exempt(EMERGENCY);
    Resume:           "resume",                  Proceed, Proceed, Exempt("it returns to the approved state");
    Recover:          "recover",                 Refuse,  Refuse,  Required;
    Replace:          "replace",                 Refuse,  Refuse,  Required;
    Compact:          "compact",                 Refuse,  Refuse,  Required;
    TakeSnapshot:     "snapshot take",           Refuse,  Proceed, Exempt(READS);
    VerifySnapshot:   "snapshot verify",         Proceed, Proceed, Exempt(READS);
    OpenSnapshot:     "snapshot open",           Proceed, Proceed, Required;
    RestoreSnapshot:  "snapshot restore",        Refuse,  Proceed, Required;
    RestoreSecrets:   "snapshot restore --path", Refuse,  Proceed, Required;
    ImportSnapshot:   "snapshot import",         Proceed, Proceed, Exempt("it refuses a cluster that has data");
    DeleteSnapshot:   "snapshot delete",         Proceed, Proceed, Required;
    Rekey:            "keys rekey",              Refuse,  Proceed, Required;
    Rewrap:           "keys rewrap",             Refuse,  Refuse,  Exempt("it uses the encryption of the approved document");
    AdoptKeys:        "keys adopt",              Proceed, Proceed, Exempt(KEY_HOLDER);
    RepairLogin:      "keys repair-login",       Proceed, Proceed, Exempt(KEY_HOLDER);
    GenerateRoot:     "keys generate-root",      Proceed, Proceed, Exempt(KEY_HOLDER);
    RotateCa:         "certificates rotate-ca",  Proceed, Refuse,  Exempt("a compromised CA cannot wait for an approval");
}
