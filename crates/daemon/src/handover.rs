//! The state that survives a handover to a new binary (`exec`): the running servers, and the listening sockets in
//! which clients wait.

use std::collections::BTreeSet;
use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::path::Path;
use std::process::Command;

use listenfd::ListenFd;
use rustix::io::{FdFlags, fcntl_dupfd_cloexec, fcntl_setfd};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Layout, ServerName};
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::process::Process;
use vaultyard_target_local::process::inherited::inherited;
use vaultyard_target_local::process::leftover::Leftover;
use vaultyard_target_local::{Paths, StateDirectory};

/// The state inherited from a previous binary in this process, if there was one.
#[derive(Default)]
pub struct HandoverState {
    tcp: Vec<TcpListener>,
    udp: Vec<UdpSocket>,
    servers: Vec<Leftover>,
}

impl HandoverState {
    /// Claims the inherited state for the cluster in `folder`. Call this while nothing else runs: it removes
    /// environment variables.
    pub fn claim(folder: &Path) -> Result<Self, Failure> {
        let mut given = ListenFd::from_env();
        let all = 0..given.len();
        let tcp = all.clone().filter_map(|at| given.take_tcp_listener(at).ok().flatten()).collect();
        let udp = all.filter_map(|at| given.take_udp_socket(at).ok().flatten()).collect();
        let servers = match StateDirectory::open(folder) {
            Ok(state) if given.len() > 0 => {
                inherited(state.paths()).map_err(cannot("find", "the running servers"))?
            }
            _ => Vec::new(),
        };
        Ok(Self { tcp, udp, servers })
    }

    /// Duplicates the state, so that a failed start can be retried.
    pub fn try_clone(&self) -> Result<Self, Failure> {
        let failure = || cannot("duplicate", "the listening sockets");
        let tcp = self
            .tcp
            .iter()
            .map(TcpListener::try_clone)
            .collect::<io::Result<_>>()
            .map_err(failure())?;
        let udp = self
            .udp
            .iter()
            .map(UdpSocket::try_clone)
            .collect::<io::Result<_>>()
            .map_err(failure())?;
        Ok(Self { tcp, udp, servers: self.servers.clone() })
    }

    /// Returns whether any servers were inherited. They match the last applied document.
    pub fn has_servers(&self) -> bool {
        !self.servers.is_empty()
    }

    /// Returns whether this server was inherited.
    pub fn includes(&self, server: &Leftover) -> bool {
        self.servers.contains(server)
    }

    /// Drops the servers that are not in the layout.
    pub(crate) fn keep_to(&mut self, cluster: &Cluster, layout: &Layout) {
        self.servers.retain(|server| {
            name(server, cluster).is_some_and(|server| layout.place(&server).is_some())
        });
    }

    /// Returns the addresses that inherited sockets and servers use.
    pub fn addresses(&self, cluster: &Cluster, layout: &Layout) -> BTreeSet<SocketAddr> {
        let tcp = self.tcp.iter().filter_map(|socket| socket.local_addr().ok());
        let servers = self.servers.iter().filter_map(|server| name(server, cluster));
        let places = servers.filter_map(|server| layout.place(&server).cloned());
        tcp.chain(places.flat_map(|place| [place.api, place.cluster])).collect()
    }

    /// Returns the processes of the inherited servers.
    pub(crate) fn processes(
        &self,
        cluster: &Cluster,
        paths: &Paths,
    ) -> Result<Vec<(ServerName, Process)>, Failure> {
        let process = |leftover| {
            let server = name(leftover, cluster)?;
            let process =
                Process::inherit(&server, &paths.server(&server), leftover, SystemClock.now());
            Some(process.map(|process| (server, process)).map_err(failed))
        };
        self.servers.iter().filter_map(process).collect()
    }
}

fn name(server: &Leftover, cluster: &Cluster) -> Option<ServerName> {
    cluster.name.server_named(server.folder.file_name()?.to_str()?)
}

/// The listening sockets for clients, which survive a handover.
pub(crate) struct Sockets {
    /// The proxy's socket.
    pub(crate) proxy: TcpListener,
    /// The proxy's socket for other machines.
    pub(crate) exposed: Option<TcpListener>,
    /// The DNS server's sockets.
    pub(crate) names: vaultyard_dns::Sockets,
}

impl Sockets {
    /// Reuses inherited sockets and binds the missing ones.
    pub(crate) fn open(left: HandoverState, layout: &Layout) -> Result<Self, Failure> {
        let HandoverState { mut tcp, mut udp, .. } = left;
        let mut listener = |address: SocketAddr| {
            let at = tcp.iter().position(|it| it.local_addr().is_ok_and(|at| at == address))?;
            Some(tcp.swap_remove(at))
        };
        let mut for_proxy = |address| {
            listener(address).map_or_else(|| vaultyard_proxy::listen(address).map_err(failed), Ok)
        };
        let proxy = for_proxy(layout.proxy)?;
        let exposed = layout.exposed().map(for_proxy).transpose()?;
        let names = listener(layout.dns);
        udp.retain(|it| it.local_addr().is_ok_and(|at| at == layout.dns));
        let names = match (names, udp.pop()) {
            (Some(tcp), Some(udp)) => vaultyard_dns::Sockets { udp, tcp },
            _ => vaultyard_dns::Sockets::bind(layout.dns).map_err(failed)?,
        };
        Ok(Self { proxy, exposed, names })
    }

    /// Duplicates the sockets for the current listeners.
    pub(crate) fn duplicate(&self) -> io::Result<Self> {
        let Self { proxy, exposed, names: vaultyard_dns::Sockets { udp, tcp } } = self;
        let names = vaultyard_dns::Sockets { udp: udp.try_clone()?, tcp: tcp.try_clone()? };
        let exposed = exposed.as_ref().map(TcpListener::try_clone).transpose()?;
        Ok(Self { proxy: proxy.try_clone()?, exposed, names })
    }

    /// Passes the sockets to the binary that `command` executes, as systemd does (sd_listen_fds(3)). Keep the returned
    /// descriptors alive until the `exec`.
    pub(crate) fn leave_to(&self, command: &mut Command) -> io::Result<Vec<OwnedFd>> {
        let vaultyard_dns::Sockets { udp, tcp } = &self.names;
        let mut sockets = vec![self.proxy.as_fd(), tcp.as_fd(), udp.as_fd()];
        sockets.extend(self.exposed.as_ref().map(AsFd::as_fd));
        let row = in_a_row(&sockets)?;
        for socket in &row {
            fcntl_setfd(socket, FdFlags::empty())?;
        }
        let first = row.first().map_or(0, AsRawFd::as_raw_fd);
        command.env("LISTEN_PID", std::process::id().to_string());
        command.env("LISTEN_FDS", row.len().to_string());
        command.env("LISTEN_FDS_FIRST_FD", first.to_string());
        Ok(row)
    }
}

/// Duplicates these sockets to consecutive file descriptors.
fn in_a_row(sockets: &[BorrowedFd<'_>]) -> io::Result<Vec<OwnedFd>> {
    let mut from = 0;
    loop {
        let mut row = Vec::new();
        let mut next = from;
        for socket in sockets {
            // This takes the lowest free descriptor from `next` on.
            let copy = fcntl_dupfd_cloexec(socket, next)?;
            next = copy.as_raw_fd() + 1;
            row.push(copy);
        }
        let first = row.first().map_or(next, AsRawFd::as_raw_fd);
        if usize::try_from(next - first) == Ok(row.len()) {
            return Ok(row);
        }
        from = next - 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sockets_are_handed_over_with_consecutive_descriptors() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        // Open files occupy some descriptors.
        let _taken: Vec<_> = (0..4).map(|_| socket.try_clone().unwrap()).collect();
        let row = in_a_row(&[socket.as_fd(); 5]).unwrap();
        let numbers: Vec<_> = row.iter().map(AsRawFd::as_raw_fd).collect();
        assert!(numbers.is_sorted_by(|one, next| one + 1 == *next), "{numbers:?}");
    }
}
