//! The cluster's binaries, from conda-forge or built from the Go module in `xtask/kubernetes`.

use std::path::PathBuf;

use crate::go_build::{self, Build, Built};
use crate::parts::conda::{self, Package};

/// Which binaries a new cluster runs.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Origin {
    /// The packages from conda-forge, if this machine can install them.
    Prebuilt,
    /// The newer version that the Go module requires.
    Source,
}

const SERVER: Package = Package {
    name: "kubernetes-server",
    version: "1.34.3",
    build: "h6950dcc_0",
    sha256: "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
};

const PREBUILT: [Package; 4] = [
    SERVER,
    Package {
        name: "kubernetes-node",
        sha256: "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
        ..SERVER
    },
    Package {
        name: "kubernetes-client",
        sha256: "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
        ..SERVER
    },
    Package {
        name: "coredns",
        version: "1.8.4",
        build: "ha8f183a_0",
        sha256: "c08a38880c25d4e5ac2be81f308530d3be55a25b7ee6cbeea67552a449273c7e",
    },
];

const PACKAGES: [&str; 8] = [
    "k8s.io/kubernetes/cmd/kube-apiserver",
    "k8s.io/kubernetes/cmd/kube-controller-manager",
    "k8s.io/kubernetes/cmd/kube-proxy",
    "k8s.io/kubernetes/cmd/kube-scheduler",
    "k8s.io/kubernetes/cmd/kubeadm",
    "k8s.io/kubernetes/cmd/kubectl",
    "k8s.io/kubernetes/cmd/kubelet",
    "./coredns",
];

/// The build inputs.
const SOURCES: [&str; 3] = ["go.mod", "go.sum", "coredns/main.go"];

/// A complete set of binaries.
#[derive(Debug, PartialEq)]
pub(super) struct Programs {
    pub folder: PathBuf,
    /// The checksum of the build inputs.
    pub checksum: String,
    /// The Kubernetes version, such as `v1.36.3`.
    pub version: String,
}

impl Programs {
    pub(super) fn path(&self, program: &str) -> String {
        self.folder.join(program).to_string_lossy().into_owned()
    }

    /// Serialises the identity of these binaries.
    pub(super) fn note(&self) -> String {
        format!("{}\n{}\n{}\n", self.checksum, self.version, self.folder.display())
    }

    /// Parses the output of `note`.
    pub(super) fn noted(note: &str) -> Option<Self> {
        let lines: Vec<_> = note.lines().collect();
        let [checksum, version, folder] = *lines.as_slice() else { return None };
        let (checksum, version) = (checksum.to_owned(), version.to_owned());
        Some(Self { folder: folder.into(), checksum, version })
    }
}

/// Returns the binaries, fetching or building them unless they are cached.
pub(super) fn ready(origin: Origin) -> Result<Programs, String> {
    if origin == Origin::Prebuilt
        && let Some(folder) = conda::install("kubernetes", &PREBUILT)?
    {
        let (checksum, version) = (SERVER.sha256.to_owned(), format!("v{}", SERVER.version));
        return Ok(Programs { folder, checksum, version });
    }
    let version = version(&go_build::read("kubernetes/go.mod")?)?;
    let build = Build {
        name: "kubernetes".to_owned(),
        what: format!("Kubernetes {version} (once; about ten minutes on two cores)"),
        sources: "kubernetes",
        files: SOURCES.map(str::to_owned).to_vec(),
        packages: &PACKAGES,
        flags: Vec::new(),
        linked_with: linked_with(&version),
    };
    let Built { folder, checksum } = build.ready()?;
    Ok(Programs { folder, checksum, version })
}

/// Returns the Kubernetes version that the module requires.
fn version(module: &str) -> Result<String, String> {
    let words = module.lines().map(|line| line.trim().trim_start_matches("require "));
    let found = words.filter_map(|line| line.strip_prefix("k8s.io/kubernetes ")).next();
    let version = found.and_then(|rest| rest.split_whitespace().next());
    version.map(str::to_owned).ok_or_else(|| "go.mod requires no k8s.io/kubernetes".to_owned())
}

/// Returns the linker flags that set the version. Without them the API server reports v0.0.0 and rejects kubelets.
fn linked_with(version: &str) -> String {
    format!("-s -w -X k8s.io/component-base/version.gitVersion={version}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_is_the_one_that_the_module_requires() {
        let module = "require (\n\tk8s.io/kubernetes v1.2.3 // indirect\n)\n";
        assert_eq!(version(module).unwrap(), "v1.2.3");
        assert_eq!(version("require k8s.io/kubernetes v1.2.4\n").unwrap(), "v1.2.4");
        assert!(version("require k8s.io/kubernetesque v1\n").is_err());
    }

    #[test]
    fn what_is_noted_of_programs_is_read_again() {
        let (folder, checksum, version) = ("/f".into(), "c0ffee".to_owned(), "v1.2.3".to_owned());
        let programs = Programs { folder, checksum, version };
        assert_eq!(Programs::noted(&programs.note()), Some(programs));
        assert_eq!(Programs::noted("c0ffee"), None);
    }
}
