//! Sets up everything that the first server needs. Validation happens before anything is written.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use tokio::net::UnixListener;
use vaultyard_certificates::{Authority, Folder, Leaf};
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::Servers;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_model::{Cluster, Layout};
use vaultyard_plan::change;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Advice, Failure, Kind, bad_input, cannot, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::{self, SystemClock, SystemRandom};
use vaultyard_target_local::addresses::{self, Unavailable};
use vaultyard_target_local::lock::Lock;
use vaultyard_target_local::process::leftover::{end_plugins, leftovers};
use vaultyard_target_local::state::StateError;
use vaultyard_target_local::{Paths, Spawner, StateDirectory};

use super::handover::HandoverState;
use super::program::{self, Program};
use super::state::{self, LocalState};
use super::{certificates, change as local_change, document, keys, plugins, seal, settings};
use crate::address::Address;
use crate::control;
use crate::error::DaemonError;

/// The proxy's default address.
pub const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 10);
/// How long sockets may outlive a killed Vaultyard. Its lock is released before its servers get the parent-death
/// signal, and their threads hold the sockets until they exit.
const SOCKETS_LINGER: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(50);

/// A local cluster that can be started.
pub struct Prepared {
    /// The desired state.
    pub(crate) document: Document,
    /// The cluster's state directory.
    pub state: StateDirectory,
    /// The lock on the state directory, held while the cluster runs.
    pub(crate) lock: Lock,
    /// The listen addresses of all components.
    pub(crate) layout: Layout,
    /// The server binary.
    pub program: PathBuf,
    /// The directory of fetched binaries.
    pub(crate) binaries: PathBuf,
    /// The private CA.
    pub(crate) authority: Arc<Authority>,
    /// The certificate of the proxy.
    pub(crate) proxy: Leaf,
    /// The certificate of Vaultyard's own login.
    pub(crate) own: Leaf,
    /// The certificate of the administrator's login.
    pub(crate) administrator: Leaf,
    /// The servers and sockets inherited from a previous binary.
    pub(crate) handover: HandoverState,
    /// The server spawner.
    pub(crate) spawner: Spawner,
}

impl Prepared {
    /// Returns the declared cluster.
    pub(crate) fn cluster(&self) -> &Cluster {
        &self.document.cluster
    }

    /// Returns the view that read-only commands use.
    pub fn known(&self) -> LocalState {
        LocalState {
            state: self.state.clone(),
            document: self.document.clone(),
            layout: self.layout.clone(),
        }
    }
}

/// The location and resources for preparing a cluster.
pub struct Site<'a> {
    /// The state directory.
    pub folder: &'a Path,
    /// The first address, if one was requested.
    pub address: Option<Address>,
    /// The directory of fetched binaries.
    pub binaries: PathBuf,
    /// The servers and sockets inherited from a previous binary.
    pub handover: HandoverState,
    /// The server spawner.
    pub spawner: Spawner,
}

impl<'a> Site<'a> {
    /// Returns a site for a temporary cluster that lasts only for this command.
    pub fn throw_away(folder: &'a Path, binaries: PathBuf) -> Result<Self, Failure> {
        Ok(Self {
            folder,
            address: Some(Address::Auto),
            binaries,
            handover: HandoverState::default(),
            spawner: system::spawner().map_err(cannot("start", "a thread"))?,
        })
    }
}

/// Prepares the cluster of `document`. Binds the control socket as soon as the state directory is locked, and
/// returns it.
pub async fn prepare(
    document: Document,
    site: Site<'_>,
    progress: &Progress,
) -> Result<(Prepared, UnixListener), Failure> {
    let (clock, random) = (SystemClock, SystemRandom);
    let Site { folder, address, binaries, mut handover, spawner } = site;
    let cluster = &document.cluster;
    let (kept, server_count) = match StateDirectory::open(folder) {
        Ok(state) => (state.first_address().map_err(bad_input)?, stood(&state, cluster)?),
        Err(_) => (None, cluster.servers.replicas.count()),
    };
    let mut layout = layout(cluster, server_count, address, kept, &random)?;
    if kept.is_none() {
        refuse_still_taken(&layout, &BTreeSet::new(), Addresses::Open).await?;
        certificates::refuse_unusable_ca(cluster, &layout, clock.now())?;
    }
    seal::refuse_unusable(cluster)?;
    let found = program::look(cluster, &binaries).await?;
    // Inherited servers have already accepted their settings.
    if let Program::Here(program) = &found
        && !handover.has_servers()
    {
        settings::refuse_unreadable(cluster, program, folder).await?;
    }
    let taken = StateDirectory::take(folder, &cluster.name, VERSION, clock.now());
    let (state, lock) = taken.map_err(not_taken)?;
    // The previous Vaultyard may have scaled the cluster before it released the lock.
    let server_count = stood(&state, cluster)?;
    if server_count != replica_count(&layout) {
        layout = Layout::for_servers(cluster, server_count, first(&layout)).map_err(bad_input)?;
    }
    refuse_change(&state, cluster, &layout)?;
    keys::refuse_unopened(&state, cluster).await?;
    let control = state.paths().control_socket();
    let control = control::server::bind(&control).map_err(cannot("listen on", &control))?;
    handover.keep_to(cluster, &layout);
    end_leftovers(state.paths(), &handover, progress).await?;
    // Discard any earlier record of data loss.
    system::remove_folder(&state.paths().recovery())?;
    for server in state.fallen(server_count) {
        state.remove_server(&server).map_err(failed)?;
        progress.done(format!("deleted the remaining data of the removed server {server}"));
    }
    let addresses = if kept.is_some() { Addresses::Fixed } else { Addresses::Open };
    refuse_still_taken(&layout, &handover.addresses(cluster, &layout), addresses).await?;
    let program = match found {
        Program::Here(path) => path,
        Program::Fetch => {
            let Servers { software, version, .. } = &cluster.servers;
            let program = tokio::select! {
                path = program::fetch(*software, version, &binaries, progress) => path?,
                () = control::server::serve_until_told_to_stop(&control) => return Err(not_begun()),
            };
            settings::refuse_unreadable(cluster, &program, folder).await?;
            program
        }
    };
    tokio::select! {
        biased;
        fetched = plugins::fetch(cluster, &binaries, progress) => fetched?,
        () = control::server::serve_until_told_to_stop(&control) => return Err(not_begun()),
    }
    plugins::link(cluster, &binaries, state.paths())?;
    state.keep_first_address(first(&layout)).map_err(failed)?;
    state.store_replicas(server_count).map_err(failed)?;
    state.keep_document(&document.text).map_err(failed)?;
    let pki = state.paths().pki();
    let now = clock.now();
    let mut folder = Folder::new(pki.join("ca"));
    // The given CA's files may be deleted once they have been imported.
    if !Authority::has_root(&folder).map_err(failed)?
        && let Some(given) = identities::given_authority(cluster, now)?
    {
        certificates::refuse_unusable_ca(cluster, &layout, now)?;
        given.provide(&mut folder).map_err(failed)?;
    }
    identities::update_issuers(cluster, &mut folder)?;
    let authority = Authority::open(&mut folder, &cluster.name, &random, now).map_err(failed)?;
    let [proxy, own, administrator] = leaves(cluster, &layout, state.paths(), &authority, now)?;
    progress.done(format!("certificates are ready, issued by the private CA in {}", pki.display()));
    let authority = Arc::new(authority);
    let spawner = crate::isolation::spawner(cluster, spawner, progress).await?;
    let prepared = Prepared {
        document,
        state,
        lock,
        layout,
        program,
        binaries,
        authority,
        proxy,
        own,
        administrator,
        handover,
        spawner,
    };
    Ok((prepared, control))
}

/// Returns the error for a stop request during preparation.
pub fn not_begun() -> Failure {
    DaemonError::NotBegun.into_failure(Kind::Interrupted)
}

/// This Vaultyard's version, as recorded in a state directory.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Returns the number of servers in the layout.
pub(crate) fn replica_count(layout: &Layout) -> u8 {
    u8::try_from(layout.servers.len()).unwrap_or(u8::MAX)
}

/// Returns the number of servers that last ran here, or the declared number for a new cluster.
pub fn stood(state: &StateDirectory, new: &Cluster) -> Result<u8, Failure> {
    match document::from_state(state)? {
        Some(kept) => state::current_replicas(state, &kept.cluster),
        None => state::current_replicas(state, new),
    }
}

/// Returns the layout at the requested address, or else the stored one, or else the default.
pub fn layout(
    cluster: &Cluster,
    servers: u8,
    asked: Option<Address>,
    kept: Option<Ipv4Addr>,
    random: &dyn Random,
) -> Result<Layout, Failure> {
    let first = match asked {
        Some(Address::First(first)) => first,
        Some(Address::Auto) => match kept {
            Some(kept) => kept,
            None => addresses::free_block(cluster, random).map_err(failed)?,
        },
        None => kept.unwrap_or(FIRST_ADDRESS),
    };
    Layout::for_servers(cluster, servers, first).map_err(bad_input)
}

/// Returns the first address, which is the proxy's.
pub fn first(layout: &Layout) -> Ipv4Addr {
    match layout.proxy.ip() {
        std::net::IpAddr::V4(first) => first,
        std::net::IpAddr::V6(_) => FIRST_ADDRESS,
    }
}

/// Whether a cluster's addresses can still change.
#[derive(Clone, Copy)]
pub enum Addresses {
    /// The cluster is new, so its addresses can change.
    Open,
    /// It has run before, so its addresses are fixed.
    Fixed,
}

/// Fails with one message that lists all unavailable addresses, if there are any.
pub fn refuse(mut taken: Vec<Unavailable>, addresses: Addresses) -> Result<(), Failure> {
    if taken.is_empty() {
        return Ok(());
    }
    if matches!(taken.as_slice(), [only] if only.is_exposed()) {
        return Err(DaemonError::ListenAddress(taken.remove(0)).failed());
    }
    let lines: Vec<String> = taken.iter().map(ToString::to_string).collect();
    let kept = matches!(addresses, Addresses::Fixed);
    Err(DaemonError::AddressesTaken { taken: lines.join("\n       "), kept }.failed())
}

/// Fails if addresses other than `ours` are still in use after [`SOCKETS_LINGER`].
async fn refuse_still_taken(
    layout: &Layout,
    ours: &BTreeSet<SocketAddr>,
    addresses: Addresses,
) -> Result<(), Failure> {
    let free = async {
        while !addresses::check_but(layout, ours).is_empty() {
            tokio::time::sleep(PAUSE).await;
        }
    };
    match tokio::time::timeout(SOCKETS_LINGER, free).await {
        Ok(()) => Ok(()),
        Err(_) => refuse(addresses::check_but(layout, ours), addresses),
    }
}

/// Rejects all changes that the existing cluster cannot apply, in one message.
pub fn refuse_change(
    state: &StateDirectory,
    new: &Cluster,
    layout: &Layout,
) -> Result<(), Failure> {
    let Some(old) = document::from_state(state)? else { return Ok(()) };
    let kept = state.first_address().map_err(bad_input)?;
    let moved = change::moved(kept, first(layout)).into_iter().collect();
    local_change::refuse_at_rest(state, &old.cluster, new, moved).map(drop)
}

/// Classifies an error from locking the state directory. A directory in use is a failure, not bad input.
fn not_taken(error: StateError) -> Failure {
    match error {
        StateError::InUse { .. } => DaemonError::InUse(error).failed(),
        error => bad_input(error),
    }
}

/// Kills the servers that outlived a killed Vaultyard, except the inherited ones.
pub async fn end_leftovers(
    paths: &Paths,
    go_on: &HandoverState,
    progress: &Progress,
) -> Result<(), Failure> {
    let all = leftovers(paths).map_err(cannot("look for servers in", "/proc"))?;
    let (staying, ending): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| go_on.includes(it));
    for leftover in ending {
        let pid = leftover.identity.pid;
        progress.waiting(format!("stopping process {pid}, a server left by a killed Vaultyard"));
        leftover.end().await.map_err(cannot("stop", format!("process {pid}")))?;
        progress.done(format!("stopped process {pid}, left by a killed Vaultyard"));
    }
    for server in paths.server_folders() {
        if staying.iter().all(|it| it.folder != server.path()) {
            end_plugins(&server).await.map_err(cannot("stop the plugins of", server.path()))?;
        }
    }
    Ok(())
}

/// Ensures that all certificates exist, and returns those of the proxy, Vaultyard and the administrator.
pub fn leaves(
    cluster: &Cluster,
    layout: &Layout,
    paths: &Paths,
    authority: &Authority,
    now: Timestamp,
) -> Result<[Leaf; 3], Failure> {
    let random = SystemRandom;
    for place in &layout.servers {
        let (folder, wanted) =
            (paths.server(&place.name), certificates::server_certificate_spec(cluster, place));
        certificates::ensure_for_server(&folder, &wanted, authority, &random, now)
            .map_err(failed)?;
    }
    let wanted = certificates::proxy_certificate_spec(cluster, layout);
    let folder = certificates::proxy_folder(paths);
    let (proxy, _) = Leaf::ensure(&folder, &wanted, authority, &random, now).map_err(failed)?;
    let pki = paths.pki();
    let identity = |identity| identities::ensure(&pki, identity, authority, &random, now);
    let (administrator, _) = identity(Identity::Administrator).map_err(failed)?;
    let (own, _) = identity(Identity::Vaultyard).map_err(failed)?;
    Ok([proxy, own, administrator])
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn an_address_that_is_freed_a_moment_later_is_not_refused() {
        let cluster = crate::document::built_in().ok().unwrap().cluster;
        let first = addresses::free_block(&cluster, &SystemRandom).unwrap();
        let layout = Layout::beginning_at(&cluster, first).unwrap();
        let lingering = TcpListener::bind(layout.servers[0].api).unwrap();
        assert!(!addresses::check(&layout).is_empty());
        let freed = async {
            tokio::time::sleep(PAUSE * 2).await;
            drop(lingering);
        };
        let ours = BTreeSet::new();
        let (refused, ()) =
            tokio::join!(refuse_still_taken(&layout, &ours, Addresses::Open), freed);
        assert!(refused.is_ok());
    }

    #[test]
    fn existing_state_keeps_its_document_and_refuses_an_incompatible_one() {
        let folder = tempfile::tempdir().unwrap();
        let built_in = document::built_in().ok().unwrap();
        let name = &built_in.cluster.name;
        let (state, _lock) =
            StateDirectory::take(folder.path(), name, VERSION, Timestamp::UNIX_EPOCH).unwrap();
        let mut old = built_in.clone();
        old.text.push_str("# mine\n");
        state.keep_document(&old.text).unwrap();
        state.keep_first_address(FIRST_ADDRESS).unwrap();
        let new = document::last_or_built_in(folder.path()).ok().unwrap();
        assert_eq!(new.text, old.text);
        let at = |first| Layout::beginning_at(&new.cluster, first).unwrap();
        assert!(refuse_change(&state, &new.cluster, &at(FIRST_ADDRESS)).is_ok());
        let elsewhere = at(Ipv4Addr::new(127, 0, 1, 10));
        let refused = refuse_change(&state, &new.cluster, &elsewhere).unwrap_err();
        assert_eq!(refused.kind(), Kind::BadInput);
    }
}
