//! Checks that a host name resolves.

use std::net::IpAddr;

use async_trait::async_trait;
use vaultyard_model::verification::ExpectedName;

use super::limit::Limit;
use super::reason::Reason;

/// Resolves host names.
#[async_trait]
pub trait Resolver: Send + Sync {
    /// Returns the addresses of a name, or the lookup error.
    async fn addresses(&self, of: &ExpectedName) -> Result<Vec<IpAddr>, String>;
}

/// Polls until the name resolves as expected. New records take time to propagate.
pub(super) async fn resolves(
    resolver: &dyn Resolver,
    expected: &ExpectedName,
    limit: Limit,
) -> Result<(), Reason> {
    let is_outside =
        |address: &&IpAddr| expected.network.as_ref().is_some_and(|it| !it.contains(**address));
    loop {
        let got = match tokio::time::timeout(limit.left(), resolver.addresses(expected)).await {
            Ok(Ok(all)) => match all.iter().find(is_outside) {
                Some(outside) => outside.to_string(),
                None if all.is_empty() => "none".to_owned(),
                None => return Ok(()),
            },
            Ok(Err(why)) => format!("an error: {why}"),
            Err(_) => "no response".to_owned(),
        };
        if !limit.allows_another_try().await {
            let within =
                expected.network.as_ref().map(|it| format!(" in {it}")).unwrap_or_default();
            let (name, expected) = (expected.name.to_string(), format!("an address{within}"));
            return Err(Reason::Value { name, expected, got });
        }
    }
}
