//! Reaches the proxies of a cluster from outside, as a client or as the administrator.

use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use vaultyard_certificates::tls::client_config;
use vaultyard_controllers::trust;
use vaultyard_model::access::{SERVICE_ACCOUNT_MOUNT, ServiceIdentity};
use vaultyard_model::cluster::CaBundle;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{Address, Cluster};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::identities;
use vaultyard_target_kubernetes::error::Refused;
use vaultyard_target_kubernetes::{ApiError, Reason, token_request};
use vaultyard_vault::{Client, Login};

use super::connect::ClusterHandle;
use super::port_forward::Forward;
use crate::endpoint::refuse_login_to_copy;
use crate::{AdminSession, Endpoint};

/// The timeout for the login request. A proxy may hold it until there is a leader.
const DEADLINE: Duration = Duration::from_secs(30);
/// How long an unsealer may take to configure ServiceAccount logins again. It checks them every 30 s.
const RECONFIGURED: Duration = Duration::from_secs(60);

/// Returns the Ingress or Gateway, if there is one. `root` is the certificate of the cluster's own CA.
pub fn external_endpoint(cluster: &Cluster, root: &str) -> Option<Endpoint> {
    cluster.ingress.front.as_ref()?;
    let bundle = cluster.certificates.ca_bundle.as_ref().map(CaBundle::as_str);
    let roots = if cluster.serves_private_certificate() { Some(root) } else { bundle };
    let url = format!("https://{}", cluster.dns.host);
    Some(Endpoint { url, roots: roots.map(str::to_owned), ..Endpoint::default() })
}

/// Returns the external address, or else forwards a local port.
pub(super) async fn endpoint(cluster: &ClusterHandle) -> Result<Endpoint, Failure> {
    let root = trust::read(&cluster.api, &cluster.names).await?;
    if let Some(endpoint) = external_endpoint(&cluster.document().await?.cluster, &root) {
        return Ok(endpoint);
    }
    let forward = Forward::open((cluster.api.clone(), cluster.names.clone())).await?;
    let (url, mut task) = (format!("https://{}", forward.address()), JoinSet::new());
    task.spawn(async move { forward.run().await });
    Ok(Endpoint { url, roots: Some(root), _forward: task })
}

pub(super) async fn log_in(cluster: &ClusterHandle) -> Result<AdminSession, Failure> {
    // An unreadable document must not prevent a login.
    if let Ok(document) = cluster.document().await {
        refuse_login_to_copy(&document.cluster)?;
    }
    let login = as_administrator(cluster, async |_, login| login).await?;
    Ok(AdminSession { login, host: cluster.names.service_host() })
}

/// Runs `work` as the administrator through a proxy. The ServiceAccount token is requested with the user's permissions.
pub async fn as_administrator<T>(
    found: &ClusterHandle,
    work: impl AsyncFnOnce(&Client, Login) -> T,
) -> Result<T, Failure> {
    let ClusterHandle { api, names } = found;
    let (account, audience) = (names.administrator(), names.audience());
    let lifetime = token_request::SHORTEST;
    let token = api.request_token(names.operations(), &account, Some(&audience), lifetime).await;
    if token.is_err() && super::connect::lacks_operations(api, names).await {
        return Err(Failure::text(
            Kind::Failed,
            format!("cannot log in: {}", super::connect::operations_lost(names)),
        ));
    }
    let token = token.map_err(|error| may_not(error, names))?.token;
    let root = trust::read(api, names).await?;
    let tls = client_config(root.as_bytes(), None, &["http/1.1"]).map_err(failed)?;
    let forward = Forward::open((found.api.clone(), found.names.clone())).await?;
    let address = Address::from(forward.address());
    // A host name could select the public certificate, which the cluster's CA has not issued. An address cannot.
    let name = identities::tls_name(&address.host)?;
    let client = identities::client(address, name, &tls);
    let role = ServiceIdentity::Administrator.as_str();
    let done = async {
        let login = client.log_in_as_service_account(SERVICE_ACCOUNT_MOUNT, role, &token, DEADLINE);
        Ok(work(&client, login.await.map_err(refused)?).await)
    };
    tokio::select! {
        done = done => done,
        failure = forward.run() => Err(failure),
    }
}

/// Waits until the administrator can log in. The leader's unsealer configures a restored auth method at its next check.
pub async fn until_possible(cluster: &ClusterHandle) -> Result<(), Failure> {
    let deadline = Instant::now() + RECONFIGURED;
    loop {
        let tried = as_administrator(cluster, async |client, login| {
            client.with_token(&login.token).revoke_self().await.ok();
        });
        match tried.await {
            // This user may not log in at all.
            Err(failure) if failure.kind() == Kind::Refused => return Ok(()),
            Err(_) if Instant::now() < deadline => sleep(Duration::from_secs(1)).await,
            result => return result,
        }
    }
}

fn may_not(error: ApiError, names: &Names) -> Failure {
    let (account, namespace) = (names.administrator(), names.operations());
    match &error.reason {
        Reason::Forbidden { refused: Refused::Rights, .. } => {
            let what = format!(
                "cannot log in as the administrator: you need permission to create a token for \
                 the ServiceAccount {account} in the namespace {namespace}"
            );
            Failure::text(Kind::Refused, what).hint(format!(
                "ask an administrator for a Role in that namespace with the rule {{apiGroups: [\"\"], \
                 resources: [serviceaccounts/token], resourceNames: [{account}], verbs: [create]}}"
            ))
        }
        Reason::NotFound => {
            failed(error).hint("run `vaultyard up --target kubernetes` to create it")
        }
        _ => failed(error),
    }
}

fn refused(error: CallError) -> Failure {
    let is_refusal = matches!(error, CallError::Refused { status: 400 | 403 | 404, .. });
    let failure = Failure::text(Kind::Failed, format!("cannot log in: the server {error}"));
    if is_refusal {
        failure.hint(
            "run `vaultyard status --target kubernetes` to check whether ServiceAccount logins work",
        )
    } else {
        failure.hint("run `vaultyard status --target kubernetes` to check the cluster")
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_manifest::Target;
    use vaultyard_model::{ClusterName, Namespace};
    use vaultyard_runtime::document::parse;

    use super::*;

    #[test]
    fn clients_trust_the_ca_of_the_certificate_that_is_served() {
        let roots = |spec: &str| {
            let head =
                "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: v}";
            let document = parse("v", format!("{head}\nspec: {{{spec}}}"), Target::Kubernetes);
            external_endpoint(&document.unwrap().cluster, "private").unwrap().roots
        };
        let (ingress, shared) = ("className: traefik", "gatewayApi: {gateway: {name: edge}}");
        assert_eq!(roots(&format!("ingress: {{{ingress}}}")).unwrap(), "private");
        for public in [
            format!("ingress: {{{ingress}}}, certificates: {{public: {{acme: {{}}}}}}"),
            format!("ingress: {{{ingress}, tls: {{secretName: theirs}}}}"),
            format!("ingress: {{{shared}}}"),
        ] {
            assert_eq!(roots(&public), None, "{public}");
        }
        let staging = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----";
        let certificates = format!("{{public: {{acme: {{}}}}, caBundle: {staging:?}}}");
        let named = roots(&format!("ingress: {{{ingress}}}, certificates: {certificates}"));
        assert_eq!(named.unwrap(), staging);
    }

    #[test]
    fn a_forbidden_token_request_names_the_missing_permission() {
        let name = ClusterName::new("login").unwrap();
        let names = Names::new(&name, &Namespace::new("here").unwrap());
        let reason =
            Reason::Forbidden { message: "forbidden".to_owned(), refused: Refused::Rights };
        let failure = may_not(ApiError { act: "ask".to_owned(), reason }, &names);
        let said = failure.message();
        assert!(said.contains("login-administrator in the namespace here-operations"), "{said}");
        assert_eq!(failure.kind(), Kind::Refused);
    }
}
