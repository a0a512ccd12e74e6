//! Each package is installed the way its users install it.

use serde_json::Value;
use vaultyard_e2e::{Cluster, Home, journal, package};

/// The command that the README suggests for a first try.
const TRIED: &str = "vaultyard run -- sh -c \
                     'bao kv put secret/hello name=world && bao kv get -field=name secret/hello'";

#[test]
fn pip_installs_it_and_removes_it_without_a_trace() {
    let home = Home::new();
    let wheel = package(".whl").display().to_string();
    let said = home.shell(&format!(
        "python3 -m venv python; find python | sort > before
         python/bin/pip install --quiet --no-index {wheel}
         PATH=$PWD/python/bin:$PATH; command -v vaultyard; vaultyard --version; {TRIED}
         pip uninstall --quiet --yes vaultyard
         find python -not -path '*/__pycache__*' | sort | comm -13 before -"
    ));
    assert_eq!(said.code, Some(0), "{said:#?}");
    let lines: Vec<_> = said.stdout.lines().collect();
    assert!(lines[0].ends_with("/python/bin/vaultyard"), "{said:#?}");
    assert!(lines[1].starts_with("vaultyard 0."), "{said:#?}");
    assert_eq!(lines.last(), Some(&"world"), "something is left, or was not read: {said:#?}");
}

#[test]
fn the_archive_is_unpacked_anywhere_and_has_its_manual() {
    let home = Home::new();
    let archive = package(".tar.gz").display().to_string();
    let said = home.shell(&format!(
        "tar -xzf {archive}; cd vaultyard-*; ls; PATH=$PWD:$PATH; {TRIED}
         grep -c 'Start the cluster' man/man1/vaultyard-up.1; grep -c vaultyard completions/_vaultyard"
    ));
    assert_eq!(said.code, Some(0), "{said:#?}");
    assert!(said.stdout.starts_with("LICENSE\ncompletions\nman\nvaultyard\n"), "{said:#?}");
    assert!(said.stdout.lines().any(|line| line.starts_with("world")), "{said:#?}");
}

#[test]
fn dpkg_installs_it_with_a_unit_that_starts_nothing() {
    let home = Home::new();
    let package = package(".deb").display().to_string();
    let said = home.shell(&format!(
        "mkdir -p root/var/lib/dpkg/updates root/var/lib/dpkg/info; touch root/var/lib/dpkg/status
         dpkg --root=root --force-not-root --force-architecture --install {package} > log 2>&1 || {{ cat log; exit 1; }}
         find root/usr -type f | sort > files; PATH=$PWD/root/usr/bin:$PATH; {TRIED}
         grep ExecStart= root/usr/lib/systemd/system/vaultyard@.service
         dpkg --root=root --force-not-root --purge vaultyard > log 2>&1 || {{ cat log; exit 1; }}
         find root/usr -type f | wc -l; find root/etc root/var/lib/systemd 2>/dev/null | wc -l"
    ));
    assert_eq!(said.code, Some(0), "{said:#?}");
    let unit = "ExecStart=\"/usr/bin/vaultyard\" up --file \"/etc/vaultyard/%i.yaml\"";
    assert!(said.stdout.contains(unit), "{said:#?}");
    assert!(said.stdout.ends_with("\n0\n0\n"), "something is left: {said:#?}");
}

/// pip deletes the old binary before it writes the new one; dpkg renames the new one into place.
#[test]
fn a_package_is_upgraded_under_a_running_cluster() {
    let pip = format!(
        "test -e bin || python3 -m venv .
         bin/pip install --quiet --no-index --force-reinstall {}",
        package(".whl").display()
    );
    let dpkg = format!(
        "test -e bin || {{ mkdir -p usr/bin var/lib/dpkg/updates var/lib/dpkg/info; ln -s usr/bin bin; }}
         touch var/lib/dpkg/status
         dpkg --root=$PWD --force-not-root --force-architecture --install {}",
        package(".deb").display()
    );
    for install in [pip, dpkg] {
        let home = Home::new();
        let _ = home.shell(&install).done();
        let mut cluster = Cluster::single_server_in(home);
        let servers = cluster.home().processes().servers();
        journal::provide(&cluster.access());
        let writing = cluster.start_writing();
        writing.wait_for(20);
        let _ = cluster.home().shell(&install).done();
        let restarted = cluster.home().run(&["restart"]);
        assert_eq!(restarted.code, Some(0), "{restarted:#?}\n{}", cluster.up().said());
        writing.wait_for(20);
        writing.stop().expect_no_failure();
        assert_eq!(cluster.home().processes().servers(), servers, "none was ended");
        let runs = std::fs::read_link(format!("/proc/{}/exe", cluster.up().id())).unwrap();
        assert!(runs.is_file(), "the program of before runs: {}", runs.display());
    }
}

#[test]
fn every_package_has_the_sum_that_is_listed() {
    let folder = package("SHA256SUMS").parent().unwrap().display().to_string();
    let said = Home::new().shell(&format!("cd {folder}; sha256sum --check SHA256SUMS"));
    assert_eq!((said.code, said.stdout.matches(": OK").count()), (Some(0), 11), "{said:#?}");
}

/// The digests in the SBOM and the provenance must match the package.
#[test]
fn a_package_has_an_sbom_and_provenance() {
    let read = |ending: &str| -> Value {
        serde_json::from_slice(&std::fs::read(package(ending)).unwrap()).unwrap()
    };
    let sums = std::fs::read_to_string(package("SHA256SUMS")).unwrap();
    let sum = sums.lines().find_map(|line| line.strip_suffix(".deb")?.split(' ').next()).unwrap();
    let contents = read(".deb.cdx.json");
    assert_eq!(contents["metadata"]["component"]["hashes"][0]["content"], sum);
    let crates = contents["components"].as_array().unwrap();
    for name in ["tokio", "vaultyard-cli"] {
        assert!(crates.iter().any(|it| it["name"] == name), "{name} is not in {contents:#}");
    }
    let provenance = read("-provenance.json");
    let subjects = provenance["subject"].as_array().unwrap();
    assert!(subjects.iter().any(|it| it["digest"]["sha256"] == sum), "{provenance:#}");
    let inputs = &provenance["predicate"]["buildDefinition"]["resolvedDependencies"];
    assert_eq!(inputs.as_array().unwrap().len(), 3, "{inputs:#}");
}

#[test]
fn a_package_signature_verifies_with_openssl() {
    let home = Home::new();
    let package = package(".deb").display().to_string();
    let said = home.shell(&format!(
        "cp {package} package
         openssl genpkey -quiet -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key
         openssl pkey -in key -pubout -out key.pub
         vaultyard images sign-files --key key package
         python3 -c 'import base64, json
text = json.load(open(\"package.sigstore.json\"))[\"messageSignature\"][\"signature\"]
open(\"signature\", \"wb\").write(base64.b64decode(text))'
         openssl dgst -sha256 -verify key.pub -signature signature package"
    ));
    assert_eq!((said.code, said.stdout.as_str()), (Some(0), "Verified OK\n"), "{said:#?}");
}
