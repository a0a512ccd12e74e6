//! Restricts outbound connections with Landlock (landlock(7)). Unlike a network namespace it needs no privileges and
//! still lets clients connect. It filters by port, not by address.

use std::io;

use landlock::{AccessNet, NetPort, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus};

/// The DNS port, the only one that is also allowed for UDP.
pub const DNS: u16 = 53;

/// The protocols that this kernel can block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Closed {
    /// Both TCP and UDP, since Linux 7.2.
    TcpAndUdp,
    /// TCP only, since Linux 6.7.
    Tcp,
    /// Neither, on older kernels or if Landlock is disabled.
    Nothing,
}

/// Restricts the calling thread and its future children to connecting to these ports.
pub(super) fn isolate(open: &[u16]) -> io::Result<Closed> {
    let restrict = || {
        let both = AccessNet::ConnectTcp | AccessNet::ConnectSendUdp;
        let access = |port| if port == DNS { both } else { AccessNet::ConnectTcp.into() };
        let rules = open.iter().map(|port| Ok(NetPort::new(*port, access(*port))));
        Ruleset::default()
            .handle_access(both)?
            .create()?
            .add_rules::<_, _, _, landlock::RulesetError>(rules)?
            .restrict_self()
    };
    Ok(match restrict().map_err(io::Error::other)?.ruleset {
        RulesetStatus::FullyEnforced => Closed::TcpAndUdp,
        RulesetStatus::PartiallyEnforced => Closed::Tcp,
        RulesetStatus::NotEnforced => Closed::Nothing,
    })
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream, UdpSocket};

    use super::*;

    #[test]
    fn isolation_blocks_ports_only_for_this_thread() {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [open, other] = listeners.each_ref().map(|it| it.local_addr().unwrap());
        let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
        let isolated = std::thread::spawn(move || {
            let closed = isolate(&[open.port(), DNS]).unwrap();
            TcpStream::connect(open).unwrap();
            assert_eq!(TcpStream::connect(other).is_ok(), closed == Closed::Nothing);
            assert_eq!(
                udp.send_to(b"x", udp.local_addr().unwrap()).is_ok(),
                closed != Closed::TcpAndUdp
            );
            // This sends nothing.
            udp.connect((open.ip(), DNS)).unwrap();
        });
        isolated.join().unwrap();
        TcpStream::connect(other).unwrap();
    }
}
