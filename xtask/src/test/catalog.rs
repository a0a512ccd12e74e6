//! Lists every test, with its suite and the time to allow for it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::{builds, shell};

/// The end-to-end tests and the Kubernetes contract tests of `make test`.
const CORE: [&str; 6] = [
    "e2e/local::lifecycle::",
    "e2e/local::settings::judged::",
    "e2e/local::released::",
    "e2e/local::sequences::",
    "e2e/kubernetes::lifecycle::",
    "target-kubernetes/real_cluster::",
];

/// The minutes to allow for tests that need more than the rest of their suite, with the builds of their parts.
const LONG: [(&str, u64); 17] = [
    ("::delivery::emergencies::", 8),
    ("_operations_lose_no_write", 10),
    ("::unsealers_die_at_each_of_their_steps", 30),
    ("::the_released_binary_is_upgraded", 15),
    ("::external_secrets_operator", 15),
    ("::a_delivery_that_dies_at_each_step", 15),
    ("::controllers_die_", 10),
    ("::the_gke_tutorial", 20),
    ("::soak::gitops::", 30),
    ("::soak::backups::", 8),
    ("::soak::spread::", 8),
    ("::vault_in_place_of_openbao", 15),
    ("::servers_of_vault_share_a_bucket", 15),
    ("::a_vault_patch_release", 12),
    ("::servers_that_share_a_bucket_change", 12),
    ("::soak::settings::", 12),
    ("xtask/soak::", 10),
];

/// The tests that are `xtask` commands.
const COMMANDS: [(&str, &[&str]); 4] = [
    ("xtask/soak::random_kills", &["soak"]),
    ("xtask/soak::planner_histories", &["soak", "--plans"]),
    ("xtask/soak::scanners", &["soak", "--images"]),
    ("xtask/doc::examples", &["test", "--doc"]),
];

/// Tests that run side by side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Suite {
    Crates,
    Local,
    Kubernetes,
    LocalSoak,
    KubernetesSoak,
}

impl Suite {
    pub(super) const ALL: [Self; 5] =
        [Self::Crates, Self::Local, Self::Kubernetes, Self::LocalSoak, Self::KubernetesSoak];

    fn for_test(name: &str) -> Self {
        let prefixes = [
            ("e2e/kubernetes::soak::", Self::KubernetesSoak),
            ("e2e/kubernetes::", Self::Kubernetes),
            ("target-kubernetes/real_cluster::", Self::Kubernetes),
            ("e2e/local::soak::", Self::LocalSoak),
            ("e2e/local::", Self::Local),
            ("xtask/", Self::LocalSoak),
        ];
        prefixes.iter().find(|(it, _)| name.starts_with(it)).map_or(Self::Crates, |it| it.1)
    }

    pub(super) fn heading(self) -> &'static str {
        match self {
            Self::Crates => "unit, property and contract tests",
            Self::Local => "end-to-end tests on one machine",
            Self::Kubernetes => "tests on Kubernetes",
            Self::LocalSoak => "soak tests on one machine",
            Self::KubernetesSoak => "soak tests on Kubernetes",
        }
    }

    pub(super) fn needs_kubernetes(self) -> bool {
        matches!(self, Self::Kubernetes | Self::KubernetesSoak)
    }

    /// Returns how many tests run at once. Local servers mostly wait, whereas overloaded pods fail their probes.
    pub(super) fn concurrency(self, cores: usize) -> usize {
        match self {
            Self::Crates | Self::Local => cores + 2,
            Self::Kubernetes | Self::LocalSoak => cores.min(8),
            Self::KubernetesSoak => 1,
        }
    }
}

/// One test, which runs in its own process.
#[derive(Debug, Clone)]
pub(super) struct Test {
    /// `CRATE::PATH` for a unit test, otherwise `CRATE/TARGET::PATH`.
    pub(super) name: String,
    pub(super) suite: Suite,
    pub(super) program: PathBuf,
    pub(super) arguments: Vec<String>,
    pub(super) directory: PathBuf,
}

impl Test {
    pub(super) fn new(name: &str, program: &Path, arguments: &[&str], directory: &Path) -> Self {
        Self {
            name: name.to_owned(),
            suite: Suite::for_test(name),
            program: program.to_owned(),
            arguments: arguments.iter().map(|it| (*it).to_owned()).collect(),
            directory: directory.to_owned(),
        }
    }

    pub(super) fn is_core(&self) -> bool {
        self.suite == Suite::Crates || CORE.iter().any(|it| self.name.starts_with(it))
    }

    /// Returns the time that must be left for a rotation to start this test.
    pub(super) fn allowance(&self) -> Duration {
        let usual = if matches!(self.suite, Suite::Crates | Suite::Local) { 2 } else { 4 };
        let long = LONG.iter().find(|(it, _)| self.name.contains(it));
        Duration::from_mins(long.map_or(usual, |(_, minutes)| *minutes))
    }

    /// Returns the time after which the test fails as hung.
    pub(super) fn timeout(&self) -> Duration {
        (2 * self.allowance()).max(Duration::from_mins(20))
    }
}

/// Lists the tests of the binaries in cargo's JSON messages, by name.
pub(super) fn list(messages: &[u8]) -> Result<Vec<Test>, String> {
    let xtask = shell::xtask()?;
    let mut tests =
        COMMANDS.map(|(name, words)| Test::new(name, &xtask, words, &shell::root())).to_vec();
    for (prefix, program, directory) in builds::parsed(messages).filter_map(|it| binary(&it)) {
        let listing = shell::output(Command::new(&program).args(["--list", "--format=terse"]))?;
        for path in
            String::from_utf8_lossy(&listing).lines().filter_map(|it| it.strip_suffix(": test"))
        {
            let arguments = ["--exact", path, "--nocapture", "--include-ignored"];
            tests.push(Test::new(&format!("{prefix}::{path}"), &program, &arguments, &directory));
        }
    }
    tests.sort_by(|a, b| a.name.cmp(&b.name));
    // A renamed test must not drop out of these tables unnoticed.
    named(tests.clone(), &[&CORE[..], &LONG.map(|it| it.0)].concat())
        .map_err(|reason| format!("{}: {reason}", file!()))?;
    Ok(tests)
}

/// Returns the name, the path and the package directory of a test binary.
fn binary(message: &Value) -> Option<(String, PathBuf, PathBuf)> {
    let program = message["executable"].as_str().filter(|_| message["profile"]["test"] == true)?;
    let directory = Path::new(message["manifest_path"].as_str()?).parent()?;
    let (package, target) = (directory.file_name()?.to_str()?, message["target"]["name"].as_str()?);
    let is_main = message["target"]["kind"][0] == "lib" || target == package;
    let name = if is_main { package.to_owned() } else { format!("{package}/{target}") };
    Some((name, program.into(), directory.to_owned()))
}

/// Returns the tests whose names contain one of `names`, or all tests if there are no names.
pub(super) fn named(mut tests: Vec<Test>, names: &[&str]) -> Result<Vec<Test>, String> {
    if let Some(name) = names.iter().find(|name| !tests.iter().any(|it| it.name.contains(*name))) {
        return Err(format!(
            "cannot select tests: no name contains {name:?}. Names look like e2e/local::kills::a_killed_leader"
        ));
    }
    tests.retain(|it| names.is_empty() || names.iter().any(|name| it.name.contains(name)));
    Ok(tests)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_test_binaries_are_taken_from_the_messages() {
        let messages = br#"{"manifest_path":"/c/keys/Cargo.toml","target":{"name":"real","kind":["test"]},"profile":{"test":true},"executable":"/t/real-1"}
{"manifest_path":"/c/cli/Cargo.toml","target":{"name":"vaultyard","kind":["bin"]},"profile":{"test":false},"executable":"/t/vaultyard"}
{"manifest_path":"/c/keys/Cargo.toml","target":{"name":"keys","kind":["lib"]},"profile":{"test":true},"executable":null}"#;
        let binaries: Vec<_> = builds::parsed(messages).filter_map(|it| binary(&it)).collect();
        assert_eq!(binaries, [("keys/real".to_owned(), "/t/real-1".into(), "/c/keys".into())]);
    }

    #[test]
    fn a_name_that_selects_nothing_is_an_error() {
        let tests = ["dns::a", "keys::b"].map(|it| Test::new(it, "x".as_ref(), &[], "/".as_ref()));
        assert_eq!(named(tests.to_vec(), &["keys"]).unwrap()[0].name, "keys::b");
        assert!(named(tests.to_vec(), &["keys", "dsn"]).unwrap_err().contains("\"dsn\""));
    }
}
