//! Command dispatch, with one module per command. A command reads arguments, prompts and prints; `vaultyard_admin` acts.

mod apply;
mod binaries;
mod certificates;
mod check;
mod completions;
mod controller;
mod delivery;
mod destroy;
mod dns;
mod down;
mod env;
mod explain;
#[cfg(feature = "fault-injection")]
mod fault_points;
mod holds;
mod images;
mod init;
mod keys;
mod login;
mod logs;
mod plan;
mod plugins;
mod preflight;
mod render;
mod repair;
mod restart;
mod run;
mod settings;
mod snapshot;
mod status;
mod support_bundle;
mod ui;
mod up;
mod why;

use std::future::Future;
use std::process::ExitCode;

use vaultyard_admin::LogRequest;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;

use crate::arguments::{Arguments, Command, Common, Dns, DnsCommand, Target};

/// Runs the parsed command.
pub(crate) fn run(arguments: Arguments) -> Result<ExitCode, Failure> {
    use Target::{Kubernetes, Local};

    let Arguments { mut common, mut command } = arguments;
    let environment = common.environment.clone();
    if let Some(name) = &environment
        && !render::reads_pipeline(&common, &command)
    {
        wait(delivery::select::environment(&mut common, &mut command, name)).map_err(|it| match command {
            Command::Seal(_) => it.hint(
                "nothing is sealed; instead of --environment, select the cluster with --target kubernetes --context CONTEXT \
                 --namespace NAMESPACE, or on its machine with --state PIPELINE_DIRECTORY/ENVIRONMENT",
            ),
            _ => it,
        })?;
    }
    preflight::run(&mut common, &command)?;
    let common = &common;
    match (command, common.target) {
        (Command::Up(up), Local) => up::local::run(common, &up),
        (Command::Up(up), Kubernetes) => wait(up::kubernetes::run(common, &up)),
        (Command::Run(run), Local) => wait(run::run(common, &run)),
        (Command::Run(_), Kubernetes) => local_only("run"),
        (Command::Check(check), _) if check.production => {
            wait(check::production::run(common, check.document.file.as_deref()))
        }
        (Command::Check(check), _) if check.services => {
            wait(check::services::run(common, &check, environment.as_deref()))
        }
        (Command::Check(check), _) => wait(check::run(common, &check.document)),
        (Command::Plan(plan), _) => wait(plan::run(common, &plan)),
        (Command::Apply(apply), _) => wait(apply::run(common, &apply)),
        (Command::Settings(command), _) => wait(settings::run(common, &command)),
        (Command::Upgrade(upgrade), _) => wait(apply::upgrade(common, &upgrade)),
        (Command::Rollback(back), _) => match back.environment.as_deref() {
            Some(name) => wait(delivery::roll_back(common, name, &back)),
            None if back.restore => wait(apply::rollback::with_restore(common, &back)),
            None if back.dry_run => Err(Failure::text(
                Kind::BadInput,
                "cannot use --dry-run without --restore or an environment",
            )),
            None => wait(apply::rollback::run(common, &back.change)),
        },
        (Command::Init(init), _) => init::run(common, &init),
        (Command::Deliver(deliver), _) => wait(delivery::deliver::run(common, &deliver)),
        (Command::Releases(releases), _) => wait(delivery::releases::run(common, &releases)),
        (Command::Approve(approve), _) => wait(delivery::approve::approve(common, &approve)),
        (Command::Reject(reject), _) => wait(delivery::approve::reject(common, &reject)),
        (Command::Promote(promote), _) => wait(delivery::promote(common, &promote)),
        (Command::History(history), _) => wait(delivery::history::run(common, &history)),
        (Command::Maintenance(asked), _) => wait(delivery::emergency::maintenance(common, &asked)),
        (Command::ResetApprovers(reset), _) => {
            wait(delivery::emergency::reset_approvers(common, &reset))
        }
        (Command::Status(status), _) => wait(status::run(common, &status)),
        (Command::Ui(ui), _) => ui::run(common, &ui),
        (Command::Why { server }, _) => wait(why::run(common, server.as_deref())),
        (Command::Logs { server, follow, tail, audit }, _) => {
            let request = LogRequest { server: server.as_deref(), follow, tail };
            if audit {
                wait(logs::audit(common, request))
            } else {
                wait(logs::run(common, request))
            }
        }
        (Command::Seal(seal), _) => wait(holds::seal(common, &seal)),
        (Command::Unseal(unseal), _) => wait(holds::unseal(common, &unseal)),
        (Command::Pause(pause), _) => wait(holds::pause(common, &pause)),
        (Command::Resume(resume), _) => wait(holds::resume(common, &resume)),
        (Command::SupportBundle { out }, _) => wait(support_bundle::run(common, out)),
        (Command::Env { .. }, Local) => env::local::run(common),
        (Command::Env { forward_for: None }, Kubernetes) => wait(env::kubernetes::run(common)),
        (Command::Env { forward_for: Some(session) }, Kubernetes) => {
            wait(env::kubernetes::forward(common, session))
        }
        (Command::Login { print }, _) => wait(login::run(common, print)),
        (Command::Down { all: false }, _) => wait(down::run(common)),
        (Command::Down { all: true }, _) => wait(delivery::down(common)),
        (Command::Restart { check }, Local) => wait(restart::run(common, check)),
        (Command::Restart { .. }, Kubernetes) => local_only("restart"),
        (Command::Recover(recover), _) => wait(repair::recover(common, &recover)),
        (Command::Replace(replace), _) => wait(repair::replace(common, &replace)),
        (Command::Compact(compact), _) => wait(repair::compact(common, &compact)),
        (Command::Destroy(destroy), _) => wait(destroy::run(common, &destroy)),
        (Command::Keys(keys), _) => wait(keys::run(common, &keys)),
        (Command::Snapshot(snapshot), _) => wait(snapshot::run(common, &snapshot)),
        (Command::Certificates(arguments), _) => wait(certificates::run(common, arguments)),
        (Command::Dns(Dns { command, output }), _) => match command {
            Some(DnsCommand::Plan(plan)) => dns::zone::show_plan(&plan),
            Some(DnsCommand::Ownership(ownership)) => dns::zone::ownership(&ownership),
            Some(DnsCommand::Approve { hash }) => wait(dns::approve(common, &hash)),
            None => wait(dns::run(common, &output)),
        },
        (Command::Images(command), target) => wait(images::run(common, command, target)),
        (Command::Plugins(output), _) => wait(plugins::run(common, &output)),
        (Command::Binaries(binaries), Local) => wait(binaries::run(common, &binaries)),
        (Command::Binaries(_), Kubernetes) => local_only("binaries"),
        (Command::Render(render), target) => render::run(common, target, &render),
        (Command::Explain { path, recursive }, _) => explain::run(path.as_deref(), recursive),
        (Command::Controller(which), _) => controller::run(common.verbose, which),
        (Command::Completions { shell }, _) => completions::run(shell),
        (Command::ManualPages { folder }, _) => completions::manual_pages(&folder),
        #[cfg(feature = "fault-injection")]
        (Command::FaultPoints { of }, target) => fault_points::list(target, of),
    }
}

/// Refuses a local-only command when the target is Kubernetes, so that it cannot act on the wrong cluster.
fn local_only(name: &str) -> Result<ExitCode, Failure> {
    let what =
        format!("`{name}` supports only clusters on this machine, but the target is kubernetes");
    Err(Failure::text(Kind::BadInput, what)
        .hint("to use a cluster on this machine, omit --target and unset VAULTYARD_TARGET"))
}

/// Runs an asynchronous command. Two workers are enough, because the proxy has its own thread. Tasks that outlive the
/// command are not awaited, so a second Ctrl-C exits immediately.
pub(crate) fn wait<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(cannot("start", "threads"))?;
    let answer = runtime.block_on(work);
    runtime.shutdown_background();
    answer
}

/// Runs `work` with a progress display, and removes the display before anything else is printed.
async fn with_progress<T>(
    common: &Common,
    work: impl AsyncFnOnce(&Progress) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let progress = crate::output::progress(common.quiet);
    let result = work(&progress).await;
    progress.end();
    result
}

/// Runs resumable work with a progress display, until Ctrl-C.
async fn resumable<T>(
    common: &Common,
    work: impl AsyncFnOnce(&Progress) -> Result<T, Failure>,
) -> Result<T, Failure> {
    with_progress(common, async |progress| interruptible(work(progress)).await).await
}

/// Like [`resumable`], for work that may start a temporary server on this machine. That handles signals itself.
async fn with_cleanup<T>(
    common: &Common,
    work: impl AsyncFnOnce(&Progress) -> Result<T, Failure>,
) -> Result<T, Failure> {
    match common.target {
        Target::Local => with_progress(common, work).await,
        Target::Kubernetes => resumable(common, work).await,
    }
}

/// Runs work that can be abandoned at any point, until Ctrl-C.
async fn interruptible<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let mut stops = Stops::listen()?;
    tokio::select! {
        biased;
        _ = stops.next() => Err(Failure::text(Kind::Interrupted, "stopped waiting")
            .hint("the applied changes continue in the cluster; run the command again to resume")),
        result = work => result,
    }
}
