//! Keeps operations in `admin`, where their preconditions are enforced.

use super::{Fault, File};

/// The files of `cli` that start Vaultyard's own processes, or only read or render. The list must only shrink.
const BELOW_ADMIN: [&str; 18] = [
    "arguments.rs",
    "command/binaries.rs",
    "command/check/production.rs",
    "command/controller.rs",
    "command/env/kubernetes.rs",
    "command/env/local.rs",
    "command/fault_points.rs",
    "command/images/findings.rs",
    "command/login.rs",
    "command/plugins.rs",
    "command/render.rs",
    "command/render/kubernetes.rs",
    "command/render/monitoring.rs",
    "command/run.rs",
    "command/ui.rs",
    "command/up/local.rs",
    "command/up/summary.rs",
    "environment.rs",
];

pub(super) fn faults(file: &File) -> Option<Fault> {
    let path = file.path.strip_prefix("crates/cli/src").ok()?.to_str()?;
    let crates = ["vaultyard_daemon", "vaultyard_controllers", "vaultyard_target_"];
    let line = file.content.lines().position(|line| crates.iter().any(|it| line.contains(it)))?;
    (!BELOW_ADMIN.contains(&path))
        .then(|| Fault::new(line + 1, "use the cluster through vaultyard_admin"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_files_reach_below_admin() {
        let check = |path: &str| {
            faults(&File { path: path.into(), content: "use vaultyard_daemon;".into() })
        };
        assert!(check("crates/cli/src/command/keys.rs").is_some());
        assert!(check("crates/cli/src/command/up/local.rs").is_none());
    }
}
