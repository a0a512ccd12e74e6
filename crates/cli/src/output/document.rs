//! Messages about a document, shared by all targets.

use jiff::tz::TimeZone;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::versions;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::SystemClock;

use super::data;

/// Prints the known vulnerabilities of the declared version, and a note if that information is outdated.
pub(crate) fn known_of(cluster: &Cluster) -> Result<(), Failure> {
    let (servers, today) = (&cluster.servers, TimeZone::UTC.to_datetime(SystemClock.now()).date());
    let vulnerable = versions::vulnerable(servers.software, &servers.version);
    for note in vulnerable.map(|it| it.to_string()).into_iter().chain(versions::outdated(today)) {
        data(format!("note        {note}"))?;
    }
    Ok(())
}
