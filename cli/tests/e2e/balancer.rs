//! Clients that cannot reach the addresses that nodes advertise.

use std::net::{Shutdown, TcpListener, TcpStream};

use super::support::{Cluster, nodes};

/// Makes every advertised client address a closed port, and returns the real addresses of the followers.
pub(super) fn hide_nodes(cluster: &Cluster) -> Vec<String> {
    for id in ["1", "2", "3"] {
        cluster.ok([
            "cluster",
            "set-address",
            id,
            "--client-address",
            &crate::port::free_address(),
        ]);
    }
    let status = cluster.wait_until_level();
    let followers = nodes(&status).filter(|node| node["role"] == "follower");
    followers
        .map(|node| node["client_address"].as_str().unwrap().to_owned())
        .collect()
}

fn round_robin(backends: Vec<String>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for (client, backend) in listener.incoming().flatten().zip(backends.iter().cycle()) {
            let Ok(node) = TcpStream::connect(backend) else {
                continue;
            };
            for (mut from, mut to) in [
                (client.try_clone().unwrap(), node.try_clone().unwrap()),
                (node, client),
            ] {
                std::thread::spawn(move || {
                    let _ = std::io::copy(&mut from, &mut to);
                    let _ = to.shutdown(Shutdown::Both);
                });
            }
        }
    });
    address
}

#[test]
fn every_connection_through_a_balancer_can_write() {
    let cluster = Cluster::start();
    let follower = hide_nodes(&cluster).remove(0);
    let balancer = round_robin(cluster.way().endpoints);
    let run = |via: &str, line: &str| cluster.ok(format!("--endpoints {via} {line}").split(' '));
    run(&follower, "cluster health");
    run(&follower, "ledger create 978 --currency EUR --scale 2");
    for id in 1..=6 {
        run(
            &balancer,
            &format!("account create --id {id} --ledger 978 --code 1"),
        );
        if id == 3 {
            cluster.ok(["cluster", "kill", "leader"]);
        }
    }
    cluster.ok("account get 1 2 3 4 5 6".split(' '));
}
