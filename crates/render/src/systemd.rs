//! A systemd unit that keeps `vaultyard up` running.

use vaultyard_model::ClusterName;

/// The parameters of the unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unit {
    /// The cluster name, which is also the name of the state directory.
    pub cluster: ClusterName,
    /// The absolute path of the `vaultyard` binary.
    pub program: String,
    /// The absolute path of the cluster's document.
    pub document: String,
}

/// Renders the unit. Its state is in `/var/lib/vaultyard/NAME`, owned by a dynamic user that systemd allocates.
///
/// - `KillMode=mixed` lets Vaultyard stop the servers in order, and then kills what remains.
/// - The stop timeout allows 10 s for the proxy, 30 s for the reconcilers and 30 s for each of nine servers.
/// - Exit codes 2 (bad input) and 5 (refused) are permanent, so they cause no restart.
pub fn systemd_unit(unit: &Unit) -> String {
    let Unit { cluster, program, document } = unit;
    text(cluster.as_str(), &argument(program), &argument(document))
}

/// Renders the template unit: `vaultyard@NAME.service` runs the cluster in `/etc/vaultyard/NAME.yaml`.
pub fn systemd_template(program: &str) -> String {
    text("%i", &argument(program), "\"/etc/vaultyard/%i.yaml\"")
}

fn text(cluster: &str, program: &str, document: &str) -> String {
    format!(
        "\
# Runs as a dynamic user that cannot read private home directories. Before the first start, copy the document to
#   {document}
# and make sure that this user can read and execute
#   {program}
# The unit creates its own state in /var/lib/vaultyard/{cluster}. Stop any cluster that uses the same addresses.
[Unit]
Description=Vaultyard cluster {cluster}
After=network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart={program} up --file {document} --state %S/vaultyard/{cluster}
ExecReload={program} restart --state %S/vaultyard/{cluster}
KillMode=mixed
KillSignal=SIGTERM
TimeoutStopSec=330
Restart=on-failure
RestartSec=5
RestartPreventExitStatus=2 5
LimitNOFILE=65536
LimitCORE=0
DynamicUser=yes
StateDirectory=vaultyard/{cluster}
StateDirectoryMode=0700
UMask=0077
CapabilityBoundingSet=
AmbientCapabilities=
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=read-only
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
RemoveIPC=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service

[Install]
WantedBy=multi-user.target
"
    )
}

/// Quotes one argument of `ExecStart=`, escaping specifiers and variables
/// (systemd.service(5), "Command lines").
fn argument(text: &str) -> String {
    let mut quoted = String::from("\"");
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            '%' | '$' => quoted.extend([character, character]),
            '\n' => quoted.push_str("\\n"),
            _ => quoted.push(character),
        }
    }
    quoted.push('"');
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn the_unit_runs_vaultyard_up() {
        let unit = Unit {
            cluster: ClusterName::new("vault").unwrap(),
            program: "/usr/local/bin/vaultyard".to_owned(),
            document: "/etc/vaultyard/my vault.yaml".to_owned(),
        };
        sample::golden("vault.service", &systemd_unit(&unit));
    }

    #[test]
    fn the_template_differs_in_the_name_alone() {
        let unit = Unit {
            cluster: ClusterName::new("vault").unwrap(),
            program: "/usr/bin/vaultyard".to_owned(),
            document: "/etc/vaultyard/vault.yaml".to_owned(),
        };
        let one = systemd_template(&unit.program).replace("%i", "vault");
        assert_eq!(one, systemd_unit(&unit));
    }

    #[test]
    fn a_path_is_taken_literally() {
        assert_eq!(argument(r#"/a "b"\c/%n/$HOME"#), r#""/a \"b\"\\c/%%n/$$HOME""#);
    }
}
