//! Runs the checks of a release against a cluster, as a client.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_delivery::release::Release;
use vaultyard_dns::client::name_servers;
use vaultyard_keys::encryption::read_private;
use vaultyard_model::Secret;
use vaultyard_model::cluster::Web;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::zone::{RecordKind, RecordName};
use vaultyard_model::verification::{Check, ExpectedAnswer, ExpectedName, Probe, Verification};
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::identities::tls_name;
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_vault::verification::replay::Replay;
use vaultyard_vault::verification::{Means, Outcome, Resolver, Target, run};

use crate::PipelineError;
use crate::cluster::Cluster;
use crate::written::checks;

/// How long to wait for the first response.
const SERVED: Duration = Duration::from_secs(120);
/// The system's CA bundle, for clusters with a publicly trusted certificate.
const PUBLIC: &str = "/etc/ssl/certs/ca-certificates.crt";

/// A cluster, and the checks that a release has for it.
pub(crate) struct Client {
    target: Target,
    checks: Vec<Check>,
}

impl Client {
    pub(crate) async fn of(cluster: &Cluster<'_>, release: &Release) -> Result<Self, Failure> {
        let declared = release.verification.as_deref().map(|text| checks("verification", text));
        let declared = declared.transpose()?.into_iter().flat_map(|it| it.checks);
        let is_for_it = |it: &Check| {
            it.environments.is_empty() || it.environments.contains(cluster.environment)
        };
        // Requests may still be held after a change. That must not count against the declared checks.
        let checks = std::iter::once(answers()).chain(declared.filter(is_for_it)).collect();
        Ok(Self { target: clients_come_to(cluster).await?, checks })
    }

    /// Runs the checks, and returns how many passed or a description of the failures.
    pub(crate) async fn verify(&self) -> Result<u32, String> {
        let outcomes = self.run().await;
        let failed = outcomes.iter().filter_map(|it| Some((&it.name, it.failed.as_ref()?)));
        let failed: Vec<_> = failed.map(|(name, why)| format!("{name}: {why}")).collect();
        if failed.is_empty() {
            Ok(u32::try_from(outcomes.len()).unwrap_or(u32::MAX))
        } else {
            Err(failed.join("; "))
        }
    }

    /// Retains the request checks that currently pass, and extends their timeouts to cover a rollout.
    pub(crate) async fn keep_what_passes(&mut self) {
        self.checks.retain(|it| !matches!(it.probe, Probe::Dns(_) | Probe::Metric(_)));
        let mut before = self.run().await.into_iter();
        self.checks.retain(|_| before.next().is_some_and(|it| it.failed.is_none()));
        self.checks.iter_mut().for_each(|it| it.within = SERVED);
    }

    /// Returns a client that replays recorded reads against the same cluster.
    pub(crate) fn replay(&self) -> Result<Replay<'_>, Failure> {
        Replay::new(&self.target, SERVED, SystemClock.now()).map_err(failed)
    }

    async fn run(&self) -> Vec<Outcome> {
        let read_secret = |path: &Path| {
            let read = read_private(path).map_err(|error| error.to_string())?;
            Ok(Secret::new(read.to_vec()))
        };
        let means = Means {
            read_secret: &read_secret,
            clock: &SystemClock,
            random: &SystemRandom,
            resolver: &Names,
        };
        run(&Verification { checks: self.checks.clone() }, &self.target, means).await
    }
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
                name_servers::values(server.address(), &RecordName::of(&of.name), kind).await?;
            all.extend(found.iter().filter_map(|it| it.parse::<IpAddr>().ok()));
        }
        Ok(all)
    }
}

/// Reads the cluster's address and CA from the output of `vaultyard env`.
async fn clients_come_to(cluster: &Cluster<'_>) -> Result<Target, Failure> {
    let said = cluster.call(&["--quiet", "env"], &[]).await?;
    let variable = |name: &str| {
        let mut lines =
            said.lines().filter_map(|line| line.strip_prefix("export ")?.strip_prefix(name));
        lines.next().map(|value| value.trim_matches('\'').to_owned())
    };
    let address = variable("VAULT_ADDR=").unwrap_or_default();
    let wrong =
        || failed(PipelineError::Command(format!("{address:?} is not a valid cluster address")));
    let address = Web::new(&address).ok_or_else(wrong)?.address().clone();
    let name = tls_name(&address.host)?;
    let authority = variable("VAULT_CACERT=").filter(|it| !it.is_empty());
    let authority = authority.map_or_else(|| Path::new(PUBLIC).to_owned(), Into::into);
    let roots = std::fs::read(&authority).map_err(cannot("read", &authority))?;
    Target::new(address, name, &roots).map_err(failed)
}

/// Returns the health check that runs before all declared checks.
fn answers() -> Check {
    let expected = ExpectedAnswer {
        method: "GET".to_owned(),
        path: "sys/health".to_owned(),
        body: None,
        status: 200,
        error: None,
    };
    let (name, probe) = ("the leader answers".to_owned(), Probe::Request(expected));
    Check { name, login: None, probe, within: SERVED, environments: Vec::new() }
}
