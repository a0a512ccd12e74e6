//! BIND, with a zone that accepts dynamic updates.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// An authoritative server. It stops when dropped.
#[derive(Debug)]
pub struct Bind {
    /// The listening address.
    pub address: SocketAddr,
    folder: TempDir,
    _process: Process,
}

impl Bind {
    /// Starts the primary server of `zone`.
    ///
    /// # Panics
    /// If BIND is missing or does not respond.
    pub async fn start(ip: IpAddr, zone: &str) -> Self {
        Self::start_at(reserve(ip), zone).await
    }

    /// Like [`start`](Self::start), on this port.
    ///
    /// # Panics
    /// If BIND is missing or does not respond.
    pub async fn start_at(address: SocketAddr, zone: &str) -> Self {
        Self::start_with(address, "hmac-sha256", &[(zone, "")], "{zones}").await
    }

    /// Starts the primary server of several zones, each given as its name and its further records. The key has this
    /// `algorithm`. In `configuration`, `{zones}` stands for the zones' statements.
    ///
    /// # Panics
    /// If BIND is missing or does not respond.
    pub async fn start_with(
        address: SocketAddr,
        algorithm: &str,
        zones: &[(&str, &str)],
        configuration: &str,
    ) -> Self {
        parts::require("bind");
        let ip = address.ip();
        let folder = tempfile::Builder::new().prefix("vaultyard-bind-").tempdir().unwrap();
        let key = Command::new("tsig-keygen").args(["-a", algorithm, "vaultyard"]).output();
        let key = key.expect("bind9 is missing: run `cargo xtask parts bind`").stdout;
        let write =
            |name: &str, text: &[u8]| std::fs::write(folder.path().join(name), text).unwrap();
        write("update.key", &key);
        let mut declared = String::new();
        for (zone, records) in zones {
            let text = format!(
                "$TTL 60\n@ IN SOA ns.{zone}. hostmaster.{zone}. 1 60 60 3600 1\n@ IN NS ns.{zone}.\n\
                 ns IN A {ip}\n{records}\n"
            );
            write(zone, text.as_bytes());
            declared += &format!(
                "zone \"{zone}\" {{ type primary; file \"{zone}\"; notify no; check-names ignore;\n\
                 update-policy {{ grant vaultyard zonesub ANY; }}; }};\n"
            );
        }
        Self::run(address, folder, &configuration.replace("{zones}", &declared)).await
    }

    async fn run(address: SocketAddr, folder: TempDir, zones: &str) -> Self {
        let (ip, place) = (address.ip(), folder.path().display().to_string());
        let configuration = format!(
            "include \"{place}/update.key\";\ncontrols {{ }};\n\
             options {{ directory \"{place}\"; pid-file none; session-keyfile none;\n\
             listen-on port {} {{ {ip}; }}; listen-on-v6 {{ none; }};\n\
             recursion no; dnssec-validation no; allow-transfer {{ key vaultyard; }}; }};\n{zones}\n",
            address.port()
        );
        let file = folder.path().join("named.conf");
        std::fs::write(&file, configuration).unwrap();
        let mut command = Command::new("named");
        command.arg("-f").arg("-c").arg(&file).args(["-n", "1"]);
        Self { address, folder, _process: Process::start(command, address).await }
    }

    /// Returns the file of the TSIG key for updates and transfers.
    pub fn key_file(&self) -> PathBuf {
        let path = self.folder.path().join("update.key");
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o600);
        std::fs::set_permissions(&path, private).unwrap();
        path
    }

    /// Adds a TXT record to the zone, as an operator would.
    ///
    /// # Panics
    /// If the update is rejected.
    pub fn write(&self, name: &str, text: &str) {
        self.update(&format!("update add {name}. 60 TXT \"{text}\"\n"));
    }

    /// Sends these `nsupdate` commands as one update.
    pub(crate) fn update(&self, commands: &str) {
        let (ip, port) = (self.address.ip(), self.address.port());
        let update = self.folder.path().join("update");
        let lines = format!("server {ip} {port}\n{commands}send\n");
        std::fs::write(&update, lines).unwrap();
        let said = Command::new("nsupdate").arg("-k").arg(self.key_file()).arg(update).output();
        let said = said.expect("bind9-dnsutils is missing: run `cargo xtask parts bind`");
        assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stderr));
    }

    /// Returns the `spec.dns` provider for this server.
    pub fn provider(&self) -> String {
        let (address, key) = (self.address, self.key_file());
        let key = key.display();
        format!(
            "{{rfc2136: {{server: \"{address}\", nameServers: [\"{address}\"], keyFile: {key}}}}}"
        )
    }
}
