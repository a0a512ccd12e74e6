//! `vaultyard apply`, `upgrade` and `rollback` with `--target kubernetes`: show the plan, ask for confirmation, then
//! proceed as `up` does.

use std::path::PathBuf;
use std::process::ExitCode;

use serde_json::Value;
use vaultyard_controllers::{declared, version_change};
use vaultyard_daemon as local;
use vaultyard_installer::protection;
use vaultyard_manifest::Target;
use vaultyard_model::Version;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::{self, Edit};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::rollback::{self, Back};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use crate::arguments::{Apply, Change, Common, Upgrade};
use crate::command::check;
use crate::command::plan;
use crate::command::up;
use crate::command::up::kubernetes::Wish;
use crate::kubernetes::find_cluster::{self, Found};
use crate::kubernetes::images;
use crate::output;
use crate::plan_file::PlanFile;

/// Shows the plan, asks for confirmation, and applies it.
pub(crate) async fn run(common: &Common, mut arguments: Apply) -> Result<ExitCode, Failure> {
    let plan = arguments.plan.as_ref();
    let plan = plan.map(|file| PlanFile::read(file, Target::Kubernetes, &mut arguments.images));
    let plan = plan.transpose()?;
    let document = match &plan {
        Some(plan) => plan.document(Target::Kubernetes)?,
        None => check::kubernetes::document(&common.kubernetes, arguments.file.as_deref())?,
    };
    let progress = output::progress(common.quiet);
    let release = images::admitted(&arguments.images, &document.cluster, &progress).await;
    progress.end();
    let wish = Wish {
        document,
        release: release?,
        adopt: arguments.adopt,
        snapshot: !arguments.snapshot.without_snapshot,
        timeout: arguments.timeout,
    };
    let api = find_cluster::api(&common.kubernetes).await?;
    carry_out(common, &api, wish, None, plan.map_or(Agreed::of(arguments.yes), Agreed::To)).await
}

/// How a change is confirmed.
enum Agreed {
    /// The user must be asked.
    Asked,
    /// `--yes` confirms any change.
    ToAll,
    /// A saved plan confirms exactly its changes.
    To(PlanFile),
}

impl Agreed {
    fn of(yes: bool) -> Self {
        if yes { Self::ToAll } else { Self::Asked }
    }
}

/// Applies the document with another version. The file is edited only after confirmation.
pub(crate) async fn upgrade(common: &Common, arguments: &Upgrade) -> Result<ExitCode, Failure> {
    let file = local::document::named_or_default(arguments.change.file.as_deref());
    let (api, kept) = match &file {
        Some(_) => (find_cluster::api(&common.kubernetes).await?, String::new()),
        None => {
            let (found, object) = declared_there(common).await?;
            (found.api, declared::text(&object))
        }
    };
    to_version(common, &api, (file, kept), &arguments.to, &arguments.change).await
}

/// Applies the previous document, if that is safe.
pub(crate) async fn rollback(common: &Common, arguments: &Change) -> Result<ExitCode, Failure> {
    let (found, object) = declared_there(common).await?;
    let cluster = declared::read(&object, &found.names)?.cluster;
    let (change, former) = (version_change::read(&object), declared::former(&object));
    let file = local::document::named_or_default(arguments.file.as_deref());
    match rollback::back(change.as_ref(), &cluster, former)? {
        Back::Version(to) => {
            let kept = declared::text(&object);
            to_version(common, &found.api, (file, kept), &to, arguments).await
        }
        Back::Document(document) => {
            // The comments and layout of the user's file are not available here.
            file.iter().for_each(|file| eprintln!("{}", edit::stays(file)));
            to_document(common, &found.api, *document, None, arguments).await
        }
    }
}

/// Returns the cluster and its `VaultCluster`.
pub(crate) async fn declared_there(common: &Common) -> Result<(Found, Value), Failure> {
    let found = find_cluster::cluster(common).await?;
    let object = ClusterObject::new(found.api.clone(), &found.names).read().await;
    Ok((found, object.map_err(failed)?.unwrap_or_default()))
}

async fn to_version(
    common: &Common,
    api: &Api,
    (file, kept): (Option<PathBuf>, String),
    to: &Version,
    arguments: &Change,
) -> Result<ExitCode, Failure> {
    let (edit, document) = edit::with_version(file, kept, to, Target::Kubernetes)?;
    to_document(common, api, document, edit, arguments).await
}

async fn to_document(
    common: &Common,
    api: &Api,
    document: Document,
    edit: Option<Edit>,
    arguments: &Change,
) -> Result<ExitCode, Failure> {
    let progress = output::progress(common.quiet);
    let release = images::admitted(&arguments.images, &document.cluster, &progress).await;
    progress.end();
    let release = release?;
    let snapshot = !arguments.snapshot.without_snapshot;
    let timeout = arguments.timeout;
    let wish = Wish { document, release, adopt: false, snapshot, timeout };
    carry_out(common, api, wish, edit, Agreed::of(arguments.yes)).await
}

async fn carry_out(
    common: &Common,
    api: &Api,
    wish: Wish,
    edit: Option<Edit>,
    agreed: Agreed,
) -> Result<ExitCode, Failure> {
    let progress = output::progress(common.quiet);
    let Wish { document, release, adopt, snapshot, .. } = &wish;
    // Check this before prompting and before editing the file.
    protection::change(api, &document.cluster, release).await?;
    let proposal =
        plan::kubernetes::propose(api, document, release, *adopt, *snapshot, &progress).await;
    progress.end();
    let proposal = proposal?;
    output::data(plan::kubernetes::picture::of(&proposal).trim_end())?;
    if let Agreed::To(kept) = &agreed {
        kept.still_holds(&plan::kubernetes::changes(api, &proposal))?;
    }
    if proposal.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    let yes = !matches!(agreed, Agreed::Asked);
    if !yes && !proposal.changes.is_empty() {
        output::ask::approve("Apply these changes?")?;
    }
    // The rollout in progress may be a version change that is waiting for its snapshot.
    if !yes && !snapshot && (proposal.changes_version() || proposal.under_way.is_some()) {
        output::ask::approve_without_snapshot()?;
    }
    if let Some(edit) = edit {
        edit.make(&document.text)?;
    }
    up::kubernetes::attended(&progress, up::kubernetes::bring(common, api, &wish, &progress)).await
}
