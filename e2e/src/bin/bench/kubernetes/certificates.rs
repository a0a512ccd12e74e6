//! Measures issuing many certificates from the private CA, each into its own Secret.

use std::fs::File;
use std::io::{BufRead, BufReader, Seek, SeekFrom};
use std::process::Command;

use serde_json::Value;
use vaultyard_e2e::Said;

use super::idle::log;
use super::{kubectl, wait_until_gone};
use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::Samples;

/// cert-manager's write requests per certificate, measured in a separate setup.
const CERT_MANAGER: f64 = 23.9;
const NAMESPACE: &str = "many-certificates";

pub(crate) fn run(effort: Effort) -> Report {
    let many = effort.choose(500, 20);
    let (mut took, mut writes) = (Samples::default(), Samples::default());
    for _ in 0..effort.choose(3, 1) {
        let _ = kubectl(&["create", "namespace", NAMESPACE]);
        let mut log = File::open(log()).unwrap();
        log.seek(SeekFrom::End(0)).unwrap();
        let mut keep = Command::new(std::env::var_os("VAULTYARD_BENCH_CERTIFICATES").unwrap());
        let said = Said::from_command(keep.args([NAMESPACE, &many.to_string()])).done();
        took.push(said.trim().parse().unwrap());
        let lines = BufReader::new(log).lines().map_while(Result::ok);
        let events = lines.filter_map(|line| serde_json::from_str::<Value>(&line).ok());
        let written = events.filter(is_write).count();
        writes.push(f64::from(u32::try_from(written).unwrap()) / f64::from(many));
        let _ = kubectl(&["delete", "namespace", NAMESPACE, "--wait=false"]);
        wait_until_gone(&[NAMESPACE]);
    }
    Report {
        against: "cert-manager (not side by side)",
        rows: vec![
            Row::new(
                format!("{many} certificates in Secrets"),
                format!("{:.1} s, max {:.1} s", took.median(), took.max()),
                String::new(),
            ),
            Row::new(
                "write requests per certificate",
                format!("{:.1}", writes.median()),
                format!("{CERT_MANAGER:.1}"),
            )
            .goal("<= 3", writes.median() <= 3.0),
        ],
        notes: vec![format!(
            "Median of {} runs. The code of the certificates controller issues each certificate with a new P-256 key \
             and stores it in its own Secret; a real cluster uses three Secrets. Requests are counted in the API \
             server's audit log. cert-manager was measured in a separate setup, with a CA issuer. Its time is not \
             compared, because it generated RSA keys.",
            took.count()
        )],
    }
}

fn is_write(event: &Value) -> bool {
    let verb = event["verb"].as_str().unwrap_or_default();
    let object = &event["objectRef"];
    event["stage"] == "ResponseComplete"
        && ["create", "update", "patch"].contains(&verb)
        && (&object["namespace"], &object["resource"]) == (&NAMESPACE.into(), &"secrets".into())
}
