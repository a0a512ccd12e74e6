//! Compares `who-can` on a large cluster with reading the same objects.

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::Cluster;

use super::{PLAIN_WRITERS, Usage, Workload, send_all};
use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::{Samples, seconds};

pub(crate) fn run(effort: Effort) -> Report {
    let (cluster, policies, rounds) =
        (Cluster::single_server(), effort.choose(5_000, 100), effort.choose(3, 1));
    let (home, access) = (cluster.home(), cluster.access());
    let entity = |at| {
        (
            format!("identity/entity/name/entity-{at}"),
            json!({"policies": [format!("policy-{}", at / 2)]}),
        )
    };
    let mut phases = Workload { policies }.requests().to_vec();
    phases[0].retain(|(path, _)| path.ends_with("/approle") || path.ends_with("/kv-0"));
    phases.push((0..2 * policies).map(entity).collect());
    send_all(&access, &Method::POST, &phases);
    let reads =
        [Vec::from_iter(phases[1..].iter().flatten().map(|(path, _)| (path.clone(), Value::Null)))];
    let (mut ours, mut plain, mut memory) = (Samples::default(), Samples::default(), 0.0_f64);
    for _ in 0..rounds {
        plain.push(send_all(&access, &Method::GET, &reads));
        let usage = Usage::measure(
            home.vaultyard().args(["settings", "who-can", "read", "kv-0/data/*"]),
            home,
        );
        ours.push(usage.wall);
        memory = memory.max(usage.memory);
    }
    let (ours, plain) = (ours.median(), plain.median());
    Report {
        against: "plain reads",
        rows: vec![
            Row::new("wall time", seconds(ours), seconds(plain))
                .ratio(ours / plain)
                .goal("<= 1.5", ours <= 1.5 * plain),
            Row::new("peak memory", format!("{memory:.0} MiB"), String::new())
                .goal("< 200 MiB", memory < 200.0),
        ],
        notes: vec![format!(
            "One server has {policies} policies, {} AppRoles and {} entities. The plain reads fetch each of them, on \
             {PLAIN_WRITERS} connections. The time is the median of {rounds} runs.",
            phases[2].len(),
            phases[3].len()
        )],
    }
}
