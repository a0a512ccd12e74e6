//! The steps of the access setup, in order: those that users wait for, those that only Vaultyard needs, then
//! verification. Each step's name is also its fault point.

/// An idempotent setup step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Enable an audit device, where the configuration cannot declare one.
    EnableAudit,
    /// Enable the `cert` auth method.
    EnableLogin,
    /// Write the policies.
    WritePolicies,
    /// Write the roles of the `cert` auth method.
    WriteRoles,
    /// Mount `secret/`.
    MountSecret,
    /// Mount Vaultyard's own KV engine.
    MountOwn,
    /// Write the secret that the liveness probe reads.
    WriteProbe,
    /// Shorten the time until a new server becomes a voter.
    SetAutopilot,
    /// Log in as each identity and verify its essential permissions.
    VerifyLogins,
    /// Generate a root token from the stored shares over the Unix socket, use it, and revoke it.
    VerifyRollbackPath,
    /// Revoke the initial root token and verify that it is rejected.
    RevokeRoot,
    /// Look up every accessor, revoke all root tokens, and verify that none remains.
    Sweep,
    /// Rewrite the roles in a marked cluster, because the client CAs may have changed.
    RenewRoles,
    /// Set up the Kubernetes auth method with its policies and roles. Only on Kubernetes.
    AllowServiceAccounts,
    /// Write the marker that records completion.
    Mark,
}

impl Step {
    /// All steps, in order.
    pub const ALL: [Self; 15] = [
        Self::EnableAudit,
        Self::EnableLogin,
        Self::WritePolicies,
        Self::WriteRoles,
        Self::MountSecret,
        Self::MountOwn,
        Self::WriteProbe,
        Self::SetAutopilot,
        Self::VerifyLogins,
        Self::VerifyRollbackPath,
        Self::RevokeRoot,
        Self::Sweep,
        Self::RenewRoles,
        Self::AllowServiceAccounts,
        Self::Mark,
    ];

    /// Returns the step's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::EnableAudit => "enable-audit",
            Self::EnableLogin => "enable-login",
            Self::WritePolicies => "write-policies",
            Self::WriteRoles => "write-roles",
            Self::MountSecret => "mount-secret",
            Self::MountOwn => "mount-own",
            Self::WriteProbe => "write-probe",
            Self::SetAutopilot => "set-autopilot",
            Self::VerifyLogins => "prove-logins",
            Self::VerifyRollbackPath => "prove-way-back",
            Self::RevokeRoot => "revoke-root",
            Self::Sweep => "sweep",
            Self::RenewRoles => "renew-roles",
            Self::AllowServiceAccounts => "allow-service-accounts",
            Self::Mark => "mark",
        }
    }

    /// Returns whether the step uses the initial root token. Other steps use the new auth methods.
    pub fn needs_root(self) -> bool {
        let others = [Self::VerifyLogins, Self::VerifyRollbackPath, Self::Sweep];
        !others.contains(&self) && !self.follows_a_mark()
    }

    /// Returns whether the step also runs in a marked cluster, because its desired state can change.
    pub fn follows_a_mark(self) -> bool {
        matches!(self, Self::RenewRoles | Self::AllowServiceAccounts | Self::Mark)
    }
}

impl std::fmt::Display for Step {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}
