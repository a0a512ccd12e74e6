//! What is said of a document, the same on every target.

use jiff::tz::TimeZone;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::versions;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::SystemClock;

use super::data;

/// Says what is known against the version that is declared, and whether that is old. The same for every target.
pub(crate) fn known_of(cluster: &Cluster) -> Result<(), Failure> {
    let (servers, today) = (&cluster.servers, TimeZone::UTC.to_datetime(SystemClock.now()).date());
    let vulnerable = versions::vulnerable(servers.software, &servers.version);
    for note in vulnerable.map(|it| it.to_string()).into_iter().chain(versions::outdated(today)) {
        data(format!("note        {note}"))?;
    }
    Ok(())
}

/// What a person is told of data and snapshots that are in buckets.
pub(crate) fn stays_elsewhere(cluster: &Cluster) -> String {
    let store = &cluster.snapshots.store;
    let snapshots = store
        .is_a_bucket()
        .then(|| format!(" Snapshots stay in {store}; without the keys nobody opens them."));
    let data = cluster.servers.bucket.as_ref().map(|bucket| {
        format!(
            " The servers' data stays in the bucket {bucket}; a new cluster needs an empty \
             bucket."
        )
    });
    [snapshots, data].into_iter().flatten().collect()
}
