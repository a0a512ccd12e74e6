//! Maintains service account logins: gives the servers a token for TokenReview requests, renews it well before it
//! expires, and periodically tests a login.
//!
//! Only the leader's unsealer does this, starting as soon as its server is elected. The previous token stays valid
//! until it expires, so a leader change causes no gap.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::{info, warn};
use vaultyard_keys::access::ServiceAccounts;
use vaultyard_model::access::{Identity, SERVICE_ACCOUNT_MOUNT, ServiceIdentity};
use vaultyard_model::observed::Observed;
use vaultyard_model::port::reconciler::Report;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::port::server::CallError;
use vaultyard_model::{Secret, ServerName};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_pod::TOKEN_FOLDER;
use vaultyard_runtime::failure::Failure;
use vaultyard_target_kubernetes::{Api, ApiError, token_request};
use vaultyard_vault::{Client, TokenReview};

use super::pod;

/// The requested lifetime of the reviewer token. It is renewed at half of that.
pub(super) const LIFETIME: Duration = Duration::from_secs(1200);
/// How often a login is tested while healthy. Only this shows whether the servers can still reach the API server.
const VERIFY_INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// The timeout for one renewal and login test.
const DEADLINE: Duration = Duration::from_secs(10);
/// The login timeout.
const LOGIN: Duration = Duration::from_secs(5);
/// The delay after a failed attempt.
const AGAIN: SignedDuration = SignedDuration::from_secs(5);

/// How often to check whether this pod's server is the leader and whether anything is due.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[async_trait]
impl Reconciler for Reviewer {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let waiting = self.keep(now).await.err();
        let waiting = waiting.map(|reason| Waiting { reason, stuck: false });
        ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL }
    }
}

/// Returns the service accounts that may log in.
pub(crate) fn service_accounts(names: &Names) -> ServiceAccounts {
    let name = |identity| match identity {
        ServiceIdentity::Administrator => names.administrator(),
        ServiceIdentity::TokenReviewer => names.token_reviewer(),
    };
    ServiceAccounts {
        names: ServiceIdentity::ALL.map(|identity| (identity, name(identity))).into(),
        namespace: names.operations().to_owned(),
        audience: names.audience(),
    }
}

/// The reconciler of the servers' reviewer token.
pub(crate) struct Reviewer {
    api: Api,
    names: Names,
    /// The server of this pod.
    server: ServerName,
    /// A client for that server, with the administrator certificate.
    administrator: Arc<Client>,
    observed: watch::Receiver<Option<Observed>>,
    /// The report of the access reconciler. No login works until it has finished.
    access: watch::Receiver<Report>,
    /// The API server URL for pods.
    host: String,
    given: Option<Given>,
    /// The token for the test login, and its validity.
    own: Option<(Secret, Span)>,
    failed: Option<Failed>,
}

/// The servers' current TokenReview configuration.
struct Given {
    reviewer: Span,
    authorities: String,
    /// When the last test login succeeded, or `None` if it failed.
    verified_at: Option<Timestamp>,
}

/// The validity period of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// When it was issued.
    pub since: Timestamp,
    /// When it expires.
    pub until: Timestamp,
}

struct Failed {
    at: Timestamp,
    why: String,
}

/// Why the reviewer token could not be configured, or does not work.
#[derive(Debug, thiserror::Error)]
enum GiveError {
    #[error("{0}")]
    Token(#[from] ApiError),
    #[error("the server {0}")]
    Call(#[from] CallError),
    #[error(
        "the test login failed (the server {error}): check that the server pods can reach {host} \
         and that {account} may create tokenreviews. If the auth method was changed, \
         run `vaultyard keys repair-login --target kubernetes`"
    )]
    Unverified { error: CallError, host: String, account: String },
    #[error("timed out after {} s", DEADLINE.as_secs())]
    Late,
}

impl Reviewer {
    /// Creates a reviewer that has not configured a token yet.
    pub(crate) fn new(
        api: Api,
        names: Names,
        server: ServerName,
        administrator: Arc<Client>,
        observed: watch::Receiver<Option<Observed>>,
        access: watch::Receiver<Report>,
    ) -> Result<Self, Failure> {
        let host = pod::variable("KUBERNETES_SERVICE_HOST")?;
        let host = url(&host, &pod::variable("KUBERNETES_SERVICE_PORT")?);
        let (given, own, failed) = (None, None, None);
        Ok(Self { api, names, server, administrator, observed, access, host, given, own, failed })
    }

    /// On the leader, ensures that the servers have a valid token and that logins work. Returns the reason if not.
    async fn keep(&mut self, now: Timestamp) -> Result<(), String> {
        let leads =
            self.observed.borrow().as_ref().and_then(Observed::leader) == Some(&self.server);
        let set_up = self.access.borrow().lacks().is_none();
        if !(leads && set_up) {
            (self.given, self.failed) = (None, None);
            let before = if leads { "the auth methods are set up" } else { "it is the leader" };
            return Err(format!("it does not test service account logins until {before}"));
        }
        let file = PathBuf::from(TOKEN_FOLDER).join("ca.crt");
        let authorities = std::fs::read_to_string(&file)
            .map_err(|error| format!("{}: {error}", file.display()))?;
        let due = match &self.failed {
            Some(failed) => now.duration_since(failed.at).abs() >= AGAIN,
            None => self.given.as_ref().is_none_or(|given| given.is_due(&authorities, now)),
        };
        if due {
            match timeout(DEADLINE, self.renew(authorities, now)).await {
                Ok(Ok(())) => self.failed = None,
                Ok(Err(error)) => self.note(&error, now),
                Err(_) => self.note(&GiveError::Late, now),
            }
        }
        let works = self.given.as_ref().is_some_and(|given| given.works(now));
        match &self.failed {
            Some(failed) if !works => Err(failed.why.clone()),
            _ => Ok(()),
        }
    }

    fn note(&mut self, error: &GiveError, now: Timestamp) {
        let why = format!("service account logins: {error}");
        if self.failed.as_ref().is_none_or(|failed| failed.why != why) {
            warn!("{why}");
        }
        self.failed = Some(Failed { at: now, why });
    }

    /// Replaces the servers' token if it is old or the CAs have changed, then tests a login. The known state is
    /// retained on failure.
    async fn renew(&mut self, authorities: String, now: Timestamp) -> Result<(), GiveError> {
        // A failed login may mean that the auth method was recreated without its configuration.
        let serves = |given: &Given| given.verified_at.is_some() && given.serves(&authorities, now);
        if !self.given.as_ref().is_some_and(serves) {
            let (token, span) = self.ask(None, LIFETIME, now).await?;
            self.write(&authorities, &token).await?;
            info!(until = %span.until, "configured the servers' token reviewer");
            self.given = Some(Given { reviewer: span, authorities, verified_at: None });
        }
        let own = match self.own.take().filter(|(_, span)| span.is_young(now)) {
            Some(own) => own,
            None => self.ask(Some(&self.names.audience()), token_request::SHORTEST, now).await?,
        };
        let proof = self.verify_login(&own.0).await;
        self.own = Some(own);
        if let Some(given) = &mut self.given {
            given.verified_at = proof.is_ok().then_some(now);
        }
        let (host, account) = (self.host.clone(), self.names.token_reviewer());
        proof.map_err(|error| GiveError::Unverified { error, host, account })
    }

    async fn ask(
        &self,
        audience: Option<&str>,
        lifetime: Duration,
        now: Timestamp,
    ) -> Result<(Secret, Span), GiveError> {
        let (operations, account) = (self.names.operations(), self.names.token_reviewer());
        let token = self.api.request_token(operations, &account, audience, lifetime).await?;
        Ok((token.token, Span { since: now, until: token.until }))
    }

    /// Writes the configuration as the administrator. It controls who can log in, so no long-lived login may write it.
    async fn write(&self, authorities: &str, reviewer: &Secret) -> Result<(), CallError> {
        let login = self.administrator.log_in(Identity::Administrator.as_str(), LOGIN).await?;
        let administrator = self.administrator.with_token(&login.token);
        let review = TokenReview { host: &self.host, authorities, reviewer };
        let written = administrator.configure_token_review(SERVICE_ACCOUNT_MOUNT, &review).await;
        administrator.revoke_self().await?;
        written
    }

    /// Logs in with a service account and out again.
    async fn verify_login(&self, token: &Secret) -> Result<(), CallError> {
        let role = ServiceIdentity::TokenReviewer.as_str();
        let client = &self.administrator;
        let login =
            client.log_in_as_service_account(SERVICE_ACCOUNT_MOUNT, role, token, LOGIN).await?;
        client.with_token(&login.token).revoke_self().await
    }
}

impl Given {
    /// Returns whether logins are known to work.
    fn works(&self, now: Timestamp) -> bool {
        self.verified_at.is_some() && now < self.reviewer.until
    }

    /// Returns whether the servers' token is still current.
    fn serves(&self, authorities: &str, now: Timestamp) -> bool {
        self.authorities == authorities && self.reviewer.is_young(now)
    }

    /// Returns whether a renewal or a login test is due.
    fn is_due(&self, authorities: &str, now: Timestamp) -> bool {
        let quiet = |at| now >= at && now.duration_since(at) < VERIFY_INTERVAL;
        !self.verified_at.is_some_and(quiet) || !self.serves(authorities, now)
    }
}

impl Span {
    /// Returns whether less than half of the period has passed and the clock has not gone backwards.
    pub(super) fn is_young(self, now: Timestamp) -> bool {
        let half = self.until.duration_since(self.since) / 2;
        now >= self.since && now.duration_since(self.since) < half
    }
}

/// Returns the URL of the API server as pods reach it.
fn url(host: &str, port: &str) -> String {
    if host.contains(':') {
        format!("https://[{host}]:{port}")
    } else {
        format!("https://{host}:{port}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn a_token_is_fresh_for_half_of_its_lifetime() {
        let span = Span { since: at(1_000), until: at(1_600) };
        assert!(span.is_young(at(1_299)));
        assert!(!span.is_young(at(1_300)));
        assert!(!span.is_young(at(999)));
        // The API server shortened the lifetime, or the clock was wrong.
        assert!(!Span { until: at(900), ..span }.is_young(at(1_000)));
    }

    #[test]
    fn a_login_is_retried_periodically_and_after_any_change() {
        let reviewer = Span { since: at(1_000), until: at(2_200) };
        let given =
            Given { reviewer, authorities: "ours".to_owned(), verified_at: Some(at(1_500)) };
        assert!(!given.is_due("ours", at(1_529)));
        assert!(given.is_due("ours", at(1_530)));
        assert!(given.is_due("others", at(1_529)));
        assert!(given.is_due("ours", at(1_499)), "the clock was put back");
        let late = Given { verified_at: Some(at(1_599)), ..given };
        assert!(late.is_due("ours", at(1_600)), "its token is old");
        assert!(late.works(at(2_199)) && !late.works(at(2_200)));
        let refused = Given { verified_at: None, ..late };
        assert!(refused.is_due("ours", at(1_500)) && !refused.works(at(1_500)));
    }

    #[test]
    fn an_api_server_is_reached_by_either_kind_of_address() {
        assert_eq!(url("10.96.0.1", "443"), "https://10.96.0.1:443");
        assert_eq!(url("fd00::1", "443"), "https://[fd00::1]:443");
    }
}
