//! Observes the server, its volume, the store and the other servers. The only side effect is that decrypted keys are
//! cached in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use jiff::Timestamp;
use serde::de::DeserializeOwned;
use vaultyard_model::ServerName;
use vaultyard_model::access::{REKEY_FIELD, REKEY_PATH};
use vaultyard_model::observed::State;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::server::{CallError, KeyKind, Server};
use vaultyard_model::port::volume::Record;
use vaultyard_model::usage::Meter;

use super::caught_up::{caught_up, logs_of};
use super::seen::{Absence, InitAnswer, Membership, Own, PeerSeen, StoreSeen, Trouble, VolumeSeen};
use super::step::Wipe;
use super::{HeldAnswer, Unsealer};
use crate::access::MARKER_PATH;
use crate::access::decide::Marker;
use crate::envelope::{self, Expected, Keys, OpenError};
use crate::last_unsealed::UnsealLog;
use crate::record::{self, Generation, Intent, Released};
use crate::stored::{self, KeyRing, LoadError};

impl From<KeyStorageError> for Trouble {
    fn from(error: KeyStorageError) -> Self {
        Self { passes: error.is_retryable(), text: error.to_string() }
    }
}

impl From<LoadError> for Trouble {
    fn from(error: LoadError) -> Self {
        Self { passes: error.is_retryable(), text: error.to_string() }
    }
}

impl From<OpenError> for Trouble {
    fn from(error: OpenError) -> Self {
        Self { passes: error.is_retryable(), text: error.to_string() }
    }
}

impl Unsealer {
    /// Observes the server's state. Forgets shares that were submitted to a process that has exited.
    pub(super) async fn observe_own(&mut self, now: Timestamp) -> Own {
        let own = own(&*self.ports.own).await;
        let pid = self.pid();
        if self.memory.keys.is_some() {
            self.memory.keys_since.get_or_insert(now);
        }
        let given = self
            .memory
            .given
            .take_if(|given| given.process != pid || !matches!(own, Own::Sealed { .. }));
        match own {
            Own::Unsealed => {
                // The shares submitted to this process have unsealed it.
                if let Some(given) = given.filter(|given| given.process == pid) {
                    self.keep_in_log(&given, now);
                }
                self.memory.refused = None;
                self.memory.tried = None;
                self.memory.unanswered = 0;
                self.memory.uninitialised_since = None;
                self.memory.member_looked.get_or_insert(now);
                // A server that was removed from raft is unsealed too; see `note_membership`.
                self.memory.restarted_for.take_if(|fault| *fault != Wipe::TakenOut);
            }
            Own::Uninitialised => {
                self.memory.uninitialised_since.get_or_insert(now);
            }
            // Reload rejected keys each time, in case the right store has been restored.
            Own::Sealed { .. } if self.memory.refused.is_some() => self.forget_keys(),
            Own::Hangs(_) => {
                self.memory.unanswered = self.memory.unanswered.saturating_add(1);
            }
            Own::Absent(_) | Own::Sealed { .. } | Own::Removed => {}
        }
        match own {
            Own::Unsealed => {}
            Own::Removed => drop(self.memory.outside_since.get_or_insert(now)),
            _ => self.memory.outside_since = None,
        }
        if own != Own::Unsealed {
            self.memory.member_looked = None;
        }
        self.observe_progress(now);
        own
    }

    /// Tracks whether a server that does not answer is busy, as it is when it opens large data.
    fn observe_progress(&mut self, now: Timestamp) {
        if self.memory.unanswered == 0 {
            (self.meter, self.memory.idle_since) = (None, None);
            return;
        }
        self.memory.idle_since.get_or_insert(now);
        let Some((pid, usage)) = self.pid().zip(self.ports.host.usage()) else { return };
        let time = now.as_duration().unsigned_abs();
        let meter = match self.meter {
            Some((measured, meter)) if measured == pid => meter.after(time, usage),
            _ => Meter::start(time, usage),
        };
        if meter.last_work() == Some(time) {
            self.memory.idle_since = Some(now);
        }
        self.meter = Some((pid, meter));
    }

    pub(super) fn pid(&self) -> Option<u32> {
        self.ports.host.process().pid()
    }

    /// Reads the records on the volume. Loads an init response that can be decrypted, and drops cached keys that do not
    /// match the records.
    pub(super) async fn observe_volume(&mut self) -> Result<VolumeSeen, Trouble> {
        let intent = self.record::<Intent>(Record::Intent).await?.map(|intent| intent.generation);
        let released =
            self.record::<Released>(Record::Released).await?.map(|released| released.generation);
        let answer = match self.ports.volume.read(Record::Answer).await? {
            Some(bytes) => Some(self.open_answer(intent.as_ref(), bytes).await),
            None => None,
        };
        let volume = VolumeSeen { intent, answer, released };
        if let (Some(needed), Some(keys)) = (volume.generation(), &self.memory.keys)
            && needed != keys
        {
            self.forget_keys();
        }
        Ok(volume)
    }

    async fn record<T: DeserializeOwned>(&self, record: Record) -> Result<Option<T>, Trouble> {
        let damaged = |wrong| Trouble {
            passes: false,
            text: format!("{} on the server's volume {wrong}", record.file_name()),
        };
        match self.ports.volume.read(record).await? {
            Some(bytes) => record::read(&bytes).map(Some).map_err(damaged),
            None => Ok(None),
        }
    }

    async fn open_answer(
        &mut self,
        intent: Option<&Generation>,
        bytes: Vec<u8>,
    ) -> Result<Generation, Trouble> {
        let Some(intent) = intent else {
            let text = "its intent record is missing".to_owned();
            return Err(Trouble { passes: false, text });
        };
        if self.memory.verified_generation.as_ref() == Some(intent) {
            return Ok(intent.clone());
        }
        let (cluster, attempt) = (&self.subject.cluster, intent.attempt);
        let expected = Expected { cluster, attempt, rekey: None };
        let keys = envelope::open(&bytes, expected, &*self.ports.encryption).await?;
        let generation = keys.header.generation.clone();
        self.memory.answer =
            Some(InitAnswer { generation: generation.clone(), kept: Some(true), stored: false });
        self.secrets.answer = Some(HeldAnswer { keys, envelope: Some(bytes) });
        Ok(generation)
    }

    /// Reads the store and caches the keys that can be decrypted.
    pub(super) async fn observe_store(&mut self) -> Result<StoreSeen, Trouble> {
        let stored = stored::look(&*self.ports.store).await?;
        let (cluster, place) = (&self.subject.cluster, self.ports.store.describe());
        let opened = stored.open(cluster, &place, &*self.ports.encryption).await;
        let keys = match opened {
            Ok(None) => None,
            Ok(Some(ring)) => Some(Ok(self.take(ring))),
            Err(error) => Some(Err(error.into())),
        };
        Ok(StoreSeen { attempts: stored.attempts, intents: stored.intents, keys })
    }

    /// Returns the key kind. Servers that migrate to auto-unseal accept their unseal shares during and after the
    /// migration. Servers that migrate away from it accept the recovery keys.
    pub(super) fn kind(&self) -> KeyKind {
        let kept = self.secrets.keys.as_ref().map(|ring| ring.current().header.kind());
        match (self.subject.split.kind, kept) {
            (KeyKind::Recovery, None | Some(KeyKind::Recovery)) => KeyKind::Recovery,
            _ => KeyKind::Unseal,
        }
    }

    pub(super) async fn open_stored(&self, attempt: u32, bytes: &[u8]) -> Result<Keys, OpenError> {
        let expected = Expected { cluster: &self.subject.cluster, attempt, rekey: None };
        envelope::open(bytes, expected, &*self.ports.encryption).await
    }

    /// Caches the stored keys, so that the next unseal does not wait for the store.
    pub(super) fn take(&mut self, ring: KeyRing) -> Generation {
        let generation = ring.current().header.generation.clone();
        self.memory.keys = Some(generation.clone());
        self.secrets.keys = Some(Arc::new(ring));
        generation
    }

    fn forget_keys(&mut self) {
        self.memory.keys = None;
        self.secrets.keys = None;
    }

    pub(super) async fn observe_peers(&self) -> BTreeMap<ServerName, PeerSeen> {
        let asked = self.ports.peers.iter().map(|(name, server)| async move {
            let seen = match server.health().await.map(|health| health.state) {
                Ok(State::Uninitialised) => PeerSeen::Uninitialised,
                Ok(State::Sealed | State::Standby | State::Active | State::Removed) => {
                    PeerSeen::Initialised
                }
                Err(_) => PeerSeen::Silent,
            };
            (name.clone(), seen)
        });
        join_all(asked).await.into_iter().collect()
    }

    /// Returns the leader's API address, if another server reports that it is the leader.
    pub(super) async fn observe_leader(&self) -> Option<String> {
        let asked = self.ports.peers.values().map(|server| server.leader());
        let reported = join_all(asked).await.into_iter().filter_map(Result::ok);
        let mut leaders = reported.filter(|seen| seen.is_self);
        leaders.next().map(|leader| leader.leader_address)
    }

    pub(super) fn observe_free(&self) -> Result<u64, String> {
        self.ports.host.free_bytes().map_err(|error| error.to_string())
    }

    /// Determines this server's membership from the leader's raft configuration and each voter's log.
    pub(super) async fn observe_membership(&self) -> Result<Membership, String> {
        let operator = self.ports.operator.as_ref().ok_or("no credentials to query the cluster")?;
        let unknown = |error: CallError| error.to_string();
        let members = operator.peers().await.map_err(unknown)?;
        let member = members.iter().any(|peer| peer.server == self.subject.server);
        if member && self.memory.member_looked.is_some() {
            // For an unsealed member, nothing else matters.
            return Ok(Membership {
                quorum_without: false,
                keys_verified_elsewhere: false,
                member,
            });
        }
        let voters = operator.voters().await.map_err(unknown)?;
        let own = &self.subject.server;
        let others = members.iter().filter(|peer| peer.voter && peer.server != *own);
        let servers =
            others.filter_map(|peer| Some((&peer.server, self.ports.peers.get(&peer.server)?)));
        let servers: Vec<_> = servers.collect();
        let caught_up = caught_up(|| logs_of(&servers)).await;
        let keys_verified_elsewhere = match self.kind() {
            KeyKind::Unseal => {
                // A store restored from before a rekey has outdated shares that once unsealed every server.
                let marked = operator.read_own(REKEY_PATH).await.map_err(unknown)?;
                let marked = marked.and_then(|fields| fields.get(REKEY_FIELD)?.parse().ok());
                self.current_rekey() == Some(marked) && self.keys_have_unsealed_one_of(&caught_up)
            }
            KeyKind::Recovery => {
                let marked = operator.read_own(MARKER_PATH).await.map_err(unknown)?;
                let keys = self.memory.keys.as_ref();
                !caught_up.is_empty()
                    && marked
                        .zip(keys)
                        .is_some_and(|(fields, keys)| Marker::from_fields(&fields).is_of(keys))
            }
        };
        Ok(Membership {
            quorum_without: caught_up.len() > voters / 2,
            keys_verified_elsewhere,
            member,
        })
    }

    /// Tracks since when the unsealed server has not been a member. A failed observation changes nothing.
    pub(super) fn note_membership(&mut self, seen: &Result<Membership, String>, now: Timestamp) {
        match seen {
            Ok(Membership { member: true, .. }) => {
                self.memory.outside_since = None;
                // `member_looked` is set only while the server is unsealed.
                self.memory.restarted_for.take_if(|_| self.memory.member_looked.is_some());
            }
            Ok(_) => drop(self.memory.outside_since.get_or_insert(now)),
            Err(_) => {}
        }
    }

    /// Returns the rekey that generated the current cached keys.
    fn current_rekey(&self) -> Option<Option<u32>> {
        self.secrets.keys.as_ref().map(|ring| ring.current().header.rekey)
    }

    /// Returns whether the unseal log shows that the cached keys unsealed one of `servers`.
    fn keys_have_unsealed_one_of(&self, servers: &[&ServerName]) -> bool {
        self.ports.log.iter().flat_map(UnsealLog::unsealings).any(|(name, last)| {
            Some(&last.generation) == self.memory.keys.as_ref()
                && Some(last.rekey) == self.current_rekey()
                && servers.iter().any(|server| server.as_str() == name)
        })
    }
}

async fn own(server: &dyn Server) -> Own {
    let state = match server.health().await {
        Ok(health) => health.state,
        Err(CallError::Unreachable(why) | CallError::NoAnswer(why)) => {
            return Own::Absent(Absence::Silent(why));
        }
        Err(odd @ (CallError::Refused { .. } | CallError::Malformed(_))) => {
            return Own::Absent(Absence::Odd(odd.to_string()));
        }
    };
    match state {
        State::Uninitialised => Own::Uninitialised,
        State::Standby | State::Active => Own::Unsealed,
        State::Removed => Own::Removed,
        State::Sealed => match server.seal_status().await {
            Ok(status) if status.sealed => Own::Sealed { threshold: status.threshold },
            Ok(_) => Own::Unsealed,
            Err(CallError::NoAnswer(why)) => Own::Hangs(why),
            Err(error) => Own::Absent(Absence::Silent(error.to_string())),
        },
    }
}
