//! State directories created by released versions of Vaultyard.

use std::process::Command;

use serde_json::Value;

use crate::{Home, Said};

/// Unpacks the first argument into the second. Fetching OpenBao already requires Python, which reads xz natively.
const UNPACK: &str =
    "import sys, tarfile; tarfile.open(sys.argv[1], 'r:xz').extractall(sys.argv[2], filter='data')";

impl Home {
    /// Creates a home with the state directory and addresses left by this commit's binary.
    ///
    /// # Panics
    /// When it cannot be unpacked.
    #[must_use]
    #[track_caller]
    pub fn from_release(commit: &str) -> Self {
        let home = Self::unpacked(commit);
        std::fs::rename(home.folder().join("state-a"), home.state()).unwrap();
        let network = std::fs::read(home.state().join("network.json")).unwrap();
        let network: Value = serde_json::from_slice(&network).unwrap();
        home.at(network["first"].as_str().unwrap().parse().unwrap())
    }

    /// Creates a home with the documents, SSH keys and state of a pipeline that this commit's binary delivered.
    ///
    /// # Panics
    /// When it cannot be unpacked.
    #[must_use]
    #[track_caller]
    pub fn from_released_pipeline(commit: &str) -> Self {
        let home = Self::unpacked(commit);
        let _ = home.shell("mv pipeline-a/state pipeline-a/repository/* .").done();
        home
    }

    #[track_caller]
    fn unpacked(commit: &str) -> Self {
        let home = Self::new();
        let archive = format!("{}/tests/released/{commit}.tar.xz", env!("CARGO_MANIFEST_DIR"));
        let mut python = Command::new("python3");
        let _ = Said::from_command(python.args(["-c", UNPACK, &archive]).arg(home.folder())).done();
        home
    }
}
