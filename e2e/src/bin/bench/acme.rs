//! Measures DNS-01 issuance from order to certificate, with Pebble as the ACME server and challenges on BIND.

use std::net::{IpAddr, Ipv4Addr};
use std::process::Command;

use vaultyard_e2e::{Authority, Said};

use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::Samples;

const MANY: u32 = 30;

pub(crate) fn run(effort: Effort) -> Report {
    let authority = Authority::start(IpAddr::V4(Ipv4Addr::LOCALHOST));
    let one: Samples = (0..effort.choose(10, 1)).flat_map(|_| ordered(&authority, 1)).collect();
    let many: Samples =
        (0..effort.choose(5, 1)).map(|_| last(&ordered(&authority, MANY))).collect();
    let row = |what: &str, ours: &Samples, goal: f64| {
        let said = format!("{:.2} s, max {:.2} s", ours.median(), ours.max());
        let row = Row::new(what, said, "-".to_owned());
        row.goal(&format!("< {goal:.0} s"), ours.median() < goal)
    };
    Report {
        against: "no peer",
        rows: vec![
            row("one certificate", &one, 3.0),
            row(&format!("the last of {MANY} concurrent orders"), &many, 15.0),
        ],
        notes: vec![format!(
            "Medians of {} and {} runs. Each order uses a new account and its own host name. Pebble validates \
             challenges immediately.",
            one.count(),
            many.count()
        )],
    }
}

fn last(all: &[f64]) -> f64 {
    all.iter().copied().fold(0.0, f64::max)
}

/// Returns the duration of each of several concurrent orders.
fn ordered(authority: &Authority, count: u32) -> Vec<f64> {
    let Authority { bind, pebble } = authority;
    let mut acme = Command::new(std::env::var_os("VAULTYARD_BENCH_ACME").unwrap());
    acme.arg(&pebble.directory).arg(pebble.authority_file()).arg(bind.address.to_string());
    acme.arg(bind.key_file()).args(["example.test", &count.to_string()]);
    Said::from_command(&mut acme).done().lines().map(|line| line.parse().unwrap()).collect()
}
