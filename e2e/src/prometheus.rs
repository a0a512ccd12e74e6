//! A real Prometheus that loads the files of `vaultyard render --monitoring`.

mod collector;
mod textfile;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::Ipv4Addr;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tempfile::TempDir;

pub use self::collector::DiscardingCollector;
use self::textfile::Textfile;
use crate::{plain, wait};

const TIMEOUT: Duration = Duration::from_secs(120);
const MANUAL: &str = include_str!("../../docs/monitoring.md");
/// The alerts that a new cluster on a busy machine may have.
const EXPECTED: [&str; 4] = [
    "VaultyardRequestsSlow",
    "VaultyardRootTokenCounted",
    "VaultyardRootTokenCreated",
    "VaultyardServerVulnerable",
];

/// A running Prometheus. Dropping it stops it.
pub struct Prometheus {
    server: Child,
    host: String,
    dashboard: Value,
    _textfile: Textfile,
    directory: TempDir,
}

impl Prometheus {
    /// Starts `program` on an address that the test owns. `render` returns the output of `render --monitoring KIND`.
    /// Only the intervals and the alerts' delays are shortened.
    #[must_use]
    pub fn start(program: &Path, address: Ipv4Addr, render: impl Fn(&str) -> String) -> Self {
        let (directory, textfile) =
            (tempfile::tempdir().unwrap(), Textfile::of_a_pipeline(address));
        let parsed = |kind| serde_saphyr::from_str::<Value>(&render(kind)).unwrap();
        let (mut configuration, mut rules) = (parsed("scrape"), parsed("rules"));
        for group in rules["groups"].as_array_mut().unwrap() {
            group["interval"] = json!("2s");
            group["rules"]
                .as_array_mut()
                .unwrap()
                .iter_mut()
                .for_each(|rule| rule["for"] = json!("0s"));
        }
        let jobs = configuration["scrape_configs"].as_array_mut().unwrap();
        jobs[0]["scrape_interval"] = json!("2s");
        if let Some(discovery) = jobs[0].pointer_mut("/kubernetes_sd_configs/0") {
            discovery["kubeconfig_file"] = json!(std::env::var("KUBECONFIG").unwrap());
        }
        let targets = json!([{"targets": [textfile.address.to_string()]}]);
        jobs.push(json!({"job_name": "node", "scrape_interval": "2s", "static_configs": targets}));
        configuration["rule_files"] = json!(["rules.yml"]);
        for (name, content) in [("prometheus.yml", configuration), ("rules.yml", rules)] {
            fs::write(directory.path().join(name), content.to_string()).unwrap();
        }
        let host = format!("{address}:19090");
        let log = File::create(directory.path().join("log")).unwrap();
        let mut server = Command::new(program);
        server.args([
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=data",
            "--web.listen-address",
            &host,
        ]);
        let server = server.current_dir(directory.path()).stderr(log).spawn().unwrap();
        let dashboard = serde_json::from_str(&render("dashboard")).unwrap();
        let mut prometheus = Self { server, host, dashboard, _textfile: textfile, directory };
        wait("Prometheus is ready", TIMEOUT, || {
            let log = fs::read_to_string(prometheus.directory.path().join("log")).unwrap();
            assert!(prometheus.server.try_wait().unwrap().is_none(), "{log}");
            log.contains("Server is ready").then_some(())
        });
        prometheus
    }

    fn query(&self, expression: &str) -> Vec<Value> {
        let encoded = String::from_iter(expression.bytes().map(|byte| format!("%{byte:02x}")));
        // HTTP/1.0 rules out a chunked response.
        let head = format!("GET /api/v1/query?query={encoded} HTTP/1.0\r\n");
        let answer: Value = serde_json::from_str(&plain::ask(&self.host, &head, &[]).1).unwrap();
        answer["data"]["result"].as_array().unwrap().clone()
    }

    /// Returns the values that a label has in the result of a query.
    fn labels(&self, expression: &str, label: &str) -> BTreeSet<String> {
        self.query(expression)
            .iter()
            .map(|it| it["metric"][label].as_str().unwrap().to_owned())
            .collect()
    }

    fn firing(&self) -> BTreeSet<String> {
        self.labels("ALERTS", "alertname")
    }

    /// Waits until `problems` returns none.
    #[track_caller]
    fn until_none(&self, what: &str, problems: impl Fn() -> Vec<String>) {
        let began = Instant::now();
        wait(what, 2 * TIMEOUT, || {
            let problems = problems();
            assert!(
                problems.is_empty() || began.elapsed() < TIMEOUT,
                "{what}: {problems:#?}\n{:?}",
                self.firing()
            );
            problems.is_empty().then_some(())
        });
    }

    /// Asserts that a healthy cluster of three servers with this name is monitored completely.
    #[track_caller]
    pub fn expect_healthy(&self, name: &str) {
        let panels = self.dashboard["panels"].as_array().unwrap();
        let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
        let mut queries = Vec::from_iter(targets.map(|it| it["expr"].as_str().unwrap().to_owned()));
        // The standbys are scraped too, and dashboards that select the usual job work.
        queries.push(format!(r#"count(vault_core_unsealed{{job="{name}"}} == 1) == 3"#));
        queries.push("count(vault_core_active == 0) == 2".to_owned());
        self.until_none("every query returns data", || {
            queries.iter().filter(|query| self.query(query).is_empty()).cloned().collect()
        });
        self.expect_answer("Serving", 1);
        self.expect_answer("Servers that may still fail", 1);
        self.expect_answer("Keys readable", 1);
        self.until_none("no alert fires", || {
            self.firing().into_iter().filter(|alert| !EXPECTED.contains(&alert.as_str())).collect()
        });
        for metric in self.labels(r#"{__name__=~"vaultyard_.+"}"#, "__name__") {
            let parts = ["_bucket", "_sum", "_count"];
            let family = parts.iter().find_map(|part| metric.strip_suffix(part)).unwrap_or(&metric);
            assert!(
                MANUAL.contains(&format!("| `{family}` |")),
                "docs/monitoring.md lacks {metric}"
            );
        }
    }

    /// Waits until a panel of the dashboard's first row shows this value.
    #[track_caller]
    pub fn expect_answer(&self, title: &str, value: u8) {
        let panel =
            self.dashboard["panels"].as_array().unwrap().iter().find(|it| it["title"] == title);
        self.expect(&format!(
            "({}) == {value}",
            panel.unwrap()["targets"][0]["expr"].as_str().unwrap()
        ));
    }

    /// Waits until this alert fires. `matchers` selects among its labels.
    #[track_caller]
    pub fn expect_alert(&self, name: &str, matchers: &str) {
        self.expect(&format!(r#"ALERTS{{alertname="{name}",alertstate="firing",{matchers}}}"#));
    }

    #[track_caller]
    fn expect(&self, query: &str) {
        let missing = || Vec::from_iter(self.query(query).is_empty().then(|| query.to_owned()));
        self.until_none("the query returns data", missing);
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        self.server.kill().ok();
        self.server.wait().ok();
    }
}

/// Starts a root token generation at a server's Unix socket, and submits no share.
#[track_caller]
pub fn begin_root_generation(socket: &Path) {
    let mut stream = UnixStream::connect(socket).unwrap();
    let request = "PUT /v1/sys/generate-root/attempt HTTP/1.0\r\ncontent-length: 2\r\n\r\n{}";
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    assert!(answer.contains(r#""started":true"#), "{answer}");
}
