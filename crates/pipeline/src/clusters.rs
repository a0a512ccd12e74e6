//! The port through which a pipeline reaches its clusters, as their administrator and as a client.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use vaultyard_admin::{Caller, ClusterAdmin, Endpoint, Location};
use vaultyard_dns::client::name_servers;
use vaultyard_keys::encryption::read_private;
use vaultyard_model::port::zone::{RecordKind, RecordName};
use vaultyard_model::verification::{CheckLogin, ExpectedName, Verification};
use vaultyard_model::{ClusterName, Secret};
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_vault::verification::{Means, Outcome, Resolver, run};

/// Access to the clusters of a pipeline.
#[async_trait(?Send)]
pub trait Clusters {
    /// Returns the admin interface for the cluster at this location.
    fn open(&self, location: &Location) -> Box<dyn ClusterAdmin>;

    /// Runs checks as a client. Their output loses the contents of `secret_files`, and the secrets of their logins.
    async fn check(
        &self,
        endpoint: &Endpoint,
        checks: &Verification,
        environment: &ClusterName,
        secret_files: &[PathBuf],
    ) -> Result<Vec<Outcome>, Failure>;
}

/// The clusters on this machine and on Kubernetes.
pub struct RealClusters {
    /// The directory of the pipeline file, in which the commands of checks run.
    pub directory: PathBuf,
}

#[async_trait(?Send)]
impl Clusters for RealClusters {
    fn open(&self, location: &Location) -> Box<dyn ClusterAdmin> {
        vaultyard_admin::open(location, Caller::Delivery)
    }

    async fn check(
        &self,
        endpoint: &Endpoint,
        checks: &Verification,
        environment: &ClusterName,
        secret_files: &[PathBuf],
    ) -> Result<Vec<Outcome>, Failure> {
        let read_secret = |path: &Path| {
            let read = read_private(path).map_err(|error| error.to_string())?;
            Ok(Secret::new(read.to_vec()))
        };
        let secrets = Vec::from_iter(
            login_files(checks)
                .chain(secret_files)
                .filter_map(|file| std::fs::read(file).ok().map(Secret::new)),
        );
        let means = Means {
            secrets: &secrets,
            read_secret: &read_secret,
            clock: &SystemClock,
            random: &SystemRandom,
            resolver: &Names,
            directory: &self.directory,
            environment: environment.as_str(),
        };
        Ok(run(checks, &endpoint.target()?, means).await)
    }
}

/// Returns the files with the secrets of the checks' logins.
pub(crate) fn login_files(checks: &Verification) -> impl Iterator<Item = &PathBuf> {
    checks.checks.iter().filter_map(|check| match check.login.as_ref()? {
        CheckLogin::Token { file }
        | CheckLogin::Userpass { password_file: file, .. }
        | CheckLogin::AppRole { secret_id_file: file, .. }
        | CheckLogin::Jwt { token_file: file, .. }
        | CheckLogin::Certificate { key_file: file, .. } => Some(file),
    })
}

/// Resolves names with the server that a check specifies, or with the system resolver.
struct Names;

#[async_trait]
impl Resolver for Names {
    async fn addresses(&self, of: &ExpectedName) -> Result<Vec<IpAddr>, String> {
        let Some(server) = &of.server else {
            let found = tokio::net::lookup_host((of.name.as_str(), 0)).await;
            return Ok(found.map_err(|why| why.to_string())?.map(|it| it.ip()).collect());
        };
        let mut all = Vec::new();
        for kind in [RecordKind::A, RecordKind::Aaaa] {
            let found =
                name_servers::values(server.address(), &RecordName::from_host(&of.name), kind)
                    .await?;
            all.extend(found.iter().filter_map(|it| it.parse::<IpAddr>().ok()));
        }
        Ok(all)
    }
}
