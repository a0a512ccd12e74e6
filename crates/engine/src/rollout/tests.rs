//! Tests of the rollout reconciler on fake servers that are replaced instantly.

use vaultyard_model::observed::Probe;
use vaultyard_model::port::rollout::Stale;
use vaultyard_plan::holds::Hold;
use vaultyard_testkit::fake_rollout::{Asked, FakeRollout};
use vaultyard_testkit::sample;

use super::*;

/// A rollout of three servers, and its observations.
struct Scene {
    port: Arc<FakeRollout>,
    roller: Roller,
    seen: Observed,
    publish: watch::Sender<Option<Observed>>,
}

fn name(ordinal: u8) -> ServerName {
    sample::cluster(1).name.server(ordinal)
}

impl Scene {
    fn new(stale: Stale) -> Self {
        let version = sample::cluster(3).servers.version;
        let stale = (0..3).map(|ordinal| (name(ordinal), stale)).collect();
        Self::with(FakeRollout::new(version, sample::cluster(3).wanted(), stale))
    }

    fn with(port: FakeRollout) -> Self {
        let port = Arc::new(port);
        let (publish, observed) = watch::channel(None);
        let roller = Roller::new(port.clone(), observed);
        Self { port, roller, seen: sample::observed(3), publish }
    }

    /// Runs one round after a new observation, `later` than the last.
    async fn reconcile(&mut self, later: Duration) -> ReconcileOutcome {
        self.seen.uptime += later;
        self.publish.send_replace(Some(self.seen.clone()));
        self.roller.reconcile(Timestamp::UNIX_EPOCH).await
    }

    /// Runs rounds until there is nothing to do.
    async fn rounds(&mut self) {
        for _ in 0..20 {
            if self.reconcile(Duration::from_secs(1)).await.waiting.is_none() {
                return;
            }
        }
        panic!("the rollout has no end: {:?}", self.port.asked());
    }
}

#[tokio::test]
async fn a_version_is_rolled_out_one_server_at_a_time_after_a_snapshot() {
    let mut scene = Scene::new(Stale::Version);
    scene.rounds().await;
    let replace = |ordinal, leads| Asked::Replace(name(ordinal), leads);
    let expected = [Asked::Snapshot, replace(2, false), replace(1, false), replace(0, true)];
    assert_eq!(scene.port.asked(), expected);
}

#[tokio::test]
async fn scaling_changes_one_server_at_a_time() {
    let cluster = sample::cluster(5);
    let port = FakeRollout::new(cluster.servers.version.clone(), cluster.wanted(), [].into());
    let mut scene = Scene::with(port);
    for server_count in 3..=5 {
        scene.seen = Observed { uptime: scene.seen.uptime, ..sample::observed(server_count) };
        for _ in 0..LOOKS {
            scene.reconcile(Duration::from_secs(1)).await;
        }
    }
    assert_eq!(scene.port.asked(), [Asked::Add(name(3)), Asked::Add(name(4))]);
    scene.seen.servers.insert(name(5), scene.seen.servers[&name(4)].clone());
    scene.reconcile(Duration::from_secs(1)).await;
    assert_eq!(scene.port.asked().last(), Some(&Asked::Remove(name(5))));
}

/// An instance that resumes a rollout does not report it as done early.
#[tokio::test]
async fn a_resumed_rollout_waits_for_servers_that_were_already_updated() {
    let cluster = sample::cluster(3);
    let port = FakeRollout::new(cluster.servers.version.clone(), cluster.wanted(), [].into());
    let mut scene = Scene::with(port);
    scene.roller = Roller::new(scene.port.clone(), scene.publish.subscribe()).resuming();
    scene.seen.peers.as_mut().unwrap()[2].voter = false;
    let waiting = scene.reconcile(Duration::from_secs(1)).await.waiting.unwrap();
    assert_eq!(waiting.reason, "every server was changed; vault-2: it is not a voter in raft yet");
    scene.seen = Observed { uptime: scene.seen.uptime, ..sample::observed(3) };
    assert_eq!(scene.reconcile(Duration::from_secs(1)).await.waiting, None);
}

#[tokio::test]
async fn observations_from_before_a_replacement_are_ignored_after_it() {
    let mut scene = Scene::new(Stale::Configuration);
    scene.reconcile(Duration::from_secs(1)).await;
    for _ in 0..5 {
        scene.reconcile(Duration::ZERO).await;
    }
    scene.reconcile(Duration::from_millis(100)).await;
    assert_eq!(scene.port.asked(), [Asked::Replace(name(2), false)]);
    scene.reconcile(Duration::from_millis(100)).await;
    assert_eq!(scene.port.asked().len(), 2);
}

/// The watcher keeps running while a server is replaced.
#[tokio::test]
async fn observations_that_finish_during_a_replacement_are_ignored() {
    let mut scene = Scene::new(Stale::Configuration);
    scene.reconcile(Duration::from_secs(1)).await;
    scene.seen.uptime += Duration::from_secs(9);
    scene.publish.send_replace(Some(scene.seen.clone()));
    scene.roller.look();
    scene.roller.blind = LOOKS;
    scene.reconcile(Duration::ZERO).await;
    scene.reconcile(Duration::from_millis(100)).await;
    assert_eq!(scene.port.asked().len(), 1);
}

#[tokio::test]
async fn the_last_server_is_waited_for_too() {
    let mut scene = Scene::new(Stale::Configuration);
    while scene.port.asked().len() < 3 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    scene.seen.servers.get_mut(&name(0)).unwrap().health.as_mut().unwrap().state = State::Sealed;
    let waiting = |round: ReconcileOutcome| round.waiting.unwrap().reason;
    for _ in 0..2 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    let reason = waiting(scene.reconcile(Duration::from_secs(1)).await);
    assert_eq!(reason, "every server was changed; vault-0: it is sealed");
    let frozen = waiting(scene.reconcile(TIMEOUT).await);
    assert!(frozen.contains("frozen"), "{frozen}");
}

#[tokio::test]
async fn a_resumed_rollout_can_freeze_too() {
    let mut scene = Scene::new(Stale::Configuration);
    while scene.port.asked().is_empty() {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    let replaced = scene.seen.servers.get_mut(&name(2)).unwrap();
    replaced.health.as_mut().unwrap().state = State::Sealed;
    scene.roller = Roller::new(scene.port.clone(), scene.publish.subscribe());
    assert!(!scene.reconcile(Duration::from_secs(1)).await.waiting.unwrap().stuck);
    assert!(scene.reconcile(TIMEOUT).await.waiting.unwrap().stuck);
    assert_eq!(scene.port.asked().len(), 1);
}

#[tokio::test]
async fn a_frozen_rollout_stays_frozen_after_a_takeover() {
    let mut scene = Scene::new(Stale::Configuration);
    let why = "the rollout is frozen".to_owned();
    scene.roller = Roller::new(scene.port.clone(), scene.publish.subscribe()).frozen(why.clone());
    for _ in 0..2 {
        let waiting = scene.reconcile(Duration::from_secs(1)).await.waiting;
        assert_eq!(waiting, Some(Waiting { reason: why.clone(), stuck: true }));
    }
    assert_eq!(scene.port.asked(), []);
    scene.port.ask_again();
    scene.rounds().await;
    assert_eq!(scene.port.asked().len(), 3);
}

#[tokio::test]
async fn a_frozen_rollout_completes_automatically_once_the_cluster_is_as_declared() {
    let mut scene = Scene::new(Stale::Configuration);
    while scene.port.asked().len() < 3 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    scene.seen.peers.as_mut().unwrap()[0].voter = false;
    for later in [1, 1, 1, 300] {
        scene.reconcile(Duration::from_secs(later)).await;
    }
    assert!(scene.reconcile(Duration::from_secs(1)).await.waiting.unwrap().stuck);
    scene.seen = Observed { uptime: scene.seen.uptime, ..sample::observed(3) };
    assert_eq!(scene.reconcile(Duration::from_secs(1)).await.waiting, None);
}

#[tokio::test]
async fn each_new_blocker_of_a_rollout_gets_its_own_timeout() {
    let mut scene = Scene::new(Stale::Configuration);
    while scene.port.asked().is_empty() {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    let seal = |scene: &mut Scene, state| {
        let server = scene.seen.servers.get_mut(&name(2)).unwrap();
        server.health.as_mut().unwrap().state = state;
    };
    seal(&mut scene, State::Sealed);
    for later in [1, 1, 299] {
        assert!(!scene.reconcile(Duration::from_secs(later)).await.waiting.unwrap().stuck);
    }
    scene.port.refuse_next();
    seal(&mut scene, State::Standby);
    scene.reconcile(Duration::from_secs(1)).await;
    seal(&mut scene, State::Sealed);
    for later in [1, 1, 1] {
        assert!(!scene.reconcile(Duration::from_secs(later)).await.waiting.unwrap().stuck);
    }
    assert_eq!(scene.port.asked().len(), 1);
}

#[tokio::test]
async fn one_more_server_is_updated_and_awaited_when_no_server_can_become_leader() {
    let mut scene = Scene::new(Stale::Version);
    scene.port.unfit_but(&name(0));
    scene.seen.probe = Probe::Answered("permission denied".to_owned());
    for _ in 0..100 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    assert_eq!(scene.port.asked(), [], "one leads that can, whatever is read");
    for server in scene.seen.servers.values_mut() {
        server.health.as_mut().unwrap().state = State::Standby;
    }
    scene.seen.servers.get_mut(&name(0)).unwrap().health = Err("did not answer".to_owned());
    for _ in 0..=11 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    assert_eq!(scene.port.asked(), [Asked::Replace(name(2), false)]);
    for _ in 0..50 {
        scene.reconcile(Duration::from_secs(1)).await;
    }
    assert_eq!(scene.port.asked().len(), 1, "the new one may be elected");
    // This also applies to a frozen rollout.
    let why = "the rollout is frozen".to_owned();
    scene.roller = Roller::new(scene.port.clone(), scene.publish.subscribe()).frozen(why);
    for _ in 0..=61 {
        assert!(scene.reconcile(Duration::from_secs(1)).await.waiting.unwrap().stuck);
    }
    assert_eq!(scene.port.asked().last(), Some(&Asked::Replace(name(1), false)));
}

#[tokio::test]
async fn a_server_that_does_not_recover_freezes_the_rollout_permanently() {
    let mut scene = Scene::new(Stale::Configuration);
    scene.reconcile(Duration::from_secs(1)).await;
    let replaced = scene.seen.servers.get_mut(&name(2)).unwrap();
    replaced.health.as_mut().unwrap().state = State::Sealed;
    for later in [1, 1, 1, 298] {
        let waiting = scene.reconcile(Duration::from_secs(later)).await.waiting.unwrap();
        assert!(!waiting.stuck && waiting.reason.contains("to be replaced"), "{waiting:?}");
    }
    let frozen = scene.reconcile(Duration::from_secs(1)).await.waiting.unwrap();
    assert!(frozen.stuck && frozen.reason.contains("vault-2: it is sealed"), "{frozen:?}");
    scene.seen = Observed { uptime: scene.seen.uptime, ..sample::observed(3) };
    assert_eq!(scene.reconcile(Duration::from_secs(1)).await.waiting, Some(frozen));
    assert_eq!(scene.port.asked(), [Asked::Replace(name(2), false)]);
    scene.port.ask_again();
    scene.rounds().await;
    assert_eq!(scene.port.asked().len(), 3);
}

#[tokio::test]
async fn a_paused_rollout_changes_no_server_and_does_not_freeze() {
    let (mut scene, holds) =
        (Scene::new(Stale::Configuration), watch::Sender::new(Holds::default()));
    scene.roller = scene.roller.with_holds(holds.subscribe());
    assert_eq!(scene.reconcile(Duration::from_secs(1)).await.did, Some("replace"));
    holds.send_replace(Holds { seal: None, pause: Some(Hold::default()) });
    for _ in 0..4 {
        let waiting = scene.reconcile(TIMEOUT).await.waiting.unwrap();
        assert!(!waiting.stuck && waiting.reason.contains("`vaultyard resume`"), "{waiting:?}");
    }
    assert_eq!(scene.port.asked().len(), 1);
    holds.send_replace(Holds::default());
    scene.rounds().await;
    assert_eq!(scene.port.asked().len(), 3);
}
