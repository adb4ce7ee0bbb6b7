//! The same ping workload on this simulator, without and with tokio, on madsim and on turmoil: `cargo run --release -p ping`.
//!
//! Each client sends a datagram to one server and waits for its echo, over links of 1 to 10 ms. The simulators take turns.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use bytes::Bytes;
use stormglass_runtime::{Latency, LinkSettings, NodeSettings, NodeWorld, Simulator, run_sealed};
use stormglass_world::{ClusterWorld as _, Network as _, NodeId, Peer, TaskHandle as _};

const PINGS: u32 = 10_000;
const PAYLOAD: [u8; 64] = [7; 64];
const ROUNDS: usize = 5;
const PORT: u16 = 7;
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

fn on_madsim(clients: u8) {
    use madsim::net::Endpoint;
    let runtime = madsim::runtime::Runtime::with_seed_and_config(1, madsim::Config::default());
    let address = |number: u8| SocketAddr::from(([10, 0, 0, number + 1], PORT));
    runtime.create_node().ip(address(0).ip()).build().spawn(async move {
        let (socket, mut buffer) = (Endpoint::bind(address(0)).await.expect("the port is free"), PAYLOAD);
        while let Ok((length, from)) = socket.recv_from(0, &mut buffer).await {
            socket.send_to(from, 0, &buffer[..length]).await.expect("it sends");
        }
    });
    let client = |number: u8| {
        runtime.create_node().ip(address(number).ip()).build().spawn(async move {
            let (socket, mut buffer) = (Endpoint::bind(address(number)).await.expect("the port is free"), [0; 64]);
            madsim::time::sleep(Duration::from_secs(1)).await;
            for _ in 0..PINGS {
                socket.send_to(address(0), 0, &PAYLOAD).await.expect("it sends");
                socket.recv_from(0, &mut buffer).await.expect("it receives");
                assert_eq!(buffer, PAYLOAD);
            }
        })
    };
    for task in (1..=clients).map(client).collect::<Vec<_>>() {
        runtime.block_on(task).expect("the client finishes");
    }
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

fn ours_with_tokio(clients: u8) {
    run_sealed(1, async move |simulator: Simulator| {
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
    println!("round trips per second, median of {ROUNDS}\nclients  stormglass      madsim  with tokio     turmoil");
    for clients in [1, 16] {
        let rate = |run: fn(u8)| {
            let began = Instant::now();
            run(clients);
            (f64::from(PINGS) * f64::from(clients) / began.elapsed().as_secs_f64()) as u64
        };
        let rounds = [(); ROUNDS].map(|()| [ours, on_madsim, ours_with_tokio, on_turmoil].map(rate));
        let [ours, madsim, tokio, turmoil] = [0, 1, 2, 3].map(|simulator| {
            let mut rates = rounds.map(|round| round[simulator]);
            rates.sort_unstable();
            rates[ROUNDS / 2]
        });
        println!("{clients:7} {ours:11} {madsim:11} {tokio:11} {turmoil:11}");
    }
}
