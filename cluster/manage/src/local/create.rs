//! A new cluster: its id and its addresses.

use std::fs;

use farthing_tls::Principal;

use super::layout::{Description, Layout, NodeEntry, write_whole};
use super::node_config;
use super::ports::{client_port, fixed_addresses, free_addresses};
use crate::certificates::OPERATOR;
use crate::failure::{Code, Failure};

/// Nodes of a cluster at most: more voters make every write wait for more disks.
pub(super) const NODES_MAX: u64 = 9;

/// The cluster that is there, if it is as wanted.
///
/// # Errors
/// [`Code::Usage`] when it has another number of nodes, or certificates that are not wanted.
pub(super) fn same(
    description: Description,
    wanted: Option<u64>,
    insecure: bool,
) -> Result<Description, Failure> {
    if insecure && !description.insecure {
        return Err(
            Failure::new(Code::Usage, "the cluster was created with TLS")
                .advise("omit --insecure, or choose an empty directory with --dir"),
        );
    }
    let there = description.nodes.len() as u64;
    match wanted {
        Some(wanted) if wanted != there => Err(Failure::new(
            Code::Usage,
            format!("the cluster has {there} nodes, not {wanted}"),
        )
        .advise("omit --nodes, or choose an empty directory with --dir")),
        _ => Ok(description),
    }
}

/// Checks that an existing cluster was created with this first port. One matching node is enough, because nodes added
/// later get random ports.
///
/// # Errors
/// [`Code::Usage`] when it uses other ports.
pub(super) fn check_port(description: &Description, first: u16) -> Result<(), Failure> {
    let mut nodes = description.nodes.iter();
    if nodes.any(|node| u64::from(node.client_address.port()) == client_port(first, node.id)) {
        return Ok(());
    }
    let endpoints = description.endpoints().join(",");
    let what = format!("the cluster already exists with other ports: {endpoints}");
    Err(Failure::new(Code::Usage, what)
        .advise("omit --port, or choose an empty directory with --dir"))
}

/// Makes a cluster of so many nodes, without certificates when it is to be insecure: nothing but its description is written.
///
/// # Errors
/// [`Code::Usage`] for a number out of range, [`Code::Process`] when there are no free ports, [`Code::Io`].
pub(super) fn create(
    layout: &Layout,
    nodes: u64,
    insecure: bool,
    port: Option<u16>,
) -> Result<Description, Failure> {
    let description = describe_on_port(nodes, insecure, port)?;
    super::first_start::permit(layout, &description)?;
    layout.write(&description)?;
    Ok(description)
}

/// The description of a new cluster, which is written nowhere yet.
///
/// # Errors
/// As [`create`].
pub(super) fn describe(nodes: u64, insecure: bool) -> Result<Description, Failure> {
    describe_on_port(nodes, insecure, None)
}

fn describe_on_port(nodes: u64, insecure: bool, port: Option<u16>) -> Result<Description, Failure> {
    if nodes == 0 || nodes > NODES_MAX {
        return Err(Failure::new(
            Code::Usage,
            format!("a cluster has 1 to {NODES_MAX} nodes, not {nodes}"),
        ));
    }
    let addresses = match port {
        Some(first) => fixed_addresses(first, nodes)?,
        None => free_addresses(&[], 3 * nodes as usize)?,
    };
    let entries = (1..=nodes)
        .zip(addresses.chunks_exact(3))
        .map(|(id, addresses)| NodeEntry {
            id,
            client_address: addresses[0],
            peer_address: addresses[1],
            admin_address: Some(addresses[2]),
        })
        .collect();
    Ok(Description::new(random_uuid(), insecure, entries))
}

/// Issues the certificates that the cluster's nodes and the tool lack, and renews what expires soon. Nodes use new ones
/// without a restart.
///
/// # Errors
/// [`Code::Usage`] when the directory holds certificates of another cluster, [`Code::Io`].
pub fn ensure_certificates(layout: &Layout, description: &Description) -> Result<(), Failure> {
    if description.insecure {
        return Ok(());
    }
    let id = u128::from_str_radix(&description.cluster_id.replace('-', ""), 16);
    let id = id.map_err(|error| {
        let what = format!("invalid cluster id {:?}", description.cluster_id);
        Failure::new(Code::Usage, what).because(error)
    })?;
    let certificates = layout.certificates();
    certificates.create(id)?;
    certificates.keep_fresh(&Principal::Client(OPERATOR.to_owned()))?;
    let mut nodes = description.nodes.iter();
    nodes.try_for_each(|node| certificates.keep_fresh(&Principal::Node(node.id)))
}

/// Makes a founding node's directory and writes its configuration: it listens where `node` says, and everybody knows
/// it by what the description says.
///
/// # Errors
/// [`Code::Io`].
pub fn write_config(
    layout: &Layout,
    description: &Description,
    node: &NodeEntry,
) -> Result<(), Failure> {
    let dir = layout.node_dir(node.id);
    fs::create_dir_all(&dir).map_err(|error| Failure::io("create the directory", &dir, &error))?;
    let text = node_config::render(description, node)?;
    write_whole(&layout.node_config(node.id), text.as_bytes())
}

/// A random id, a UUID of version 4.
pub fn random_id() -> u128 {
    let random: u128 = rand::random();
    (random & !(0xf << 76) & !(0b11 << 62)) | (4 << 76) | (0b10 << 62)
}

/// The same as text.
pub fn random_uuid() -> String {
    crate::output::uuid(random_id())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuids_say_their_version_and_differ() {
        let uuid = random_uuid();
        assert_eq!(uuid.len(), 36);
        assert_eq!(&uuid[14..15], "4");
        assert!("89ab".contains(&uuid[19..20]), "{uuid}");
        assert_ne!(uuid, random_uuid());
    }

    #[test]
    fn a_cluster_is_made_once_with_its_ports() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path());
        assert_eq!(
            create(&layout, 0, false, None).unwrap_err().code,
            Code::Usage
        );
        let made = create(&layout, 3, false, None).unwrap();
        assert_eq!(layout.existing().unwrap(), made);
        assert_eq!(same(made.clone(), None, false).unwrap(), made);
        for (nodes, insecure) in [(Some(5), false), (None, true)] {
            let refused = same(made.clone(), nodes, insecure).unwrap_err();
            assert_eq!(refused.code, Code::Usage);
        }
    }
}
