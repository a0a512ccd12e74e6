//! `vaultyard certificates csr`

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use vaultyard_certificates::request::{self, Subject};
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot, failed};
use vaultyard_runtime::files;

use crate::arguments::{Common, Csr, Target};
use crate::output;
use crate::shell::quoted_path;

pub(in crate::command) fn run(common: &Common, arguments: &Csr) -> Result<ExitCode, Failure> {
    let cluster = &common.location().document(arguments.file.as_deref())?.cluster;
    let subject = arguments.subject.clone();
    let subject = subject.map_or_else(|| Subject::default_for(&cluster.name).parse(), Ok);
    let subject = subject.map_err(|why: String| {
        Failure::text(Kind::BadInput, format!("cannot derive a subject: {why}"))
            .hint("pass --subject")
    })?;
    let key = arguments.key.clone().unwrap_or_else(|| default_key(cluster, common.target));
    let key = std::path::absolute(&key).map_err(cannot("find", &key))?;
    // An existing key is never replaced, because a certificate or a pending request may depend on it.
    let is_new = !key.exists()
        && vaultyard_durable::create(&key, request::new_key().map_err(failed)?.expose())
            .map_err(cannot("create", &key))?;
    let pem = request::for_authority(&files::read_secret(&key)?, &subject).map_err(bad_input)?;
    output::data(pem.trim_end())?;
    let done = if is_new { "Created the key" } else { "Used the existing key" };
    let steps = next_steps(cluster, common.target, &key);
    output::note(common, format!("{done} {}. Next:\n{steps}", key.display()))
}

fn default_key(cluster: &Cluster, target: Target) -> PathBuf {
    match (&cluster.certificates.given, target) {
        (Some(given), Target::Local) => given.key.clone(),
        // On Kubernetes, only the file name counts.
        (Some(given), Target::Kubernetes) => given.key.file_name().unwrap_or_default().into(),
        (None, _) => format!("{}-ca.key", cluster.name).into(),
    }
}

fn next_steps(cluster: &Cluster, target: Target, key: &Path) -> String {
    let declared = cluster.certificates.given.as_ref().and_then(|given| match target {
        Target::Local => (given.key == key).then(|| given.certificate.clone()),
        Target::Kubernetes => (given.key.file_name() == key.file_name())
            .then(|| key.with_file_name(given.certificate.file_name().unwrap_or_default())),
    });
    let certificate = declared.clone().unwrap_or_else(|| key.with_extension("crt"));
    let mut steps = vec![
        "Have your CA sign the request as a subordinate CA.".to_owned(),
        format!("Save the certificate and its issuers as PEM in {}.", certificate.display()),
    ];
    if declared.is_none() {
        steps.push(format!(
            "Set spec.certificates.servers.existingCa to {{certificate: {certificate:?}, key: {key:?}}}."
        ));
    }
    if target == Target::Kubernetes {
        let names = Names::for_cluster(cluster);
        steps.push(format!(
            "Add both files to the Secret {0}. To create it: kubectl -n {1} create secret generic {0} \
             --from-file={2} --from-file={3}",
            names.provider_files(),
            names.operations(),
            quoted_path(&certificate),
            quoted_path(key),
        ));
    }
    steps.push(
        "Run `vaultyard up`. If the cluster already has a CA, then run `vaultyard certificates rotate-ca`."
            .to_owned(),
    );
    let numbered = (1..).zip(steps).map(|(number, step)| format!("  {number}. {step}"));
    numbered.collect::<Vec<_>>().join("\n")
}
