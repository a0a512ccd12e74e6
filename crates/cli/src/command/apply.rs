//! `vaultyard apply` and `upgrade`: plan, show, confirm, apply.

pub(super) mod rollback;

use std::process::ExitCode;

use vaultyard_admin::{ApplyRequest, ClusterAdmin, SavedPlan, Takeover};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::{self, Edit};
use vaultyard_runtime::failure::Failure;
use vaultyard_settings::Summary;

use super::settings::included::Included;
use super::{interruptible, with_progress};
use crate::arguments::{Apply, Change, Common, Upgrade};
use crate::output::{self, applied, ask};

/// How a change is confirmed.
enum Consent {
    /// The user is asked.
    Prompt,
    /// `--yes` confirms any change.
    Any,
    /// A saved plan confirms exactly its changes.
    Saved(Box<SavedPlan>),
}

impl Consent {
    fn from_flag(yes: bool) -> Self {
        if yes { Self::Any } else { Self::Prompt }
    }
}

pub(super) async fn run(common: &Common, arguments: &Apply) -> Result<ExitCode, Failure> {
    let (location, mut images) = (common.location(), arguments.images.options());
    let (document, consent) = match &arguments.plan {
        Some(file) => {
            let saved = SavedPlan::read(file, location.target(), &mut images)?;
            (saved.document(location.target())?, Consent::Saved(saved.into()))
        }
        None => (
            location.desired(arguments.file.as_deref(), &mut images).await?,
            Consent::from_flag(arguments.yes),
        ),
    };
    let settings = match &consent {
        Consent::Saved(saved) => {
            Included::new(common, saved.settings.clone(), &document.cluster).await?
        }
        _ => Included::read(common, arguments.file.as_deref(), &document.cluster).await?,
    };
    let mut request = ApplyRequest::new(document, images, arguments.timeout);
    request.takeover = Takeover::from_flag(arguments.adopt);
    request.snapshot = !arguments.snapshot.without_snapshot;
    confirm_and_apply(common, &*common.admin(), &request, settings, consent).await
}

/// Applies the document with another version. The file is edited only after confirmation.
pub(super) async fn upgrade(
    common: &Common,
    Upgrade { to, change }: &Upgrade,
) -> Result<ExitCode, Failure> {
    let (admin, file) = (common.admin(), common.location().file(change.file.as_deref()).await?);
    let stored = match file {
        Some(_) => String::new(),
        None => admin.declared().await?.document.text,
    };
    let request =
        request(change, edit::with_version(file, stored, to, common.location().target())?);
    confirm_and_apply(common, &*admin, &request, None, Consent::from_flag(change.yes)).await
}

fn request(change: &Change, (edit, document): (Option<Edit>, Document)) -> ApplyRequest {
    let mut request = ApplyRequest::new(document, change.images.options(), change.timeout);
    (request.edit, request.snapshot) = (edit, !change.snapshot.without_snapshot);
    request
}

async fn confirm_and_apply(
    common: &Common,
    admin: &dyn ClusterAdmin,
    request: &ApplyRequest,
    settings: Option<Included>,
    consent: Consent,
) -> Result<ExitCode, Failure> {
    let plan = with_progress(common, async |progress| {
        admin.authorize(request, progress).await?;
        admin.plan(request, progress).await
    });
    let mut plan = plan.await?;
    let summary = match &settings {
        Some(settings) => settings.add_to(&request.document.cluster, &mut plan).await?,
        None => Summary::default(),
    };
    output::data(plan.text.trim_end())?;
    if let Consent::Saved(saved) = &consent {
        saved.still_holds(&plan)?;
    }
    if let Some(obstacle) = plan.obstacle.take() {
        return Err(obstacle);
    }
    if matches!(consent, Consent::Prompt) {
        if plan.has_changes || !summary.changes.is_empty() {
            ask::approve("Apply these changes?")?;
        }
        // The pending rollout may be a version change that is waiting for its snapshot.
        if !request.snapshot && (plan.changes_version || plan.rollout_pending) {
            ask::approve_without_snapshot()?;
        }
    }
    if plan.has_changes || plan.rollout_pending || plan.text_differs {
        let applied = with_progress(common, async |progress| {
            interruptible(admin.apply(request, progress)).await
        });
        output::note(common, applied::summary(common, &request.document.cluster, &applied.await?))?;
    }
    if let Some(settings) = settings {
        with_progress(common, async |progress| {
            interruptible(settings.apply(Some(&summary), progress)).await
        })
        .await?;
    }
    Ok(ExitCode::SUCCESS)
}
