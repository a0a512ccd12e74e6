//! Sample images in the OCI layout, and fictitious advisories for them.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::succeed;
use crate::home::openbao;

/// The package metadata of a Debian image, plus enough files to match the size of its layer.
const OF_DEBIAN: [&str; 5] = [
    "etc/debian_version",
    "etc/os-release",
    "usr/lib/os-release",
    "var/lib/dpkg",
    "usr/share/locale",
];

/// Builds an image with this machine's package list and OpenBao. Returns the size of its layers in bytes.
pub fn debian_with_openbao(image: &Path) -> u64 {
    let mut debian = Command::new("tar");
    debian.args(["--directory", "/", "--create", "--file"]).arg(image.with_extension("1"));
    succeed(debian.args(OF_DEBIAN));
    let mut server = Command::new("tar");
    server.arg("--directory").arg(openbao()).args(["--transform", "s,^,usr/bin/,", "--create"]);
    succeed(server.arg("--file").arg(image.with_extension("2")).arg("bao"));
    write(image, &["1", "2"])
}

/// Builds a single-layer image with these files.
pub fn write_with_files(image: &Path, files: &[(&str, &[u8])]) {
    let mut layer = tar::Builder::new(File::create(image.with_extension("1")).unwrap());
    for (path, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(if path.contains("bin/") { 0o755 } else { 0o644 });
        layer.append_data(&mut header, path, *content).unwrap();
    }
    layer.finish().unwrap();
    write(image, &["1"]);
}

/// A directory of OSV advisories.
#[derive(Debug)]
pub struct Advisories {
    folder: PathBuf,
    count: usize,
}

impl Advisories {
    /// Creates the directory.
    pub fn new(folder: PathBuf) -> Self {
        fs::create_dir(&folder).unwrap();
        Self { folder, count: 0 }
    }

    /// Adds a vulnerability that affects all versions before `fixed`, in a release such as `Debian:12`.
    pub fn add(&mut self, release: &str, package: &str, fixed: Option<&str>) {
        self.count += 1;
        // No real CVE has this year, so it cannot collide with a Go advisory.
        let cve = format!("CVE-2099-{}", 10_000 + self.count);
        let id = format!("{}-{cve}", release.split_once(':').unwrap().0.to_uppercase());
        let mut events = vec![json!({"introduced": "0"})];
        events.extend(fixed.map(|fixed| json!({"fixed": fixed})));
        let advisory = json!({
            "id": id,
            "upstream": [cve],
            "modified": "2026-12-01T00:00:00Z",
            "published": "2026-11-01T00:00:00Z",
            "details": "Made up for a test.",
            "affected": [{
                "package": {"ecosystem": release, "name": package},
                "ranges": [{"type": "ECOSYSTEM", "events": events}],
            }],
        });
        fs::write(self.folder.join(format!("{id}.json")), advisory.to_string()).unwrap();
    }
}

/// Builds the image from the adjacent archives with these extensions. Returns the size of its layers in bytes.
fn write(image: &Path, layers: &[&str]) -> u64 {
    fs::create_dir_all(image.join("blobs/sha256")).unwrap();
    let (mut named, mut plain, mut size) = (Vec::new(), Vec::new(), 0);
    for ending in layers {
        let archive = image.with_extension(ending);
        plain.push(digest(&fs::read(&archive).unwrap()));
        succeed(Command::new("gzip").args(["--force", "--no-name"]).arg(&archive));
        let packed = fs::read(image.with_extension(format!("{ending}.gz"))).unwrap();
        size += packed.len() as u64;
        named.push(put(image, "application/vnd.oci.image.layer.v1.tar+gzip", &packed));
    }
    let configuration = json!({
        "created": "2026-12-01T00:00:00Z", "os": "linux", "architecture": "amd64",
        "rootfs": {"type": "layers", "diff_ids": plain},
    });
    let configuration = configuration.to_string();
    let kind = "application/vnd.oci.image.config.v1+json";
    let configuration = put(image, kind, configuration.as_bytes());
    let kind = "application/vnd.oci.image.manifest.v1+json";
    let manifest =
        json!({"schemaVersion": 2, "mediaType": kind, "config": configuration, "layers": named});
    let manifest = put(image, kind, manifest.to_string().as_bytes());
    let index = json!({"schemaVersion": 2, "manifests": [manifest]}).to_string();
    fs::write(image.join("index.json"), index).unwrap();
    fs::write(image.join("oci-layout"), r#"{"imageLayoutVersion": "1.0.0"}"#).unwrap();
    size
}

fn put(image: &Path, kind: &str, bytes: &[u8]) -> Value {
    let digest = digest(bytes);
    fs::write(image.join("blobs").join(digest.replace(':', "/")), bytes).unwrap();
    json!({"mediaType": kind, "digest": digest, "size": bytes.len()})
}

fn digest(bytes: &[u8]) -> String {
    let sum = Sha256::digest(bytes);
    sum.iter().fold("sha256:".to_owned(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}
