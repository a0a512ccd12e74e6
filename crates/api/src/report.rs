//! The JSON report that an unsealer serves at `/report`. The cluster controller builds the cluster's status from the
//! reports of all servers.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::observed::{
    Health, LeaderSeen, Observed, Peer, Probe, ProcessSeen, ServerSeen, State,
};
use vaultyard_model::status::CertificateStatus;
use vaultyard_model::{ClusterName, ServerName, Version};
use vaultyard_plan::reconcilers::Reports;

use crate::operation::Progress;
use crate::snapshots::Listed;

mod reconciler_reports;

pub use reconciler_reports::ReconcilerReports;

/// The snapshot that was taken for a version change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AskedSnapshot {
    /// The ID of the request that the snapshot fulfils.
    pub asked: String,
    /// The name of the snapshot.
    pub name: String,
    /// When it was started.
    pub taken: Timestamp,
}

/// The report of one unsealer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// The name of the unsealer's server.
    pub server: String,
    /// The start time of the server process; `None` if it is not running.
    pub since: Option<Timestamp>,
    /// The server's health, as it reports it.
    pub health: Result<HealthReport, String>,
    /// The server's Raft state.
    pub raft: Option<RaftReport>,
    /// Whether the leader has contacted it since it was unsealed. Older unsealers omit this.
    #[serde(default = "when_unreported")]
    pub reached: bool,
    /// The free space on its volume, in bytes.
    pub free_bytes: Option<u64>,
    /// The last restart by the unsealer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<RestartReport>,
    /// The certificate that it serves.
    pub certificate: Option<CertificateReport>,
    /// The status of the unsealer's reconcilers, one field each.
    #[serde(flatten)]
    pub reconcilers: ReconcilerReports,
    /// The most recently requested snapshot, once it is taken.
    #[serde(default)]
    pub snapshot: Option<AskedSnapshot>,
    /// The progress of the last operation that this unsealer started.
    #[serde(default)]
    pub operation: Option<Progress>,
    /// The snapshots on the server's volume. Older unsealers omit this.
    #[serde(default)]
    pub kept_snapshots: Option<Vec<Listed>>,
    /// A description of an unrevoked root token, if any.
    pub root_token: Option<String>,
    /// Whether the key-encryption key is stored with the data, so that a copy of the disk can be decrypted.
    pub key_beside_data: bool,
    /// The Raft configuration, as the leader reports it.
    pub peers: Option<Vec<PeerReport>>,
    /// The result of the probe read through the leader.
    pub probe: ProbeReport,
}

fn when_unreported() -> bool {
    true
}

/// The serialised form of [`Health`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HealthReport {
    state: StateReport,
    version: Option<String>,
}

/// The serialised form of [`State`].
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum StateReport {
    Uninitialised,
    Sealed,
    Standby,
    Active,
    Removed,
}

/// The serialised form of [`LeaderSeen`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RaftReport {
    is_self: bool,
    leader_address: String,
    committed: u64,
    applied: u64,
}

/// The serialised form of [`CertificateStatus`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CertificateReport {
    serial: String,
    not_after: Timestamp,
}

/// The serialised form of [`Peer`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeerReport {
    server: String,
    voter: bool,
    leader: bool,
}

/// The serialised form of [`Probe`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ProbeReport {
    /// There is no known leader.
    NotTried,
    /// The secret was read.
    Read {
        /// The duration of the read, in microseconds.
        micros: u64,
    },
    /// The leader returned an unexpected response.
    Answered {
        /// The error message.
        error: String,
        /// Set for a server error. It is a field and not a variant, so that older controllers can
        /// read the report.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        failing: Option<FailureReport>,
    },
    /// The leader does not respond.
    Silent {
        /// The leader's name.
        leader: String,
        /// The time without a response, in microseconds.
        lasted_micros: u64,
        /// The number of failed attempts.
        times: u32,
    },
}

/// The serialised form of [`Probe::Failing`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FailureReport {
    leader: String,
    lasted_micros: u64,
    times: u32,
}

/// Why and when the unsealer last restarted its server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RestartReport {
    /// The reason for the restart.
    pub why: String,
    /// The time at which the old process exited.
    pub at: Timestamp,
}

/// The inputs of a report, as the unsealer's loops publish them.
pub struct Sources<'a> {
    /// The name of the unsealer's server.
    pub server: &'a ServerName,
    /// The last observation.
    pub observed: &'a Observed,
    /// The reports of the unsealer's reconcilers.
    pub reconcilers: &'a Reports,
    /// The most recently requested snapshot; see [`Report`].
    pub snapshot: Option<AskedSnapshot>,
    /// The progress of the last operation.
    pub operation: Option<Progress>,
    /// The snapshots on its server's volume.
    pub kept_snapshots: Option<Vec<Listed>>,
    /// The certificate that was seen in a handshake.
    pub served: Option<&'a CertificateStatus>,
    /// A description of an unrevoked root token, if any.
    pub root_token: Option<String>,
    /// Whether the key-encryption key is stored with the data, so that a copy of the disk can be decrypted.
    pub key_beside_data: bool,
}

impl From<Sources<'_>> for Report {
    fn from(sources: Sources<'_>) -> Self {
        let Sources { server, observed, served, root_token, .. } = sources;
        let seen = observed.servers.get(server);
        let not_seen = || Err("it has not been checked yet".to_owned());
        Self {
            server: server.to_string(),
            since: seen.and_then(|seen| match &seen.process {
                ProcessSeen::Running { since, .. } => Some(*since),
                _ => None,
            }),
            health: seen.map_or_else(not_seen, |seen| {
                seen.health.as_ref().map(Into::into).map_err(Clone::clone)
            }),
            raft: seen.and_then(|seen| seen.raft.as_ref()).map(Into::into),
            reached: seen.is_none_or(|seen| seen.reached),
            free_bytes: seen.and_then(|seen| seen.free_bytes),
            restart: seen.and_then(|seen| {
                let end = seen.last_end.as_ref()?;
                Some(RestartReport { why: end.exit.reason.clone()?, at: end.at })
            }),
            certificate: served.map(Into::into),
            reconcilers: sources.reconcilers.into(),
            snapshot: sources.snapshot,
            operation: sources.operation,
            kept_snapshots: sources.kept_snapshots,
            root_token,
            key_beside_data: sources.key_beside_data,
            peers: observed.peers.as_ref().map(|peers| peers.iter().map(Into::into).collect()),
            probe: (&observed.probe).into(),
        }
    }
}

impl Report {
    /// Returns the observation of the server, whose process is in another pod.
    pub fn seen(&self) -> ServerSeen {
        let health = self.health.as_ref().map(Into::into).map_err(Clone::clone);
        ServerSeen {
            process: ProcessSeen::Elsewhere,
            health,
            raft: self.raft.as_ref().map(Into::into),
            reached: self.reached,
            last_end: None,
            free_bytes: self.free_bytes,
            usage: None,
        }
    }

    /// Returns the Raft configuration, without peers that are not servers of this cluster.
    pub fn peers(&self, cluster: &ClusterName) -> Option<Vec<Peer>> {
        let peer = |reported: &PeerReport| {
            let server = cluster.server_named(&reported.server)?;
            Some(Peer { server, voter: reported.voter, leader: reported.leader })
        };
        Some(self.peers.as_ref()?.iter().filter_map(peer).collect())
    }

    /// Returns the result of the probe read through the leader.
    pub fn probe(&self, cluster: &ClusterName) -> Probe {
        match &self.probe {
            ProbeReport::NotTried => Probe::NotTried,
            ProbeReport::Read { micros } => Probe::Read(Duration::from_micros(*micros)),
            ProbeReport::Answered { error, failing } => {
                let failing = failing.as_ref().and_then(|reported| {
                    let (lasted, times) =
                        (Duration::from_micros(reported.lasted_micros), reported.times);
                    let leader = cluster.server_named(&reported.leader)?;
                    Some(Probe::Failing { leader, lasted, times, error: error.clone() })
                });
                failing.unwrap_or_else(|| Probe::Answered(error.clone()))
            }
            ProbeReport::Silent { leader, lasted_micros, times } => {
                let lasted = Duration::from_micros(*lasted_micros);
                match cluster.server_named(leader) {
                    Some(leader) => Probe::Silent { leader, lasted, times: *times },
                    None => Probe::NotTried,
                }
            }
        }
    }

    /// Returns the certificate that the server presents.
    pub fn served(&self) -> Option<CertificateStatus> {
        let CertificateReport { serial, not_after } = self.certificate.clone()?;
        Some(CertificateStatus { serial, not_after })
    }
}

impl From<&Health> for HealthReport {
    fn from(health: &Health) -> Self {
        let state = match health.state {
            State::Uninitialised => StateReport::Uninitialised,
            State::Sealed => StateReport::Sealed,
            State::Standby => StateReport::Standby,
            State::Active => StateReport::Active,
            State::Removed => StateReport::Removed,
        };
        Self { state, version: health.version.as_ref().map(ToString::to_string) }
    }
}

impl From<&HealthReport> for Health {
    fn from(reported: &HealthReport) -> Self {
        let state = match reported.state {
            StateReport::Uninitialised => State::Uninitialised,
            StateReport::Sealed => State::Sealed,
            StateReport::Standby => State::Standby,
            StateReport::Active => State::Active,
            StateReport::Removed => State::Removed,
        };
        let version = reported.version.as_deref().and_then(|text| Version::new(text).ok());
        Self { state, version }
    }
}

impl From<&LeaderSeen> for RaftReport {
    fn from(seen: &LeaderSeen) -> Self {
        let LeaderSeen { is_self, leader_address, committed, applied } = seen.clone();
        Self { is_self, leader_address, committed, applied }
    }
}

impl From<&RaftReport> for LeaderSeen {
    fn from(reported: &RaftReport) -> Self {
        let RaftReport { is_self, leader_address, committed, applied } = reported.clone();
        Self { is_self, leader_address, committed, applied }
    }
}

impl From<&CertificateStatus> for CertificateReport {
    fn from(status: &CertificateStatus) -> Self {
        Self { serial: status.serial.clone(), not_after: status.not_after }
    }
}

impl From<&Peer> for PeerReport {
    fn from(peer: &Peer) -> Self {
        Self { server: peer.server.to_string(), voter: peer.voter, leader: peer.leader }
    }
}

impl From<&Probe> for ProbeReport {
    fn from(probe: &Probe) -> Self {
        let micros = |time: &Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        match probe {
            Probe::NotTried => Self::NotTried,
            Probe::Read(took) => Self::Read { micros: micros(took) },
            Probe::Answered(error) => Self::Answered { error: error.clone(), failing: None },
            Probe::Failing { leader, lasted, times, error } => {
                let (leader, lasted_micros) = (leader.to_string(), micros(lasted));
                let failing = Some(FailureReport { leader, lasted_micros, times: *times });
                Self::Answered { error: error.clone(), failing }
            }
            Probe::Silent { leader, lasted, times } => Self::Silent {
                leader: leader.to_string(),
                lasted_micros: micros(lasted),
                times: *times,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::port::reconciler::{self, Waiting};
    use vaultyard_plan::reconcilers::UNSEALER;

    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn sources(cluster: &ClusterName, probe: Probe) -> Report {
        let server = cluster.server(1);
        let seen = ServerSeen {
            process: ProcessSeen::Running { pid: 7, since: at(5) },
            health: Ok(Health { state: State::Standby, version: Version::new("2.7.2").ok() }),
            raft: Some(LeaderSeen {
                is_self: false,
                leader_address: "https://a:8200".to_owned(),
                committed: 9,
                applied: 8,
            }),
            reached: false,
            last_end: None,
            free_bytes: Some(1 << 30),
            usage: None,
        };
        let observed = Observed {
            at: at(10),
            uptime: Duration::from_secs(1),
            servers: [(server.clone(), seen)].into(),
            peers: Some(vec![Peer { server: cluster.server(0), voter: true, leader: true }]),
            probe,
            elections_won: [].into(),
        };
        let waiting = Waiting { reason: "it waits".to_owned(), stuck: true };
        let report = reconciler::Report {
            last_success: Some(at(3)),
            waiting: Some(waiting),
            begun: true,
            found: None,
            storage: None,
        };
        let mut reconcilers = Reports::default();
        reconcilers.add(&UNSEALER, None, report);
        let served = CertificateStatus { serial: "0a".to_owned(), not_after: at(99) };
        Report::from(Sources {
            server: &server,
            observed: &observed,
            reconcilers: &reconcilers,
            snapshot: None,
            operation: None,
            kept_snapshots: None,
            served: Some(&served),
            root_token: Some("one lives".to_owned()),
            key_beside_data: true,
        })
    }

    #[test]
    fn a_report_round_trips_the_observation() {
        let cluster = ClusterName::new("vault").unwrap();
        let leader = cluster.server(0);
        let silent = Probe::Silent { leader, lasted: Duration::from_micros(1_500_001), times: 3 };
        let probes = [
            Probe::NotTried,
            Probe::Read(Duration::from_millis(2)),
            Probe::Answered("403".to_owned()),
            Probe::Failing {
                leader: ClusterName::new("vault").unwrap().server(0),
                lasted: Duration::from_secs(2),
                times: 3,
                error: "500".to_owned(),
            },
            silent,
        ];
        for probe in probes {
            let reported = sources(&cluster, probe.clone());
            let text = serde_json::to_string(&reported).unwrap();
            let read: Report = serde_json::from_str(&text).unwrap();
            assert_eq!(read, reported);
            assert_eq!(read.probe(&cluster), probe);
            let seen = read.seen();
            assert_eq!(seen.process, ProcessSeen::Elsewhere);
            assert_eq!(seen.state(), Some(State::Standby));
            assert!(!seen.reached);
            assert_eq!(seen.raft.map(|raft| (raft.committed, raft.applied)), Some((9, 8)));
            assert_eq!(read.peers(&cluster).map(|peers| peers.len()), Some(1));
            assert_eq!(read.served().map(|served| served.not_after), Some(at(99)));
            let unsealer = read.reconcilers.report_for(&UNSEALER);
            assert!(unsealer.waiting.is_some_and(|waiting| waiting.stuck));
        }
    }

    #[test]
    fn servers_of_another_cluster_are_not_peers() {
        let reported = sources(&ClusterName::new("vault").unwrap(), Probe::NotTried);
        let other = ClusterName::new("other").unwrap();
        assert_eq!(reported.peers(&other), Some(Vec::new()));
    }
}
