//! Orders and renews the publicly trusted certificate, and checks that it is served.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use rustls::pki_types::ServerName as TlsName;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::acme::pace::{self, hold};
use vaultyard_certificates::acme::{Acme, CertificateOrder, Failed, Memory, Record};
use vaultyard_certificates::authority::Issued;
use vaultyard_certificates::inspect::San;
use vaultyard_certificates::supplied::Chain;
use vaultyard_certificates::tls;
use vaultyard_model::cluster::Challenge;
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{DnsName, chain};

use super::After;
use super::served_certificate::{self, Shown};
use crate::system::SystemClock;

/// The poll interval while healthy.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
/// The poll interval while the certificate is not served yet. It grows to a tenth of the time already waited.
const BUSY: Duration = Duration::from_millis(200);
/// The longest delay before checking again whether an order is allowed.
const HELD: Duration = Duration::from_secs(60);

/// How long a new certificate may go unserved before the previous one is restored. Google's load balancer takes up
/// to 10 minutes to read the Secret, and 15 more to update its front ends.
const UNSEEN: SignedDuration = SignedDuration::from_mins(45);
/// The delay before the next order after the previous certificate was restored.
const NEXT_TRY: SignedDuration = SignedDuration::from_hours(6);

/// How long renewal information is cached: the minimum and maximum (RFC 9773, section 4.3), and the time if the ACME
/// server returns none.
const SOONEST: Duration = Duration::from_secs(60);
const LATEST: Duration = Duration::from_secs(24 * 3_600);
const SILENT: Duration = Duration::from_secs(6 * 3_600);

/// The storage of the certificate, and the component that serves it.
#[async_trait]
pub trait PublicStore: Memory {
    /// Returns the stored certificate.
    ///
    /// # Errors
    /// Fails if the certificate cannot be read.
    async fn certificate(&self) -> Result<Option<Issued>, String>;

    /// Stores a new certificate.
    ///
    /// # Errors
    /// Fails if the certificate cannot be stored. The previous one then remains.
    async fn keep_certificate(&self, issued: &Issued) -> Result<(), String>;

    /// Installs the certificate and checks that it is served.
    ///
    /// # Errors
    /// Fails if the certificate is not served, with the address and what it serves instead.
    async fn shown(&self, issued: &Issued, certificate: &Certificate) -> Result<(), String>;
}

/// Checks that `address` serves this certificate for `host`. It is verified only against its own issuer, if `pem` has
/// it: public trust is for clients to decide.
///
/// # Errors
/// Fails if the handshake fails or presents a different certificate.
pub async fn is_shown(
    address: SocketAddr,
    host: &DnsName,
    pem: &str,
    certificate: &Certificate,
) -> Result<(), String> {
    let verified = Chain::parse(pem.as_bytes()).and_then(|it| it.verify(host, SystemClock.now()));
    verified.map_err(|defect| defect.to_string())?;
    // The chain may have no issuer to trust. The handshake still proves that the server has the certificate's key.
    let trust = tls::unverified_client_config().map_err(|error| chain(&error))?;
    let name = TlsName::try_from(host.as_str().to_owned()).map_err(|error| error.to_string())?;
    match served_certificate::look(address, name, &certificate.serial, &trust).await {
        Shown::Fresh(shown) if shown == *certificate => Ok(()),
        Shown::Fresh(_) => Err(format!("{host} at {address}: it serves another certificate")),
        Shown::Stale(_, why) | Shown::Nobody(why) => Err(format!("{host} at {address}: {why}")),
    }
}

/// The reconciler for the ACME certificate.
pub struct PublicCertificate {
    /// The DNS names that the certificate must cover.
    pub names: Vec<DnsName>,
    /// The URL of the ACME directory.
    pub directory: String,
    /// The ACME client.
    pub acme: Acme,
    /// The challenge type.
    pub challenge: Challenge,
    /// The challenge responder.
    pub challenges: Arc<dyn Challenges>,
    /// The storage of the certificate and the ACME state.
    pub store: Arc<dyn PublicStore>,
    /// The precondition for contacting the ACME server.
    pub after: After,
    /// The state from earlier reconciles.
    pub found: CertificateMemory,
}

/// The state that [`PublicCertificate`] retains between reconciles.
#[derive(Default)]
pub struct CertificateMemory {
    /// The last served certificate, for `status`.
    served: Option<String>,
    /// The cached renewal information.
    asked: Option<Asked>,
    /// The previous certificate, until the new one is served.
    before: Option<Before>,
    /// Whether `status` has reported that the first certificate is being ordered.
    announced: bool,
    /// When the right certificate was first found not to be served.
    waiting_since: Option<Timestamp>,
}

/// A certificate that was renewed.
pub struct Before {
    issued: Issued,
    /// The serial number of its replacement, and when that was stored.
    renewed: (String, Timestamp),
}

/// The ACME server's renewal information for a certificate.
pub struct Asked {
    serial: String,
    window: Option<(Timestamp, Timestamp)>,
    /// When to fetch it again.
    until: Timestamp,
}

#[async_trait]
impl Reconciler for PublicCertificate {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let Lacking { reason, stuck, next } = match self.keep(now).await {
            Ok(did) => {
                self.found.waiting_since = None;
                return ReconcileOutcome { did, waiting: None, next: IDLE_INTERVAL };
            }
            Err(lacking) => lacking,
        };
        let waited = now.duration_since(*self.found.waiting_since.get_or_insert(now));
        let next = next.max((waited.unsigned_abs() / 10).min(IDLE_INTERVAL));
        ReconcileOutcome { did: None, waiting: Some(Waiting { reason, stuck }), next }
    }

    fn found(&self) -> Option<String> {
        self.found.served.clone()
    }
}

/// The reason why the right certificate is not served.
struct Lacking {
    reason: String,
    stuck: bool,
    next: Duration,
}

impl Lacking {
    fn with_reason(reason: String, next: Duration) -> Self {
        Self { reason, stuck: false, next }
    }
}

impl PublicCertificate {
    async fn keep(&mut self, now: Timestamp) -> Result<Option<&'static str>, Lacking> {
        let cannot = |why: String| Lacking::with_reason(why, HELD);
        let kept = self.store.certificate().await.map_err(cannot)?;
        let kept = kept.and_then(|issued| {
            let certificate = Certificate::from_pem(issued.chain.as_bytes()).ok()?;
            Some((issued, certificate))
                .filter(|(_, it)| self.is_for_our_names(it) && now < it.not_after)
        });
        let Some((issued, certificate)) = kept else {
            // Only the first order waits. An unrelated problem in the zone must not prevent a renewal.
            if let Some(waiting) = self.after.lacks() {
                return Err(Lacking::with_reason(waiting.reason, BUSY));
            }
            // An order can take minutes.
            if !std::mem::replace(&mut self.found.announced, true) {
                let reason = format!("ordering the certificate from {}", self.directory);
                return Err(Lacking::with_reason(reason, Duration::ZERO));
            }
            return self.order(None, now).await.map(|()| Some("ordered"));
        };
        // Serve the current certificate while it is valid, even if renewal fails.
        let shown = self.show(&issued, &certificate).await;
        match &shown {
            Ok(()) => self.found.before = None,
            Err(lacking) => self.put_back(&certificate, &lacking.reason, now).await?,
        }
        let window = self.window(&issued, &certificate, now).await;
        if now < pace::renewed_at(&certificate, window, moment(&certificate.serial)) {
            return shown.map(|()| None);
        }
        let replaces = window.is_some().then_some(issued.chain.as_str());
        let ordered = self.order(replaces, now).await;
        // Record the renewal even if the new certificate is not served yet.
        if let Ok(Some(new)) = self.store.certificate().await
            && new.chain != issued.chain
            && let Ok(new) = Certificate::from_pem(new.chain.as_bytes())
        {
            self.found.before = Some(Before { issued, renewed: (new.serial, now) });
        }
        ordered.map(|()| Some("ordered"))
    }

    /// Restores the previous certificate if the new one has gone unserved for too long. A load balancer, for example,
    /// may have rejected it.
    async fn put_back(
        &mut self,
        certificate: &Certificate,
        why: &str,
        now: Timestamp,
    ) -> Result<(), Lacking> {
        let is_late = |before: &mut Before| {
            let (serial, since) = &before.renewed;
            *serial == certificate.serial && now.duration_since(*since) >= UNSEEN
        };
        let Some(Before { issued, .. }) = self.found.before.take_if(is_late) else { return Ok(()) };
        let reason = format!(
            "the new certificate was never served, so the previous one was restored: {why}"
        );
        tracing::warn!("{reason}");
        let failed = |why: String| Lacking::with_reason(why, HELD);
        let until = now + NEXT_TRY;
        let noted = Record::unseen(self.store.as_ref(), &self.names, (now, until), reason.clone());
        noted.await.map_err(|error| failed(error.why))?;
        self.store.keep_certificate(&issued).await.map_err(failed)?;
        Err(failed(reason))
    }

    /// Returns the renewal window that the ACME server suggests, fetching it again once the cached one expires.
    async fn window(
        &mut self,
        issued: &Issued,
        certificate: &Certificate,
        now: Timestamp,
    ) -> Option<(Timestamp, Timestamp)> {
        let holds = |it: &&Asked| it.serial == certificate.serial && now < it.until;
        if let Some(asked) = self.found.asked.as_ref().filter(holds) {
            return asked.window;
        }
        let suggested = self.acme.suggested(&issued.chain, self.store.as_ref()).await;
        let pause = suggested.map_or(SILENT, |it| it.holds.clamp(SOONEST, LATEST));
        let until = now + SignedDuration::try_from(pause).unwrap_or_default();
        let window = suggested.map(|it| it.window);
        self.found.asked = Some(Asked { serial: certificate.serial.clone(), window, until });
        window
    }

    fn is_for_our_names(&self, certificate: &Certificate) -> bool {
        let names = self.names.iter().map(|name| San::Dns(name.to_string()));
        names.into_iter().all(|name| certificate.sans.contains(&name))
    }

    async fn order(&mut self, replaces: Option<&str>, now: Timestamp) -> Result<(), Lacking> {
        let failed = |error: vaultyard_certificates::acme::AcmeError| Lacking {
            stuck: error.of == Failed::Refused,
            ..Lacking::with_reason(error.why, BUSY)
        };
        let record = Record::load(self.store.as_ref()).await.map_err(failed)?;
        if let Some(held) = hold(&record, &self.directory, &self.names, now) {
            let left = Duration::try_from(held.until.duration_since(now)).unwrap_or_default();
            let last = record.last_failure().map(|why| format!(": {why}")).unwrap_or_default();
            let reason = format!("{}{last}; the next attempt is at {}", held.why, held.until);
            return Err(Lacking {
                stuck: record.is_refused(),
                ..Lacking::with_reason(reason, left.min(HELD))
            });
        }
        let new_order = CertificateOrder { names: &self.names, replaces };
        let way = (self.challenge, self.challenges.as_ref());
        let obtained = self.acme.obtain(new_order, way, self.store.as_ref(), now).await;
        let issued = obtained.map_err(failed)?;
        let certificate = Certificate::from_pem(issued.chain.as_bytes())
            .map_err(|error| Lacking::with_reason(format!("the new certificate {error}"), HELD))?;
        self.store
            .keep_certificate(&issued)
            .await
            .map_err(|why| Lacking::with_reason(why, HELD))?;
        tracing::info!(
            serial = certificate.serial,
            issuer = certificate.issuer,
            "public certificate issued"
        );
        self.show(&issued, &certificate).await
    }

    async fn show(&mut self, issued: &Issued, certificate: &Certificate) -> Result<(), Lacking> {
        let shown = self.store.shown(issued, certificate).await;
        shown.map_err(|why| Lacking::with_reason(why, BUSY))?;
        self.found.served =
            Some(format!("{}, valid until {}", certificate.issuer, certificate.not_after));
        Ok(())
    }
}

/// Maps a serial number to a value between 0 and 1, so that a certificate's renewal time is stable.
fn moment(serial: &str) -> f64 {
    let last = serial.get(serial.len().saturating_sub(4)..).unwrap_or_default();
    u16::from_str_radix(last, 16).map_or(0.5, |number| f64::from(number) / f64::from(u16::MAX))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use vaultyard_certificates::acme::Client;
    use vaultyard_certificates::{Authority, Entries, Usage, Wanted};
    use vaultyard_model::{ClusterName, Secret};
    use vaultyard_testkit::fixed::SeededRandom;
    use zeroize::Zeroizing;

    use super::*;
    use crate::acme::PersistentChallenge;

    /// A store that always serves one certificate, whatever is stored.
    struct Stubborn {
        sees: String,
        kept: Mutex<(String, Vec<u8>)>,
        record: Mutex<Option<Vec<u8>>>,
    }

    #[async_trait]
    impl Memory for Stubborn {
        async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
            Ok(self.record.lock().unwrap().clone().map(Zeroizing::new))
        }

        async fn save(&self, record: &[u8]) -> Result<(), String> {
            *self.record.lock().unwrap() = Some(record.to_vec());
            Ok(())
        }
    }

    #[async_trait]
    impl PublicStore for Stubborn {
        async fn certificate(&self) -> Result<Option<Issued>, String> {
            let (chain, key) = self.kept.lock().unwrap().clone();
            Ok(Some(Issued { chain, key: Secret::new(key) }))
        }

        async fn keep_certificate(&self, issued: &Issued) -> Result<(), String> {
            *self.kept.lock().unwrap() = (issued.chain.clone(), issued.key.expose().to_vec());
            Ok(())
        }

        async fn shown(&self, issued: &Issued, _: &Certificate) -> Result<(), String> {
            if issued.chain == self.sees { Ok(()) } else { Err("an older one".to_owned()) }
        }
    }

    #[tokio::test]
    async fn a_certificate_that_is_never_served_is_replaced_by_the_previous_one() {
        let (random, now) = (SeededRandom::new(1), Timestamp::now());
        let cluster = ClusterName::new("vault").unwrap();
        let mut entries = Entries::new("test", std::collections::BTreeMap::new());
        let authority = Authority::open(&mut entries, &cluster, &random, now).unwrap();
        let name = DnsName::new("vault.example.test").unwrap();
        let wanted = Wanted {
            usage: Usage::Server,
            common_name: "vault".to_owned(),
            dns_names: vec![name.clone()],
            addresses: Vec::new(),
            lifetime: Duration::from_secs(90 * 86_400),
        };
        let [old, new] = [0, 1].map(|_| authority.issue(&wanted, &random, now).unwrap());
        let store = Arc::new(Stubborn {
            sees: old.chain.clone(),
            kept: Mutex::new((new.chain.clone(), new.key.expose().to_vec())),
            record: Mutex::default(),
        });
        let client = Client {
            email: None,
            profile: None,
            preferred_chain: None,
            external_account: None,
            authorities: None,
        };
        let directory = "https://127.0.0.1:9/dir".to_owned();
        let serial = Certificate::from_pem(new.chain.as_bytes()).unwrap().serial;
        let mut reconciler = PublicCertificate {
            names: vec![name],
            acme: Acme::new(&directory, client).unwrap(),
            directory,
            challenge: Challenge::DnsPersist01,
            challenges: Arc::new(PersistentChallenge),
            store: store.clone(),
            after: After::NOTHING,
            found: CertificateMemory {
                before: Some(Before { issued: old, renewed: (serial, now) }),
                ..CertificateMemory::default()
            },
        };
        assert!(reconciler.reconcile(now).await.waiting.is_some());
        let slowest = reconciler.reconcile(now + SignedDuration::from_mins(25)).await;
        assert_eq!(store.kept.lock().unwrap().0, new.chain, "Google may take this long");
        assert_eq!(slowest.next, IDLE_INTERVAL);
        let said = reconciler.reconcile(now + UNSEEN).await.waiting.unwrap().reason;
        assert!(said.contains("the previous one was restored: an older one"), "{said}");
        assert_eq!(reconciler.reconcile(now + UNSEEN).await.waiting, None);
        let record = Record::load(store.as_ref()).await.unwrap();
        let held = hold(&record, &reconciler.directory, &reconciler.names, now + UNSEEN).unwrap();
        assert_eq!(held.until, now + UNSEEN + NEXT_TRY);
    }
}
