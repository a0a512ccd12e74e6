//! `vaultyard plan`, `apply`, `upgrade` and `rollback` on this machine: show how a new document changes a running
//! cluster, ask for confirmation, and replace the servers one at a time.

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use serde::Serialize;
use vaultyard_api::Status;
use vaultyard_api::plan::{LocalPlan, VersionMove};
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::{Control, NotChanged};
use vaultyard_daemon::program::{self, Program};
use vaultyard_daemon::state::Known;
use vaultyard_daemon::{change, removed};
use vaultyard_delivery::canonical::Digest;
use vaultyard_manifest::Target;
use vaultyard_model::Version;
use vaultyard_model::cluster::{ConfigurationChange, Servers};
use vaultyard_plan::proposal::{Before, Expected, Proposal};
use vaultyard_plan::versions::{self, Passage, Vulnerable};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::{self, Edit};
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::{self, Back};
use vaultyard_runtime::waits;

use crate::arguments::{Apply, BeforeVersion, Change, Common, Plan, Upgrade};
use crate::output;
use crate::plan_file::PlanFile;
use vaultyard_console::following::Following;

/// The poll interval.
const PAUSE: Duration = Duration::from_millis(100);

/// A document to apply, and the cluster to apply it to.
struct Wish {
    known: Known,
    document: Document,
    proposal: Proposal,
}

impl Wish {
    fn read(common: &Common, file: Option<&Path>) -> Result<Self, Failure> {
        let known = local::state::known(common.state.as_deref())?;
        let document = local::document::find(file, known.state.paths().root())?;
        Self::of(known, document)
    }

    fn of(known: Known, document: Document) -> Result<Self, Failure> {
        known.state.refuse_other(&document.cluster.name).map_err(failed)?;
        let passage = change::refuse(&known, &document.cluster)?;
        let proposal = Proposal::between(&known.document.cluster, &document.cluster, passage);
        Ok(Self { known, document, proposal })
    }

    /// Refuses a version that has removed a feature that the cluster uses.
    async fn refuse_removed(&self) -> Result<(), Failure> {
        let (old, new) = (&self.known.document.cluster.servers, &self.document.cluster.servers);
        removed::refuse(&self.known, old, new).await
    }

    /// Locates the server binary for the document's version.
    async fn program(&self) -> Result<Program, Failure> {
        program::look(&self.document.cluster, &self.known.state.paths().binaries()).await
    }

    /// Refuses settings that the servers could not read.
    async fn refuse_unreadable(&self, program: &Path) -> Result<(), Failure> {
        let (cluster, state) = (&self.document.cluster, self.known.state.paths().root());
        local::settings::refuse_unreadable(cluster, program, state).await.map(drop)
    }
}

/// The cluster state that a saved plan is based on.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Found<'a> {
    cluster: &'a str,
    /// The address may be the only difference between two environments.
    address: String,
    /// The digest of the cluster's current document.
    document: Digest,
    servers: u8,
}

impl<'a> Found<'a> {
    fn of(wish: &'a Wish) -> Self {
        let Wish { known, proposal, .. } = wish;
        Self {
            cluster: known.document.cluster.name.as_str(),
            address: known.layout.proxy.to_string(),
            document: Digest::of(known.document.text.as_bytes()),
            servers: proposal.servers.0,
        }
    }
}

/// Options for applying a change.
struct How {
    /// Whether to skip confirmation.
    yes: bool,
    /// Whether to take a snapshot before a version change.
    snapshot: bool,
    timeout: Duration,
}

impl How {
    fn of(yes: bool, snapshot: &BeforeVersion, timeout: Duration) -> Self {
        Self { yes, snapshot: !snapshot.without_snapshot, timeout }
    }
}

/// `vaultyard plan`
pub(crate) async fn plan(common: &Common, arguments: &Plan) -> Result<ExitCode, Failure> {
    let mut wish = Wish::read(common, arguments.file.as_deref())?;
    if let Ok(Program::Here(program)) = wish.program().await {
        wish.refuse_unreadable(&program).await?;
    }
    local::plugins::check(&wish.document.cluster, &wish.known.state.paths().binaries()).await?;
    let status = local::state::control(common.state.as_deref())?.status().await.ok();
    if status.is_some() {
        wish.refuse_removed().await?;
    }
    wish.proposal.expected = status.as_ref().map(|status| status.expected(Expected::HERE));
    let under_way = status.as_ref().and_then(Status::under_way);
    let Proposal { version, configuration, servers, expected, .. } = &wish.proposal;
    let expected = expected.as_ref().filter(|_| wish.proposal.replaces());
    let declared = &wish.document.cluster.servers;
    let vulnerable = versions::vulnerable(declared.software, &declared.version);
    let shown = LocalPlan {
        version: version.as_ref().map(|(from, to, passage)| VersionMove {
            from: from.to_string(),
            to: to.to_string(),
            reversible: *passage == Passage::BothWays,
        }),
        configuration: *configuration != ConfigurationChange::None,
        replaces: wish.proposal.replaces(),
        order: expected.map(|expected| expected.order.clone()),
        expected_seconds: expected.map(|expected| expected.takes.as_secs()),
        servers: servers.1,
        servers_before: servers.0,
        under_way: under_way.map(|condition| condition.message.clone()),
        notes: vulnerable.iter().map(Vulnerable::to_string).collect(),
    };
    if let Some(file) = &arguments.out {
        let found = Found::of(&wish);
        let plan = PlanFile::new(Target::Local, &wish.document, &arguments.images, &found)?;
        plan.write(file)?;
    }
    output::print(arguments.output.output, &shown, |shown| {
        let notes = shown.under_way.iter().chain(&shown.notes);
        let notes: String = notes.map(|note| format!("Note: {note}\n")).collect();
        format!("{notes}{}", wish.proposal)
    })?;
    Ok(arguments.exit_code(!wish.proposal.is_empty() || under_way.is_some()))
}

/// `vaultyard apply`
pub(crate) async fn run(common: &Common, mut arguments: Apply) -> Result<ExitCode, Failure> {
    let wish = match &arguments.plan {
        None => Wish::read(common, arguments.file.as_deref())?,
        Some(file) => {
            let plan = PlanFile::read(file, Target::Local, &mut arguments.images)?;
            let known = local::state::known(common.state.as_deref())?;
            let wish = Wish::of(known, plan.document(Target::Local)?)?;
            plan.still_holds(&Found::of(&wish))?;
            arguments.yes = true;
            wish
        }
    };
    let how = How::of(arguments.yes, &arguments.snapshot, arguments.timeout);
    carry_out(common, wish, None, how).await
}

/// `vaultyard upgrade`
pub(crate) async fn upgrade(common: &Common, arguments: &Upgrade) -> Result<ExitCode, Failure> {
    to_version(
        common,
        local::state::known(common.state.as_deref())?,
        &arguments.to,
        &arguments.change,
    )
    .await
}

/// `vaultyard rollback`
pub(crate) async fn rollback(common: &Common, arguments: &Change) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let change = known.state.version_change().map_err(failed)?;
    let former = local::document::before(&known.state)?;
    let document = match rollback::back(change.as_ref(), &known.document.cluster, former)? {
        Back::Version(to) => return to_version(common, known, &to, arguments).await,
        Back::Document(document) => *document,
    };
    let file = local::document::named_or_default(arguments.file.as_deref());
    let edit = Edit::of_declared(file, &known.document.text);
    let how = How::of(arguments.yes, &arguments.snapshot, arguments.timeout);
    carry_out(common, Wish::of(known, document)?, edit, how).await
}

async fn to_version(
    common: &Common,
    known: Known,
    to: &Version,
    arguments: &Change,
) -> Result<ExitCode, Failure> {
    let file = local::document::named_or_default(arguments.file.as_deref());
    let kept = known.document.text.clone();
    let (edit, document) = edit::with_version(file, kept, to, Target::Local)?;
    let wish = Wish::of(known, document)?;
    let how = How::of(arguments.yes, &arguments.snapshot, arguments.timeout);
    carry_out(common, wish, edit, how).await
}

/// Shows the plan, asks for confirmation, edits the file if necessary, and applies the change.
async fn carry_out(
    common: &Common,
    mut wish: Wish,
    edit: Option<Edit>,
    how: How,
) -> Result<ExitCode, Failure> {
    wish.proposal.kept = Before::of(&wish.document.cluster, how.snapshot);
    let control = local::state::control(common.state.as_deref())?;
    let status = control.status().await.map_err(|error| {
        failed(error).hint("run `vaultyard up -f FILE` to start the cluster with this document")
    })?;
    wish.refuse_removed().await?;
    wish.proposal.expected = Some(status.expected(Expected::HERE));
    output::data(&wish.proposal)?;
    let complete = status.under_way().is_none();
    if wish.proposal.is_empty() && complete && wish.document.text == wish.known.document.text {
        return Ok(ExitCode::SUCCESS);
    }
    let program = wish.program().await?;
    if let Program::Here(program) = &program {
        wish.refuse_unreadable(program).await?;
    }
    if !how.yes && !wish.proposal.is_empty() {
        output::ask::approve("Apply these changes?")?;
    }
    // The rollout in progress may be a version change that is waiting for its snapshot.
    if !how.yes && !how.snapshot && (wish.proposal.version.is_some() || !complete) {
        output::ask::approve_without_snapshot()?;
    }
    let progress = output::progress(common.quiet);
    if let Program::Fetch = program {
        let Servers { software, version, .. } = &wish.document.cluster.servers;
        let binaries = wish.known.state.paths().binaries();
        let program = program::fetch(*software, version, &binaries, &progress).await?;
        wish.refuse_unreadable(&program).await?;
    }
    let done = with_plugins(wish, edit, &control, status, &how, &progress).await;
    progress.end();
    progress.say(done?);
    Ok(ExitCode::SUCCESS)
}

/// Runs the rollout, preceded by a separate one if the servers need their plugins before the version changes.
async fn with_plugins(
    mut wish: Wish,
    edit: Option<Edit>,
    control: &Control,
    mut status: Status,
    how: &How,
    progress: &Progress,
) -> Result<String, Failure> {
    let Wish { known, document, .. } = &wish;
    local::plugins::fetch(&document.cluster, &known.state.paths().binaries(), progress).await?;
    if let Some(first) = edit::plugins_first(&known.document.cluster, document, Target::Local)? {
        let first = Wish::of(known.clone(), first)?;
        progress.say(format!(
            "Installing the plugins first, on {}:",
            first.document.cluster.servers.version
        ));
        bring(&first, None, control, status, how, progress).await?;
        wish.known.document = first.document;
        wish.refuse_removed().await?;
        progress.say(format!(
            "The plugins are running. Upgrading to {}:",
            wish.document.cluster.servers.version
        ));
        status = control.status().await.map_err(failed)?;
    }
    bring(&wish, edit, control, status, how, progress).await
}

/// Sends the document to the running `up`, waits for the rollout, and returns a summary.
async fn bring(
    wish: &Wish,
    edit: Option<Edit>,
    control: &Control,
    status: Status,
    &How { snapshot, timeout: within, .. }: &How,
    progress: &Progress,
) -> Result<String, Failure> {
    let began = Instant::now();
    if let Some(edit) = &edit {
        edit.make(&wish.document.text)?;
    }
    let since = Instant::now();
    // An older Vaultyard does not report this.
    let held = control.waits(Duration::ZERO).await.ok().map(|waits| waits.held);
    let changed = match (control.change(&wish.document.text, snapshot).await, &edit) {
        (Ok(changed), _) => changed,
        (Err(NotChanged::Refused(failure)), Some(edit)) => {
            edit.undo()?;
            return Err(failure);
        }
        (Err(NotChanged::Refused(failure)), None) => return Err(failure),
        (Err(NotChanged::Unknown(error)), _) => {
            return Err(failed(error).hint(
                "the document may or may not have been accepted; check with `vaultyard plan`, or run the \
                 command again",
            ));
        }
    };
    if changed.is_empty() {
        let reloads = wish.proposal.configuration == ConfigurationChange::Reload;
        let how = if reloads { "the servers reload their configuration; " } else { "" };
        return Ok(format!("{how}no server had to be replaced"));
    }
    let servers: Vec<_> = changed.into_keys().collect();
    progress.done(format!("the document is accepted; it changes {}", servers.join(", ")));
    let mut following = Following::new(progress, Some(status));
    let followed = follow(control, &mut following, progress);
    let Ok(followed) = tokio::time::timeout(within, followed).await else {
        let what = format!("timed out after {within:?}: {}", following.reason());
        return Err(Failure::text(Kind::NotInTime, what)
            .hint("the rollout continues; `vaultyard status` shows its progress"));
    };
    followed?;
    let (timeline, took) = (following.timeline(), began.elapsed());
    let now = control.waits(since.elapsed()).await.ok();
    let waits = held.zip(now).and_then(|proxy| waits::said([proxy]));
    let (waits, took) = (waits.unwrap_or_default(), took.as_secs_f64());
    Ok(format!("{timeline}{waits}all servers are up to date after {took:.1} s"))
}

/// Reports progress until every server is up to date.
async fn follow(
    control: &Control,
    following: &mut Following<'_>,
    progress: &Progress,
) -> Result<(), Failure> {
    loop {
        tokio::time::sleep(PAUSE).await;
        let now = control.status().await.map_err(failed)?;
        progress.waiting(&now.reason);
        let ready = now.phase == "Ready";
        if following.note(now)? && ready {
            return Ok(());
        }
    }
}
