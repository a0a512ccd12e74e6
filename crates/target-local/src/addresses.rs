//! Checks that addresses are free before anything starts, and finds free ones for temporary clusters.

mod holder;

use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};

use vaultyard_model::layout::{EXPOSED, LayoutError, ServerPlace};
use vaultyard_model::port::clock::Random;
use vaultyard_model::{Cluster, Layout};

pub use holder::{Holder, Transport};

/// An address that the cluster needs but cannot bind.
#[derive(Debug, thiserror::Error)]
pub enum Unavailable {
    /// It is in use.
    #[error("{address} ({transport}), needed for {purpose}, is in use{}", shown(holder.as_ref()))]
    InUse {
        /// The unavailable address.
        address: SocketAddr,
        /// TCP or UDP.
        transport: Transport,
        /// The component that needs it.
        purpose: String,
        /// The process that holds it, if that is visible.
        holder: Option<Holder>,
    },
    /// The machine does not have it, or binding it is not permitted.
    #[error("cannot bind {address} ({transport}), needed for {purpose}")]
    Refused {
        /// The unavailable address.
        address: SocketAddr,
        /// TCP or UDP.
        transport: Transport,
        /// The component that needs it.
        purpose: String,
        /// The underlying I/O error.
        source: io::Error,
    },
}

impl Unavailable {
    /// Returns whether this is the address for other machines, which the document sets.
    pub fn is_exposed(&self) -> bool {
        let (Self::InUse { purpose, .. } | Self::Refused { purpose, .. }) = self;
        purpose == EXPOSED
    }
}

fn shown(holder: Option<&Holder>) -> String {
    holder
        .map(|Holder { pid, program }| format!(" by {program} (process {pid})"))
        .unwrap_or_default()
}

/// Tries to bind every address of the layout, and returns the unavailable ones.
pub fn check(layout: &Layout) -> Vec<Unavailable> {
    check_but(layout, &BTreeSet::new())
}

/// Like [`check`], but skips the addresses that are already `ours`.
pub fn check_but(layout: &Layout, ours: &BTreeSet<SocketAddr>) -> Vec<Unavailable> {
    let mut unavailable = Vec::new();
    for (address, purpose) in layout.listeners() {
        if ours.contains(&address) {
            continue;
        }
        if address == layout.dns {
            unavailable.extend(try_one(address, Transport::Udp, &purpose));
        }
        unavailable.extend(try_one(address, Transport::Tcp, &purpose));
    }
    unavailable
}

/// Checks one server's addresses before each start: a server whose cluster port is taken would run without it.
pub fn check_place(place: &ServerPlace) -> Vec<Unavailable> {
    let api = try_one(place.api, Transport::Tcp, &format!("the API of {}", place.name));
    let purpose = format!("the cluster port of {}", place.name);
    api.into_iter().chain(try_one(place.cluster, Transport::Tcp, &purpose)).collect()
}

fn try_one(address: SocketAddr, transport: Transport, purpose: &str) -> Option<Unavailable> {
    let bound = match transport {
        Transport::Tcp => TcpListener::bind(address).map(drop),
        Transport::Udp => UdpSocket::bind(address).map(drop),
    };
    let source = bound.err()?;
    let purpose = purpose.to_owned();
    Some(if source.kind() == io::ErrorKind::AddrInUse {
        let holder = holder::find(address, transport);
        Unavailable::InUse { address, transport, purpose, holder }
    } else {
        Unavailable::Refused { address, transport, purpose, source }
    })
}

/// Why no block of addresses was found.
#[derive(Debug, thiserror::Error)]
pub enum NoBlock {
    /// The random source failed.
    #[error("cannot choose addresses at random: {0}")]
    Random(String),
    /// The layout does not fit.
    #[error(transparent)]
    Layout(#[from] LayoutError),
    /// Every block that was tried was in use. Holds the last error.
    #[error("cannot find a free block of loopback addresses after {TRIES} attempts")]
    Taken(#[source] Unavailable),
}

/// The number of blocks to try. There are half a million, so one is nearly always enough.
const TRIES: usize = 32;

/// Returns the first address of a random free block for a temporary cluster, between 127.32.0.0 and 127.254.255.255.
/// The block is not reserved, so servers should be started soon.
///
/// # Errors
/// [`NoBlock`] if no free block is found, the layout does not fit, or the random source fails.
pub fn free_block(cluster: &Cluster, random: &dyn Random) -> Result<Ipv4Addr, NoBlock> {
    let mut last = None;
    for _ in 0..TRIES {
        let mut bytes = [0; 3];
        random.fill(&mut bytes).map_err(NoBlock::Random)?;
        let first = block(bytes);
        match check(&Layout { exposure: None, ..Layout::beginning_at(cluster, first)? }).pop() {
            None => return Ok(first),
            taken => last = taken,
        }
    }
    // `TRIES` is not 0, so there was a last one.
    match last {
        Some(taken) => Err(NoBlock::Taken(taken)),
        None => Err(NoBlock::Random("no attempt was made".to_owned())),
    }
}

/// Maps random bytes to a block of 16 addresses that starts at .16, .32, ... .224. Blocks never overlap and never
/// include .0 or .255.
fn block([second, third, fourth]: [u8; 3]) -> Ipv4Addr {
    Ipv4Addr::new(127, 32 + second % 223, third, 16 * (1 + fourth % 14))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU8, Ordering};

    use super::*;
    use crate::sample;

    struct Counting(AtomicU8);

    impl Random for Counting {
        fn fill(&self, bytes: &mut [u8]) -> Result<(), String> {
            bytes.fill(self.0.fetch_add(1, Ordering::Relaxed));
            Ok(())
        }
    }

    #[test]
    fn blocks_lie_within_their_bounds() {
        assert_eq!(block([0, 0, 0]), Ipv4Addr::new(127, 32, 0, 16));
        assert_eq!(block([222, 255, 13]), Ipv4Addr::new(127, 254, 255, 224));
        assert_eq!(block([223, 255, 14]), Ipv4Addr::new(127, 32, 255, 16));
    }

    #[test]
    fn an_address_in_use_is_reported_with_its_purpose_and_holder() {
        let cluster = vaultyard_testkit::sample::cluster(3);
        let first = free_block(&cluster, &sample::Dice).unwrap();
        let layout = Layout::beginning_at(&cluster, first).unwrap();
        let _tcp = TcpListener::bind(layout.servers[1].cluster).unwrap();
        let _udp = UdpSocket::bind(layout.dns).unwrap();
        let shown: Vec<_> = check(&layout).iter().map(ToString::to_string).collect();
        let own = format!("(process {})", std::process::id());
        assert_eq!(shown.len(), 2, "{shown:?}");
        assert!(shown[0].contains("(UDP), needed for the DNS server, is in use by"), "{shown:?}");
        assert!(shown[1].contains("the cluster port of vault-1"), "{shown:?}");
        assert!(shown.iter().all(|line| line.ends_with(&own)), "{shown:?}");
    }

    #[test]
    fn an_address_taken_on_all_interfaces_is_in_use() {
        let everywhere = TcpListener::bind("0.0.0.0:0").unwrap();
        let address = SocketAddr::new(
            Ipv4Addr::new(127, 44, 3, 2).into(),
            everywhere.local_addr().unwrap().port(),
        );
        let found = try_one(address, Transport::Tcp, "the proxy").unwrap().to_string();
        assert!(found.contains(&format!("process {}", std::process::id())), "{found}");
    }

    #[test]
    fn an_address_that_the_machine_does_not_have_is_refused() {
        let address = "192.0.2.1:8200".parse().unwrap();
        let found = try_one(address, Transport::Tcp, "the proxy");
        assert!(matches!(found, Some(Unavailable::Refused { .. })));
    }

    #[test]
    fn a_taken_block_is_passed_over() {
        let cluster = vaultyard_testkit::sample::cluster(3);
        let random = Counting(AtomicU8::new(100));
        let first = free_block(&cluster, &random).unwrap();
        let _taken = TcpListener::bind((first, 8200)).unwrap();
        let random = Counting(AtomicU8::new(random.0.into_inner() - 1));
        assert_ne!(free_block(&cluster, &random).unwrap(), first);
    }
}
