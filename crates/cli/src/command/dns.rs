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
            headings.extend(["OWNER", "ANSWERED BY", "ERROR"]);
        }
        let row = |record: &Record| {
            let Record { name, ttl, kind, value, published } = record;
            let mut row = vec![name.clone(), ttl.to_string(), kind.clone(), value.clone()];
            if at_a_provider {
                row.extend(
                    published
                        .as_ref()
                        .map_or_else(|| ["-"; 3].map(str::to_owned), published_columns),
                );
            }
            row
        };
        output::table(&headings, records.iter().map(row).collect())
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Returns a record's owner, the number of name servers that serve it, and its error.
fn published_columns(Published { owner, servers, error }: &Published) -> [String; 3] {
    let all = servers.len();
    let right = servers.iter().filter(|server| !server.values.is_empty()).count();
    let none = || "-".to_owned();
    [
        owner.clone().unwrap_or_else(none),
        format!("{right} of {all}"),
        error.clone().unwrap_or_else(none),
    ]
}
