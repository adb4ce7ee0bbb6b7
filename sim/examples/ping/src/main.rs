//! The same ping workload on this simulator, madsim and turmoil: `cargo run --release -p ping`.
//!
//! Each client sends a datagram to one server and waits for its echo, over links of 1 to 10 ms. The simulators take turns.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use bytes::Bytes;
use stormglass_runtime::{Latency, LinkSettings, NodeSettings, NodeWorld, Simulator, run_sealed};
use stormglass_world::{ClusterWorld as _, Network as _, NodeId, Peer, TaskHandle as _};

const PINGS: u32 = 10_000;
const PAYLOAD: [u8; 64] = [7; 64];
const ROUNDS: usize = 5;
const PORT: u16 = 7;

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

fn on_turmoil(clients: u8) {
    use turmoil::net::UdpSocket;
    const ANY: (IpAddr, u16) = (IpAddr::V4(Ipv4Addr::UNSPECIFIED), PORT);
    let mut simulation = turmoil::Builder::new()
        .simulation_duration(Duration::from_secs(3_600))
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(10))
        .build();
    simulation.host("server", || async {
        let (socket, mut buffer) = (UdpSocket::bind(ANY).await?, PAYLOAD);
        loop {
            let (length, from) = socket.recv_from(&mut buffer).await?;
            socket.send_to(&buffer[..length], from).await?;
        }
    });
    for number in 1..=clients {
        simulation.client(format!("client {number}"), async {
            let (socket, server, mut buffer) =
                (UdpSocket::bind(ANY).await?, (turmoil::lookup("server"), PORT), [0; 64]);
            for _ in 0..PINGS {
                socket.send_to(&PAYLOAD, server).await?;
                socket.recv_from(&mut buffer).await?;
                assert_eq!(buffer, PAYLOAD);
            }
            Ok(())
        });
    }
    simulation.run().expect("the clients finish");
}

fn main() {
    println!("round trips per second, median of {ROUNDS}\nclients  stormglass      madsim     turmoil");
    for clients in [1, 16] {
        let rate = |run: fn(u8)| {
            let began = Instant::now();
            run(clients);
            (f64::from(PINGS) * f64::from(clients) / began.elapsed().as_secs_f64()) as u64
        };
        let rounds = [(); ROUNDS].map(|()| [ours, on_madsim, on_turmoil].map(rate));
        let [ours, madsim, turmoil] = [0, 1, 2].map(|simulator| {
            let mut rates = rounds.map(|round| round[simulator]);
            rates.sort_unstable();
            rates[ROUNDS / 2]
        });
        println!("{clients:7} {ours:11} {madsim:11} {turmoil:11}");
    }
}
