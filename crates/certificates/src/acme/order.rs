//! Runs one ACME order, from account to certificate.

use std::time::Duration;

use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeType, Identifier, NewOrder,
    Order, OrderStatus, RetryPolicy,
};
use jiff::{SignedDuration, Timestamp};
use vaultyard_model::DnsName;
use vaultyard_model::cluster::Challenge;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};

use super::account::problem_type;
use super::renewal_info::identifier;
use super::{Acme, AcmeError, CertificateOrder, Failed, Memory, Outcome, Record, key};
use crate::authority::Issued;
use crate::inspect::Certificate;
use crate::tls;

/// The policy for polling an order. The server's `Retry-After` takes precedence.
const TIMEOUT: RetryPolicy = RetryPolicy::new()
    .initial_delay(Duration::from_millis(100))
    .backoff(1.5)
    .timeout(Duration::from_secs(180));

impl Acme {
    /// Obtains a certificate, then removes the challenge responses of this order and of earlier ones.
    ///
    /// # Errors
    /// Returns [`AcmeError`], and records the failure for [`hold`](super::pace::hold).
    pub async fn obtain(
        &self,
        new_order: CertificateOrder<'_>,
        (kind, challenges): (Challenge, &dyn Challenges),
        memory: &dyn Memory,
        now: Timestamp,
    ) -> Result<Issued, AcmeError> {
        let mut record = Record::load(memory).await?;
        let mut obtained = self.order(new_order, (kind, challenges), &mut record, memory).await;
        if let Err(error) = &mut obtained
            && (kind, error.of) == (Challenge::DnsPersist01, Failed::Proof)
            // Must not return early: the failure has to be recorded below to delay the next order.
            && let Ok(written) = self.to_be_written(new_order.names, &mut record, memory).await
        {
            error.why = format!("{}; {written}", error.why);
        }
        let left = record.proofs();
        let cleaned = if left.is_empty() { Ok(()) } else { challenges.withdraw(&left).await };
        // If cleanup fails, the next order retries it.
        if cleaned.is_ok() {
            record.leaves(&[]);
        }
        let outcome = match &obtained {
            Ok(_) => Outcome::Issued,
            Err(error) => Outcome::Failed {
                of: error.of,
                not_before: error
                    .retry_after
                    .and_then(|wait| now.checked_add(SignedDuration::try_from(wait).ok()?).ok()),
            },
        };
        let failure = obtained.as_ref().err().map(|error| error.why.clone());
        record.note(&self.terms(new_order.names, new_order.renewal), now, outcome, failure);
        record.keep(memory).await?;
        obtained
    }

    async fn order(
        &self,
        new_order: CertificateOrder<'_>,
        (kind, challenges): (Challenge, &dyn Challenges),
        record: &mut Record,
        memory: &dyn Memory,
    ) -> Result<Issued, AcmeError> {
        let failed = |error: instant_acme::Error| self.failed(&error);
        let mut order = self.begin(new_order, record, memory).await?;
        let kind = match kind {
            Challenge::Dns01 => ChallengeType::Dns01,
            Challenge::DnsPersist01 => ChallengeType::Unknown("dns-persist-01".to_owned()),
            Challenge::Http01 => ChallengeType::Http01,
        };
        let is_persistent = matches!(kind, ChallengeType::Unknown(_));
        let proofs = self.proofs(&mut order, &kind).await?;
        if is_persistent {
            self.ask_to_look(&mut order, &kind).await?;
        } else if !proofs.is_empty() {
            let mut left = record.proofs();
            left.extend(proofs.iter().cloned());
            record.leaves(&left);
            record.keep(memory).await?;
            challenges.present(&proofs).await.map_err(|error| AcmeError {
                of: match error {
                    ChallengeError::Fatal(_) => Failed::Refused,
                    ChallengeError::Retryable(_) => Failed::Own,
                },
                ..AcmeError::own(error)
            })?;
            self.ask_to_look(&mut order, &kind).await?;
        }
        if order.poll_ready(&TIMEOUT).await.map_err(failed)? != OrderStatus::Ready {
            return Err(self.why_not(&mut order).await);
        }
        let names = new_order.names.iter().map(ToString::to_string).collect();
        let key_type = self.key_type.unwrap_or_default();
        let generated = tokio::task::spawn_blocking(move || key::generate(names, key_type)).await;
        let (key, request) = generated.map_err(AcmeError::own)?.map_err(AcmeError::own)?;
        order.finalize_csr(&request).await.map_err(failed)?;
        let chain = order.poll_certificate(&TIMEOUT).await.map_err(failed)?;
        Ok(Issued { chain: self.preferred(chain, record, memory).await, key })
    }

    /// Returns a hint naming the persistent TXT record that an operator must create
    /// (<https://datatracker.ietf.org/doc/draft-ietf-acme-dns-persist/>).
    async fn to_be_written(
        &self,
        names: &[DnsName],
        record: &mut Record,
        memory: &dyn Memory,
    ) -> Result<String, AcmeError> {
        let directory = self.transport.read(&self.directory).await.map_err(AcmeError::own)?;
        let issuer = directory["meta"]["caaIdentities"][0].as_str().unwrap_or_default();
        let account = self.account(record, memory).await?;
        let names = names.iter().map(|name| format!("_validation-persist.{name}"));
        let names = names.collect::<Vec<_>>().join(" and ");
        Ok(format!("{names} must have the TXT record \"{issuer}; accounturi={}\"", account.id()))
    }

    /// Returns the offered chain that leads to the preferred root, or `first` if none does.
    async fn preferred(&self, first: String, record: &mut Record, memory: &dyn Memory) -> String {
        let Some(root) = &self.preferred_chain else { return first };
        let others = self.transport.chain().map(|chain| chain.others).unwrap_or_default();
        if leads_to(&first, root) {
            return first;
        }
        let Ok(account) = self.account(record, memory).await else { return first };
        for url in others {
            // The library can only parse orders, so take the chain from the transport.
            account.order(url).await.ok();
            if let Some(chain) = self.transport.chain().filter(|it| leads_to(&it.pem, root)) {
                return chain.pem;
            }
        }
        first
    }

    async fn begin(
        &self,
        CertificateOrder { names, replaces, .. }: CertificateOrder<'_>,
        record: &mut Record,
        memory: &dyn Memory,
    ) -> Result<Order, AcmeError> {
        let identifiers: Vec<_> =
            names.iter().map(|name| Identifier::Dns(name.to_string())).collect();
        let mut replaces = replaces.and_then(identifier);
        let wanted = |replaces: Option<CertificateIdentifier<'static>>| {
            let order = NewOrder::new(&identifiers);
            let order = match replaces {
                Some(replaced) => order.replaces(replaced),
                None => order,
            };
            match &self.profile {
                Some(profile) => order.profile(profile),
                None => order,
            }
        };
        let mut account: Account = self.account(record, memory).await?;
        let mut recreated = false;
        loop {
            let error = match account.new_order(&wanted(replaces.clone())).await {
                Ok(order) => return Ok(order),
                Err(error) => error,
            };
            match problem_type(&error) {
                // The ACME server was reset, or the account belongs to another server.
                Some("accountDoesNotExist") if !recreated => {
                    recreated = true;
                    record.lost_account(&self.directory);
                    account = self.account(record, memory).await?;
                }
                // An earlier order replaced the certificate and its result was lost, or another account ordered it.
                Some("alreadyReplaced" | "unauthorized" | "malformed") if replaces.is_some() => {
                    replaces = None;
                }
                _ => return Err(self.failed(&error)),
            }
        }
    }

    /// Returns the challenge responses for the pending authorizations.
    async fn proofs(
        &self,
        order: &mut Order,
        kind: &ChallengeType,
    ) -> Result<Vec<Proof>, AcmeError> {
        let mut proofs = Vec::new();
        let mut open = order.authorizations();
        while let Some(authorization) = open.next().await {
            let mut authorization = authorization.map_err(|error| self.failed(&error))?;
            if authorization.status != AuthorizationStatus::Pending {
                continue;
            }
            let Identifier::Dns(host) = authorization.identifier().identifier.clone() else {
                continue;
            };
            let Some(challenge) = authorization.challenge(kind.clone()) else {
                return Err(AcmeError {
                    of: Failed::Refused,
                    ..AcmeError::own(format!("the ACME server does not offer {kind:?} for {host}"))
                });
            };
            let authorization = challenge.key_authorization();
            proofs.push(Proof {
                host: DnsName::new(&host).map_err(AcmeError::own)?,
                token: challenge.token.clone(),
                authorization: authorization.as_str().to_owned(),
                digest: authorization.dns_value(),
            });
        }
        Ok(proofs)
    }

    async fn ask_to_look(&self, order: &mut Order, kind: &ChallengeType) -> Result<(), AcmeError> {
        let mut open = order.authorizations();
        while let Some(authorization) = open.next().await {
            let mut authorization = authorization.map_err(|error| self.failed(&error))?;
            if authorization.status == AuthorizationStatus::Pending
                && let Some(mut challenge) = authorization.challenge(kind.clone())
            {
                challenge.set_ready().await.map_err(|error| self.failed(&error))?;
            }
        }
        Ok(())
    }

    /// Returns the server's error for the failed challenge.
    async fn why_not(&self, order: &mut Order) -> AcmeError {
        let mut open = order.authorizations();
        while let Some(Ok(mut authorization)) = open.next().await {
            if authorization.refresh().await.is_err() {
                continue;
            }
            let problem = authorization.challenges.iter().find_map(|it| it.error.clone());
            if let Some(problem) = problem {
                let error = self.failed(&instant_acme::Error::Api(problem));
                return AcmeError { of: Failed::Proof, ..error };
            }
        }
        let why = format!("{} rejected the order without giving a reason", self.directory);
        AcmeError { of: Failed::Service, why, retry_after: None }
    }
}

/// Returns whether the last certificate in the chain was issued by a root with this common name.
fn leads_to(chain: &str, root: &str) -> bool {
    let last = tls::certificates(chain.as_bytes()).ok().and_then(|mut all| all.pop());
    let last = last.and_then(|last| Certificate::from_der(&last).ok());
    last.is_some_and(|last| {
        last.issuer.split(", ").any(|part| part.strip_prefix("CN=") == Some(root))
    })
}
