//! The keys of a local cluster.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_api::keys::VerifiedKeys;
use vaultyard_api::operation::{NewShares, Rewrapped};
use vaultyard_daemon as daemon;
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::login::{LoggedIn, log_in};
use vaultyard_daemon::state::LocalState;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{RootTokenClients, generate_root};
use vaultyard_keys::rekey::{RekeyError, Wanted, rekey, rewrap};
use vaultyard_keys::verify::verify;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_local::StateDirectory;
use vaultyard_target_local::state::StateError;
use vaultyard_vault::Client;

use super::Local;
use super::snapshots::newest;
use crate::guard::perform;
use crate::keys::{KeyAdmin, ShowToken, leaderless, with_live_check};
use crate::wait::refuse_rekey_unless;
use crate::{ClusterAdmin, Guarded, Result, SnapshotAdmin};

const REPEATABLE: &str = "it is safe to run the command again";

#[async_trait(?Send)]
impl KeyAdmin for Local {
    async fn verify_keys(&self, restore: bool, progress: &Progress) -> Result<VerifiedKeys> {
        let (state, storage) = self.open_keys().await?;
        let verified = verify(
            &state.document.cluster.name,
            &*storage.store,
            &*storage.encryption,
            Some(&storage.log),
        );
        let verified = verified.await.map_err(failed)?;
        // `up` remembers the last rekey, also while every server is sealed.
        let problem = match self.control()?.key_problem().await {
            Ok(problem) => problem,
            Err(_) => self.key_problem().await,
        };
        let mut keys = with_live_check(self, verified, problem).await;
        if restore && keys.faults.is_empty() {
            keys.proven_by = Some(unseal_newest_snapshot(&state, &storage, progress).await?);
        }
        Ok(keys)
    }

    async fn load_keys(&self) -> Result<Keys> {
        let (state, storage) = self.open_keys().await?;
        storage.load(&state.document.cluster.name).await
    }

    async fn key_stores(&self, file: &Path) -> Result<[Arc<dyn KeyStore>; 2]> {
        let (state, storage) = self.open_keys().await?;
        Ok([storage.store, daemon::keys::store_of(&state, file).await?])
    }

    async fn check_rekey(&self) -> Result<()> {
        let status = self.status().await?;
        refuse_rekey_unless(status.is_ready(), &status)
    }

    async fn rekey(&self, split: Wanted, progress: &Progress) -> Result<NewShares> {
        let work = async {
            self.check_rekey().await?;
            // The snapshot allows recovery if a server crashes during the rekey.
            progress.done(format!("snapshot {}", self.take_snapshot(progress).await?.name));
            let (state, storage) = self.open_keys().await?;
            let LoggedIn { login, server, client } = log_in(&state).await?;
            progress.waiting(format!("generating new shares on {server}"));
            let ports = storage.ports(&state.document.cluster, client.with_token(&login.token));
            match ports.leader.revoke_after(rekey(&ports, split, SystemClock.now())).await {
                Ok(it) => Ok(NewShares {
                    shares: it.shares,
                    threshold: it.threshold,
                    recovery: it.recovery,
                }),
                Err(error @ RekeyError::Split { .. }) => Err(Failure::text(Kind::BadInput, error)),
                Err(error) => Err(failed(error).hint(REPEATABLE)),
            }
        };
        perform(self, Operation::Rekey, work).await
    }

    async fn rewrap(&self, _: &Progress) -> Result<Rewrapped> {
        let work = async {
            let (state, storage) = self.open_keys().await?;
            let LoggedIn { login, client, .. } = log_in(&state).await?;
            let ports = storage.ports(&state.document.cluster, client.with_token(&login.token));
            let stored = ports.leader.revoke_after(rewrap(&ports, SystemClock.now())).await;
            stored.map_err(|error| failed(error).hint(REPEATABLE))?;
            Ok(Rewrapped { encryption: state.document.cluster.keys.encryption.to_string() })
        };
        perform(self, Operation::Rewrap, work).await
    }

    async fn plan_adoption(&self, file: Option<&Path>) -> Result<Cluster> {
        Ok(daemon::document::find(file, &self.directory()?)?.cluster)
    }

    async fn adopt_stores(&self, cluster: &Cluster) -> Result<String> {
        let directory = self.directory()?;
        let state = match StateDirectory::open(&directory) {
            Err(StateError::Missing { .. }) => {
                daemon::state::take(&directory, &cluster.name).await.map(|(state, _)| state)
            }
            other => other,
        };
        let state = state.map_err(bad_input)?;
        state.refuse_other(&cluster.name).map_err(bad_input)?;
        daemon::ownership::stores(cluster, &state)?.adopt().await.map_err(failed)
    }

    async fn repair_login(&self) -> Result<()> {
        let (state, storage) = self.open_keys().await?;
        perform(self, Operation::RepairLogin, daemon::repair::logins(&state, &storage)).await
    }

    async fn generate_root(&self, show: ShowToken<'_>) -> Result<()> {
        self.admit(Operation::GenerateRoot).await?;
        let ((state, storage), status) = (self.open_keys().await?, self.status().await?);
        let (cluster, paths) = (&state.document.cluster, state.state.paths());
        // Connect anonymously, because the auth methods may be what is broken.
        let trust = identities::anonymous(&system::read_text(&paths.pki().join("ca/root.crt"))?)?;
        let clients = identities::clients(&state.layout.sites(), cluster.servers.software, &trust)?;
        let leader = clients.iter().find(|(server, _)| Some(server.as_str()) == status.leader());
        let (server, tls) = leader.ok_or_else(leaderless)?;
        let socket = &Client::unix(paths.server(server).admin_socket());
        let (record, keys) =
            (RootRecord::new(paths.root_tokens()), storage.load(&cluster.name).await?);
        let root =
            generate_root(RootTokenClients { socket, tls }, &keys, &record, SystemClock.now());
        let root = root.await.map_err(failed)?;
        let shown = show(&root.accessor, root.token.expose_text().unwrap_or_default());
        if shown.is_err() {
            root.revoke(tls, &record).await.map_err(failed)?;
        }
        shown
    }
}

/// Unseals the newest snapshot with the current keys only, and returns its name.
async fn unseal_newest_snapshot(
    state: &LocalState,
    storage: &KeyStorage,
    progress: &Progress,
) -> Result<String> {
    let ring = storage.load_all(&state.document.cluster.name).await?;
    let repository = daemon::snapshots::repository(state)?;
    let newest = newest(&repository, &ring.current().header.generation).await?;
    if newest.header.map_err(failed)?.rekey != ring.current().header.rekey {
        let message =
            format!("the newest snapshot, {}, was taken with different key shares", newest.name);
        return Err(Failure::text(Kind::BadInput, message)
            .hint("take another with `vaultyard snapshot take`"));
    }
    let (keys, control) = (|_| vec![ring.current()], (&mut Stops::listen()?, progress));
    let tested = daemon::restore_test::test_restore(
        (state, storage, &repository),
        &ring,
        &newest.name,
        keys,
        control,
    );
    Ok(tested.await?.name)
}
