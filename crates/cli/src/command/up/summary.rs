//! The messages that `up` prints when the cluster is ready and when it stops.

use std::time::Duration;

use vaultyard_daemon::state::LocalState;
use vaultyard_model::cluster::{Dns, DnsProvider};
use vaultyard_model::duration::Short;
use vaultyard_model::status::{ConditionType, ControllerStatus, Status};
use vaultyard_plan::reconcilers::NAMES;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system;

use crate::environment;
use crate::shell::quoted_path;

/// Formats the summary of a ready cluster: its address, commands to try and, in the foreground, how to stop it.
pub(crate) fn ready(
    known: &LocalState,
    status: &Status,
    took: Duration,
    in_background: bool,
) -> String {
    let cluster = &known.document.cluster;
    let condition = |kind| status.conditions.iter().find(|condition| condition.kind == kind);
    let pending = |kind| condition(kind).filter(|it| !it.holds).map(|it| &it.message);
    let (Dns { provider, .. }, host) = (&cluster.dns, cluster.dns.listed_hosts());
    let names = match provider {
        DnsProvider::Embedded => format!("{host} and others, served on {}", known.layout.dns),
        _ => format!("{host}, {}", publication(&status.controllers, provider)),
    };
    let mut lines = vec![
        String::new(),
        format!("{} is ready after {}.", status.name, Short(took)),
        String::new(),
        format!("  Address  {}", status.address),
        format!("  DNS      {names}"),
        format!("  State    {}", known.state.paths().root().display()),
    ];
    let exposure = known.layout.exposure.iter();
    lines.extend(
        exposure.map(|it| {
            format!("  Network  listens on {}, advertised as {}", it.listen, it.advertised)
        }),
    );
    let certificate = pending(ConditionType::PublicCertificate);
    lines.extend(certificate.map(|why| format!("  TLS      no public certificate yet: {why}")));
    lines.extend(
        condition(ConditionType::KeyBesideData).map(|it| format!("  Keys     {}", it.message)),
    );
    let where_to = if in_background { "Next:" } else { "In another terminal:" };
    lines.extend([String::new(), where_to.to_owned()]);
    lines.extend(to_try(known).into_iter().map(|line| format!("  {line}")));
    lines.push(String::new());
    if !in_background {
        lines.push("Ctrl-C stops the servers in order; data and keys are kept.".to_owned());
    }
    lines.join("\n")
}

/// Describes the state of the host name at its provider. It counts as published only once that was observed.
fn publication(controllers: &[ControllerStatus], provider: &DnsProvider) -> String {
    match controllers.iter().find(|it| it.name == NAMES.reported_as) {
        Some(ControllerStatus { ready: true, .. }) => format!("published at {provider}"),
        Some(ControllerStatus { last_error: Some(why), .. }) => format!("not published: {why}"),
        _ => format!("waiting for the first response from {provider}"),
    }
}

/// Returns the commands to try. The first one sets up the shell for the others.
fn to_try(known: &LocalState) -> Vec<String> {
    let program = known.document.cluster.servers.software.program();
    let own = system::own_program();
    let missing = environment::missing_from_path(known);
    let vaultyard = match own {
        Some(path) if missing.iter().any(|folder| path.parent() == Some(folder)) => {
            quoted_path(&path)
        }
        _ => "vaultyard".to_owned(),
    };
    let root = known.state.paths().root();
    let state = match system::default_state() {
        Some(default) if default == root => String::new(),
        _ => format!(" --state {}", quoted_path(root)),
    };
    let mut lines = vec![
        format!("eval \"$({vaultyard}{state} env)\""),
        "vaultyard status".to_owned(),
        "vaultyard login".to_owned(),
    ];
    if known.document.built_in {
        lines.push(format!("{program} kv put secret/hello name=world"));
        lines.push(format!("{program} kv get secret/hello"));
    } else {
        lines.push(format!("{program} status"));
    }
    lines
}

/// Announces the start of a graceful shutdown.
pub(crate) fn stopping(progress: &Progress) {
    progress.say("stopping in order; press Ctrl-C again to stop everything immediately");
    progress.resume();
}

/// Returns the error for a second Ctrl-C. The kernel kills the servers when this process exits.
pub(crate) fn at_once() -> Failure {
    Failure::text(Kind::Interrupted, "stopped immediately; the servers were killed").hint(
        "requests in flight were interrupted and may or may not have taken effect; acknowledged writes are on disk. Run `vaultyard up` to resume",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_called_published_only_once_it_is() {
        let described = |ready, error: Option<&str>| {
            let last_error = error.map(str::to_owned);
            let names = ControllerStatus { name: "names", ready, last_success: None, last_error };
            publication(&[names], &DnsProvider::Embedded)
        };
        assert!(described(true, None).starts_with("published at"));
        assert!(described(false, None).starts_with("waiting for"));
        assert_eq!(described(false, Some("a wrong key")), "not published: a wrong key");
    }
}
