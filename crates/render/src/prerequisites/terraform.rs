//! Renders the prerequisites for Terraform or OpenTofu.

use std::fmt::Write;

use vaultyard_model::Cluster;

use super::needs::{DATA_ROLE, KEEPS, Key, Needs, PROBES, Reach, SNAPSHOTS};

/// Renders resources of the `google` provider, as a standalone module.
pub fn terraform(cluster: &Cluster) -> String {
    let needs = Needs::for_cluster(cluster);
    if needs.is_empty() {
        return format!("# The cluster {} has no Google Cloud prerequisites.\n", needs.cluster);
    }
    let mut file = Blocks(String::new());
    file.comment(&format!(
        "Google Cloud resources that the cluster {} needs before `vaultyard up`.",
        needs.cluster
    ));
    for by_hand in needs.by_hand() {
        file.comment(&format!("By hand: {by_hand}"));
    }
    variables(&mut file, &needs);
    if let Some((name, reach)) = &needs.address {
        address(&mut file, name, *reach);
    }
    if let Some((name, reach)) = &needs.ssl_policy {
        ssl_policy(&mut file, name, *reach);
    }
    if needs.uses_keys() {
        member(&mut file, &needs);
    }
    if let Some(folder) = &needs.bucket {
        bucket(&mut file, "keys", &folder.bucket);
        keeping(&mut file, "keys");
        // Probes are the only objects that may be deleted.
        removal(&mut file, ("probe", "keys"), PROBES, &folder.begins("probe-"));
    }
    if let Some(folder) = needs.other_bucket() {
        bucket(&mut file, "snapshots", &folder.bucket);
        keeping(&mut file, "snapshots");
    }
    if let Some(folder) = &needs.snapshots {
        let within = if needs.other_bucket().is_some() { "snapshots" } else { "keys" };
        removal(&mut file, ("snapshot", within), SNAPSHOTS, &folder.begins(""));
    }
    if let Some(data) = &needs.data {
        bucket(&mut file, "data", data);
        grant(&mut file, ("data", "data"), DATA_ROLE, &[]);
    }
    if let Some(wanted) = &needs.key {
        key(&mut file, "keys", wanted, None);
    }
    if let Some(wanted) = &needs.seal {
        key(&mut file, "seal", wanted, needs.key.as_ref());
    }
    file.0
}

/// The text of the file. Names from a document contain no characters that need escaping.
struct Blocks(String);

impl Blocks {
    fn comment(&mut self, text: &str) {
        let _ = writeln!(self.0, "# {text}");
    }

    /// Appends a block with these lines verbatim.
    fn block(&mut self, head: &str, lines: &[String]) {
        let _ = writeln!(self.0, "\n{head} {{");
        for line in lines {
            let _ = writeln!(self.0, "  {line}");
        }
        self.0.push_str("}\n");
    }

    fn resource(&mut self, kind: &str, label: &str, lines: &[String]) {
        self.block(&format!("resource \"{kind}\" \"{label}\""), lines);
    }
}

fn text(name: &str, value: &str) -> String {
    format!("{name} = \"{value}\"")
}

fn raw(name: &str, value: &str) -> String {
    format!("{name} = {value}")
}

fn variables(file: &mut Blocks, needs: &Needs) {
    let mut variable = |name: &str, about: &str| {
        let lines = [text("description", about), raw("type", "string")];
        file.block(&format!("variable \"{name}\""), &lines);
    };
    variable("project", "The id of the project that GKE runs in.");
    let regional = |need: &Option<(String, Reach)>| {
        need.as_ref().is_some_and(|(_, reach)| *reach != Reach::Global)
    };
    if regional(&needs.address) || regional(&needs.ssl_policy) || needs.uses_buckets() {
        variable("region", "The region of the cluster.");
    }
    if matches!(needs.address, Some((_, Reach::Internal))) {
        variable("subnet", "The subnet of the nodes.");
    }
}

fn placed(reach: Reach, name: &str) -> Vec<String> {
    let mut lines = vec![text("name", name), raw("project", "var.project")];
    if reach != Reach::Global {
        lines.push(raw("region", "var.region"));
    }
    lines
}

fn address(file: &mut Blocks, name: &str, reach: Reach) {
    let mut lines = placed(reach, name);
    if reach == Reach::Internal {
        lines.push(text("address_type", "INTERNAL"));
        lines.push(text("purpose", "SHARED_LOADBALANCER_VIP"));
        lines.push(raw("subnetwork", "var.subnet"));
    }
    let kind = match reach {
        Reach::Global => "google_compute_global_address",
        Reach::Regional | Reach::Internal => "google_compute_address",
    };
    file.resource(kind, "clients", &lines);
}

fn ssl_policy(file: &mut Blocks, name: &str, reach: Reach) {
    let mut lines = placed(reach, name);
    lines.push(text("profile", "MODERN"));
    lines.push(text("min_tls_version", "TLS_1_2"));
    let kind = match reach {
        Reach::Global => "google_compute_ssl_policy",
        Reach::Regional | Reach::Internal => "google_compute_region_ssl_policy",
    };
    file.resource(kind, "clients", &lines);
}

/// Declares the servers' account as a GKE workload identity member.
fn member(file: &mut Blocks, needs: &Needs) {
    let (namespace, account) = &needs.account;
    if let Some(acts_as) = &needs.acts_as {
        let id = [text("account_id", acts_as)];
        file.block("data \"google_service_account\" \"servers\"", &id);
        file.block("locals", &[raw("servers", "data.google_service_account.servers.member")]);
        let member = format!("serviceAccount:${{var.project}}.svc.id.goog[{namespace}/{account}]");
        let lines = [
            raw("service_account_id", "data.google_service_account.servers.name"),
            text("role", "roles/iam.workloadIdentityUser"),
            text("member", &member),
        ];
        return file.resource("google_service_account_iam_member", "servers", &lines);
    }
    file.block("data \"google_project\" \"gke\"", &[raw("project_id", "var.project")]);
    let pool = "projects/${data.google_project.gke.number}/locations/global/workloadIdentityPools";
    let member = format!(
        "principal://iam.googleapis.com/{pool}/${{var.project}}.svc.id.goog/subject/ns/{namespace}/sa/{account}"
    );
    file.block("locals", &[text("servers", &member)]);
}

/// Declares a bucket with this resource label.
fn bucket(file: &mut Blocks, label: &str, bucket: &str) {
    let versioning = ["versioning {".to_owned(), raw("  enabled", "true"), "}".to_owned()];
    // Every version of keys and data is retained. A deleted snapshot is retained only for a limited time.
    let versioning = versioning.into_iter().filter(|_| label != "snapshots");
    let lines: Vec<_> = [
        text("name", bucket),
        raw("project", "var.project"),
        raw("location", "var.region"),
        raw("uniform_bucket_level_access", "true"),
        text("public_access_prevention", "enforced"),
    ]
    .into_iter()
    .chain(versioning)
    .chain([
        "soft_delete_policy {".to_owned(),
        raw("  retention_duration_seconds", "7776000"),
        "}".to_owned(),
        "lifecycle {".to_owned(),
        raw("  prevent_destroy", "true"),
        "}".to_owned(),
    ])
    .collect();
    file.resource("google_storage_bucket", label, &lines);
}

/// Grants the permissions to create and read objects in a bucket.
fn keeping(file: &mut Blocks, label: &str) {
    // The key bucket's grants have no suffix, to stay compatible with existing Terraform state.
    let named =
        |what: &str| if label == "keys" { what.to_owned() } else { format!("{what}_{label}") };
    for (what, role) in ["create", "read"].into_iter().zip(KEEPS) {
        grant(file, (&named(what), label), role, &[]);
    }
}

/// Grants the permission to delete the objects in a bucket that match a condition.
fn removal(file: &mut Blocks, called: (&str, &str), title: &str, condition: &str) {
    let lines = [
        "condition {".to_owned(),
        text("  title", title),
        text("  expression", &condition.replace('"', "\\\"")),
        "}".to_owned(),
    ];
    grant(file, called, "roles/storage.objectUser", &lines);
}

fn grant(file: &mut Blocks, (label, bucket): (&str, &str), role: &str, condition: &[String]) {
    let mut lines = vec![
        raw("bucket", &format!("google_storage_bucket.{bucket}.name")),
        text("role", role),
        raw("member", "local.servers"),
    ];
    lines.extend_from_slice(condition);
    file.resource("google_storage_bucket_iam_member", label, &lines);
}

/// Declares a key with this resource label. Reuses the key ring of `before` if it is the same.
fn key(file: &mut Blocks, label: &str, key: &Key, before: Option<&Key>) {
    let Key { project, location, ring, name, .. } = key;
    let there = |key: &Key| (key.project.clone(), key.location.clone(), key.ring.clone());
    let shared = before.map(there) == Some(there(key));
    if !shared {
        file.resource(
            "google_kms_key_ring",
            label,
            &[text("name", ring), text("project", project), text("location", location)],
        );
    }
    let ring_label = if shared { "keys" } else { label };
    file.resource(
        "google_kms_crypto_key",
        label,
        &[
            text("name", name),
            raw("key_ring", &format!("google_kms_key_ring.{ring_label}.id")),
            text("purpose", "ENCRYPT_DECRYPT"),
            "lifecycle {".to_owned(),
            raw("  prevent_destroy", "true"),
            "}".to_owned(),
        ],
    );
    let granted = if label == "keys" { "servers" } else { label };
    for (role, suffix) in key.roles().iter().zip(["", "_read"]) {
        file.resource(
            "google_kms_crypto_key_iam_member",
            &format!("{granted}{suffix}"),
            &[
                raw("crypto_key_id", &format!("google_kms_crypto_key.{label}.id")),
                text("role", role),
                raw("member", "local.servers"),
            ],
        );
    }
}
