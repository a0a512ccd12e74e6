//! Gives a new volume to a server whose node or zone is lost. The server rejoins and
//! replicates all data from the others.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use vaultyard_api::{Role, Server, Status};
use vaultyard_render::kubernetes::server_pod::DATA;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::kind::{POD, VOLUME_CLAIM};
use vaultyard_target_kubernetes::{Api, Reference};

use super::connect::ClusterHandle;
use super::destroy::delete_any;

/// The timeout for rejoining: enough to provision a volume, start a pod, and let the new Raft voter stabilise.
const DEADLINE: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(500);

/// Deletes the volume and the pod of a server, and waits until it has rejoined.
pub async fn replace(
    found: &ClusterHandle,
    server: &str,
    progress: &Progress,
) -> Result<(), Failure> {
    let ClusterHandle { api, names } = found;
    refuse_unless_others_suffice(&found.status().await?, server)?;
    let claim = Reference::within(VOLUME_CLAIM, names.namespace(), &format!("{DATA}-{server}"));
    let pod = Reference::within(POD, names.namespace(), server);
    let before = uid(api, &claim).await?;
    for object in [&claim, &pod] {
        delete_any(api, object).await?;
    }
    progress.done(format!("the volume of {server} is deleted"));
    let joined = async {
        loop {
            let is_new = uid(api, &claim).await?.is_some_and(|now| Some(now) != before);
            let status = found.status().await?;
            progress.waiting(&status.reason);
            let is_it = |it: &&Server| it.name == server;
            if is_new && status.servers.iter().find(is_it).is_some_and(is_voter) {
                return Ok::<_, Failure>(());
            }
            sleep(PAUSE).await;
        }
    };
    timeout(DEADLINE, joined).await.map_err(|_| {
        Failure::text(Kind::NotInTime, format!("{server} has not joined within {DEADLINE:?}")).hint(
            "the replacement continues, and `vaultyard why --target kubernetes` shows what it is waiting for; a pod on an unreachable \
             node remains until the node is deleted: kubectl delete node NAME",
        )
    })??;
    progress.say(format!("{server} has rejoined with a new volume"));
    Ok(())
}

async fn uid(api: &Api, object: &Reference) -> Result<Option<String>, Failure> {
    let found = api.get(object).await.map_err(failed)?;
    Ok(found.and_then(|found| found["metadata"]["uid"].as_str().map(str::to_owned)))
}

fn is_voter(server: &Server) -> bool {
    server.sealed == Some(false) && server.voter == Some(true)
}

/// Refuses unless the other servers have quorum and include the leader.
pub fn refuse_unless_others_suffice(status: &Status, server: &str) -> Result<(), Failure> {
    let servers = &status.servers;
    let known: Vec<_> = servers.iter().map(|it| it.name.as_str()).collect();
    crate::refuse_unknown_server(&known, Some(server))?;
    let others: Vec<_> = servers.iter().filter(|it| it.name != server && is_voter(it)).collect();
    if others.len() > servers.len() / 2 && others.iter().any(|it| it.role == Role::Leader) {
        return Ok(());
    }
    let what = format!(
        "cannot replace {server}: the other servers must have quorum and include the leader (other unsealed voters: {} of {} servers)",
        others.len(),
        servers.len()
    );
    Err(Failure::text(Kind::Refused, what).hint(
        "run `vaultyard why --target kubernetes` to see what the others are waiting for; nothing was changed",
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn refused(servers: &[(&str, bool)], server: &str) -> Option<String> {
        let servers = servers.iter().enumerate().map(|(ordinal, (role, voter))| {
            json!({"name": format!("vault-{ordinal}"), "address": "", "role": role, "sealed": !voter,
                "voter": voter, "why": []})
        });
        let servers: Vec<Value> = servers.collect();
        let status = json!({"name": "vault", "target": "kubernetes", "phase": "", "reason": "",
            "address": "", "servers": servers, "controllers": [], "conditions": []});
        let status: Status = serde_json::from_value(status).unwrap();
        let refused = refuse_unless_others_suffice(&status, server).err();
        refused.map(|failure| failure.in_full())
    }

    #[test]
    fn a_volume_is_given_up_only_while_a_majority_of_the_others_leads_on() {
        let (leader, standby, lost) = (("leader", true), ("standby", true), ("unknown", false));
        assert_eq!(refused(&[leader, standby, lost], "vault-2"), None);
        assert_eq!(refused(&[leader, standby, standby], "vault-1"), None);
        assert!(refused(&[leader, standby, standby], "vault-0").is_some(), "it leads");
        assert!(refused(&[leader, lost, lost], "vault-2").is_some());
        assert!(refused(&[leader], "vault-0").is_some());
        let unknown = refused(&[leader, standby, standby], "vault-7").unwrap();
        assert!(unknown.contains("the servers are vault-0, vault-1, vault-2"), "{unknown}");
    }
}
