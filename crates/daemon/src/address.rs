//! The first loopback address of a local cluster.

use std::net::Ipv4Addr;

/// The first address of a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Address {
    /// A free block, chosen when it is needed.
    Auto,
    /// An explicit address.
    First(Ipv4Addr),
}

impl Address {
    /// Parses `auto` or a loopback address.
    pub fn parse(text: &str) -> Result<Self, String> {
        if text == "auto" {
            return Ok(Self::Auto);
        }
        let address: Ipv4Addr =
            text.parse().map_err(|_| "expected an IPv4 address or `auto`".to_owned())?;
        if address.is_loopback() { Ok(Self::First(address)) } else { Err(NOT_LOOPBACK.to_owned()) }
    }
}

const NOT_LOOPBACK: &str = "not a loopback address; choose one in 127.0.0.0/8";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_accepted() {
        assert_eq!(Address::parse("auto"), Ok(Address::Auto));
        assert!(Address::parse("127.0.1.10").is_ok());
        assert_eq!(Address::parse("10.0.0.1"), Err(NOT_LOOPBACK.to_owned()));
    }
}
