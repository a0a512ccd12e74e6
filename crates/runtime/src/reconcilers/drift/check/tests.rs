use std::sync::Mutex;

use super::*;
use crate::failure::Kind;

/// A cluster in which `drifted` items differ.
#[derive(Default)]
struct State {
    marker: Option<Marker>,
    drifted: usize,
    is_unreachable: bool,
    lacks_secret: bool,
    is_paused: bool,
    /// Whether an apply starts during the next check.
    is_overtaken: bool,
    requests: Vec<&'static str>,
}

#[async_trait]
impl Inspector for Mutex<State> {
    async fn marker(&self) -> Result<Option<Marker>, Failure> {
        let state = self.lock().unwrap();
        if state.is_unreachable { Err(failure("no leader")) } else { Ok(state.marker.clone()) }
    }

    async fn find(&self) -> Result<Vec<Address>, Failure> {
        let mut state = self.lock().unwrap();
        state.requests.push("find");
        if std::mem::take(&mut state.is_overtaken) {
            state.marker.as_mut().unwrap().revision.push('+');
        }
        Ok((0..state.drifted).map(|number| Address::new("", format!("p/{number}"))).collect())
    }

    fn is_paused(&self) -> bool {
        self.lock().unwrap().is_paused
    }

    async fn revert(&self) -> Result<(), Failure> {
        let mut state = self.lock().unwrap();
        state.requests.push("revert");
        state.marker.as_mut().unwrap().revision.push('+');
        state.drifted = usize::from(state.lacks_secret);
        if state.lacks_secret { Err(failure("a secret is missing")) } else { Ok(()) }
    }
}

fn failure(why: &str) -> Failure {
    Failure::text(Kind::Failed, why)
}

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

struct Scene {
    cluster: Mutex<State>,
    last: Option<Check>,
}

impl Scene {
    fn new(mode: DriftMode, drifted: usize) -> Self {
        let marker = Some(Marker {
            mode,
            revision: String::new(),
            applying_since: None,
            is_unconfirmed: false,
        });
        Self { cluster: Mutex::new(State { marker, drifted, ..State::default() }), last: None }
    }

    fn state(&mut self) -> &mut State {
        self.cluster.get_mut().unwrap()
    }

    /// Runs a round, and returns its requests other than reads of the marker.
    async fn round(&mut self, second: i64) -> String {
        self.last = advance(&self.cluster, self.last.take(), at(second)).await;
        std::mem::take(&mut self.state().requests).join(" ")
    }

    fn problem(&self) -> Option<String> {
        Some(self.last.as_ref()?.verdict.waiting()?.reason)
    }
}

#[tokio::test]
async fn a_cluster_without_settings_is_not_checked() {
    let mut scene = Scene::new(DriftMode::Enforce, 1);
    scene.state().marker = None;
    assert_eq!(scene.round(0).await, "");
    scene.state().is_unreachable = true;
    assert_eq!(scene.round(10).await, "");
    assert!(scene.last.is_none());
}

#[tokio::test]
async fn drift_is_checked_every_minute_and_after_an_apply_and_is_only_reported() {
    let mut scene = Scene::new(DriftMode::Report, 7);
    assert_eq!(scene.round(0).await, "find");
    assert!(scene.problem().unwrap().contains(": p/0, p/1, p/2, p/3, p/4 and 2 more;"));
    assert_eq!(scene.round(59).await, "");
    assert_eq!(scene.round(60).await, "find");
    scene.state().is_unreachable = true;
    scene.round(65).await;
    assert!(scene.problem().is_some(), "an election does not clear it");

    scene.cluster = Scene::new(DriftMode::Report, 0).cluster;
    scene.state().marker.as_mut().unwrap().revision.push('+');
    assert_eq!(scene.round(70).await, "find");
    assert_eq!(scene.problem(), None);
}

#[tokio::test]
async fn the_writes_of_an_apply_are_neither_reported_nor_reverted() {
    let mut scene = Scene::new(DriftMode::Enforce, 1);
    scene.state().is_overtaken = true;
    assert_eq!(scene.round(0).await, "find");
    scene.state().marker.as_mut().unwrap().applying_since = Some(at(5));
    assert_eq!(scene.round(10).await, "");
    assert_eq!(scene.problem(), None);
}

#[tokio::test]
async fn enforced_settings_are_reverted_and_the_message_keeps_naming_them() {
    let mut scene = Scene::new(DriftMode::Enforce, 1);
    assert_eq!(scene.round(0).await, "find revert find");
    assert_eq!(scene.round(60).await, "find");
    assert_eq!(scene.problem(), None);
    let message = scene.last.unwrap().verdict.found().unwrap();
    assert!(message.ends_with("reverted at 1970-01-01T00:00:00Z: p/0"), "{message}");
}

#[tokio::test]
async fn a_failed_revert_names_what_is_left_and_is_repeated_only_after_a_minute() {
    let mut scene = Scene::new(DriftMode::Enforce, 3);
    scene.state().lacks_secret = true;
    scene.round(0).await;
    let problem = scene.problem().unwrap();
    assert!(problem.ends_with(": p/0; cannot revert them: a secret is missing"), "{problem}");
    assert_eq!(scene.round(10).await, "");
    assert_eq!(scene.round(60).await, "find revert find");
}

#[tokio::test]
async fn drift_is_only_reported_during_a_pause() {
    let mut scene = Scene::new(DriftMode::Enforce, 1);
    scene.state().is_paused = true;
    assert_eq!(scene.round(0).await, "find");
    assert!(scene.problem().unwrap().contains("p/0"));
    scene.state().is_paused = false;
    assert_eq!(scene.round(60).await, "find revert find");
}
