//! `vaultyard render --prerequisites`, for a pipeline of which nothing exists yet.

use std::path::Path;
use std::process::Command;

use vaultyard_e2e::{Home, Said};
use vaultyard_testkit::parts;

const ENVIRONMENTS: &str = "
  - {name: development}
  - {name: acceptance, overlay: acceptance.yaml, kubernetes: {namespace: acceptance}}
  - {name: rehearsal, after: [acceptance], rehearses: production}
  - {name: production, after: [rehearsal], kubernetes: {namespace: production}}
";

/// Writes a pipeline with a bucket and without images. Its acceptance environment has a key of its own.
fn pipeline(environments: &str) -> Home {
    let home = Home::new();
    let head = |kind| {
        format!("apiVersion: vaultyard.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: vault}}")
    };
    let keys = |name| {
        let key = format!("projects/shop/locations/global/keyRings/vault/cryptoKeys/{name}");
        format!("spec:\n  keys: {{encryption: {{googleKms: {{key: {key}}}}}}}\n")
    };
    home.write("vaultyard.yaml", &format!("{}\n{}", head("VaultCluster"), keys("base")));
    home.write("acceptance.yaml", &keys("acceptance"));
    let store = "store: {googleStorage: {bucket: shop-releases}}";
    let spec = format!("spec:\n  base: vaultyard.yaml\n  {store}\n  environments:{environments}");
    home.write("pipeline.yaml", &format!("{}\n{spec}", head("Pipeline")));
    home
}

const WHOLE: [&str; 2] = ["-f", "pipeline.yaml"];

fn render(home: &Home, options: &[&str]) -> Said {
    home.run(&[&["render", "--prerequisites", "terraform"], options].concat())
}

/// Returns the namespaces that are granted a role.
fn namespaces(module: &str) -> Vec<&str> {
    module.split("/ns/").skip(1).filter_map(|rest| rest.split('/').next()).collect()
}

#[test]
fn a_pipeline_is_rendered_whole_or_by_environment() {
    let home = pipeline(ENVIRONMENTS);
    let whole = render(&home, &WHOLE).done();
    assert_eq!(namespaces(&whole), ["acceptance", "production", "production-rehearsal"]);
    for name in ["\"shop-releases\"", "\"shop_vault_acceptance\"", "\"shop_vault_base\""] {
        assert!(whole.contains(name), "{name}\n{whole}");
    }
    let moved =
        ENVIRONMENTS.replace("namespace: acceptance", "context: other, namespace: acceptance");
    let moved = render(&pipeline(&moved), &WHOLE);
    assert!(moved.stdout == whole && moved.stderr.contains("in one project"), "{moved:#?}");

    let production = render(&home, &["--environment", "production"]).done();
    assert_eq!(namespaces(&production), ["production", "production-rehearsal"]);
    assert!(production.contains(r#""google_kms_crypto_key" "keys""#), "{production}");
    let base = render(&home, &[]);
    assert!(namespaces(&base.stdout) == ["vault"] && base.stderr.contains("--file"), "{base:#?}");
}

#[test]
fn environments_whose_identities_could_be_confused_are_refused() {
    let changed = |to| pipeline(&ENVIRONMENTS.replace("namespace: acceptance", to));
    for (home, options, expected) in [
        (changed("context: other, namespace: production"), &WHOLE, "namespace production"),
        (changed("namespace: production"), &WHOLE, "namespace production"),
        (changed("namspace: acceptance"), &WHOLE, "namspace"),
        (pipeline(ENVIRONMENTS), &["--environment", "staging"], "no environment staging"),
    ] {
        let said = render(&home, options);
        assert_eq!((said.code, said.stdout.as_str()), (Some(2), ""), "{said:#?}");
        assert!(said.stderr.contains(expected), "{said:#?}");
    }
}

#[test]
fn opentofu_accepts_every_golden_module_for_google_cloud() {
    opentofu_accepts("opentofu-google", &[("google", "7.33.0")]);
}

/// Validates the golden modules for these providers. Each is a module of one root, because loading a provider's schema
/// takes most of the time.
pub(crate) fn opentofu_accepts(installation: &str, providers: &[(&str, &str)]) {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let prefix = parts::path(installation, &format!("conda-{installation}"));
    let (home, mut root) = (Home::new(), String::new());
    for file in std::fs::read_dir(repository.join("crates/render/golden/prerequisites")).unwrap() {
        let file = file.unwrap().path();
        let module = std::fs::read_to_string(&file).unwrap();
        let name = file.file_stem().unwrap().to_str().unwrap();
        if !providers
            .iter()
            .any(|(provider, _)| module.contains(&format!("\"hashicorp/{provider}\"")))
        {
            continue;
        }
        std::fs::create_dir(home.folder().join(name)).unwrap();
        home.write(&format!("{name}/main.tf"), &module);
        root += &format!("module \"{name}\" {{\nsource = \"./{name}\"\n");
        for (variable, value) in [
            ("project", r#""my-project""#),
            ("region", r#""europe-west4""#),
            ("subnet", r#""nodes""#),
            ("cluster_name", r#""vault""#),
            ("resource_group", r#""vault""#),
            ("deliverers", r#"["group:platform@example.com"]"#),
        ] {
            if module.contains(&format!("variable \"{variable}\"")) {
                root += &format!("{variable} = {value}\n");
            }
        }
        root += "}\n";
    }
    assert!(root.matches("module ").count() > providers.len(), "{root}");
    home.write("main.tf", &root);

    // With only a mirror, OpenTofu contacts no registry. The packages file the providers under Terraform's.
    let mirror = home.folder().join("mirror");
    for (name, version) in providers {
        let provider = mirror.join(format!("registry.opentofu.org/hashicorp/{name}/{version}"));
        std::fs::create_dir_all(&provider).unwrap();
        let platform =
            format!("plugins/registry.terraform.io/hashicorp/{name}/{version}/linux_amd64");
        std::os::unix::fs::symlink(prefix.join(platform), provider.join("linux_amd64")).unwrap();
    }
    let mirror =
        format!("provider_installation {{\n filesystem_mirror {{\n path = {mirror:?}\n }}\n}}\n");
    let configuration = home.write("tofurc", &mirror);
    let tofu = |words: &[&str]| {
        let mut command = Command::new(prefix.join("bin/tofu"));
        command.env_clear().env("HOME", home.folder()).env("CHECKPOINT_DISABLE", "1");
        command.env("TF_CLI_CONFIG_FILE", &configuration).current_dir(home.folder());
        Said::from_command(command.args(words).arg("-no-color")).done()
    };
    tofu(&["init", "-input=false", "-backend=false"]);
    // A warning, for example about a deprecated argument, changes this text.
    assert_eq!(tofu(&["validate"]).trim(), "Success! The configuration is valid.");
    tofu(&["fmt", "-list=false"]);
    tofu(&["fmt", "-check", "-recursive"]);
}
