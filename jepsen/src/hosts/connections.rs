//! Whose connection it is: on one machine every connection comes from 127.0.0.1, but the kernel knows which process
//! holds it. It tells by `/proc`, without any right beyond reading one's own children.

use std::collections::HashMap;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

/// The address from which the harness calls one on loopback: that one itself, which the kernel never chooses. So its own connections
/// need not be looked up. A caller whose deadline is shorter than the look would give up and connect again, for ever and ahead of all others.
pub(super) fn own_source(to: SocketAddr) -> Option<IpAddr> {
    let IpAddr::V4(ip) = to.ip() else { return None };
    // In namespaces a node's address is another host's. A proxy's is ours, and the kernel chooses the bridge's first.
    let [net @ .., host] = ip.octets();
    let is_a_node = net == super::netns::NET && host <= super::layout::PROXY_HOST;
    (ip.is_loopback() && !is_a_node && ip != Ipv4Addr::LOCALHOST).then_some(to.ip())
}

/// The process among `pids` that opened the connection from `source`.
pub(super) fn owner(source: SocketAddr, pids: &[(u64, u32)]) -> Option<u64> {
    let SocketAddr::V4(source) = source else {
        return None;
    };
    let link = format!("socket:[{}]", inode(source)?);
    pids.iter()
        .find(|(_, pid)| holds(*pid, &link))
        .map(|(node, _)| *node)
}

/// Reading the kernel's table takes milliseconds, and clients may connect hundreds of times a second: all who wait for one reading
/// share the next.
fn inode(source: SocketAddrV4) -> Option<u64> {
    static TABLE: Mutex<Option<(Instant, HashMap<String, u64>)>> = Mutex::new(None);
    let asked = Instant::now();
    let mut table = TABLE.lock().unwrap_or_else(PoisonError::into_inner);
    if table.as_ref().is_none_or(|(begun, _)| *begun <= asked) {
        let begun = Instant::now();
        let text = fs::read_to_string("/proc/net/tcp").ok()?;
        *table = Some((begun, text.lines().filter_map(socket).collect()));
    }
    let (_, inodes) = table.as_ref()?;
    inodes.get(&column(*source.ip(), source.port())).copied()
}

/// Local address and inode are the second and the tenth column (proc(5)); addresses are hexadecimal, host order.
fn socket(line: &str) -> Option<(String, u64)> {
    let mut columns = line.split_whitespace();
    let (address, inode) = (columns.nth(1)?, columns.nth(7)?.parse().ok()?);
    (inode != 0).then(|| (address.to_owned(), inode))
}

fn column(ip: Ipv4Addr, port: u16) -> String {
    format!("{:08X}:{port:04X}", u32::from_ne_bytes(ip.octets()))
}

fn holds(pid: u32, link: &str) -> bool {
    let Ok(files) = fs::read_dir(format!("/proc/{pid}/fd")) else {
        return false; // it has ended
    };
    files
        .flatten()
        .any(|file| fs::read_link(file.path()).is_ok_and(|target| target.as_os_str() == link))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a failure is a panic here

    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn between_namespaces_only_a_proxy_is_called_from_its_own_address() {
        let at = |host| SocketAddr::from((crate::hosts::netns::address(host), 3001));
        let proxy = at(crate::hosts::layout::PROXY_HOST + 1);
        assert_eq!(own_source(proxy), Some(proxy.ip()));
        assert_eq!(own_source(at(1)), None);
    }

    #[test]
    fn a_connection_is_its_process_s() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let source = stream.local_addr().unwrap();
        let own = std::process::id();
        assert_eq!(owner(source, &[(3, 1), (7, own)]), Some(7));
        assert_eq!(owner(source, &[]), None);
        drop(stream);
    }
}
