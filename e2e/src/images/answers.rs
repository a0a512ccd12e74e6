//! Normalises the output of the scanners.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use serde_json::{Deserializer, Value};

use super::succeed;

/// A package and the file it was found in.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Package {
    /// The binary that contains the module, or empty for a distribution package.
    pub program: String,
    /// The name in its ecosystem.
    pub name: String,
    /// The version, without a `v` or `go` prefix.
    pub version: String,
}

/// The reported fixed versions for each package and advisory.
pub type Findings = BTreeMap<(Package, String), Vec<String>>;

/// Runs the command and parses its output as JSON.
pub fn json_output(mut command: Command) -> Value {
    serde_json::from_slice(&succeed(&mut command)).unwrap()
}

/// Parses the output of `vaultyard images list`.
pub fn our_packages(said: &Value) -> BTreeSet<Package> {
    let libraries = each(&said["components"]).filter(|it| it["type"] == "library");
    libraries
        .map(|it| package(&it["properties"][0]["value"], &it["name"], text(&it["version"])))
        .collect()
}

/// Parses syft's packages.
pub fn packages_of_syft(said: &Value) -> BTreeSet<Package> {
    each(&said["artifacts"]).map(artifact).collect()
}

/// Parses Trivy's packages, whose distribution versions are split into parts.
pub fn packages_of_trivy(said: &Value) -> BTreeSet<Package> {
    let mut packages = BTreeSet::new();
    for result in each(&said["Results"]) {
        for it in each(&result["Packages"]) {
            let epoch = it["Epoch"].as_u64().map(|it| format!("{it}:")).unwrap_or_default();
            let release = it["Release"].as_str().map(|it| format!("-{it}")).unwrap_or_default();
            let version = format!("{epoch}{}{release}", text(&it["Version"]));
            packages.insert(package(&result["Target"], &it["Name"], &version));
        }
    }
    packages
}

/// Returns the names of the packages that Trivy classifies as third-party.
pub fn third_parties_of_trivy(said: &Value) -> BTreeSet<&str> {
    let packages = each(&said["Results"]).flat_map(|result| each(&result["Packages"]));
    packages
        .filter(|it| it["Repository"]["Class"] == "third-party")
        .map(|it| text(&it["Name"]))
        .collect()
}

/// How precisely a Go binary is analysed.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Depth {
    /// The binary contains a vulnerable module. grype and Trivy check only this.
    Module,
    /// The binary may contain a vulnerable function of that module.
    Function,
}

/// Parses govulncheck's findings: one for the module and one for each function (its `internal/govulncheck`, `Finding`).
pub fn findings_of_govulncheck(said: &[u8], path: &str, depth: Depth) -> Findings {
    let messages = Deserializer::from_slice(said).into_iter::<Value>();
    let all: Vec<_> =
        messages.map(|it| it.unwrap()["finding"].take()).filter(Value::is_object).collect();
    let place = |it: &Value, field: &str| text(&it["trace"][0][field]).to_owned();
    // For a function, it names an arbitrary module whose path is a prefix of the package (`PackageGraph.findModule`).
    let has_function = |entry: &Value| {
        let mut functions =
            all.iter().filter(|it| it["osv"] == entry["osv"] && !place(it, "function").is_empty());
        let module = place(entry, "module");
        functions
            .any(|it| place(it, "module") == module || place(it, "package").starts_with(&module))
    };
    let finding = |it: &Value| {
        let package = package(&path.into(), &it["trace"][0]["module"], &place(it, "version"));
        let fix = it["fixed_version"].as_str().map(bare);
        ((package, text(&it["osv"]).to_owned()), fix.into_iter().collect())
    };
    let modules = all.iter().filter(|it| place(it, "package").is_empty());
    modules.filter(|it| depth == Depth::Module || has_function(it)).map(finding).collect()
}

/// Parses the findings of `vaultyard images scan`, including those that the policy allows.
pub fn our_findings(said: &Value, depth: Depth) -> Findings {
    let mut findings = Findings::new();
    let reasons = each(&said["refusals"]).chain(each(&said["passed"]));
    let reasons = reasons.filter(|it| depth == Depth::Module || it["kind"] != "notInProgram");
    for it in reasons.filter_map(|reason| reason.get("vulnerability")) {
        let package = package(&it["path"], &it["package"], text(&it["installed"]));
        for id in advisories(&it["id"], &it["aliases"]) {
            findings.insert(
                (package.clone(), id),
                it["fixed"].as_str().map(bare).into_iter().collect(),
            );
        }
    }
    findings
}

/// Parses grype's findings.
pub fn findings_of_grype(said: &Value) -> Findings {
    let mut findings = Findings::new();
    for it in each(&said["matches"]) {
        let id = text(&it["vulnerability"]["id"]).to_owned();
        let fixes = each(&it["vulnerability"]["fix"]["versions"]).map(text).map(bare);
        findings.entry((artifact(&it["artifact"]), id)).or_default().extend(fixes);
    }
    findings
}

/// Parses Trivy's findings.
pub fn findings_of_trivy(said: &Value) -> Findings {
    let mut findings = Findings::new();
    for result in each(&said["Results"]) {
        for it in each(&result["Vulnerabilities"]) {
            let package = package(&result["Target"], &it["PkgName"], text(&it["InstalledVersion"]));
            for id in advisories(&it["VulnerabilityID"], &it["VendorIDs"]) {
                let fixes = text(&it["FixedVersion"]).split_terminator(", ").map(bare);
                findings.entry((package.clone(), id)).or_default().extend(fixes);
            }
        }
    }
    findings
}

/// Returns the Go IDs if there are any, since one advisory may have several CVEs or none.
fn advisories(id: &Value, aliases: &Value) -> Vec<String> {
    let names = each(aliases).chain([id]).map(text);
    let of_go: Vec<_> = names.filter(|it| it.starts_with("GO-")).map(str::to_owned).collect();
    if of_go.is_empty() { vec![text(id).to_owned()] } else { of_go }
}

fn artifact(it: &Value) -> Package {
    package(&it["locations"][0]["path"], &it["name"], text(&it["version"]))
}

fn package(path: &Value, name: &Value, version: &str) -> Package {
    let program = text(path).split_once("bin/").unwrap_or_default().1.to_owned();
    Package { program, name: text(name).to_owned(), version: bare(version) }
}

fn bare(version: &str) -> String {
    version.trim_start_matches("go").trim_start_matches('v').to_owned()
}

fn each(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
