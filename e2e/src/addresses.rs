//! Free blocks of loopback addresses.

use std::net::{Ipv4Addr, TcpListener};

use vaultyard_emulators::port::claim;

/// The most addresses that a cluster needs: one for the proxy and nine for servers.
const BLOCK: u8 = 10;
/// The ports that Vaultyard listens on: API, cluster, metrics and DNS.
const PORTS: [u16; 4] = [8200, 8201, 8202, 8053];

/// Returns the first address of an unused block, and reserves it until this process exits. A stopped cluster does not
/// listen, so being free is not enough.
pub(crate) fn free_block() -> Ipv4Addr {
    // 127.0/16 and 127.1/16 are left to users and the system, and Vaultyard chooses its own blocks from 127.32/16 on.
    let blocks =
        (2..32).flat_map(|high| (0..=255).map(move |low| Ipv4Addr::new(127, high, low, 10)));
    let mut blocks = blocks.skip(std::process::id() as usize % 5_000);
    blocks
        .find(|first| claim(&first.to_string()) && is_free(*first))
        .expect("a free block of loopback addresses")
}

fn is_free(first: Ipv4Addr) -> bool {
    let [a, b, c, d] = first.octets();
    (0..BLOCK).all(|offset| {
        let address = Ipv4Addr::new(a, b, c, d + offset);
        PORTS.iter().all(|port| TcpListener::bind((address, *port)).is_ok())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_in_use_is_passed_over() {
        let one = free_block();
        let _taken = TcpListener::bind((one, 8200)).unwrap();
        assert!(!is_free(one));
        assert_ne!(free_block(), one);
    }
}
