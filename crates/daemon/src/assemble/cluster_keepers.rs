//! The cluster-wide keepers (reconcilers), each a row of `vaultyard_plan::keepers`. Their work can outlast a scaling
//! step, so they keep running and read the current servers in each round.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;
use vaultyard_certificates::tls::ByHost;
use vaultyard_dns::plan::Wanted;
use vaultyard_engine::keeping::Running;
use vaultyard_engine::rollout::Roller;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::cluster::{Acme, Challenge, Dns, Existing};
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::zone::{RecordKind, RecordName};
use vaultyard_model::{Layout, ServerName, chain};
use vaultyard_plan::keepers;
use vaultyard_proxy::Handle;
use vaultyard_runtime::acme::Standing;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::http_challenges::HttpChallenges;
use vaultyard_runtime::keepers::access::{self, Ways};
use vaultyard_runtime::keepers::existing_certificate::ExistingCertificate;
use vaultyard_runtime::keepers::image_policy::ImagePolicyKeeper;
use vaultyard_runtime::keepers::names::{Before, Desired, Names};
use vaultyard_runtime::keepers::public_certificate::{Found, PublicCertificate};
use vaultyard_runtime::keepers::{After, Ports, never, start_per_cluster};
use vaultyard_runtime::{faults, identities, images, names, system};
use vaultyard_target_local::release::Record;
use vaultyard_vault::Client;

use super::channels::Channels;
use super::target_ports::TargetPorts;
use crate::error::DaemonError;
use crate::members::Members;
use crate::plugins::LocalSite;
use crate::public_certificate::{self, ExistingFiles, LocalStore};
use crate::rollout::LocalRollout;
use crate::snapshots::Scheduled;

/// The clients of each server for access setup.
type AllWays = Arc<BTreeMap<ServerName, Ways>>;

/// The cluster-wide reconcilers.
pub(super) struct ClusterKeepers {
    /// Their tasks.
    pub(super) running: Running,
    /// The ports of the reconcilers that both targets run.
    pub(super) ports: Ports,
    members: watch::Sender<Members>,
    ways: watch::Sender<AllWays>,
}

impl ClusterKeepers {
    /// Starts the reconcilers.
    pub(super) fn start(
        target_ports: &TargetPorts,
        members: Members,
        channels: &Channels,
        (proxy, by_host): (Handle, Arc<ByHost>),
    ) -> Result<Self, Failure> {
        let (members, ways) =
            (watch::Sender::new(members), watch::Sender::new(ways(target_ports)?));
        let ports = ports(target_ports, channels, members.subscribe(), ways.subscribe());
        let mut running = Running::new(target_ports.clock.clone());
        start_per_cluster(&ports, &mut running);
        let mut keepers = Self { running, ports, members, ways };
        keepers.start_rollout(target_ports, channels, proxy);
        keepers.start_image_policy(target_ports, channels);
        keepers.start_names(target_ports, channels, by_host)?;
        Ok(keepers)
    }

    /// Updates the set of servers.
    pub(super) fn stand(
        &mut self,
        target_ports: &TargetPorts,
        members: Members,
    ) -> Result<(), Failure> {
        self.ways.send_replace(ways(target_ports)?);
        self.members.send_replace(members);
        self.ports.cluster = target_ports.cluster().clone();
        Ok(())
    }

    /// Starts the rollout reconciler. A new document wakes it.
    fn start_rollout(&mut self, target_ports: &TargetPorts, channels: &Channels, proxy: Handle) {
        let rollout = LocalRollout {
            launcher: target_ports.launcher.clone(),
            members: self.members.subscribe(),
            operator: target_ports.session.clone(),
            proxy,
            custody: (target_ports.custody.clone(), self.running.report(&keepers::KEY_CHECK)),
            observed: channels.observed.subscribe(),
            cluster: channels.cluster.subscribe(),
            standing: channels.standing.clone(),
            without_snapshot: channels.without_snapshot.subscribe(),
            generation: channels.generation.subscribe(),
            clock: target_ports.clock.clone(),
            faults: faults::hook(),
        };
        let roller = Roller::new(Arc::new(rollout), channels.observed.subscribe());
        let wake = channels.generation.subscribe();
        self.running.start(&keepers::ROLLOUT, None, roller, wake);
    }

    /// Starts checking the server binary against the image policy, if the document has one.
    fn start_image_policy(&mut self, target_ports: &TargetPorts, channels: &Channels) {
        if !(keepers::IMAGE_POLICY.wanted)(target_ports.cluster()) {
            return;
        }
        let (members, paths) = (self.members.subscribe(), target_ports.paths().clone());
        let programs = move || {
            let standing = members.borrow().processes.keys().cloned().collect::<Vec<_>>();
            let read = |server: &ServerName| Record::read(&paths.server(server).release());
            let started = standing.iter().filter_map(|server| read(server).transpose());
            let program = |it: Record| (it.release.program, it.release.version);
            started.map(|it| it.map(program).map_err(|error| chain(&error))).collect()
        };
        // Use the same directory as the commands.
        let named = system::variable("VAULTYARD_ADVISORIES").map(PathBuf::from);
        let folder = images::advisories(named.as_deref()).ok();
        let keeper =
            ImagePolicyKeeper::new(channels.cluster.subscribe(), Box::new(programs), folder);
        let wake = channels.generation.subscribe();
        self.running.start(&keepers::IMAGE_POLICY, None, keeper, wake);
    }

    /// Starts the reconcilers for DNS records and the public certificate, if the document requests them.
    fn start_names(
        &mut self,
        target_ports: &TargetPorts,
        channels: &Channels,
        served: Arc<ByHost>,
    ) -> Result<(), Failure> {
        let dns = &target_ports.cluster().dns;
        let provider = names::Provider::of(dns, target_ports.clock.clone())?;
        let acme = target_ports.cluster().acme();
        // HTTP-01 needs the host name to resolve first; DNS challenges do not.
        let name_first = acme.is_none_or(|acme| acme.challenge == Challenge::Http01);
        let mut certificate = After::NOTHING;
        let why = "waiting for the certificate to be served before publishing the DNS record";
        if let Some(Existing::Files { certificate: file, key }) =
            target_ports.cluster().existing_certificate()
        {
            let files = ExistingFiles {
                certificate: file.clone(),
                key: key.clone(),
                served: served.clone(),
                address: target_ports.layout().proxy,
                host: dns.host.clone(),
            };
            let (host, of) = (dns.host.clone(), Arc::new(files));
            let keeper = ExistingCertificate { host, of, served: None };
            let report = self.running.start(&keepers::PUBLIC_CERTIFICATE, None, keeper, never());
            certificate = After { report: Some(report), why };
        }
        if let Some(acme) = acme.filter(|_| !name_first) {
            let keeper = public_certificate(target_ports, acme, provider.as_ref(), served.clone())?;
            let report = self.running.start(&keepers::PUBLIC_CERTIFICATE, None, keeper, never());
            certificate = After { report: Some(report), why };
        }
        let mut name = After::NOTHING;
        if let Some(names::Provider { zone, servers }) = provider.clone() {
            let keeper = Names {
                zone,
                servers,
                desired: watch::channel(Desired {
                    records: vec![wanted(dns, target_ports.layout())],
                    ..Desired::default()
                })
                .1,
                host: RecordName::of(&dns.host),
                // A single name never has enough deletions to need approval.
                approved: watch::channel(None).1,
                owner: dns.ownership.id.clone(),
                instance: names::instance(
                    &dns.ownership,
                    target_ports.prepared.state.instance_id(),
                ),
                policy: dns.policy,
                naming: names::naming(&dns.ownership)?,
                after: certificate,
                told: channels.published.clone(),
                before: Before::default(),
            };
            let report = self.running.start(&keepers::NAMES, None, keeper, never());
            name = After {
                report: Some(report),
                why: "waiting for the host name to resolve to this cluster",
            };
        }
        if let Some(acme) = acme.filter(|_| name_first) {
            let mut keeper = public_certificate(target_ports, acme, provider.as_ref(), served)?;
            keeper.after = name;
            self.running.start(&keepers::PUBLIC_CERTIFICATE, None, keeper, never());
        }
        Ok(())
    }
}

/// Returns the local target's ports for the reconcilers that both targets run.
fn ports(
    target_ports: &TargetPorts,
    channels: &Channels,
    members: watch::Receiver<Members>,
    ways: watch::Receiver<AllWays>,
) -> Ports {
    let TargetPorts { prepared, custody, launcher, session, .. } = target_ports;
    let (cluster, paths) = (target_ports.cluster(), target_ports.paths());
    let scheduled = Arc::new(Scheduled {
        repository: Arc::new(custody.stores.snapshots(paths.snapshots(), &cluster.snapshots.store)),
        custody: custody.clone(),
        members,
        observed: channels.observed.subscribe(),
    });
    let client_authorities = prepared.authority.clients_pem();
    Ports {
        cluster: cluster.clone(),
        server: None,
        generation: channels.generation.subscribe(),
        observed: channels.observed.subscribe(),
        store: custody.store.clone(),
        encryption: custody.encryption.clone(),
        stores: watch::channel(custody.stores.clone()).1,
        session: session.clone(),
        ways: ways.clone(),
        settings: access::settings(cluster, prepared.document.built_in, client_authorities),
        record: RootRecord::new(paths.root_tokens()),
        root_token: watch::Sender::new(None),
        plugins: Arc::new(LocalSite {
            paths: paths.clone(),
            launcher: launcher.clone(),
            cluster: channels.cluster.subscribe(),
            observed: channels.observed.subscribe(),
            ways,
        }),
        // Schedule changes take effect after `down` and `up`.
        snapshots: watch::channel(cluster.snapshots.clone()).1,
        taking: scheduled.clone(),
        restoring: scheduled,
    }
}

/// Returns the DNS record that points to the proxy.
fn wanted(dns: &Dns, layout: &Layout) -> Wanted {
    let address = layout.proxy.ip();
    Wanted {
        name: RecordName::of(&dns.host),
        kind: if address.is_ipv4() { RecordKind::A } else { RecordKind::Aaaa },
        ttl: None,
        values: BTreeSet::from([address.to_string()]),
        resource: "vaultyard".to_owned(),
    }
}

fn public_certificate(
    target_ports: &TargetPorts,
    acme: &Acme,
    provider: Option<&names::Provider>,
    served: Arc<ByHost>,
) -> Result<PublicCertificate, Failure> {
    let (paths, host) = (target_ports.paths(), &target_ports.cluster().dns.host);
    let challenges: Arc<dyn Challenges> = match acme.challenge {
        Challenge::Http01 => {
            let address = SocketAddr::new(target_ports.layout().proxy.ip(), acme.http_port);
            Arc::new(HttpChallenges::new(address))
        }
        Challenge::DnsPersist01 => Arc::new(Standing),
        Challenge::Dns01 => {
            let provider = provider.ok_or_else(|| failed(DaemonError::NobodyWritesProofs))?;
            Arc::new(provider.challenges())
        }
    };
    Ok(PublicCertificate {
        names: vec![host.clone()],
        directory: acme.directory.as_str().to_owned(),
        acme: vaultyard_runtime::acme::authority(acme)?,
        challenge: acme.challenge,
        challenges,
        store: Arc::new(LocalStore {
            folder: public_certificate::folder(paths),
            record: paths.pki().join("acme.account"),
            authority: target_ports.prepared.authority.clone(),
            random: target_ports.random.clone(),
            served,
            address: target_ports.layout().proxy,
            host: host.clone(),
        }),
        after: After::NOTHING,
        found: Found::default(),
    })
}

fn ways(target_ports: &TargetPorts) -> Result<AllWays, Failure> {
    let tls = identities::tls(
        target_ports.prepared.authority.root_pem(),
        &target_ports.prepared.administrator,
    )?;
    let software = target_ports.cluster().servers.software;
    let mut administrators = identities::clients(&target_ports.layout().sites(), software, &tls)?;
    let ways = |(name, vaultyard): (&ServerName, &Arc<Client>)| {
        let ways = Ways {
            vaultyard: vaultyard.clone(),
            administrator: administrators.remove(name)?,
            socket: Client::unix(target_ports.paths().server(name).admin_socket()),
        };
        Some((name.clone(), ways))
    };
    Ok(Arc::new(target_ports.clients.iter().filter_map(ways).collect()))
}
