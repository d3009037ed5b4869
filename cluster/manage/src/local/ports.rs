//! Free ports on loopback.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::ops::Range;

use rand::seq::SliceRandom as _;

use crate::failure::{Code, Failure};

/// A node keeps its ports, so they are below the ephemeral range. The system gives those to other programs while the node is down.
const PORTS: Range<u16> = 20_000..30_000;

/// Names the address that new local nodes listen on. Clusters on different addresses cannot take each other's ports while a node is down.
const LOOPBACK_VARIABLE: &str = "FARTHING_LOOPBACK";

fn loopback(named: Option<&str>) -> Result<Ipv4Addr, Failure> {
    let Some(named) = named else {
        return Ok(Ipv4Addr::LOCALHOST);
    };
    named
        .parse()
        .ok()
        .filter(Ipv4Addr::is_loopback)
        .ok_or_else(|| {
            let message =
                format!("{LOOPBACK_VARIABLE} must be an address in 127.0.0.0/8, got {named:?}");
            Failure::new(Code::Process, message)
        })
}

/// Picks distinct, free loopback addresses at random. `taken` lists those of members, which may be down.
/// Another program may still bind one before the node does, which the node reports when it starts.
///
/// # Errors
/// [`Code::Process`] when too few ports are free.
pub(super) fn free_addresses(
    taken: &[SocketAddr],
    wanted: usize,
) -> Result<Vec<SocketAddr>, Failure> {
    let host = loopback(std::env::var(LOOPBACK_VARIABLE).ok().as_deref())?;
    let failure = || Failure::new(Code::Process, format!("cannot find a free port on {host}"));
    let mut ports: Vec<u16> = PORTS.collect();
    ports.shuffle(&mut rand::rng());
    let mut addresses = Vec::with_capacity(wanted);
    while addresses.len() < wanted {
        let address = SocketAddr::from((host, ports.pop().ok_or_else(failure)?));
        if taken.contains(&address) {
            continue;
        }
        match TcpListener::bind(address) {
            Ok(_) => addresses.push(address),
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            Err(error) => return Err(failure().because(error)),
        }
    }
    Ok(addresses)
}

/// The client port of node `id` when node 1 has `first`. It may exceed the valid range.
pub(super) fn client_port(first: u16, id: u64) -> u64 {
    id.saturating_sub(1)
        .saturating_mul(10)
        .saturating_add(u64::from(first))
}

/// The client, peer and admin address of each node in turn, starting at port `first`.
///
/// # Errors
/// [`Code::Usage`] when a port is out of range, [`Code::Process`] when one cannot be bound.
pub(super) fn fixed_addresses(first: u16, nodes: u64) -> Result<Vec<SocketAddr>, Failure> {
    let host = loopback(std::env::var(LOOPBACK_VARIABLE).ok().as_deref())?;
    let last = client_port(first, nodes) + 2;
    if first == 0 || last > u64::from(u16::MAX) {
        let what = format!("ports {first} to {last} are out of range (1 to 65535)");
        return Err(Failure::new(Code::Usage, what).advise("choose another --port"));
    }
    let mut addresses = Vec::new();
    for id in 1..=nodes {
        let client = client_port(first, id) as u16;
        for port in client..=client + 2 {
            let address = SocketAddr::from((host, port));
            TcpListener::bind(address).map_err(|error| {
                Failure::new(Code::Process, format!("cannot listen on {address}"))
                    .because(error)
                    .advise("free the port, or choose another --port")
            })?;
            addresses.push(address);
        }
    }
    Ok(addresses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_loopback_address_can_be_chosen() {
        assert_eq!(loopback(None).unwrap(), Ipv4Addr::LOCALHOST);
        assert_eq!(
            loopback(Some("127.1.2.3")).unwrap().octets(),
            [127, 1, 2, 3]
        );
        for refused in ["0.0.0.0", "localhost", ""] {
            assert!(loopback(Some(refused)).is_err(), "{refused}");
        }
    }

    #[test]
    fn addresses_are_loopback_and_different() {
        let addresses = free_addresses(&[], 16).unwrap();
        let different: std::collections::BTreeSet<_> = addresses.iter().collect();
        assert_eq!(different.len(), 16);
        assert!(addresses.iter().all(|address| address.ip().is_loopback()));
    }

    #[test]
    fn ports_are_below_the_ephemeral_range() {
        let addresses = free_addresses(&[], 64).unwrap();
        assert!(addresses.iter().all(|address| address.port() < 32_768));
    }

    #[test]
    fn the_address_of_who_is_down_is_not_given_away() {
        let host = free_addresses(&[], 1).unwrap()[0].ip();
        let all: Vec<_> = PORTS.map(|port| SocketAddr::new(host, port)).collect();
        let (left, taken) = all.split_at(1_000);
        let addresses = free_addresses(taken, 8).unwrap();
        assert_eq!(addresses.len(), 8);
        assert!(addresses.iter().all(|address| left.contains(address)));
        assert!(free_addresses(taken, 1_001).is_err());
    }
}
