//! Reserves ports for child processes, which bind them some time after they start.
//!
//! Binding port 0 and closing the socket is not enough: the kernel may give the port to another test in between, and
//! the first test then connects to the wrong server.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr as Name, UnixDatagram};

/// A range below Linux's ephemeral ports (from 32768) and below Kubernetes node ports.
const PORTS: Range<u16> = 20_000..30_000;

/// Reserves an address that is free for TCP and UDP until this process exits. The next port, which OpenBao uses as its
/// cluster port, is reserved too.
///
/// # Panics
/// When this machine does not have the address, or no port is left.
#[must_use]
#[track_caller]
pub fn reserve(ip: impl Into<IpAddr>) -> SocketAddr {
    let ip = ip.into();
    for port in PORTS.step_by(2).filter(|port| claim(&format!("port-{port}"))) {
        let address = SocketAddr::new(ip, port);
        match TcpListener::bind(address).and_then(|_| UdpSocket::bind(address)) {
            Ok(_) => return address,
            Err(error) => assert!(
                error.kind() == ErrorKind::AddrInUse,
                "{address}: {error}; tests on Kubernetes run in `cargo xtask cluster exec`"
            ),
        }
    }
    panic!("no port of {PORTS:?} is free at {ip}");
}

/// Claims a name among all tests until this process exits. Returns `false` if it is taken.
#[must_use]
pub fn claim(name: &str) -> bool {
    // An abstract socket name is visible to the whole network namespace, and is released when its process exits.
    let name = Name::from_abstract_name(format!("vaultyard-test-{name}"));
    name.and_then(|it| UnixDatagram::bind_addr(&it)).map(std::mem::forget).is_ok()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn a_port_is_reserved_only_once_even_before_it_is_bound() {
        let ports: BTreeSet<u16> = (0..20).map(|_| reserve(Ipv4Addr::LOCALHOST).port()).collect();
        assert_eq!(ports.len(), 20);
    }
}
