//! Prepares release builds and test dependencies, then runs the benchmarks in `e2e`.

use std::path::PathBuf;
use std::process::Command;

use crate::{builds, cluster, image, parts, shell};

/// The benchmark that needs HashiCorp Vault, which is built first.
const OF_VAULT: &str = "versions-of-vault";
const OF_VAULT_THERE: &str = "kubernetes-versions-of-vault";
/// The benchmark that compares against external-dns.
const OF_NAMES: &str = "kubernetes-names";
/// The benchmark that compares against grype.
const OF_SCANS: &str = "image-scan";
/// The prefix of the benchmarks that compare against OpenTofu.
const OF_SETTINGS: &str = "settings";

/// Runs the named benchmarks, or by default all that need no Kubernetes. `--quick` is passed through.
pub(crate) fn run(options: &[&str]) -> Result<(), String> {
    let (flags, names): (Vec<&str>, Vec<&str>) =
        options.iter().partition(|option| option.starts_with('-'));
    let (there, here): (Vec<&str>, Vec<&str>) =
        names.iter().partition(|name| name.starts_with("kubernetes"));
    if !here.is_empty() || there.is_empty() {
        on_this_machine(&[flags.clone(), here].concat())?;
    }
    if there.is_empty() { Ok(()) } else { on_kubernetes(&[flags, there].concat()) }
}

fn on_this_machine(options: &[&str]) -> Result<(), String> {
    parts::for_benchmarks()?;
    parts::acme::fetch()?;
    let syft = parts::syft()?;
    let is_all = options.iter().all(|option| option.starts_with('-'));
    if is_all || options.contains(&OF_SCANS) {
        parts::scanners::fetch()?;
    }
    if is_all || options.contains(&OF_VAULT) {
        parts::vault::build()?;
    }
    let needs_opentofu = is_all || options.iter().any(|name| name.starts_with(OF_SETTINGS));
    let opentofu = needs_opentofu.then(parts::opentofu::fetch).transpose()?;
    let vaultyard = built(&["--package", "vaultyard-cli", "--bin", "vaultyard"])?;
    let proxy = built(&["--package", "vaultyard-proxy", "--example", "standalone"])?;
    let acme = built(&["--package", "vaultyard-runtime", "--example", "acme"])?;
    let mut bench = Command::new(bench()?);
    bench.current_dir(shell::root()).env("VAULTYARD_BENCH_ACME", acme);
    bench.env("VAULTYARD_BIN", vaultyard).env("VAULTYARD_BENCH_PROXY", proxy);
    bench.env("VAULTYARD_BENCH_SYFT", syft);
    bench.envs(opentofu.map(|prefix| ("VAULTYARD_BENCH_OPENTOFU", prefix)));
    shell::run(bench.args(options))
}

/// Runs benchmarks on the test cluster with release images. A cluster started for this is stopped afterwards.
fn on_kubernetes(options: &[&str]) -> Result<(), String> {
    let was_up = cluster::is_up();
    if !was_up {
        cluster::run(&["up"])?;
    }
    let measured = within_cluster(options);
    if was_up { measured } else { measured.and(cluster::run(&["down"])) }
}

fn within_cluster(options: &[&str]) -> Result<(), String> {
    parts::for_benchmarks()?;
    if options.contains(&"kubernetes") || options.contains(&OF_VAULT_THERE) {
        parts::vault::build()?;
    }
    if options.contains(&"kubernetes") || options.contains(&OF_NAMES) {
        parts::external_dns::program()?;
    }
    let images = cluster::load_images(false)?;
    cluster::run(&["volumes"])?;
    let own = std::env::current_exe().map_err(|error| format!("cannot find xtask: {error}"))?;
    let mut within = Command::new(&own);
    within.current_dir(shell::root()).args(["cluster", "exec", "--"]).arg(bench()?).args(options);
    let certificates = built(&["--package", "vaultyard-controllers", "--example", "certificates"])?;
    within.env("VAULTYARD_BENCH_CERTIFICATES", certificates);
    // Images of other server versions are built on demand.
    within.env("VAULTYARD_CLUSTER_TOOL", own);
    within.env("VAULTYARD_BIN", image::program()?);
    within.env("VAULTYARD_IMAGE", images.vaultyard).env("VAULTYARD_SERVER_IMAGE", images.server);
    shell::run(&mut within)
}

fn bench() -> Result<PathBuf, String> {
    built(&["--package", "vaultyard-e2e", "--bin", "bench"])
}

/// Builds one release binary. Each is built separately, so that Cargo does not unify their features.
fn built(what: &[&str]) -> Result<PathBuf, String> {
    let mut build = shell::cargo();
    build.args(["build", "--release", "--message-format", "json-render-diagnostics"]).args(what);
    let said = shell::output(&mut build)?;
    builds::executable(&said).ok_or_else(|| format!("cargo reported no executable for {what:?}"))
}
