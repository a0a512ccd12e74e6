//! Selects and names the cluster of a command, and checks the command's preconditions before any prompt.

use crate::arguments::{Dns, DnsCommand};
use std::io::IsTerminal;
use std::path::Path;

use vaultyard_manifest::with_namespace;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::document;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::arguments::{
    Certificates, CertificatesCommand, Command, Common, Keys, Snapshot, Target,
};
use crate::output::{self, ask};

const DOCUMENT: &str = "vaultyard.yaml";
const SELECT: &str = "select the cluster with --namespace";

/// How a command finds its cluster.
enum Subject {
    /// It has a document or a pipeline of its own, or needs no cluster.
    Other,
    /// It reads the selected cluster, or checks its preconditions itself.
    Selected,
    /// It changes the selected cluster.
    Changed(Operation),
}

fn subject(command: &Command) -> Subject {
    Subject::Changed(match command {
        Command::Down { all: false } => Operation::Stop,
        Command::Restart { check: false } => Operation::Restart,
        Command::Destroy(_) => Operation::Destroy,
        Command::Seal(_) => Operation::Seal,
        Command::Unseal(unseal) if unseal.restore.is_some() => Operation::RestoreSealed,
        Command::Unseal(_) => Operation::Unseal,
        Command::Pause(_) => Operation::Pause,
        Command::Resume(_) => Operation::Resume,
        Command::Recover(recover) if recover.delete_copies => Operation::DeleteCopies,
        Command::Recover(_) => Operation::Recover,
        Command::Replace(_) => Operation::Replace,
        Command::Compact(_) => Operation::Compact,
        Command::Keys(Keys::Rekey { .. }) => Operation::Rekey,
        Command::Keys(Keys::Rewrap) => Operation::Rewrap,
        Command::Keys(Keys::Adopt { .. }) => Operation::AdoptKeys,
        Command::Keys(Keys::RepairLogin) => Operation::RepairLogin,
        Command::Keys(Keys::GenerateRoot { .. }) => Operation::GenerateRoot,
        Command::Snapshot(Snapshot::Take) => Operation::TakeSnapshot,
        Command::Snapshot(Snapshot::Delete { .. }) => Operation::DeleteSnapshot,
        Command::Snapshot(Snapshot::Restore { path: None, .. }) => Operation::RestoreSnapshot,
        Command::Snapshot(Snapshot::Restore { .. }) => Operation::RestoreSecrets,
        Command::Certificates(Certificates {
            command: Some(CertificatesCommand::RotateCa { .. }),
            ..
        }) => Operation::RotateCa,
        Command::Certificates(Certificates {
            command: Some(CertificatesCommand::RestoreCa { .. }),
            ..
        }) => Operation::RestoreCa,
        Command::Certificates(Certificates {
            command: Some(CertificatesCommand::Renew { .. }),
            ..
        }) => Operation::RenewCertificate,
        Command::Dns(Dns { command: Some(DnsCommand::Approve { .. }), .. }) => {
            Operation::ApproveDnsDeletions
        }
        Command::Keys(Keys::TakeOver(_))
        | Command::Snapshot(Snapshot::Import(_))
        | Command::Certificates(Certificates {
            command: Some(CertificatesCommand::Csr(_)), ..
        }) => return Subject::Other,
        Command::Status(_)
        | Command::Why { .. }
        | Command::Logs { .. }
        | Command::Env { .. }
        | Command::Login { .. }
        | Command::SupportBundle { .. }
        | Command::Plugins(_)
        | Command::Dns(_)
        | Command::Keys(_)
        | Command::Snapshot(_)
        | Command::Certificates(_) => return Subject::Selected,
        _ => return Subject::Other,
    })
}

pub(super) fn run(common: &mut Common, command: &Command) -> Result<(), Failure> {
    match subject(command) {
        Subject::Other => Ok(()),
        // An invalid document must not prevent a diagnosis.
        Subject::Selected => select_namespace(common).map(drop).or(Ok(())),
        Subject::Changed(operation) => {
            let name = select_namespace(common)?;
            super::wait(check(common, operation, name))
        }
    }
}

/// Selects the namespace that the document in the working directory states. Returns the name of its cluster.
fn select_namespace(common: &mut Common) -> Result<Option<String>, Failure> {
    let (path, target) = (Path::new(DOCUMENT), common.location().target());
    if common.target == Target::Local || common.kubernetes.namespace.is_some() || !path.exists() {
        return Ok(None);
    }
    let document = document::from_file(path, target)
        .map_err(|it| it.hint(format!("correct the document, or {SELECT}")))?;
    let (text, namespace) = (&document.text, &document.cluster.namespace);
    // Without a namespace, it may have been applied with --namespace, or be the base of a pipeline.
    if with_namespace(DOCUMENT, text, namespace, target).is_ok_and(|it| it == *text) {
        common.kubernetes.namespace = Some(namespace.to_string());
    }
    Ok(Some(document.cluster.name.to_string()))
}

async fn check(
    common: &Common,
    operation: Operation,
    declared: Option<String>,
) -> Result<(), Failure> {
    if common.target == Target::Kubernetes {
        // The command reports a missing cluster itself, or removes what is left of it.
        let Ok(cluster) = common.cluster().await else { return Ok(()) };
        let (name, namespace) = (cluster.names.cluster(), cluster.names.namespace());
        if let Some(declared) = declared.filter(|it| it != name) {
            let message = format!(
                "cannot select a cluster: {DOCUMENT} declares {declared}, but the one in the namespace {namespace} is {name}"
            );
            return Err(Failure::text(Kind::BadInput, message).hint(SELECT));
        }
        let context =
            common.on_kubernetes().context().unwrap_or_else(|| cluster.api.address().to_string());
        output::note(common, format!("Cluster {name}, namespace {namespace}, context {context}"))?;
    }
    let admin = common.admin();
    admin.admit(operation).await?;
    let warnings = admin.warnings(operation).await;
    warnings.iter().for_each(|it| eprintln!("Warning: {}.", output::for_this_cluster(common, it)));
    // `down` has no confirmation of its own, and scripts rely on that.
    if operation == Operation::Stop && std::io::stdin().is_terminal() {
        if !warnings.is_empty() {
            ask::approve("Stop the servers anyway?")?;
        } else if admin.check_approval(operation).await.is_err_and(|it| it.kind() == Kind::Refused)
        {
            ask::approve("This stops a protected environment.")?;
        }
    }
    Ok(())
}
