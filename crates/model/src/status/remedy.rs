//! The actions with which an operator ends a problem.

use crate::ServerName;

/// An action that Vaultyard does not take automatically.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remedy {
    /// Start the cluster.
    Start,
    /// Let clients in again.
    Unseal,
    /// Resume automation.
    Resume,
    /// Fix the cause, and resume the rollout.
    ResumeRollout,
    /// Rebuild quorum, unless the missing servers can return.
    Recover,
    /// Rebuild the server from the leader.
    Replace(ServerName),
    /// Restore a snapshot.
    RestoreSnapshot,
    /// Restore the stored keys if their check fails.
    RestoreKeys,
    /// Free up disk space, and check the server.
    FreeSpace(ServerName),
    /// Reclaim the unused space.
    Compact,
}

impl Remedy {
    /// The name of [`Self::FreeSpace`].
    pub const FREE_SPACE: &str = "FreeSpace";

    /// Returns the machine-readable name, the instruction and the subcommand.
    #[rustfmt::skip]
    fn row(&self) -> [&'static str; 3] {
        match self {
            Self::Start => ["Start", "start the cluster", "up"],
            Self::Unseal => ["Unseal", "let clients in again", "unseal"],
            Self::Resume => ["Resume", "resume automation", "resume"],
            Self::ResumeRollout => ["ResumeRollout", "fix the cause, and resume the rollout", "apply"],
            Self::Recover => ["Recover", "rebuild quorum, unless the missing servers can return", "recover"],
            Self::Replace(_) => ["Replace", "rebuild the server from the leader", "replace"],
            Self::RestoreSnapshot => ["RestoreSnapshot", "restore a snapshot", "snapshot restore NAME"],
            Self::RestoreKeys => ["RestoreKeys", "restore the stored keys if their check fails", "keys verify"],
            Self::FreeSpace(_) => [Self::FREE_SPACE, "free up disk space, and check the server", "why"],
            Self::Compact => ["Compact", "reclaim the unused space", "compact"],
        }
    }

    /// Returns the machine-readable name.
    pub fn action(&self) -> &'static str {
        self.row()[0]
    }

    /// Returns the instruction.
    pub fn text(&self) -> &'static str {
        self.row()[1]
    }

    /// Returns the command, without the options that select the cluster.
    pub fn command(&self) -> String {
        match (self, self.row()[2]) {
            (Self::Replace(server) | Self::FreeSpace(server), command) => {
                format!("vaultyard {command} {server}")
            }
            (_, command) => format!("vaultyard {command}"),
        }
    }
}

/// Rewrites the `vaultyard` commands that a message quotes in backticks. `rewrite` receives the arguments.
pub fn map_commands(message: &str, rewrite: impl Fn(&str) -> String) -> String {
    let parts =
        message.split('`').enumerate().map(|(at, part)| match part.strip_prefix("vaultyard ") {
            Some(arguments) if at % 2 == 1 => rewrite(arguments),
            _ => part.to_owned(),
        });
    Vec::from_iter(parts).join("`")
}
