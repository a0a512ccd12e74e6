//! `vaultyard dns`

pub(super) mod zone;

use std::process::ExitCode;

use vaultyard_api::{Published, Record};
use vaultyard_runtime::failure::Failure;

use crate::arguments::{Common, Output};
use crate::output;

/// The status of a record that the embedded DNS server serves, but the provider does not.
const EMBEDDED: &str = "not published (embedded server only)";

pub(super) async fn run(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let records = common.admin().dns_records().await?;
    if records.is_none() {
        eprintln!("no DNS records are published: spec.dns.provider specifies no DNS server");
    }
    show(&records.unwrap_or_default(), arguments)
}

pub(super) async fn approve(common: &Common, hash: &str) -> Result<ExitCode, Failure> {
    common.admin().approve_dns_deletions(hash).await?;
    println!("approved: the pending deletions proceed if they still match {hash}");
    Ok(ExitCode::SUCCESS)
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
