//! Each package is installed on a clean Debian, where a non-root user runs the commands from the README.

use std::process::Command;

use vaultyard_e2e::{Said, package};
use vaultyard_testkit::parts;

const README: &str = include_str!("../../../../README.md");

/// Returns the README's commands from `vaultyard up` to reading the secret.
fn lines_of_the_readme() -> String {
    let commands = README.lines().skip_while(|line| !line.starts_with("vaultyard up"));
    let commands: Vec<_> = commands.take_while(|line| !line.contains("--watch")).collect();
    commands.join("\n")
}

/// Copies the package with this suffix to `/tmp` in the clean system, then installs, tests and removes it.
#[track_caller]
fn try_out(ending: &str, install: &str, remove: &str) {
    let debian = parts::path("debian", "debian");
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("debian");
    let _ = Said::from_command(Command::new("cp").arg("-a").arg(debian).arg(&root)).done();
    let package = package(ending);
    std::fs::copy(&package, root.join("tmp").join(package.file_name().unwrap())).unwrap();
    let tried = format!("{}\nvaultyard destroy --yes vault\n", lines_of_the_readme());
    std::fs::write(root.join("tmp/readme"), tried).unwrap();
    let script = format!(
        "cd /tmp; python3 -m venv /opt/python; install -d -o 1000 /home/user
         files() {{ find /etc /opt /usr -not -type d -not -path '*/__pycache__/*' | sort; }}
         files > before; {install}
         setpriv --reuid 1000 --regid 1000 --clear-groups env HOME=/home/user sh -e readme
         {remove}; files | diff before -"
    );
    // Every process started there is killed with the PID namespace.
    let mut apart = Command::new("unshare");
    apart.args(["--net", "--pid", "--fork"]).arg(format!("--mount-proc={}/proc", root.display()));
    apart.args(["sh", "-e", "-c", r#"ip link set lo up; exec chroot "$0" sh -e -c "$1""#]);
    apart.arg(&root).arg(script).env_clear().env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
    let said =
        Said::from_command(apart.env("PIP_NO_INDEX", "1").env("PIP_FIND_LINKS", "/wheels")).done();
    assert!(said.lines().any(|line| line.split_whitespace().eq(["name", "world"])), "{said}");
}

#[test]
fn the_package_for_debian() {
    let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    try_out(
        &format!("{architecture}.deb"),
        "apt-get install --yes ./vaultyard_*.deb",
        "apt-get purge --yes vaultyard",
    );
}

#[test]
fn the_wheel() {
    try_out(
        &format!("{}.whl", std::env::consts::ARCH),
        ". /opt/python/bin/activate; pip install ./vaultyard-*.whl",
        "pip uninstall --yes vaultyard",
    );
}

#[test]
fn the_archive() {
    try_out(
        &format!("{}.tar.gz", std::env::consts::ARCH),
        "tar -C /opt -xzf vaultyard-*.tar.gz; PATH=$(echo /opt/vaultyard-*):$PATH",
        "rm -r /opt/vaultyard-*",
    );
}
