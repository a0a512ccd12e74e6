//! Simulates hundreds of rollouts in which servers crash, seal, lag, misreport, lose data or votes, and leadership
//! moves. Checks the invariants of every step, and that each rollout completes once the faults stop.

#![allow(clippy::unwrap_used, reason = "names and versions written here are right")]

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::prelude::*;
use vaultyard_model::observed::{Exit, Observed, Probe, ProcessSeen, State};
use vaultyard_model::port::rollout::Stale;
use vaultyard_model::{ClusterName, ServerName, Version};
use vaultyard_plan::rollout::{Next, Wanted, next};
use vaultyard_testkit::sample;

/// Enough fault-free rounds for any rollout of five servers.
const QUIET_ROUNDS: usize = 120;

/// The duration of one round.
const ROUND: Duration = Duration::from_secs(2);
/// A number of rounds that exceeds every planner timeout.
const LONG: u32 = 40;

/// An event that affects a server in one round.
#[derive(Debug, Clone, Copy)]
enum Event {
    Dies,
    DiesAgainAndAgain,
    IsSealed,
    Lags,
    LosesItsData,
    LosesItsVote,
    SaysNothing,
    SaysThatItLeads,
    IsElected,
    ReadsNothing,
}

fn event() -> impl Strategy<Value = Option<(Event, usize)>> {
    use Event::*;
    let all = [
        Dies,
        DiesAgainAndAgain,
        IsSealed,
        Lags,
        LosesItsData,
        LosesItsVote,
        SaysNothing,
        SaysThatItLeads,
        IsElected,
        ReadsNothing,
    ];
    prop::option::weighted(0.3, (prop::sample::select(all.to_vec()), 0..5_usize))
}

/// The true state of a server.
#[derive(Debug, Clone, Copy)]
struct Member {
    stale: Option<Stale>,
    /// The remaining rounds of downtime, and the number of exits.
    away: (u8, u32),
    sealed: bool,
    /// The number of committed entries that it has not applied.
    behind: u64,
    votes: bool,
}

impl Member {
    /// Whether it could lead now.
    fn is_well(&self) -> bool {
        self.away.0 == 0 && !self.sealed && self.behind == 0 && self.votes
    }

    /// Advances one fault-free round: the server starts, unseals, catches up, then becomes a voter. A non-voter may
    /// also have no data, and needs a leader for both.
    fn heals(&mut self, is_led: bool) {
        if self.away.0 > 0 {
            self.away.0 -= 1;
        } else if !self.votes && !is_led {
            // There is no leader to join.
        } else if self.sealed {
            self.sealed = false;
        } else if self.behind > 0 {
            self.behind = 0;
        } else {
            self.votes = true;
        }
    }

    fn ends(&mut self, times: u32) {
        (self.away, self.sealed, self.behind) = ((3, times), true, 1_000);
    }
}

struct World {
    members: Vec<Member>,
    leader: Option<usize>,
    /// The servers that misreport their state for one round.
    silent: Option<usize>,
    boasts: Option<usize>,
    /// The remaining rounds in which the leader cannot read the probe.
    unread: u32,
    snapshot: bool,
    /// Whether the upgrade is irreversible, and whether the new version has been leader.
    one_way: bool,
    new_led: bool,
    /// The rounds without a leader since a server was replaced.
    leaderless: u32,
    /// The number of unplanned and planned leader changes.
    moved: usize,
    handed_over: usize,
}

impl World {
    fn new(stale: &[Stale], one_way: bool) -> Self {
        let member = |stale: &Stale| Member {
            stale: Some(*stale),
            away: (0, 0),
            sealed: false,
            behind: 0,
            votes: true,
        };
        Self {
            members: stale.iter().map(member).collect(),
            leader: Some(0),
            silent: None,
            boasts: None,
            unread: 0,
            snapshot: false,
            one_way,
            new_led: false,
            leaderless: 0,
            moved: 0,
            handed_over: 0,
        }
    }

    fn goes_on(&mut self, event: Option<(Event, usize)>) {
        (self.silent, self.boasts) = (None, None);
        self.unread = self.unread.saturating_sub(1);
        let is_led = self.leader.is_some();
        self.members.iter_mut().for_each(|member| member.heals(is_led));
        if let Some((event, whom)) = event {
            let whom = whom % self.members.len();
            let voters =
                (0..).zip(&self.members).filter(|(it, member)| *it != whom && member.votes);
            // Data that a majority has lost cannot be recovered.
            let others_suffice = voters.count() > self.members.len() / 2;
            let can_lead = self.can_lead(whom);
            let member = &mut self.members[whom];
            match event {
                Event::Dies => member.ends(1),
                Event::DiesAgainAndAgain => member.ends(2),
                Event::IsSealed => member.sealed = true,
                Event::Lags => member.behind = 1_000,
                Event::LosesItsData | Event::LosesItsVote if !others_suffice => {}
                Event::LosesItsData => {
                    member.ends(1);
                    member.votes = false;
                }
                // The leader would have to demote itself.
                Event::LosesItsVote => member.votes &= !is_led || self.leader == Some(whom),
                Event::SaysNothing => self.silent = Some(whom),
                Event::SaysThatItLeads => self.boasts = Some(whom).filter(|_| member.is_well()),
                Event::IsElected if can_lead && self.leader != Some(whom) => {
                    (self.leader, self.moved) = (Some(whom), self.moved + 1);
                }
                Event::IsElected => {}
                Event::ReadsNothing => self.unread = LONG,
            }
        }
        self.elects();
    }

    /// A leader that is down or sealed loses leadership. A quorum elects another in the next round.
    fn elects(&mut self) {
        match self.leader {
            Some(leader) if self.members[leader].away.0 > 0 || self.members[leader].sealed => {
                (self.leader, self.moved) = (None, self.moved + 1);
            }
            Some(leader) => self.members[leader].behind = 0,
            None if self.well().len() > self.members.len() / 2 => {
                let mut able = self.well();
                able.retain(|it| self.can_lead(*it));
                // The winner is arbitrary.
                self.leader = able.get(self.moved % able.len().max(1)).copied();
            }
            None => {}
        }
        self.new_led |= self.leader.is_some_and(|leader| self.members[leader].stale.is_none());
        self.leaderless = if self.leader.is_some() { 0 } else { self.leaderless + 1 };
    }

    fn only_new_lead(&self) -> bool {
        self.one_way && self.new_led
    }

    fn can_lead(&self, server: usize) -> bool {
        let member = &self.members[server];
        member.is_well() && !(self.only_new_lead() && member.stale == Some(Stale::Version))
    }

    fn well(&self) -> Vec<usize> {
        (0..self.members.len()).filter(|it| self.members[*it].is_well()).collect()
    }

    fn seen(&self) -> Observed {
        let mut seen = sample::observed(u8::try_from(self.members.len()).unwrap());
        let at = seen.at;
        for (number, (member, of_it)) in
            self.members.iter().zip(seen.servers.values_mut()).enumerate()
        {
            let leads = self.leader == Some(number);
            let health = of_it.health.as_mut().unwrap();
            health.state = match (member.sealed, leads || self.boasts == Some(number)) {
                (true, _) => State::Sealed,
                (false, true) => State::Active,
                (false, false) => State::Standby,
            };
            let raft = of_it.raft.as_mut().unwrap();
            raft.is_self = leads;
            raft.applied = raft.committed.saturating_sub(member.behind);
            if member.away.0 > 0 {
                let exit = Exit { code: Some(1), signal: None, reason: None, no_space: false };
                of_it.process = ProcessSeen::Ended { exit, at, again: at, times: member.away.1 };
            }
            if member.away.0 > 0 || self.silent == Some(number) {
                (of_it.health, of_it.raft) = (Err("did not answer".to_owned()), None);
            }
        }
        for (member, peer) in self.members.iter().zip(seen.peers.as_mut().unwrap()) {
            peer.voter = member.votes;
        }
        if self.unread > 0 {
            seen.probe = Probe::Answered("permission denied".to_owned());
        }
        if self.leader.is_none() {
            (seen.peers, seen.probe) = (None, Probe::NotTried);
        }
        seen
    }

    /// Checks the planner's next step against the true state and applies it. Returns whether the rollout is done.
    fn is_done(&mut self) -> bool {
        let (seen, version) = (self.seen(), Version::new("2.7.2").unwrap());
        let stale: BTreeMap<ServerName, Stale> = (0..)
            .zip(&self.members)
            .filter_map(|(ordinal, member)| Some((name(ordinal), member.stale?)))
            .collect();
        let servers = seen.servers.keys().cloned().collect();
        let unfit = stale.iter().filter(|(_, it)| self.only_new_lead() && **it == Stale::Version);
        let unfit = unfit.map(|(server, _)| server.clone()).collect();
        let (version, snapshot) = (&version, self.snapshot);
        let wanted = Wanted {
            version,
            servers: &servers,
            stale: &stale,
            snapshot,
            unfit: &unfit,
            leaderless: ROUND * self.leaderless,
            blocking_error: None,
        };
        let (server, leads) = match next(&seen, wanted) {
            Next::Done => return true,
            Next::Held(_) => return false,
            Next::Snapshot => {
                assert!(self.leader.is_some(), "a snapshot needs a leader");
                self.snapshot = true;
                return false;
            }
            Next::Replace { server, leads } => (usize::from(server.ordinal()), leads),
            other @ (Next::Add { .. } | Next::Remove { .. }) => panic!("{other:?}: all stand"),
        };
        self.judge(server, leads);
        let member = &mut self.members[server];
        member.stale = None;
        member.ends(1);
        self.leaderless = 0;
        if leads && self.members.len() > 1 {
            self.handed_over += 1;
            self.leader = self.well().first().copied();
        }
        false
    }

    fn judge(&self, server: usize, leads: bool) {
        let member = &self.members[server];
        let stale = member.stale.expect("it is as it is declared");
        assert!(self.snapshot || stale == Stale::Configuration, "no snapshot leads back");
        assert_eq!(leads, self.leader == Some(server), "it leads, or it does not");
        if member.away.0 > 0 || self.members.len() == 1 {
            // Stopping it costs nothing, or there is no alternative.
            return;
        }
        if self.leader.is_none() {
            let leaders = (0..self.members.len()).filter(|it| self.can_lead(*it)).count();
            assert!(self.only_new_lead() && leaders == 0, "one of those that are left can lead");
            return;
        }
        let others = self.well().iter().filter(|other| **other != server).count();
        assert!(others > self.members.len() / 2, "{others} others are well");
        if leads {
            let left = self.members.iter().filter(|member| member.stale.is_some()).count();
            assert_eq!(left, 1, "the leader goes last");
        }
    }
}

fn name(ordinal: u8) -> ServerName {
    ClusterName::new("vault").unwrap().server(ordinal)
}

fn stale() -> impl Strategy<Value = Vec<Stale>> {
    let kind = prop_oneof![Just(Stale::Version), Just(Stale::Configuration)];
    // A change usually affects all servers.
    (prop_oneof![Just(1_usize), Just(3), Just(5)], kind)
        .prop_map(|(servers, kind)| vec![kind; servers])
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(ProptestConfig::default().cases.max(400)))]

    #[test]
    fn every_step_is_safe_and_an_undisturbed_rollout_completes(
        stale in stale(),
        one_way in any::<bool>(),
        events in prop::collection::vec(event(), 0..60),
    ) {
        let mut world = World::new(&stale, one_way);
        for event in events {
            world.goes_on(event);
            world.is_done();
        }
        let done = (0..QUIET_ROUNDS).any(|_| {
            world.goes_on(None);
            world.is_done()
        });
        prop_assert!(done, "it waits for ever: {:?}", world.members);
        prop_assert!(world.handed_over <= 1 + world.moved, "leadership was moved needlessly");
    }
}
