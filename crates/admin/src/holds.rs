//! Seals and unseals a cluster, and pauses and resumes its automation. Each operation stores its request in one write
//! and then only waits, so it can be repeated after any interruption.

use std::time::Duration;

use async_trait::async_trait;
use tokio::time::{Instant, sleep};
use vaultyard_api::Status;
use vaultyard_model::duration::Short;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::holds::{Hold, Holds};
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::shell::quoted;
use vaultyard_runtime::system::SystemClock;

use crate::guard::perform;
use crate::wait::Notes;
use crate::{Caller, Guarded, Location, Result, record_action};

/// How long a request may take to show in the status.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(60);
/// How long unsealed servers may take to elect a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// One of the two holds.
#[derive(Clone, Copy)]
pub enum HoldKind {
    /// `vaultyard seal`
    Seal,
    /// `vaultyard pause`
    Pause,
}

/// The storage of a target's holds.
#[async_trait(?Send)]
pub trait HoldAdmin: Guarded {
    /// Returns the cluster's name.
    async fn cluster_name(&self) -> Result<String>;

    /// Stores or lifts a hold.
    async fn store(&self, kind: HoldKind, hold: Option<&Hold>) -> Result<()>;

    /// Seals the servers that the stored seal alone may not reach.
    async fn enforce_seal(&self) -> Result<()> {
        Ok(())
    }

    /// Returns the current status, or `None` if the cluster is stopped. Fails if the status is stale.
    async fn live_status(&self) -> Result<Option<Status>>;
}

/// Refuses an operation that needs a running server.
pub(crate) fn refuse_sealed(holds: &Holds) -> Result<()> {
    holds.why_sealed().map_or(Ok(()), |why| Err(Failure::text(Kind::Refused, why)))
}

/// Refuses to lift a seal that was requested after the `planned` one.
pub(crate) fn refuse_newer_seal(holds: &Holds, planned: Option<&Hold>) -> Result<()> {
    let times = |seal: &Hold| (seal.at, seal.repeated_at);
    if holds.seal.as_ref().is_none_or(|it| Some(times(it)) == planned.map(times)) {
        return Ok(());
    }
    Err(Failure::text(Kind::Failed, "cannot unseal: `vaultyard seal` ran after this command began")
        .hint("the cluster stays sealed; find out why, then run `vaultyard unseal`"))
}

/// The holds of one cluster, as changed by one operator.
pub struct HoldOperator {
    location: Location,
    store: Box<dyn HoldAdmin>,
    operator: String,
}

impl HoldOperator {
    /// Returns the holds of the cluster at `location`. `operator` is the name that is recorded.
    pub fn new(location: Location, caller: Caller, operator: String) -> Self {
        let store = crate::open(&location, caller);
        Self { location, store, operator }
    }

    /// Returns the cluster's name. Fails unless there is exactly one cluster.
    pub async fn cluster_name(&self) -> Result<String> {
        self.store.cluster_name().await
    }

    /// Seals every server, and waits until that is confirmed. An earlier seal keeps its operator and reason.
    pub async fn seal(&self, reason: &str, progress: &Progress) -> Result<()> {
        if let Some(earlier) = self.store.holds().await?.seal {
            let repeated = Hold { repeated_at: Some(SystemClock.now()), ..earlier };
            // The earlier seal holds even if this write fails.
            self.store.store(HoldKind::Seal, Some(&repeated)).await.ok();
        } else {
            let stored = self.store.store(HoldKind::Seal, Some(&self.hold(Some(reason)))).await;
            stored.map_err(|failure| {
                failure.hint("nothing is sealed; `vaultyard down` also stops the servers")
            })?;
        }
        let command = format!("seal --reason {}", quoted(reason));
        let (enforced, ()) =
            tokio::join!(self.store.enforce_seal(), self.record(&command, progress));
        enforced?;
        let confirmed = self.until(CONFIRMATION_TIMEOUT, progress, Status::is_fully_sealed).await;
        confirmed.map(drop).map_err(|why| {
            Failure::text(Kind::NotInTime, format!("cannot confirm that every server is sealed: {why}")).hint(
                "the seal stays in effect; disconnect or power off the machine of a server that cannot be reached. \
                 An older Vaultyard ignores the seal: stop its servers with `vaultyard down`",
            )
        })
    }

    /// Returns the cluster's seal. Fails if protection forbids [`unseal`](Self::unseal).
    pub async fn plan_unseal(&self) -> Result<Option<Hold>> {
        self.store.permit(Operation::Unseal).await?;
        Ok(self.store.holds().await?.seal)
    }

    /// Lifts the `planned` seal, and waits for a leader. Returns `false` if the cluster is stopped.
    pub async fn unseal(&self, planned: Option<&Hold>, progress: &Progress) -> Result<bool> {
        let lift = async {
            refuse_newer_seal(&self.store.holds().await?, planned)?;
            self.store.store(HoldKind::Seal, None).await
        };
        perform(&*self.store, Operation::Unseal, lift).await?;
        self.record("unseal", progress).await;
        let serves = |status: &Status| status.seal().is_none() && status.leader().is_some();
        self.until(LEADER_TIMEOUT, progress, serves).await.map_err(|why| {
            let what = format!("there is no leader after {}: {why}", Short(LEADER_TIMEOUT));
            Failure::text(Kind::NotInTime, what)
                .hint("the request is stored; `vaultyard why` shows what is missing")
        })
    }

    /// Pauses automation, for `duration` or until [`resume`](Self::resume). Replaces an earlier pause.
    pub async fn pause(
        &self,
        duration: Option<Duration>,
        reason: Option<&str>,
        progress: &Progress,
    ) -> Result<Hold> {
        let until = duration.map(|duration| SystemClock.now().checked_add(duration)).transpose();
        let until =
            until.map_err(|_| Failure::text(Kind::BadInput, "cannot pause: --for is too long"))?;
        let pause = Hold { until, ..self.hold(reason) };
        self.store.store(HoldKind::Pause, Some(&pause)).await?;
        // A full disk has no room for the details.
        let pause = self.store.holds().await?.pause.unwrap_or(pause);
        let duration = duration.map(|it| format!(" --for {}", Short(it))).unwrap_or_default();
        let reason = reason.map(|it| format!(" --reason {}", quoted(it))).unwrap_or_default();
        self.record(&format!("pause{duration}{reason}"), progress).await;
        let holds = Holds { seal: None, pause: Some(pause.clone()) };
        // Both are absent once a short pause has expired.
        let is_shown = |status: &Status| {
            status.pause().map(|it| it.message.clone()) == holds.why_paused(SystemClock.now())
        };
        self.confirm("pause", progress, is_shown).await.map(|()| pause)
    }

    /// Resumes automation.
    pub async fn resume(&self, progress: &Progress) -> Result<()> {
        self.store.store(HoldKind::Pause, None).await?;
        self.record("resume", progress).await;
        self.confirm("end of the pause", progress, |status| status.pause().is_none()).await
    }

    fn hold(&self, reason: Option<&str>) -> Hold {
        let (by, at) = (Some(self.operator.clone()), Some(SystemClock.now()));
        Hold { by, at, reason: reason.map(str::to_owned), ..Hold::default() }
    }

    async fn record(&self, command: &str, progress: &Progress) {
        record_action(&self.location, &self.operator, command, progress).await;
    }

    async fn confirm(
        &self,
        what: &str,
        progress: &Progress,
        is_shown: impl Fn(&Status) -> bool,
    ) -> Result<()> {
        self.until(CONFIRMATION_TIMEOUT, progress, is_shown).await.map(drop).map_err(|why| {
            Failure::text(Kind::NotInTime, format!("cannot confirm the {what}: {why}")).hint(
                "the request is stored, and `vaultyard status` shows when it takes effect; an older Vaultyard ignores it",
            )
        })
    }

    /// Waits until the status passes `is_done`, and returns `true`, or `false` if the cluster is stopped. The error is
    /// the last reason for waiting.
    async fn until(
        &self,
        timeout: Duration,
        progress: &Progress,
        is_done: impl Fn(&Status) -> bool,
    ) -> Result<bool, String> {
        let (deadline, mut notes) = (Instant::now() + timeout, Notes::default());
        loop {
            let why = match self.store.live_status().await {
                Ok(None) => return Ok(false),
                Ok(Some(status)) if is_done(&status) => return Ok(true),
                Ok(Some(status)) => {
                    notes.report(&status, progress);
                    status.reason
                }
                Err(failure) => failure.message().to_owned(),
            };
            if Instant::now() > deadline {
                return Err(why);
            }
            progress.waiting(why);
            sleep(POLL_INTERVAL).await;
        }
    }
}
