use jiff::Timestamp;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use vaultyard_model::port::reconciler::{Reconciler, Waiting};
use vaultyard_testkit::sample;

use super::*;
use crate::log::tests::TestLog;
use crate::sink::tests::{PathsAsSecrets, listen, name, read_all, socket};

/// A running forwarder without standard output.
struct TestForwarder {
    cluster: watch::Sender<Cluster>,
    deliveries: Deliveries,
    task: JoinHandle<()>,
}

impl TestForwarder {
    fn start(log: &TestLog, devices: Vec<AuditDevice>) -> Self {
        let (cluster, deliveries) = (watch::Sender::new(sample::cluster(1)), Deliveries::default());
        cluster.send_modify(|cluster| cluster.audit.devices = devices);
        let forwarder = Forwarder {
            server: name().server(0),
            log: log.log.clone(),
            cluster: cluster.subscribe(),
            secrets: Arc::new(PathsAsSecrets),
            has_stdout: false,
            deliveries: deliveries.clone(),
        };
        Self { cluster, deliveries, task: tokio::spawn(forwarder.run()) }
    }

    fn declare(&self, devices: Vec<AuditDevice>) {
        self.cluster.send_modify(|cluster| cluster.audit.devices = devices);
    }

    async fn until(&self, kind: AuditKind, holds: impl Fn(Option<&DeviceProgress>) -> bool) {
        let mut all = self.deliveries.0.subscribe();
        let held = all.wait_for(|all| holds(all.get(&(name().server(0), kind))));
        timeout(Duration::from_secs(60), held).await.unwrap().unwrap();
    }

    async fn problem(&self) -> Option<Waiting> {
        self.deliveries.reporter(&name().server(0)).reconcile(Timestamp::UNIX_EPOCH).await.waiting
    }

    fn metrics(&self) -> String {
        let (mut registry, mut text) = (Registry::with_prefix("vaultyard"), String::new());
        registry.register_collector(Box::new(self.deliveries.clone()));
        encode(&mut text, &registry).unwrap();
        text
    }
}

async fn collector() -> (TcpListener, AuditDevice) {
    let (listener, url) = listen("tcp").await;
    (listener, AuditDevice::Socket(socket(&url)))
}

async fn batch(listener: &TcpListener) -> String {
    read_all(listener.accept().await.unwrap().0).await
}

fn absent(log: &TestLog) -> AuditDevice {
    AuditDevice::Socket(socket(&format!("unix://{}/absent", log.folder.path().display())))
}

fn has_failed(progress: Option<&DeviceProgress>) -> bool {
    progress.is_some_and(|it| it.error.is_some())
}

#[tokio::test]
async fn entries_wait_for_a_device_and_a_restart_repeats_none() {
    let (log, (listener, device)) = (TestLog::new(), collector().await);
    log.write([1]);
    let it = TestForwarder::start(&log, vec![absent(&log)]);
    it.until(AuditKind::Socket, has_failed).await;
    assert!(!it.problem().await.unwrap().stuck);
    let labels = r#"{server="vault-0",device="socket"}"#;
    for line in [format!("audit_device_up{labels} 0"), format!("audit_pending_bytes{labels} 8")] {
        assert!(it.metrics().contains(&line), "{}", it.metrics());
    }
    it.declare(vec![device.clone()]);
    assert_eq!(batch(&listener).await, "{\"n\":1}\n");
    it.until(AuditKind::Socket, |progress| !has_failed(progress)).await;
    assert_eq!(it.problem().await, None);
    assert!(it.metrics().contains(&format!("vaultyard_audit_delivered_entries_total{labels} 1")));
    it.task.abort();
    it.until(AuditKind::Socket, |progress| progress.is_none()).await;

    log.write([2]);
    let it = TestForwarder::start(&log, vec![device]);
    assert_eq!(batch(&listener).await, "{\"n\":2}\n");
    log.write([3]);
    let flushed = async {
        it.deliveries.flush().await;
        it.metrics().contains(&format!("entries_total{labels} 2"))
    };
    assert_eq!(tokio::join!(flushed, batch(&listener)), (true, "{\"n\":3}\n".to_owned()));
    it.declare(Vec::new());
    it.until(AuditKind::Socket, |progress| progress.is_none()).await;
    assert!(!it.metrics().contains("audit"));
}

#[tokio::test]
async fn entries_that_rotation_deletes_during_an_outage_are_reported() {
    let (log, (listener, device)) = (TestLog::new(), collector().await);
    log.write([1]);
    let it = TestForwarder::start(&log, vec![absent(&log)]);
    it.until(AuditKind::Socket, has_failed).await;
    for number in 2..=4 {
        log.rotate();
        log.write([number]);
    }
    it.declare(vec![device]);
    assert_eq!(batch(&listener).await, "{\"n\":2}\n{\"n\":3}\n{\"n\":4}\n");
    it.until(AuditKind::Socket, |progress| !has_failed(progress)).await;
    assert!(it.problem().await.unwrap().stuck);
    assert!(
        it.metrics().contains(r#"vaultyard_audit_gaps_total{server="vault-0",device="socket"} 1"#)
    );
}

#[tokio::test]
async fn a_stalled_device_is_reported_and_delays_no_other() {
    let (log, (listener, device)) = (TestLog::new(), collector().await);
    let (_stalled, url) = listen("tcp").await;
    let stalled = AuditDevice::Syslog { socket: socket(&url), facility: 4, tag: name() };
    log.write([1]);
    let it = TestForwarder::start(&log, vec![AuditDevice::Stdout, stalled, device]);
    assert_eq!(batch(&listener).await, "{\"n\":1}\n");
    it.until(AuditKind::Syslog, |progress| progress.is_some_and(|it| it.error.is_none())).await;
    it.until(AuditKind::Syslog, has_failed).await;
    let reason = it.problem().await.unwrap().reason;
    assert!(reason.contains("did not accept a batch") && reason.contains(NO_STDOUT), "{reason}");
}
