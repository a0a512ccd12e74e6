//! Ports for programs that a test starts, and that listen only some time after they were told where.
//!
//! Binding port 0 and closing the socket will not do: the kernel may give the port to another test
//! meanwhile, and the first one then speaks to the other's server.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr as Name, UnixDatagram};

/// Below what Linux hands out by itself (from 32768), and below the node ports of Kubernetes.
const PORTS: Range<u16> = 20_000..30_000;

/// An address that is free for TCP and UDP, and that no other test gets while this process lives. Nor does
/// any get the port after it, which OpenBao takes for its cluster.
///
/// # Panics
/// When this machine does not have the address, or no port is left.
#[must_use]
#[track_caller]
pub fn reserve(ip: impl Into<IpAddr>) -> SocketAddr {
    let ip = ip.into();
    for port in PORTS.step_by(2) {
        // An abstract name is known to all processes of this network, and ends with the one that has it.
        let name = Name::from_abstract_name(format!("vaultyard-test-port-{port}")).unwrap();
        let Ok(reservation) = UnixDatagram::bind_addr(&name) else { continue };
        let address = SocketAddr::new(ip, port);
        match TcpListener::bind(address).and_then(|_| UdpSocket::bind(address)) {
            Ok(_) => {
                std::mem::forget(reservation);
                return address;
            }
            Err(error) => assert!(
                error.kind() == ErrorKind::AddrInUse,
                "{address}: {error}; tests on Kubernetes run in `cargo xtask cluster exec`"
            ),
        }
    }
    panic!("no port of {PORTS:?} is free at {ip}");
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn a_port_is_given_once_although_nobody_listens_on_it_yet() {
        let ports: BTreeSet<u16> = (0..20).map(|_| reserve(Ipv4Addr::LOCALHOST).port()).collect();
        assert_eq!(ports.len(), 20);
    }
}
