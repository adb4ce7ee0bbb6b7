//! The same ping workload on this simulator, without and with tokio, and on turmoil: `cargo run --release -p ping`.
//!
//! Each client sends a datagram to one server and waits for its echo, over links of 1 to 10 ms. The simulators take turns.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use ping::{PAYLOAD, PINGS, PORT, compare};
use stormglass_runtime::{Latency, LinkSettings, NodeSettings, NodeWorld, Simulator, run_sealed};
use stormglass_world::{ClusterWorld as _, Network as _, NodeId, Peer, TaskHandle as _};

const ANY: (IpAddr, u16) = (IpAddr::V4(Ipv4Addr::UNSPECIFIED), PORT);

fn ours(clients: u8) {
    run_sealed(1, async move |simulator: Simulator| {
        simulator.network().set_default_link(LinkSettings::reliable(Latency::quantiles(5_000, 10_000)));
        simulator.node(NodeId(0), NodeSettings::default()).start(async |world: NodeWorld| {
            loop {
                let (from, frame) = world.network().recv().await;
                world.network().send(from, Bytes::copy_from_slice(&frame));
            }
        });
        let client = |number: u8| {
            simulator.node(NodeId(number.into()), NodeSettings::default()).start(async |world: NodeWorld| {
                for _ in 0..PINGS {
                    world.network().send(Peer::Node(NodeId(0)), Bytes::copy_from_slice(&PAYLOAD));
                    assert_eq!(world.network().recv().await.1, PAYLOAD[..]);
                }
            })
        };
        for task in (1..=clients).map(client).collect::<Vec<_>>() {
            task.join().await.expect("the client finishes");
        }
    });
}

/// The same tokio code for each simulator's `UdpSocket`. Clients use a timeout, as real ones do.
macro_rules! tokio_ping {
    ($module:ident, $socket:ty) => {
        mod $module {
            use super::*;

            pub async fn server() -> io::Result<()> {
                let (socket, mut buffer) = (<$socket>::bind(ANY).await?, PAYLOAD);
                loop {
                    let (length, from) = socket.recv_from(&mut buffer).await?;
                    socket.send_to(&buffer[..length], from).await?;
                }
            }

            pub async fn client(server: IpAddr) -> io::Result<()> {
                let (socket, mut buffer) = (<$socket>::bind(ANY).await?, [0; 64]);
                for _ in 0..PINGS {
                    socket.send_to(&PAYLOAD, (server, PORT)).await?;
                    tokio::time::timeout(Duration::from_secs(1), socket.recv_from(&mut buffer)).await??;
                    assert_eq!(buffer, PAYLOAD);
                }
                Ok(())
            }
        }
    };
}

tokio_ping!(with_our_sockets, stormglass_tokio::net::UdpSocket);
tokio_ping!(with_turmoil_sockets, turmoil::net::UdpSocket);

/// Each round has another seed, because that decides how often tasks are preempted.
fn ours_with_tokio(clients: u8) {
    static SEED: AtomicU64 = AtomicU64::new(1);
    run_sealed(SEED.fetch_add(1, Ordering::Relaxed), async move |simulator: Simulator| {
        simulator.network().set_default_link(LinkSettings::reliable(Latency::quantiles(5_000, 10_000)));
        let start = |number: u8| {
            let own = simulator.clone();
            simulator.node(NodeId(number.into()), NodeSettings::default()).start(async move |world: NodeWorld| {
                let work = async move {
                    let server = stormglass_tokio::net::address_of(NodeId(0));
                    if number == 0 { with_our_sockets::server().await } else { with_our_sockets::client(server).await }
                };
                stormglass_tokio::EXECUTOR.run(&own, &world, work).await
            })
        };
        for task in (0..=clients).map(start).collect::<Vec<_>>().into_iter().skip(1) {
            assert!(matches!(task.join().await, Ok(Some(Ok(())))), "the client finishes");
        }
    });
}

fn on_turmoil(clients: u8) {
    let mut simulation = turmoil::Builder::new()
        .simulation_duration(Duration::from_secs(3_600))
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(10))
        .build();
    simulation.host("server", || async { Ok(with_turmoil_sockets::server().await?) });
    for number in 1..=clients {
        let client = async { Ok(with_turmoil_sockets::client(turmoil::lookup("server")).await?) };
        simulation.client(format!("client {number}"), client);
    }
    simulation.run().expect("the clients finish");
}

fn main() {
    compare(["stormglass", "with tokio", "turmoil"], [ours, ours_with_tokio, on_turmoil]);
}
