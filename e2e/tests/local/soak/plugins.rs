//! Vaultyard and its server are killed during a plugin rollout.

use std::net::Ipv4Addr;
use std::time::Duration;

use vaultyard_e2e::plugins::{KILLED, Radius, settles_at};
use vaultyard_e2e::{Cluster, Home};

use crate::plugins::{FILE, backend, declare};

#[test]
fn the_next_start_finishes_or_rolls_back_a_plugin_rollout() {
    let (home, radius) = (Home::new(), Radius::start(Ipv4Addr::LOCALHOST.into()));
    declare(&home, "replicas: 1", &[&backend("auth", "radius", "v1.0.0", "")], "");
    let mut cluster = Cluster::from_parts(home, &FILE);
    let access = cluster.access();
    radius.mount(&access);
    for [point, version, fails, answers] in KILLED {
        let home =
            cluster.stop().with_environment(vec![("VAULTYARD_FAULT".to_owned(), point.to_owned())]);
        declare(&home, "replicas: 1", &[&backend("auth", "radius", version, fails)], "");
        let mut up = home.up(&FILE);
        assert_eq!(up.wait(Duration::from_secs(120)).code(), None, "{point}: {}", up.said());
        cluster = Cluster::starting(home.with_environment(Vec::new()), &FILE);
        settles_at(&access, answers);
        if fails.is_empty() {
            cluster.wait_until_said("is ready after");
        }
    }
}
