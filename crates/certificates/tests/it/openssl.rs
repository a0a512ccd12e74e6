//! Creates certificates with OpenSSL, so that they are independent of the library that Vaultyard signs with.

use std::process::Command;

use vaultyard_certificates::supplied::SuppliedFile;

use crate::scene::Scene;

/// Shell functions that write `NAME.crt` and `NAME.key`. Both take NAME, ISSUER (empty for self-signed) and options.
const FUNCTIONS: &str = r#"set -e
ca() { n=$1 i=$2; shift 2; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \
  -keyout $n.key -out $n.crt -subj /CN=$n ${i:+-CA $i.crt -CAkey $i.key} "$@"; }
leaf() { ca "$@" -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:Vault.example.test; }
"#;

impl Scene {
    /// Runs a script in the scene's directory and returns its output. New certificates are valid at `self.now`.
    pub(crate) fn shell(&mut self, script: &str) -> String {
        let mut command = Command::new("sh");
        command.arg("-c").arg(format!("{FUNCTIONS}{script}")).current_dir(self.path(""));
        let output = command.output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
        self.now = jiff::Timestamp::now();
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub(crate) fn file(&self, name: &str) -> SuppliedFile {
        SuppliedFile {
            name: name.to_owned(),
            content: std::fs::read(self.path(name)).unwrap().into(),
        }
    }
}
