//! Checks that resolvers find a zone at its provider.

use std::collections::BTreeSet;

use hickory_proto::rr::RecordType;
use serde::{Deserialize, Serialize};
use vaultyard_model::port::zone::RecordName;
use vaultyard_model::{Address, chain};

use super::exchange::{Peer, question};
use super::name_servers::NameServers;
use super::wire;

/// The NS records that a zone's parent needs.
#[derive(Serialize, Deserialize)]
pub struct Delegation {
    /// The zone's name.
    pub origin: String,
    targets: BTreeSet<String>,
}

impl Delegation {
    /// Reads the zone's own NS records. Returns `None` for a private zone, which has no delegation.
    ///
    /// # Errors
    /// Fails if the provider or the zone's first name server does not respond.
    pub async fn expected(servers: &NameServers) -> Result<Option<Self>, String> {
        let listed = servers.zone.name_servers().await.map_err(|it| it.to_string())?;
        let public = listed.is_none_or(|it| !it.is_empty());
        let Some(first) = servers.all().await.into_iter().next().filter(|_| public) else {
            return Ok(None);
        };
        let origin = servers.zone.origin().await.map_err(|it| it.to_string())?.to_string();
        Ok(Some(Self { targets: targets(&first, &origin).await?, origin }))
    }

    /// Compares the records with the answer of a recursive resolver.
    ///
    /// # Errors
    /// Describes the missing delegation.
    pub async fn verify(&self, resolver: &Address) -> Result<(), String> {
        let resolved = targets(resolver, &self.origin).await?;
        if !resolved.is_empty() && resolved.is_subset(&self.targets) {
            return Ok(());
        }
        Err(format!(
            "{} is not delegated to this zone; at its registrar or in its parent zone, set its NS records to {}",
            self.origin,
            Vec::from_iter(self.targets.iter().cloned()).join(" ")
        ))
    }
}

async fn targets(server: &Address, origin: &str) -> Result<BTreeSet<String>, String> {
    let origin = RecordName::new(origin).map_err(|it| it.to_string())?;
    let mut question = question(&wire::name(&origin)?, RecordType::NS);
    question.metadata.recursion_desired = true;
    let response = Peer { server, signer: None }.ask(&question).await;
    let response = response.map_err(|it| format!("cannot query {server}: {}", chain(&it)))?;
    let records = response.answers.into_iter().filter(|it| it.record_type() == RecordType::NS);
    Ok(records.map(|it| it.data.to_string().to_lowercase()).collect())
}
