//! The ping workload on madsim.
//!
//! It is a program of its own, because madsim and `stormglass-tokio` replace the same functions of libc.

use std::net::SocketAddr;
use std::time::Duration;

use ping::{PAYLOAD, PINGS, PORT, compare};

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

fn main() {
    compare(["madsim"], [on_madsim]);
}
