//! SeaweedFS, a real S3-compatible store, with TLS from a private CA and one access key.

use std::net::{IpAddr, Ipv4Addr};
use std::process::Command;

use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::certificate;
use crate::port::reserve;
use crate::process::Process;

/// The access key, as a credentials file.
pub const CREDENTIALS: &str =
    "[default]\naws_access_key_id = vault\naws_secret_access_key = secret-of-the-test\n";

/// The store. It stops when dropped.
pub struct SeaweedFs {
    /// The URL of its bucket.
    pub bucket: String,
    /// The path of its CA certificate.
    pub ca: String,
    _process: Process,
    _directory: TempDir,
}

impl SeaweedFs {
    /// Starts the store at this address.
    ///
    /// # Panics
    /// If it cannot be started.
    pub async fn start(ip: IpAddr) -> Self {
        let mut weed = Command::new(parts::path("seaweedfs", "conda-seaweedfs/bin/weed"));
        let (directory, address) = (tempfile::tempdir().unwrap(), reserve(ip));
        certificate::write(directory.path(), ip);
        weed.current_dir(&directory).envs([
            ("AWS_ACCESS_KEY_ID", "vault"),
            ("AWS_SECRET_ACCESS_KEY", "secret-of-the-test"),
        ]);
        weed.args("server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32".split(' '));
        weed.args("-s3 -s3.cert.file=tls.pem -s3.key.file=tls.key -s3.port.iceberg=0".split(' '));
        weed.args([format!("-s3.ip.bind={ip}"), format!("-s3.port={}", address.port())]);
        let ports = "master.port master.port.grpc volume.port volume.port.grpc filer.port filer.port.grpc s3.port.grpc".split(' ');
        weed.args(ports.map(|it| format!("-{it}={}", reserve(Ipv4Addr::LOCALHOST).port())));
        let process = Process::start(weed, address).await;
        let (bucket, ca) = (
            format!("https://{address}/vault"),
            directory.path().join("ca.pem").display().to_string(),
        );
        let mut curl = Command::new("curl");
        curl.args([
            "-sSf",
            "-X",
            "PUT",
            "--cacert",
            &ca,
            "--aws-sigv4",
            "aws:amz:us-east-1:s3",
            "--user",
            "vault:secret-of-the-test",
            &bucket,
        ]);
        assert!(curl.status().unwrap().success(), "cannot create the bucket");
        Self { bucket, ca, _process: process, _directory: directory }
    }
}
