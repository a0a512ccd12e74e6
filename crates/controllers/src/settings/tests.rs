use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;

use super::*;
use crate::protection::PERMIT;

/// An API server that stores the status, and a cluster that answers every attempt alike.
struct Fake {
    leads: AtomicBool,
    object: watch::Sender<Value>,
    cluster: watch::Sender<Value>,
    answer: Mutex<Attempt>,
    requests: Mutex<Vec<&'static str>>,
    /// Whether the object is deleted and created again during an attempt.
    is_replaced: AtomicBool,
}

#[async_trait]
impl Applier for Fake {
    fn is_mine(&self) -> bool {
        self.leads.load(Ordering::Relaxed)
    }

    async fn apply(&self, _: &Value, _: &Value) -> Attempt {
        self.requests.lock().unwrap().push("apply");
        if self.is_replaced.swap(false, Ordering::Relaxed) {
            self.object.send_modify(|object| object["metadata"]["uid"] = "other".into());
        }
        self.answer.lock().unwrap().clone()
    }

    async fn write_status(&self, status: &Value) -> Result<(), ApiError> {
        self.requests.lock().unwrap().push("status");
        self.object.send_modify(|object| object["status"] = status.clone());
        Ok(())
    }
}

impl Fake {
    fn new(answer: Attempt) -> Arc<Self> {
        Arc::new(Self {
            leads: true.into(),
            object: watch::Sender::new(json!({"metadata": {"uid": "object", "generation": 1}})),
            cluster: watch::Sender::new(json!({"metadata": {"uid": "cluster"}})),
            answer: answer.into(),
            requests: Mutex::default(),
            is_replaced: false.into(),
        })
    }

    fn reconciler(self: &Arc<Self>) -> SettingsReconciler {
        SettingsReconciler::new(self.clone(), self.object.subscribe(), self.cluster.subscribe())
    }

    /// Runs a round and returns its requests.
    async fn round(&self, reconciler: &mut SettingsReconciler, second: i64) -> Vec<&'static str> {
        reconciler.reconcile(Timestamp::from_second(second).unwrap()).await;
        std::mem::take(&mut self.requests.lock().unwrap())
    }

    fn conditions(&self) -> Vec<String> {
        let all = self.object.borrow()["status"]["conditions"].clone();
        let text = |it: &Value| {
            ["type", "status", "reason"].map(|key| it[key].as_str().unwrap()).join(" ")
        };
        all.as_array().unwrap().iter().map(text).collect()
    }
}

const APPLIED: Attempt = Attempt::Applied(String::new());
const BOTH: [&str; 2] = ["apply", "status"];

#[tokio::test(start_paused = true)]
async fn a_generation_is_applied_once_per_cluster_even_if_the_leader_changes() {
    let fake = Fake::new(APPLIED);
    assert_eq!(fake.round(&mut fake.reconciler(), 0).await, BOTH);
    assert_eq!(fake.conditions(), ["Ready True Applied"]);
    let next_leader = &mut fake.reconciler();
    assert!(fake.round(next_leader, 1000).await.is_empty());

    fake.object.send_modify(|object| object["metadata"]["generation"] = 2.into());
    assert_eq!(fake.round(next_leader, 1001).await, BOTH);
    assert_eq!(fake.object.borrow()["status"]["observedGeneration"], 2);
    fake.cluster.send_modify(|cluster| cluster["metadata"]["uid"] = "after destroy".into());
    assert_eq!(fake.round(next_leader, 1002).await, BOTH);
}

#[tokio::test(start_paused = true)]
async fn nothing_is_applied_by_a_standby_or_without_both_objects() {
    let changes: [fn(&Fake); 3] = [
        |fake| fake.leads.store(false, Ordering::Relaxed),
        |fake| drop(fake.object.send_replace(Value::Null)),
        |fake| drop(fake.cluster.send_replace(Value::Null)),
    ];
    for change in changes {
        let fake = Fake::new(APPLIED);
        change(&fake);
        assert!(fake.round(&mut fake.reconciler(), 0).await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_reported_once_and_retried_with_back_off() {
    let fake = Fake::new(Attempt::Failed("é".repeat(1 << 20)));
    let reconciler = &mut fake.reconciler();
    assert_eq!(fake.round(reconciler, 0).await, BOTH);
    assert_eq!(fake.conditions(), ["Ready False Failed", "Reconciling True Failed"]);
    assert!(fake.object.borrow().to_string().len() < 20_000);
    let mut retries = Vec::new();
    for second in 1..1200 {
        let requests = fake.round(reconciler, second).await;
        assert!(!requests.contains(&"status"));
        retries.extend(requests.first().map(|_| second));
    }
    assert_eq!(retries, [2, 6, 14, 30, 62, 126, 254, 510, 810, 1110]);
}

#[tokio::test(start_paused = true)]
async fn a_new_permit_ends_the_back_off() {
    let fake = Fake::new(Attempt::NotApproved(String::new()));
    let reconciler = &mut fake.reconciler();
    fake.round(reconciler, 0).await;
    assert_eq!(fake.conditions(), ["Ready False NotApproved", "Stalled True NotApproved"]);
    *fake.answer.lock().unwrap() = APPLIED;
    fake.cluster.send_modify(|cluster| cluster["metadata"]["annotations"][PERMIT] = "{}".into());
    assert_eq!(fake.round(reconciler, 1).await, BOTH);
    assert_eq!(fake.conditions(), ["Ready True Applied"]);
}

#[tokio::test(start_paused = true)]
async fn the_result_for_a_deleted_object_is_not_written_to_its_replacement() {
    let fake = Fake::new(APPLIED);
    fake.is_replaced.store(true, Ordering::Relaxed);
    let reconciler = &mut fake.reconciler();
    assert_eq!(fake.round(reconciler, 0).await, ["apply"]);
    assert_eq!(fake.round(reconciler, 1).await, BOTH);
}
