//! A directory that pods can read over HTTPS.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::BRIDGE;
use crate::Said;

/// Python's built-in HTTP server, which prints its port.
const SERVER: &str = "
import http.server, ssl, sys
server = http.server.HTTPServer((sys.argv[1], 0), http.server.SimpleHTTPRequestHandler, False)
server.socket.bind(server.server_address)
server.server_activate()
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain('ca.crt', 'key')
server.socket = tls.wrap_socket(server.socket, server_side=True)
print(server.socket.getsockname()[1], flush=True)
server.serve_forever()
";

/// A directory that is served until dropped. Clients must trust its `ca.crt`.
#[derive(Debug)]
pub struct Files {
    /// The base URL, without a trailing slash.
    pub url: String,
    folder: TempDir,
    server: Child,
}

impl Files {
    /// Serves a new directory.
    ///
    /// # Panics
    /// Without openssl or Python.
    #[must_use]
    pub fn serve() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let words = format!(
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out ca.crt -subj /CN=files \
             -addext subjectAltName=IP:{BRIDGE} -addext basicConstraints=CA:FALSE"
        );
        let _ =
            Said::from_command(Command::new("openssl").args(words.split(' ')).current_dir(&folder))
                .done();
        let mut python = Command::new("python3");
        python.args(["-c", SERVER, &BRIDGE.to_string()]).current_dir(&folder);
        let mut server = python.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let port = BufReader::new(server.stdout.take().unwrap()).lines().next();
        Self { url: format!("https://{BRIDGE}:{}", port.unwrap().unwrap()), folder, server }
    }

    /// Returns the local path of a file.
    #[must_use]
    pub fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
