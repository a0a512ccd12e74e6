//! `vaultyard dns`

pub(super) mod zone;

use std::process::ExitCode;

use vaultyard_api::{Published, Record};
use vaultyard_controllers::declared::{DNS_APPROVED, MANAGER};
use vaultyard_daemon as local;
use vaultyard_model::cluster::DnsProvider;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_target_kubernetes::cluster::ClusterObject;

use crate::arguments::{Common, Output};
use crate::output;

/// The length of the hash that identifies a set of deletions.
const HASH: usize = 12;
/// The status of a record that the embedded DNS server serves, but the provider does not.
const EMBEDDED: &str = "not published (embedded server only)";

pub(super) async fn run(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let records =
        local::state::control(common.state.as_deref())?.records().await.map_err(failed)?;
    show(&records, arguments)
}

/// Lists the records of a cluster on Kubernetes, as reported by its controllers.
pub(super) async fn on_kubernetes(
    common: &Common,
    arguments: &Output,
) -> Result<ExitCode, Failure> {
    let found = common.cluster().await?;
    if found.document().await?.cluster.dns.provider == DnsProvider::Embedded {
        eprintln!("no DNS records are published: spec.dns.provider specifies no DNS server");
        return show(&[], arguments);
    }
    let records = found.written_status().await?.names;
    show(&records, arguments)
}

/// Approves the deletions with this hash. The certificates controller performs them.
pub(super) async fn approve(common: &Common, hash: &str) -> Result<ExitCode, Failure> {
    if hash.len() != HASH || !hash.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        let what = format!("invalid hash {hash:?}: expected {HASH} hexadecimal digits");
        return Err(Failure::text(Kind::BadInput, what)
            .hint("run `vaultyard dns` to see the pending deletions and their hash"));
    }
    let found = common.cluster().await?;
    let object = ClusterObject::new(found.api.clone(), &found.names);
    let hash = hash.to_ascii_lowercase();
    object.annotate(MANAGER, DNS_APPROVED, Some(&hash)).await.map_err(failed)?;
    println!("approved: the pending deletions proceed if they still match {hash}");
    Ok(ExitCode::SUCCESS)
}

/// Returns the error for `dns approve` on a local cluster, which publishes only its own host names.
pub(super) fn nothing_waits() -> Failure {
    let what =
        "no deletion is pending: on one machine, only the cluster's own host names are published";
    Failure::text(Kind::BadInput, what)
}

fn show(records: &[Record], arguments: &Output) -> Result<ExitCode, Failure> {
    output::print(arguments.output, &records, |records| {
        let mut headings = vec!["NAME", "TTL", "TYPE", "VALUE"];
        let at_a_provider = records.iter().any(|record| record.published.is_some());
        if at_a_provider {
            headings.extend(["STATUS", "OWNER", "ANSWERED BY", "ERROR"]);
        }
        let row = |record: &Record| {
            let Record { name, ttl, kind, value, published } = record;
            let mut row = vec![name.clone(), ttl.to_string(), kind.clone(), value.clone()];
            if at_a_provider {
                let columns = published.as_ref().map(|it| published_columns(value, it));
                row.extend(columns.unwrap_or_else(|| [EMBEDDED, "-", "-", "-"].map(str::to_owned)));
            }
            row
        };
        output::table(&headings, records.iter().map(row).collect())
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Returns a record's status, its owner, the number of name servers that return `value`, and its error.
fn published_columns(value: &str, Published { owner, servers, error }: &Published) -> [String; 4] {
    let status = match error {
        None => "published",
        // A record that is not desired has no value.
        Some(_) if value.is_empty() => "unwanted",
        Some(_) => "not published",
    };
    let right = servers.iter().filter(|server| server.values.join(" ") == value).count();
    let none = || "-".to_owned();
    [
        status.to_owned(),
        owner.clone().unwrap_or_else(none),
        if servers.is_empty() { none() } else { format!("{right} of {}", servers.len()) },
        error.clone().unwrap_or_else(none),
    ]
}

#[cfg(test)]
mod tests {
    use vaultyard_api::Answered;

    use super::*;

    #[test]
    fn a_record_that_a_server_answers_differently_is_not_published() {
        let answered = |value: &str| Answered {
            server: "ns".to_owned(),
            values: vec![value.to_owned()],
            error: None,
        };
        let servers = vec![answered("10.0.0.1"), answered("10.0.0.2")];
        let published = Published { owner: None, servers, error: Some("why".to_owned()) };
        assert_eq!(
            published_columns("10.0.0.1", &published),
            ["not published", "-", "1 of 2", "why"]
        );
    }
}
