//! The hints for [`DaemonError`].

use vaultyard_runtime::failure::Advice;

use super::DaemonError;

impl Advice for DaemonError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::NoHome => "specify a directory with --state DIR",
            Self::NeverUp(_) => "run `vaultyard up`",
            Self::InUse(_) => {
                "run `vaultyard status` to check it, `vaultyard down` to stop it, or `vaultyard apply -f FILE` to apply \
             another document"
            }
            Self::AddressesTaken { kept: false, .. } => {
                "stop the process that uses them, or choose others: --address auto, or --address 127.0.1.10"
            }
            Self::AddressesTaken { kept: true, .. } => {
                "stop the process that uses them: an existing cluster cannot change its addresses"
            }
            Self::ListenAddress(_) => {
                "set it to a free port at an address of this machine (`ip address` lists them); a NAT address belongs in \
             advertiseAddress, and ports below 1024 need CAP_NET_BIND_SERVICE"
            }
            Self::WrongBinary(_) => {
                "set spec.servers.binary to a binary of the version in spec.servers.version; to upgrade, change both and \
             run `vaultyard apply -f FILE`"
            }
            Self::NotFetched { .. } => "run `vaultyard binaries fetch` to download it",
            Self::NoProgram { software, fetched, .. } => {
                let fetched = match fetched.as_slice() {
                    // HashiCorp's licence forbids distributing Vault with a competing product.
                    [] => format!(
                        "put {} of that version on the PATH that `vaultyard up` was started with",
                        software.program()
                    ),
                    versions => format!(
                        "set spec.servers.version to one that can be fetched ({})",
                        versions.join(", ")
                    ),
                };
                return Some(format!(
                    "{fetched}, or set spec.servers.binary to the path of its binary"
                ));
            }
            Self::BeyondServers => {
                "to apply everything, run `vaultyard down` and then `vaultyard up -f FILE`"
            }
            Self::NotFollowed(_) => {
                "undo these changes, or create another cluster with another --state"
            }
            Self::UnknownVersions(_) => {
                "start the cluster once with the previous document, then change the version"
            }
            Self::VersionRefused { .. } => "nothing was changed",
            Self::WouldLose(lost) if lost.entries.is_empty() => {
                "their plugins are declared but do not serve them yet; run `vaultyard status` to see why"
            }
            Self::WouldLose(lost) => {
                let entries: String = lost.entries.iter().map(|it| format!("\n  {it}")).collect();
                return Some(format!(
                    "add this to spec.servers.plugins, with the values that OpenBao publishes, and run the command again:{entries}"
                ));
            }
            Self::EndsWithLineBreak(_) => "write it with `printf %s`",
            Self::SnapshotOfOtherVersion { taken, .. } => {
                return Some(format!(
                    "first run `vaultyard up -f FILE` with {taken} in the document"
                ));
            }
            Self::SettingsRefused { .. } => {
                "set it as described in the server's configuration reference, or remove it"
            }
            Self::SealFileUnreadable { .. } => {
                "the servers read this file directly; create it first"
            }
            Self::NotAToken { .. } => {
                "the server uses every byte of the file as the token: write it without a newline, as \
             `printf %s TOKEN` does"
            }
            Self::KeysDoNotOpen(_) => {
                "keep the old encryption in spec.keys.formerEncryption until `vaultyard keys rewrap` has run; nothing was changed"
            }
            Self::KeysNotCopied { .. } => {
                "run `vaultyard keys copy -f FILE` to copy the keys there; nothing was changed"
            }
            Self::LoginDamaged(_) => {
                "run `vaultyard keys repair-login` to restore it with the stored keys"
            }
            Self::NobodyLeads(_) => "run `vaultyard status` to check the cluster",
            Self::NotReplaced(_) => "run `vaultyard up` to resume",
            Self::TaskEnded(_) | Self::TaskFailed(..) => {
                "this is a bug in Vaultyard; run `up` again to resume"
            }
            Self::NotBegun
            | Self::Interrupted
            | Self::NoThrowAwayServer
            | Self::NoClient(_)
            | Self::NotReady { .. }
            | Self::ThrowAwayServerEnded(_)
            | Self::GaveUp(_) => {
                return None;
            }
        };
        Some(advice.to_owned())
    }
}
