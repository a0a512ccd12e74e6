//! Stands in for the node exporter's textfile collector.

use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::thread::JoinHandle;

use crate::Home;

const PIPELINE: &str = "apiVersion: vaultyard.dev/v1alpha1\nkind: Pipeline\nmetadata: {name: vault}\n\
                        spec: {base: vaultyard.yaml, environments: [{name: test}]}\n";
const DOCUMENT: &str = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                        spec: {servers: {replicas: 1}}\n";
/// The request that stops the server.
const STOP: &str = "stop";

/// An HTTP server for one file of metrics. Dropping it stops it.
pub(super) struct Textfile {
    pub(super) address: SocketAddr,
    thread: Option<JoinHandle<()>>,
}

impl Textfile {
    /// Delivers a release, and serves the metrics that the pipeline wrote.
    pub(super) fn of_a_pipeline(address: Ipv4Addr) -> Self {
        let home = Home::new();
        let _ = (home.write("pipeline.yaml", PIPELINE), home.write("vaultyard.yaml", DOCUMENT));
        let _ = home.run(&["deliver", "--author", "ann@example.com"]).done();
        let scrape =
            home.run(&["--environment", "test", "render", "--monitoring", "scrape"]).done();
        assert!(scrape.contains("vaultyard_cluster: test/vault"), "{scrape}");
        let text = std::fs::read_to_string(home.state().join("metrics.prom")).unwrap();
        let listener = TcpListener::bind((address, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        let serve = move || {
            for mut stream in listener.incoming().flatten() {
                let head = BufReader::new(&stream).lines().map_while(Result::ok);
                if Vec::from_iter(head.take_while(|line| !line.is_empty())) == [STOP] {
                    return;
                }
                write!(
                    stream,
                    "HTTP/1.0 200 OK\r\ncontent-type: text/plain; version=0.0.4\r\n\r\n{text}"
                )
                .ok();
            }
        };
        Self { address, thread: Some(std::thread::spawn(serve)) }
    }
}

impl Drop for Textfile {
    fn drop(&mut self) {
        if TcpStream::connect(self.address).and_then(|mut it| write!(it, "{STOP}\n\n")).is_ok() {
            self.thread.take().map(JoinHandle::join);
        }
    }
}
