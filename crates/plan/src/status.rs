//! Computes a cluster's phase, the reason for it, and its conditions.

mod remedy;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::duration::Short;
use vaultyard_model::layout::Site;
use vaultyard_model::observed::{Observed, Probe, ServerSeen, State};
use vaultyard_model::port::reconciler::Waiting;
use vaultyard_model::status::{
    CertificateStatus, Condition, ConditionType, ControllerStatus, Phase, Role, ServerStatus,
    Status,
};
use vaultyard_model::{Cluster, ServerName};

use crate::health_issue::{self, ExitText, HealthIssue};
use crate::history::History;
use crate::quorum::{self, Census, Member};
use crate::reconcilers::{self, Reports};
use crate::{capacity, production, versions, watchdog};

/// The inputs to a status.
pub struct Input<'a> {
    /// The desired state.
    pub cluster: &'a Cluster,
    /// `local` or `kubernetes`.
    pub target: &'static str,
    /// The URL clients use.
    pub url: String,
    /// The servers, by ordinal.
    pub sites: &'a [Site],
    /// The observed state.
    pub seen: &'a Observed,
    /// State from earlier rounds.
    pub history: &'a History,
    /// Whether a user stopped the cluster.
    pub stopped: bool,
    /// The error that blocks reconciliation, if any.
    pub blocking_error: Option<&'a str>,
    /// The reconcilers' latest reports.
    pub reconcilers: &'a Reports,
    /// A description of the live root token generated from the shares, if any.
    pub root_token: Option<&'a str>,
    /// The certificates that were seen in handshakes.
    pub certificates: &'a BTreeMap<ServerName, CertificateStatus>,
    /// Whether a copy of the disk contains both the keys and their key-encryption key.
    pub key_beside_data: bool,
    /// Why clients cannot reach the leader; `None` if they can.
    pub unreachable: Option<&'a str>,
    /// The proxy's line in `status`, if there is a proxy.
    pub proxy: Option<ControllerStatus>,
}

/// Builds the status, in the shape of `status --output json`.
pub fn compose(input: Input<'_>) -> Status {
    let unsealers = input.reconcilers.waiting(&reconcilers::UNSEALER);
    let server = |site| server(site, &input, unsealers.get(&site.name));
    let servers: Vec<ServerStatus> = input.sites.iter().map(server).collect();
    let lost = lost_quorum(&input, &servers);
    let (phase, reason) = match (phase(&input, &servers), &lost) {
        ((Phase::Upgrading, _), Some(lost)) => (Phase::Degraded, lost.message.clone()),
        ((phase, _), Some(lost)) if phase != Phase::Failed => (phase, lost.message.clone()),
        (phase, _) => phase,
    };
    let controllers = input.reconcilers.controllers().into_iter();
    let mut conditions = conditions(phase, &reason, &input);
    conditions.extend(lost);
    conditions.extend(capacity::condition(&servers, input.seen));
    Status {
        name: input.cluster.name.clone(),
        target: input.target,
        phase,
        conditions,
        reason,
        address: input.url,
        servers,
        controllers: controllers.chain(input.proxy).collect(),
    }
}

/// Returns the `Quorum` condition, which is present only while quorum is lost.
fn lost_quorum(input: &Input<'_>, servers: &[ServerStatus]) -> Option<Condition> {
    let lasted = input.seen.uptime.saturating_sub(input.history.without_quorum_since?);
    let patience =
        if input.history.in_service { quorum::LOST_AFTER } else { quorum::LOST_AFTER_START };
    if input.stopped || input.cluster.servers.bucket.is_some() || lasted < patience {
        return None;
    }
    Census(servers.iter().map(Member::from).collect()).condition()
}

fn server(site: &Site, input: &Input<'_>, unsealer: Option<&Waiting>) -> ServerStatus {
    let seen = input.seen.servers.get(&site.name);
    let state = seen.and_then(ServerSeen::state);
    let lacks = health_issue::for_server(&site.name, input.seen, &input.cluster.servers.version);
    let mut why: Vec<String> = lacks.iter().map(HealthIssue::to_string).collect();
    let damaged = lacks.iter().any(HealthIssue::is_damage);
    if damaged && input.seen.leader().is_some() {
        why.push(format!("run `vaultyard replace {}` to rebuild it from the leader", site.name));
    }
    why.extend(seen.and_then(|seen| starved(seen, input.seen.at)));
    if let Probe::Failing { leader, error, .. } = &input.seen.probe
        && *leader == site.name
    {
        why.push(format!("it is the leader, but fails every request: {error}"));
    }
    why.extend(unsealer.map(|waiting| waiting.reason.clone()));
    let available = match input.seen.leader() == Some(&site.name) {
        true => input.seen.serves() && input.unreachable.is_none(),
        false => !lacks.iter().any(HealthIssue::bars_service),
    };
    ServerStatus {
        name: site.name.clone(),
        zone: site.zone.clone(),
        address: site.address.clone(),
        version: seen.and_then(ServerSeen::version).cloned(),
        initialized: state.map(|state| state != State::Uninitialised),
        sealed: state.map(|state| !state.is_unsealed()),
        role: match state {
            Some(State::Active) => Role::Leader,
            Some(State::Standby) => Role::Standby,
            _ => Role::None,
        },
        voter: input.seen.voter(&site.name),
        applied_index: seen.and_then(|seen| seen.raft.as_ref()).map(|raft| raft.applied),
        // Despite its name, `raft_committed_index` is the last index of the server's log.
        last_index: seen.and_then(|seen| seen.raft.as_ref()).map(|raft| raft.committed),
        damaged,
        available,
        certificate: input.certificates.get(&site.name).cloned(),
        image: None,
        last_end: seen
            .and_then(|seen| seen.last_end.as_ref())
            .map(|end| (end.at, ExitText(&end.exit).to_string())),
        storage: input.reconcilers.storage(&site.name),
        why,
    }
}

/// How long a server counts as unhealthy after an OOM kill: the next load peak would kill it again.
const STARVED: Duration = Duration::from_secs(300);

/// Describes a recent OOM kill reported by the kubelet.
fn starved(seen: &ServerSeen, now: Timestamp) -> Option<String> {
    let end =
        seen.last_end.as_ref().filter(|end| end.exit.reason.as_deref() == Some("OOMKilled"))?;
    let ago = Duration::try_from(now.duration_since(end.at)).unwrap_or_default();
    (ago < STARVED).then(|| {
        let ago = Short(ago);
        format!(
            "it was killed {ago} ago because it exceeded its memory limit: raise \
             spec.servers.resources.limits.memory"
        )
    })
}

fn phase(input: &Input<'_>, servers: &[ServerStatus]) -> (Phase, String) {
    if input.stopped {
        return (Phase::Pending, at_rest(input.seen));
    }
    let lacking = servers.iter().find(|server| !server.why.is_empty());
    let lacking = lacking.map(|server| format!("{}: {}", server.name, server.why.join("; ")));
    // Problems that affect clients come before a single server's issue, unless that issue causes them.
    let waits = |row| input.reconcilers.lacks(row).map(|waiting| waiting.reason);
    let led = input.history.in_service && input.seen.leader().is_some();
    let unreachable = input.unreachable.filter(|_| led);
    let unready = input
        .blocking_error
        .or(unreachable)
        .map(str::to_owned)
        .or(lacking)
        .or_else(|| waits(&reconcilers::KEY_CHECK))
        .or_else(|| waits(&reconcilers::ACCESS))
        .or_else(|| waits(&reconcilers::LOGINS))
        .or_else(|| unread(input.seen, input.history))
        .or_else(|| leaderless(input.seen))
        .or_else(|| input.unreachable.map(str::to_owned))
        .or_else(|| waits(&reconcilers::CERTIFICATES));
    let rollout = input.reconcilers.lacks(&reconcilers::ROLLOUT);
    let unready = match rollout {
        // Servers are expected to be unhealthy during a rollout, so report the rollout instead.
        Some(rollout) if !rollout.stuck && input.history.in_service => {
            return (Phase::Upgrading, rollout.reason);
        }
        Some(rollout) => unready.or(Some(rollout.reason)),
        None => unready,
    };
    let unready = match (unready, plugins(input)) {
        (None, Some(plugins)) if input.history.in_service && !plugins.stuck => {
            return (Phase::Upgrading, plugins.reason);
        }
        // A failing plugin does not keep a new cluster from becoming ready.
        (None, Some(plugins)) if input.history.in_service || !plugins.stuck => Some(plugins.reason),
        (unready, _) => unready,
    };
    match (stuck(input), unready) {
        (Some(reason), _) if !input.history.in_service => (Phase::Failed, reason),
        (_, None) => (Phase::Ready, ready_sentence(input)),
        (_, Some(reason)) if input.history.in_service => (Phase::Degraded, reason),
        (_, Some(reason)) if nothing_answers(input.seen) => (Phase::Pending, reason),
        (_, Some(reason)) => (Phase::Initialising, reason),
    }
}

/// Returns the outstanding problem with the declared plugins.
fn plugins(input: &Input<'_>) -> Option<Waiting> {
    input.cluster.servers.plugins.first()?;
    let unseen = || {
        Some(Waiting { reason: "the plugins have not been checked yet".to_owned(), stuck: false })
    };
    input
        .reconcilers
        .report_for(&reconcilers::PLUGINS)
        .map_or_else(unseen, |report| report.waiting.clone())
}

/// Returns why a new cluster cannot become ready without an operator. A stuck server does not count while the others
/// can form a quorum: they work without it, and it may be waiting for them. They cannot if there is no cluster to
/// join yet and the server that should initialise it is stuck.
fn stuck(input: &Input<'_>) -> Option<String> {
    let servers = &input.seen.servers;
    let mut stuck = input.reconcilers.waiting(&reconcilers::UNSEALER);
    stuck.retain(|_, waiting| waiting.stuck);
    let quorum = usize::from(input.cluster.servers.replicas.quorum());
    let too_few = servers.len().saturating_sub(stuck.len()) < quorum;
    let no_cluster = servers.values().all(|it| it.state() == Some(State::Uninitialised));
    let server = stuck.first_key_value().filter(|_| too_few || no_cluster);
    let server = server.map(|(server, waiting)| format!("{server}: {}", waiting.reason));
    let access = || input.reconcilers.lacks(&reconcilers::ACCESS).filter(|it| it.stuck);
    server.or_else(|| access().map(|it| it.reason))
}

fn at_rest(seen: &Observed) -> String {
    let runs = |seen: &&ServerSeen| seen.health.is_ok();
    match seen.servers.values().filter(runs).count() {
        0 => "the cluster is stopped; data and keys are kept, and `vaultyard up` starts it again"
            .to_owned(),
        left => format!("the cluster is stopping: {left} of its servers still respond"),
    }
}

fn ready_sentence(input: &Input<'_>) -> String {
    let leader = input.seen.leader().map_or("no server", ServerName::as_str);
    let count = input.cluster.servers.replicas.count();
    match count {
        1 => format!("1 server is unsealed; {leader} is the leader"),
        _ => format!("{count} servers are unsealed, caught up and voting; {leader} is the leader"),
    }
}

fn unread(seen: &Observed, history: &History) -> Option<String> {
    match &seen.probe {
        Probe::Read(_) => None,
        Probe::NotTried => Some("no test read through the leader has succeeded yet".to_owned()),
        Probe::Answered(error) | Probe::Failing { error, .. } => {
            Some(format!("the test read through the leader failed: {error}"))
        }
        Probe::Silent { leader, lasted, .. }
            if watchdog::is_busy(leader, seen, history, *lasted) =>
        {
            Some("the leader is busy, for example with a restore, and answers no reads".to_owned())
        }
        Probe::Silent { times, .. } => {
            Some(format!("the leader has not answered the last {times} test reads"))
        }
    }
}

fn leaderless(seen: &Observed) -> Option<String> {
    seen.leader().is_none().then(|| "there is no leader".to_owned())
}

/// Returns why clients cannot reach the leader, if the proxy's view of the leader (`taken`) is wrong.
pub fn proxy_errs(leader: Option<&ServerName>, taken: Option<&ServerName>) -> Option<String> {
    (taken != leader).then(|| match taken {
        None => "the proxy has not found the leader yet".to_owned(),
        Some(other) => format!("the proxy still treats {other} as the leader"),
    })
}

fn nothing_answers(seen: &Observed) -> bool {
    seen.servers.values().all(|server| server.health.is_err())
}

fn root_token_revoked(input: &Input<'_>) -> Condition {
    let kind = ConditionType::RootTokenRevoked;
    match (input.reconcilers.lacks(&reconcilers::ACCESS), input.root_token) {
        (Some(waiting), _) => Condition::new(kind, false, "Pending", waiting.reason),
        (None, Some(living)) => Condition::new(kind, false, "Generated", living.to_owned()),
        (None, None) => Condition::new(
            kind,
            true,
            "Revoked",
            "logins work and no token has the root policy".to_owned(),
        ),
    }
}

fn conditions(phase: Phase, why: &str, input: &Input<'_>) -> Vec<Condition> {
    let mut all = vec![
        Condition::new(ConditionType::Ready, phase == Phase::Ready, phase.as_str(), why.to_owned())
            .with_remedy(remedy::for_servers(input)),
    ];
    all.push(root_token_revoked(input));
    all.extend(input.reconcilers.conditions());
    all.extend(crate::holds::seal_undone(input.reconcilers));
    if input.key_beside_data {
        all.push(Condition::new(
            ConditionType::KeyBesideData,
            true,
            "LocalEncryption",
            "key stored with data (evaluation only): a copy of this disk can unseal the cluster"
                .to_owned(),
        ));
    }
    let zones: BTreeSet<_> = input.sites.iter().filter_map(|site| site.zone.as_ref()).collect();
    let known = production::ObservedFacts {
        one_machine: input.target == "local",
        zones: (!zones.is_empty()).then_some(zones.len()),
        restore_tested: None,
    };
    all.push(production::condition(&production::gaps(input.cluster, known)));
    let servers = &input.cluster.servers;
    all.extend(versions::vulnerable(servers.software, &servers.version).map(|known| {
        Condition::new(
            ConditionType::KnownVulnerabilities,
            true,
            "MendedVersionIsOut",
            known.to_string(),
        )
    }));
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health_issue::tests::{healthy, name};
    use vaultyard_model::Layout;
    use vaultyard_model::observed::{Exit, LastEnd};
    use vaultyard_model::port::reconciler::Report;
    use vaultyard_testkit::sample;

    /// The inputs to the phase. They start out healthy.
    struct Scene {
        seen: Observed,
        history: History,
        unsealers: BTreeMap<ServerName, Waiting>,
        access: Option<Waiting>,
        logins: Option<Waiting>,
        key_storage: Option<Waiting>,
        renewal: Option<Waiting>,
        rollout: Option<Waiting>,
        proxy_leader: Option<ServerName>,
    }

    fn report(waiting: Option<Waiting>) -> Report {
        Report { waiting, begun: true, ..Report::default() }
    }

    /// Checks phase and reason after one change to a healthy cluster.
    fn check(change: impl FnOnce(&mut Scene), phase: Phase, reason: &str) -> Status {
        let cluster = sample::cluster(3);
        let layout = Layout::beginning_at(&cluster, [127, 0, 0, 10].into()).unwrap();
        let mut scene = Scene {
            seen: healthy(),
            history: History::default(),
            unsealers: BTreeMap::new(),
            access: None,
            logins: None,
            key_storage: None,
            renewal: None,
            rollout: None,
            proxy_leader: Some(name(0)),
        };
        change(&mut scene);
        let mut reconcilers = Reports::default();
        for (row, waiting) in [
            (&reconcilers::ACCESS, &scene.access),
            (&reconcilers::LOGINS, &scene.logins),
            (&reconcilers::KEY_CHECK, &scene.key_storage),
            (&reconcilers::CERTIFICATES, &scene.renewal),
            (&reconcilers::ROLLOUT, &scene.rollout),
        ] {
            reconcilers.add(row, None, report(waiting.clone()));
        }
        for (server, waiting) in &scene.unsealers {
            let report = report(Some(waiting.clone()));
            reconcilers.add(&reconcilers::UNSEALER, Some(server.clone()), report);
        }
        let status = compose(Input {
            cluster: &cluster,
            target: "local",
            url: layout.url(),
            sites: &layout.sites(),
            seen: &scene.seen,
            history: &scene.history,
            stopped: false,
            blocking_error: None,
            reconcilers: &reconcilers,
            root_token: None,
            certificates: &BTreeMap::new(),
            key_beside_data: true,
            unreachable: proxy_errs(scene.seen.leader(), scene.proxy_leader.as_ref()).as_deref(),
            proxy: None,
        });
        assert_eq!((status.phase, status.reason.as_str()), (phase, reason));
        status
    }

    fn waits(reason: &str, stuck: bool) -> Waiting {
        Waiting { reason: reason.to_owned(), stuck }
    }

    #[test]
    fn a_healthy_cluster_is_ready() {
        let sentence = "3 servers are unsealed, caught up and voting; vault-0 is the leader";
        check(|_| {}, Phase::Ready, sentence);
    }

    #[test]
    fn a_leader_is_available_only_while_reads_through_it_succeed() {
        let untested = |scene: &mut Scene| {
            (scene.history.in_service, scene.seen.probe) = (true, Probe::NotTried);
        };
        let why = "no test read through the leader has succeeded yet";
        let servers = check(untested, Phase::Degraded, why).servers;
        assert_eq!(Vec::from_iter(servers.iter().map(|it| it.available)), [false, true, true]);
    }

    #[test]
    fn an_oom_killed_server_is_unhealthy_between_kills() {
        let killed = |ago: u64| {
            move |scene: &mut Scene| {
                scene.history.in_service = true;
                let at = scene.seen.at - Duration::from_secs(ago);
                let reason = Some("OOMKilled".to_owned());
                let exit = Exit { code: None, signal: Some(9), reason, no_space: false };
                let seen = scene.seen.servers.get_mut(&name(1)).unwrap();
                seen.last_end = Some(LastEnd { exit, at });
            }
        };
        let why = "vault-1: it was killed 20s ago because it exceeded its memory limit: raise spec.servers.resources.limits.memory";
        check(killed(20), Phase::Degraded, why);
        let sentence = "3 servers are unsealed, caught up and voting; vault-0 is the leader";
        check(killed(301), Phase::Ready, sentence);
    }

    #[test]
    fn an_active_rollout_is_upgrading_and_a_frozen_one_is_degraded() {
        let under_way = |in_service, stuck| {
            move |scene: &mut Scene| {
                scene.history.in_service = in_service;
                scene.rollout = Some(waits("2 servers are left", stuck));
            }
        };
        check(under_way(true, false), Phase::Upgrading, "2 servers are left");
        check(under_way(true, true), Phase::Degraded, "2 servers are left");
        check(under_way(false, false), Phase::Initialising, "2 servers are left");
    }

    #[test]
    fn a_health_issue_means_initialising_before_first_service_and_degraded_after() {
        let sealed = |scene: &mut Scene| {
            let server = scene.seen.servers.get_mut(&name(2)).unwrap();
            server.health.as_mut().unwrap().state = State::Sealed;
        };
        check(sealed, Phase::Initialising, "vault-2: it is sealed");
        let later = |scene: &mut Scene| {
            sealed(scene);
            scene.history.in_service = true;
        };
        check(later, Phase::Degraded, "vault-2: it is sealed");
    }

    #[test]
    fn a_cluster_that_times_out_is_degraded_even_if_it_was_never_ready() {
        check(
            |scene| {
                let server = scene.seen.servers.get_mut(&name(2)).unwrap();
                server.health.as_mut().unwrap().state = State::Sealed;
                scene.history = History::default().after_phase(Phase::Initialising, true);
            },
            Phase::Degraded,
            "vault-2: it is sealed",
        );
    }

    #[test]
    fn a_cluster_with_a_root_token_is_not_ready() {
        let reason = "the root token is not revoked yet";
        check(|scene| scene.access = Some(waits(reason, false)), Phase::Initialising, reason);
    }

    #[test]
    fn a_cluster_with_lost_keys_is_not_ready_even_if_all_servers_are_unsealed() {
        let reason = "the keys: they are gone";
        check(
            |scene| {
                scene.key_storage = Some(waits(reason, false));
                scene.history.in_service = true;
            },
            Phase::Degraded,
            reason,
        );
    }

    #[test]
    fn a_cluster_that_rejects_service_account_logins_is_not_ready() {
        let reason = "a login that must work is refused";
        check(|scene| scene.logins = Some(waits(reason, false)), Phase::Initialising, reason);
    }

    #[test]
    fn a_cluster_that_serves_an_old_certificate_is_not_ready() {
        let reason = "vault-1: it does not serve its new certificate yet";
        check(|scene| scene.renewal = Some(waits(reason, false)), Phase::Initialising, reason);
    }

    #[test]
    fn a_cluster_that_just_lost_its_leader_is_not_ready_on_stale_observations() {
        check(
            |scene| {
                let leader = scene.seen.servers.get_mut(&name(0)).unwrap();
                leader.health.as_mut().unwrap().state = State::Standby;
                scene.proxy_leader = None;
            },
            Phase::Initialising,
            "there is no leader",
        );
    }

    #[test]
    fn a_cluster_whose_probe_was_not_read_is_not_ready() {
        check(
            |scene| scene.seen.probe = Probe::Answered("500 internal error".to_owned()),
            Phase::Initialising,
            "the test read through the leader failed: 500 internal error",
        );
    }

    #[test]
    fn a_cluster_that_clients_cannot_reach_is_not_ready() {
        check(
            |scene| scene.proxy_leader = Some(name(1)),
            Phase::Initialising,
            "the proxy still treats vault-1 as the leader",
        );
    }

    #[test]
    fn a_stuck_unsealer_fails_a_new_cluster_and_only_degrades_an_existing_one() {
        let stuck = |scene: &mut Scene| {
            for server in scene.seen.servers.values_mut() {
                server.health.as_mut().unwrap().state = State::Sealed;
            }
            scene.unsealers.insert(name(0), waits("the keys are gone", true));
            scene.unsealers.insert(name(1), waits("the keys are gone", true));
        };
        check(stuck, Phase::Failed, "vault-0: the keys are gone");
        check(
            |scene| {
                stuck(scene);
                scene.history.in_service = true;
            },
            Phase::Degraded,
            "vault-0: it is sealed; the keys are gone",
        );
    }

    #[test]
    fn one_stuck_server_does_not_fail_a_cluster_with_a_quorum() {
        check(
            |scene| {
                let server = scene.seen.servers.get_mut(&name(2)).unwrap();
                server.health.as_mut().unwrap().state = State::Sealed;
                scene.unsealers.insert(name(2), waits("its data is another cluster's", true));
            },
            Phase::Initialising,
            "vault-2: it is sealed; its data is another cluster's",
        );
    }

    #[test]
    fn a_server_that_is_stuck_before_the_others_are_unsealed_does_not_fail_the_cluster() {
        check(
            |scene| {
                for server in scene.seen.servers.values_mut() {
                    server.health.as_mut().unwrap().state = State::Sealed;
                }
                scene.unsealers.insert(name(2), waits("its data is another cluster's", true));
            },
            Phase::Initialising,
            "vault-0: it is sealed",
        );
    }

    #[test]
    fn a_stuck_server_does_not_fail_a_cluster_that_another_one_is_still_joining() {
        check(
            |scene| {
                let joiner = scene.seen.servers.get_mut(&name(1)).unwrap();
                joiner.health.as_mut().unwrap().state = State::Uninitialised;
                let foreign = scene.seen.servers.get_mut(&name(2)).unwrap();
                foreign.health.as_mut().unwrap().state = State::Sealed;
                scene.unsealers.insert(name(2), waits("its data is another cluster's", true));
            },
            Phase::Initialising,
            "vault-1: it is not initialised: it has not joined yet",
        );
    }

    #[test]
    fn a_cluster_whose_first_server_cannot_be_initialised_has_failed() {
        check(
            |scene| {
                for server in scene.seen.servers.values_mut() {
                    server.health.as_mut().unwrap().state = State::Uninitialised;
                }
                scene.unsealers.insert(name(0), waits("the store refuses the keys", true));
            },
            Phase::Failed,
            "vault-0: the store refuses the keys",
        );
    }

    #[test]
    fn a_cluster_that_does_not_answer_at_all_is_pending() {
        check(
            |scene| {
                for server in scene.seen.servers.values_mut() {
                    server.health = Err("cannot be reached".to_owned());
                }
                scene.seen.probe = Probe::NotTried;
            },
            Phase::Pending,
            "vault-0: it is running but cannot be reached",
        );
    }
}
