//! Which process a connection comes from. On one machine all come from 127.0.0.1; the kernel knows the process, and tells
//! whoever may look at its own children by `/proc` (proc(5)).

use std::collections::HashMap;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

/// The current process id of each host. Clones share the list.
#[derive(Clone, Debug, Default)]
pub struct Pids(Arc<Mutex<Vec<(u64, u32)>>>);

impl Pids {
    /// Records a host's process, replacing any earlier one.
    pub fn set(&self, host: u64, pid: u32) {
        let mut pids = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        pids.retain(|(other, _)| *other != host);
        pids.push((host, pid));
    }

    /// Runs [`owner()`] for these processes on a blocking thread.
    pub async fn owner(&self, source: SocketAddr, target: SocketAddr) -> Owner {
        let pids = self
            .0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        if pids.is_empty() {
            return Owner::Stranger;
        }
        let lookup = tokio::task::spawn_blocking(move || owner(&pids, source, target));
        lookup.await.unwrap_or(Owner::NotListed)
    }
}

/// Whose an end of a connection is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// That of the process with this number.
    Known(u64),
    /// None of these processes holds it.
    Stranger,
    /// The kernel's list does not have it. A list that changes while it is read may leave out a connection.
    NotListed,
}

/// Which of these processes, each with a number, holds the end `source` of a connection to `target`.
pub fn owner(processes: &[(u64, u32)], source: SocketAddr, target: SocketAddr) -> Owner {
    let Some(inode) = current_inode(source, target) else {
        return Owner::NotListed;
    };
    let socket = format!("socket:[{inode}]");
    let is_its = |pid: u32| {
        let open = fs::read_dir(format!("/proc/{pid}/fd"));
        let mut links = open.into_iter().flatten().flatten();
        links.any(|entry| {
            fs::read_link(entry.path()).is_ok_and(|link| link.as_os_str() == socket.as_str())
        })
    };
    let mut processes = processes.iter();
    match processes.find(|(_, pid)| is_its(*pid)) {
        Some((number, _)) => Owner::Known(*number),
        None => Owner::Stranger,
    }
}

/// Socket inodes by local and remote address. One port may have connections to several targets.
type Sockets = HashMap<(String, String), u64>;

/// Reading the kernel's table takes milliseconds, so all callers that wait for one read share the next.
fn current_inode(source: SocketAddr, target: SocketAddr) -> Option<u64> {
    static TABLE: Mutex<Option<(Instant, Sockets)>> = Mutex::new(None);
    let asked = Instant::now();
    let mut table = TABLE.lock().unwrap_or_else(PoisonError::into_inner);
    if table.as_ref().is_none_or(|(begun, _)| *begun <= asked) {
        let begun = Instant::now();
        *table = Some((begun, parse(&fs::read_to_string("/proc/net/tcp").ok()?)));
    }
    inode(&table.as_ref()?.1, source, target)
}

/// Columns 2 and 3 are the addresses. Column 10 is the inode, which is 0 for a closed connection.
fn parse(table: &str) -> Sockets {
    let sockets = table.lines().filter_map(|line| {
        let mut columns = line.split_ascii_whitespace();
        let (local, remote) = (columns.nth(1)?, columns.next()?);
        let inode: u64 = columns.nth(6)?.parse().ok()?;
        (inode != 0).then(|| ((local.to_owned(), remote.to_owned()), inode))
    });
    sockets.collect()
}

fn inode(sockets: &Sockets, source: SocketAddr, target: SocketAddr) -> Option<u64> {
    sockets.get(&(column(source)?, column(target)?)).copied()
}

/// An address as the table shows it: hexadecimal, in host byte order.
fn column(address: SocketAddr) -> Option<String> {
    let SocketAddr::V4(address) = address else {
        return None;
    };
    let octets: Ipv4Addr = *address.ip();
    Some(format!(
        "{:08X}:{:04X}",
        u32::from_ne_bytes(octets.octets()),
        address.port()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(target_os = "linux")]
    fn a_connection_belongs_to_the_process_that_opened_it() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let target = listener.local_addr().unwrap();
        let stream = std::net::TcpStream::connect(target).unwrap();
        let source = stream.local_addr().unwrap();
        let pids = [(3, 1), (7, std::process::id())];
        assert_eq!(owner(&pids, source, target), Owner::Known(7));
        assert_eq!(owner(&[], source, target), Owner::Stranger);
    }

    #[test]
    fn the_row_of_a_connection_names_its_socket() {
        let table = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n\
             0: 0100007F:0FA1 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 811 1\n\
             1: 0100007F:D431 0100007F:0FA2 06 00000000:00000000 03:00000000 00000000     0        0 0 3\n\
             2: 0100007F:D431 0100007F:0FA1 01 00000000:00000000 00:00000000 00000000  1000        0 9112 1\n";
        let found = |source: &str, target: &str| {
            inode(
                &parse(table),
                source.parse().unwrap(),
                target.parse().unwrap(),
            )
        };
        assert_eq!(found("127.0.0.1:54321", "127.0.0.1:4001"), Some(9112));
        assert_eq!(
            found("127.0.0.1:54321", "127.0.0.1:4002"),
            None,
            "it is over"
        );
        assert_eq!(found("127.0.0.1:54322", "127.0.0.1:4001"), None);
    }
}
