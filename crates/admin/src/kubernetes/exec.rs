//! Runs `vaultyard` in a server's unsealer container, with the caller's permissions. A user who may exec into that
//! container can already read its keys.

use tokio::fs::File;
use vaultyard_model::Secret;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_pod::UNSEALER;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

/// Returns whether the container can run commands yet.
pub(crate) async fn is_there(api: &Api, names: &Names, server: &str) -> Result<bool, Failure> {
    let pod = Reference::within(POD, names.namespace(), server);
    match api.run_in(&pod, UNSEALER, &["vaultyard", "--version"], None).await {
        Ok(ran) => Ok(ran.done),
        Err(error) if matches!(error.reason, Reason::Forbidden { .. }) => {
            Err(failed(error).hint(RIGHT))
        }
        Err(_) => Ok(false),
    }
}

/// Runs `vaultyard controller` with these arguments in the container, and returns its output on success.
pub async fn run(
    api: &Api,
    (names, server): (&Names, &str),
    words: &[&str],
    given: Option<File>,
) -> Result<Secret, Failure> {
    run_if_supported(api, (names, server), words, given).await?.ok_or_else(|| unsupported(server))
}

/// Returns whether this error output means that the pod runs an older Vaultyard.
pub(super) fn is_unsupported(errors: &str) -> bool {
    errors.contains("unrecognized subcommand")
}

pub(super) fn unsupported(server: &str) -> Failure {
    Failure::text(
        Kind::Failed,
        format!("cannot run the command on {server}: its pod runs an older Vaultyard"),
    )
    .hint("run `vaultyard up --target kubernetes` to upgrade it")
}

/// Like [`run`], but returns `None` if the pod's Vaultyard lacks the command.
pub(super) async fn run_if_supported(
    api: &Api,
    (names, server): (&Names, &str),
    words: &[&str],
    given: Option<File>,
) -> Result<Option<Secret>, Failure> {
    let pod = Reference::within(POD, names.namespace(), server);
    let command = [&["vaultyard", "controller"], words].concat();
    let ran = api.run_in(&pod, UNSEALER, &command, given).await.map_err(not_started)?;
    if ran.done {
        return Ok(Some(ran.said));
    }
    if is_unsupported(&ran.complaint) {
        return Ok(None);
    }
    let why = ran.complaint.trim();
    let why = why.strip_prefix("Error: ").unwrap_or(why);
    let why = if why.is_empty() { "the command in its pod was interrupted" } else { why };
    Err(Failure::text(Kind::Failed, format!("{server}: {why}")))
}

/// Converts the error of a command that did not start, with a hint if permissions are missing.
pub(super) fn not_started(error: ApiError) -> Failure {
    let may_not = matches!(error.reason, Reason::Forbidden { .. });
    let failure = failed(error);
    if may_not { failure.hint(RIGHT) } else { failure }
}

const RIGHT: &str = "this requires the permissions get and create on pods/exec in that namespace, which also allow reading the keys";
