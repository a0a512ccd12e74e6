//! The test plugins (xtask/plugins), a registry that serves them, and a client that logs in.

use std::io::{BufRead, BufReader};
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use http::Method;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use vaultyard_emulators::registry::{PASSWORD, Registry, USER};
use vaultyard_testkit::parts;

use crate::{Access, Client, Said, wait};

/// The mount path of the auth method, outside the root namespace.
pub const MOUNT: &str = "team/auth/corp";
/// The name reported for logins that the built-in auth method handles.
pub const BUILT_IN: &str = "built in";

/// Successive rollouts after v1.0.0: the fault point, the version, how that version fails, and the version that serves
/// logins afterwards.
pub const KILLED: [[&str; 4]; 5] = [
    ["plugins/trial/after", "v1.1.0", "", "v1.1.0"],
    ["plugins/register/after", "v1.2.0", "", "v1.2.0"],
    ["plugins/tune/after", "v1.3.0", "", "v1.3.0"],
    ["plugins/reload/after", "v1.4.0", "", "v1.4.0"],
    ["plugins/reload/after", "v1.5.0", "with-data", "v1.4.0"],
];

/// Answers each Access-Request with an Access-Accept (RFC 2865, section 3), and prints its port.
const RADIUS: &str = r"
import hashlib, socket, sys
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind((sys.argv[1], 0))
print(server.getsockname()[1], flush=True)
while True:
    request, client = server.recvfrom(4096)
    head = bytes([2, request[1], 0, 20])
    server.sendto(head + hashlib.md5(head + request[4:20] + b'shared').digest(), client)
";

/// Returns the path of the plugin binary `backend` or `seal`.
#[must_use]
pub fn program(name: &str) -> PathBuf {
    parts::path("plugins", "plugins").join(name)
}

/// Returns the checksum of a plugin binary.
#[must_use]
pub fn checksum(name: &str) -> String {
    Said::from_command(Command::new("sha256sum").arg(program(name))).done()[..64].to_owned()
}

/// Starts a password-protected registry with an image of each plugin, tagged `v1.0.0`.
///
/// # Panics
/// Without docker-registry or skopeo.
#[must_use]
pub fn registry(ip: IpAddr) -> Registry {
    let registry = runtime().block_on(Registry::with_password(ip));
    let folder = tempfile::tempdir().unwrap();
    for name in ["backend", "seal"] {
        let line = format!(
            "tar -c -C \"$0\" finished {name} | gzip -1 > layer && skopeo copy --insecure-policy --dest-tls-verify=false \
             --dest-creds {USER}:{PASSWORD} tarball:layer docker://{}/{name}:v1.0.0",
            registry.address
        );
        let _ = Said::from_command(
            Command::new("sh").args(["-c", &line]).arg(program("")).current_dir(&folder),
        )
        .done();
    }
    registry
}

/// Returns the registry's credentials in Docker's configuration format.
#[must_use]
pub fn login_at(registry: &Registry) -> String {
    json!({"auths": {registry.address.to_string(): {"username": USER, "password": PASSWORD}}})
        .to_string()
}

/// Returns the plugin entry that an error suggests, filled in for this plugin and extended by the fields in `more`.
///
/// # Panics
/// If the error suggests none.
#[must_use]
#[track_caller]
pub fn asked_for(refusal: &Said, registry: &Registry, program: &str, more: &str) -> String {
    let entry = refusal.stderr.split_once("- {").and_then(|(_, rest)| rest.split_once('}'));
    let (entry, _) = entry.unwrap_or_else(|| panic!("{refusal:#?}"));
    let image = entry.split([' ', ',']).find(|word| word.starts_with("REGISTRY/")).unwrap();
    let entry = entry.replace(image, &format!("'{}/{program}'", registry.address));
    let entry = entry.replace("VERSION", "v1.0.0").replace("CHECKSUM", &checksum(program));
    format!("{{{entry}, plainHttp: true, {more}}}")
}

/// Replaces the checksum in an entry from [`asked_for`] with the digest of its image.
///
/// # Panics
/// If skopeo cannot read the image.
#[must_use]
pub fn pinned_by_digest(entry: &str, registry: &Registry, program: &str) -> String {
    let image = format!("{}/{program}", registry.address);
    let mut inspect = Command::new("skopeo");
    inspect.args(["inspect", "--tls-verify=false", "--format", "{{.Digest}}", "--creds"]);
    inspect.args([format!("{USER}:{PASSWORD}"), format!("docker://{image}:v1.0.0")]);
    let digest = Said::from_command(&mut inspect).done();
    let entry = entry.replace(&image, &format!("{image}@{}", digest.trim()));
    entry.replace(&format!("sha256sum: {}", checksum(program)), &format!("binaryName: {program}"))
}

/// A RADIUS server for the built-in auth method, killed on drop.
#[derive(Debug)]
pub struct Radius {
    /// The UDP port.
    pub port: u16,
    ip: IpAddr,
    server: Child,
}

impl Radius {
    /// Starts the server.
    ///
    /// # Panics
    /// Without Python.
    #[must_use]
    pub fn start(ip: IpAddr) -> Self {
        let mut python = Command::new("python3");
        python.args(["-c", RADIUS, &ip.to_string()]).stdout(Stdio::piped());
        let mut server = python.spawn().unwrap();
        let port = BufReader::new(server.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Self { port: port.parse().unwrap(), ip, server }
    }

    /// Mounts the auth method at [`MOUNT`].
    pub fn mount(&self, access: &Access) {
        let _ = ask(access, Method::POST, "sys/namespaces/team", &json!({}));
        let _ = ask(access, Method::POST, "team/sys/auth/corp", &json!({"type": "radius"}));
        let settings = json!({"host": self.ip, "port": self.port, "secret": "shared"});
        let _ = ask(access, Method::POST, &format!("{MOUNT}/config"), &settings);
    }
}

impl Drop for Radius {
    fn drop(&mut self) {
        drop(self.server.kill());
        drop(self.server.wait());
    }
}

/// Sends one request and returns the response body.
///
/// # Panics
/// When it fails.
#[must_use]
#[track_caller]
pub fn ask(access: &Access, method: Method, path: &str, body: &Value) -> Value {
    let answer = runtime().block_on(Client::new(access).send(method, path, body)).unwrap();
    assert!(answer.status < 300, "{path}: {answer:#?}");
    answer.body
}

/// Waits until this version serves logins and no other version or trial mount is left.
///
/// # Panics
/// On timeout, or if the final state differs.
#[track_caller]
pub fn settles_at(access: &Access, version: &str) {
    wait(&format!("{version} alone is in the catalog"), Duration::from_secs(120), || {
        let catalog = runtime()
            .block_on(Client::new(access).send(Method::GET, "sys/plugins/catalog", &Value::Null))
            .ok()?;
        let added =
            catalog.body["data"]["detailed"].as_array()?.iter().filter(|it| it["builtin"] == false);
        added.map(|it| &it["version"]).eq([version]).then_some(())
    });
    assert_eq!(logging_in(access, || ()).1, [version]);
    assert!(!ask(access, Method::GET, "sys/auth", &Value::Null).to_string().contains("trial"));
}

/// Logs in at [`MOUNT`] before, during (up to 50 times a second) and after `work`. Returns the results in order, with
/// consecutive duplicates removed: [`BUILT_IN`], a plugin version, or a login error.
///
/// # Panics
/// If `work` panics.
pub fn logging_in<T>(access: &Access, work: impl FnOnce() -> T) -> (T, Vec<String>) {
    let (runtime, mut client) = (runtime(), Client::new(&access.with_token("")));
    let (path, user) = (format!("{MOUNT}/login"), json!({"username": "a", "password": "b"}));
    let mut log_in = || match runtime.block_on(client.send(Method::POST, &path, &user)) {
        Ok(answer) if answer.body["auth"]["client_token"].is_string() => {
            answer.body["auth"]["metadata"]["plugin"].as_str().unwrap_or(BUILT_IN).to_owned()
        }
        failed => format!("{failed:?}"),
    };
    let mut answers = vec![log_in()];
    let done = std::thread::scope(|scope| {
        let (_working, ended) = mpsc::channel::<()>();
        let (answers, log_in) = (&mut answers, &mut log_in);
        scope.spawn(move || {
            while ended.recv_timeout(Duration::from_millis(20)) == Err(RecvTimeoutError::Timeout) {
                answers.push(log_in());
            }
        });
        work()
    });
    answers.push(log_in());
    println!("{} logins", answers.len());
    answers.dedup();
    (done, answers)
}

fn runtime() -> Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}
