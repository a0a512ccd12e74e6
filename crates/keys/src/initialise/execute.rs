//! Executes the unsealer's steps. Makes no decisions.

use jiff::Timestamp;
use vaultyard_model::port::key_storage::{Create, ObjectName};
use vaultyard_model::port::server::CallError;
use vaultyard_model::port::volume::Record;

use super::seen::{Given, InitAnswer, LostAnswers, Refused, Trouble};
use super::step::Step;
use super::{HeldAnswer, Unsealer};
use crate::envelope::{Header, Keys, seal};
use crate::last_unsealed::Unsealing;
use crate::probe;
use crate::record::{self, Generation, Intent, IntentId, Released};
use crate::stored::KeyRing;

type Done = Result<(), Trouble>;

/// The result of submitting one set of shares.
enum Taken {
    /// The server received all the shares it needs.
    All,
    /// The server's data is encrypted with other keys. Holds the server's error.
    Refused(String),
    /// The server needs this many shares, and the set has fewer.
    TooFew(usize),
}

pub(super) fn passing(text: impl Into<String>) -> Trouble {
    Trouble { passes: true, text: text.into() }
}

pub(super) fn lasting(text: impl Into<String>) -> Trouble {
    Trouble { passes: false, text: text.into() }
}

impl Unsealer {
    pub(super) async fn execute(&mut self, step: &Step, now: Timestamp) -> Done {
        match step {
            Step::ProbeEncryption => self.probe_encryption().await,
            Step::ProbeStore => self.probe_store().await,
            Step::RecordIntentInStore { attempt } => self.record_in_store(*attempt, now).await,
            Step::RecordIntentOnVolume(generation) => self.record_on_volume(generation).await,
            Step::Request(generation) => self.request(generation, now).await,
            Step::KeepAnswerOnVolume => self.keep_answer().await,
            Step::StoreKeys => self.store_keys().await,
            Step::VerifyKeys(generation) => self.verify_stored_keys(generation).await,
            Step::Release(generation) => self.release(generation, now).await,
            Step::Unseal => {
                let result = self.unseal(now).await;
                // The cached shares may predate a rekey. They stay cached if the store cannot be read.
                if result.is_err() && self.memory.unanswered == 0 {
                    self.observe_store().await.ok();
                }
                result
            }
            Step::ForgetAnswer => Ok(self.ports.volume.remove(Record::Answer).await?),
            Step::Restart(fault) => self.restart(fault).await,
            Step::Wipe(why) => self.wipe(why).await,
            Step::DiscardIntent(_) => self.discard_intent().await,
            Step::RemovePeer(_) => self.remove_peer().await,
            Step::Join { leader } => self.join(leader, now).await,
        }
    }

    async fn probe_encryption(&mut self) -> Done {
        probe::encryption(&*self.ports.encryption, &*self.ports.random).await?;
        self.memory.encryption_probed = true;
        Ok(())
    }

    async fn probe_store(&mut self) -> Done {
        probe::store(&*self.ports.store, &*self.ports.random).await?;
        self.memory.store_probed = true;
        Ok(())
    }

    async fn record_in_store(&mut self, attempt: u32, now: Timestamp) -> Done {
        let intent = IntentId::random(&*self.ports.random).map_err(passing)?;
        let generation = Generation { attempt, intent };
        let bytes = self.intent_bytes(&generation, now)?;
        let (store, name) = (&self.ports.store, ObjectName::Intent(attempt));
        if store.create(&name, &bytes).await? == Create::Exists {
            return Err(passing(format!("{name} was created concurrently by another process")));
        }
        match store.read(&name).await? {
            Some(object) if object.bytes == bytes => {}
            _ => {
                return Err(lasting(format!(
                    "{} does not return {name} as it was written",
                    store.describe()
                )));
            }
        }
        self.memory.recorded = Some(generation);
        Ok(())
    }

    /// Copies the intent from the store to the volume, so that both hold identical bytes.
    async fn record_on_volume(&mut self, generation: &Generation) -> Done {
        let name = ObjectName::Intent(generation.attempt);
        let Some(object) = self.ports.store.read(&name).await? else {
            return Err(self.lost_by_store(&format!("{name} is missing from the store")));
        };
        let existing = record::read::<Intent>(&object.bytes).map(|intent| intent.generation);
        if existing.as_ref() != Ok(generation) {
            return Err(self.lost_by_store(&format!("{name} in the store was replaced")));
        }
        self.ports.volume.write(Record::Intent, &object.bytes).await?;
        self.memory.may_request = Some(generation.clone());
        Ok(())
    }

    /// Handles an intent that the store has lost. The store is probed again before the next intent is written.
    fn lost_by_store(&mut self, what: &str) -> Trouble {
        self.memory.recorded = None;
        self.memory.store_probed = false;
        lasting(what)
    }

    fn intent_bytes(&self, generation: &Generation, now: Timestamp) -> Result<Vec<u8>, Trouble> {
        let (cluster, server) = (&self.subject.cluster, &self.subject.server);
        let intent = Intent::new(generation.clone(), cluster, server, now);
        record::write(&intent).map_err(|error| lasting(error.to_string()))
    }

    /// Sends `sys/init`. Unless it returns keys, its outcome is unknown, so it is retried only if it never reached the
    /// server.
    async fn request(&mut self, generation: &Generation, now: Timestamp) -> Done {
        self.memory.may_request = None;
        let split = self.subject.split;
        let answered = self.ports.own.initialise(split.kind, split.shares, split.threshold).await;
        let keys = match answered {
            Ok(keys) => keys,
            Err(error @ CallError::Unreachable(_)) => {
                self.memory.may_request = Some(generation.clone());
                return Err(passing(format!("the server {error}; nothing was sent")));
            }
            Err(error) => return Err(self.lost_answer(&error, now)),
        };
        let (cluster, software) = (&self.subject.cluster, self.subject.software);
        let header = Header::new(cluster, generation.clone(), now, split, software);
        let keys = Keys { header, shares: keys.shares, root_token: keys.root_token };
        self.secrets.answer = Some(HeldAnswer { keys, envelope: None });
        self.memory.verified_generation = None;
        self.memory.answer =
            Some(InitAnswer { generation: generation.clone(), kept: None, stored: false });
        Ok(())
    }

    fn lost_answer(&mut self, error: &CallError, now: Timestamp) -> Trouble {
        let times = self.memory.lost.as_ref().map_or(0, |lost| lost.times).saturating_add(1);
        self.memory.lost = Some(LostAnswers { times, at: now, why: error.to_string() });
        passing(format!("the server {error}; it may or may not have been initialised"))
    }

    async fn keep_answer(&mut self) -> Done {
        let envelope = self.answer_envelope().await?;
        let kept = self.ports.volume.write(Record::Answer, &envelope).await;
        if let Some(answer) = &mut self.memory.answer {
            answer.kept = Some(kept.is_ok());
        }
        Ok(kept?)
    }

    async fn store_keys(&mut self) -> Done {
        let envelope = self.answer_envelope().await?;
        let Some(answer) = &mut self.memory.answer else {
            return Ok(());
        };
        let name = ObjectName::Keys(answer.generation.attempt);
        // An existing object may be from an earlier process of ours. Verification compares it.
        self.ports.store.create(&name, &envelope).await?;
        answer.stored = true;
        Ok(())
    }

    async fn answer_envelope(&mut self) -> Result<Vec<u8>, Trouble> {
        let held = self.secrets.answer.as_mut();
        let HeldAnswer { keys, envelope } =
            held.ok_or_else(|| lasting("there is no init response"))?;
        if let Some(envelope) = envelope {
            return Ok(envelope.clone());
        }
        let sealed = seal(keys, &*self.ports.encryption, &*self.ports.random).await;
        // The keys are still in memory, so every failure is retried.
        let sealed = sealed.map_err(|error| passing(error.to_string()))?;
        Ok(envelope.insert(sealed).clone())
    }

    async fn verify_stored_keys(&mut self, generation: &Generation) -> Done {
        let name = ObjectName::Keys(generation.attempt);
        let place = self.ports.store.describe();
        let Some(object) = self.ports.store.read(&name).await? else {
            if let Some(answer) = &mut self.memory.answer {
                answer.stored = false;
            }
            return Err(lasting(format!("{place} accepted {name} but does not return it")));
        };
        let read = self.open_stored(generation.attempt, &object.bytes).await?;
        let same = match &self.secrets.answer {
            Some(answer) => read.same_as(&answer.keys),
            None => read.header.generation == *generation,
        };
        if !same {
            return Err(lasting(format!(
                "{name} in {place} does not hold the keys that the server returned"
            )));
        }
        self.take(KeyRing::from_keys(read));
        self.secrets.answer = None;
        self.memory.answer = None;
        self.memory.verified_generation = Some(generation.clone());
        Ok(())
    }

    async fn release(&mut self, generation: &Generation, now: Timestamp) -> Done {
        let bytes = record::write(&Released::new(generation.clone(), now));
        let bytes = bytes.map_err(|error| lasting(error.to_string()))?;
        Ok(self.ports.volume.write(Record::Released, &bytes).await?)
    }

    async fn unseal(&mut self, now: Timestamp) -> Done {
        let ring = self.secrets.keys.clone().ok_or_else(|| lasting("no keys are loaded"))?;
        let mut refused = None;
        let mut needed = 0;
        // A server restored from an old snapshot needs the keys of that time.
        for keys in after(ring.newest_first(), self.memory.tried) {
            self.memory.tried = Some(keys.header.rekey);
            match self.give(keys).await {
                Ok(Taken::All) => return self.were_given(keys, now),
                Ok(Taken::Refused(why)) => refused = refused.or(Some(why)),
                Ok(Taken::TooFew(wanted)) => needed = wanted,
                Err(error) => {
                    self.memory.challenge_failed = is_failed_challenge(&error);
                    let silent = matches!(error, CallError::NoAnswer(_));
                    self.memory.unanswered =
                        if silent { self.memory.unanswered.saturating_add(1) } else { 0 };
                    return Err(passing(format!("the server {error}")));
                }
            }
        }
        let Header { generation, shares, .. } = &ring.current().header;
        Err(match (refused, ring.lacks()) {
            // The right keys may be among those that could not be read.
            (Some(why), Some(lacks)) => lasting(format!(
                "the server refuses the stored keys ({why}), and some keys could not be read: {lacks}"
            )),
            (Some(why), None) => self.refused(generation, why, now),
            (None, _) => {
                lasting(format!("the server needs {needed} shares, but only {shares} are stored"))
            }
        })
    }

    fn were_given(&mut self, keys: &Keys, now: Timestamp) -> Done {
        let Header { generation, rekey, .. } = &keys.header;
        self.memory.unanswered = 0;
        self.memory.challenge_failed = false;
        self.memory.refused = None;
        self.memory.verified_generation = Some(generation.clone());
        let (keys, rekey, process) = (generation.clone(), *rekey, self.pid());
        self.memory.given = Some(Given { keys, rekey, at: now, process });
        Ok(())
    }

    async fn give(&self, keys: &Keys) -> Result<Taken, CallError> {
        let server = &self.ports.own;
        let status = server.reset_unseal().await?;
        let needed = usize::from(status.threshold);
        if needed > keys.shares.len() {
            return Ok(Taken::TooFew(needed));
        }
        for (given, share) in (1..=needed).zip(&keys.shares) {
            match server.unseal(share, status.migration).await {
                Ok(status) if !status.sealed => break,
                Ok(_) => {}
                Err(CallError::Refused { status: 400, errors })
                    if given == needed && is_key_mismatch(&errors) =>
                {
                    return Ok(Taken::Refused(errors.join("; ")));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(Taken::All)
    }

    fn refused(&mut self, keys: &Generation, why: String, now: Timestamp) -> Trouble {
        let before = self.memory.refused.take().filter(|refused| refused.keys == *keys);
        let times = before.map_or(0, |refused| refused.times).saturating_add(1);
        self.memory.refused =
            Some(Refused { keys: keys.clone(), at: now, times, why: why.clone() });
        // Reported as transient, because `decide` chooses what to do about it.
        passing(format!("the server refuses the stored keys: {why}"))
    }

    /// Records that these keys unsealed this server. A failed write is only logged.
    pub(super) fn keep_in_log(&self, given: &Given, now: Timestamp) {
        let Some(log) = &self.ports.log else { return };
        let (generation, rekey) = (given.keys.clone(), given.rekey);
        let unsealing = Unsealing { generation, rekey, at: now };
        if let Err(error) = log.keep(unsealing, &self.subject.server) {
            tracing::warn!(%error, "cannot record the last unseal");
        }
    }

    async fn join(&mut self, leader: &str, now: Timestamp) -> Done {
        self.memory.challenge_failed = false;
        let joined = self.ports.own.join(leader, &self.subject.authority).await;
        joined.map_err(|error| passing(format!("the server {error}")))?;
        self.memory.join_requested_at = Some(now);
        Ok(())
    }

    async fn discard_intent(&mut self) -> Done {
        self.ports.volume.remove(Record::Intent).await?;
        self.memory.recorded = None;
        self.memory.may_request = None;
        self.memory.wiped = None;
        Ok(())
    }
}

/// Iterates over all key sets, starting after the one that was tried last.
fn after(all: &[Keys], tried: Option<Option<u32>>) -> impl Iterator<Item = &Keys> {
    let tried = all.iter().position(|keys| Some(keys.header.rekey) == tried);
    let (before, after) = all.split_at(tried.map_or(0, |tried| tried + 1));
    after.iter().chain(before)
}

/// Returns whether the server's request to complete its join was refused, or did not reach the leader.
fn is_failed_challenge(error: &CallError) -> bool {
    matches!(error, CallError::Refused { errors, .. } if errors.iter().any(|it| it.contains("raft/bootstrap/answer")))
}

/// Returns whether the errors mean that the server's data is encrypted with other keys. The status alone is not enough:
/// the server returns 400 for many errors, and a match can lead to a wipe.
pub(crate) fn is_key_mismatch(errors: &[String]) -> bool {
    let said = |text: &str| errors.iter().any(|error| error.contains(text));
    said("message authentication failed") || said("invalid key")
}
