//! Look-alikes of `tokio::net`: TCP, UDP and name lookup over the simulated network.
//!
//! Node `n3` has that name, and the address 10.0.0.3. Client `c0` has 10.1.0.0, and accepts no connections. `localhost` is the caller.

mod address;
mod listener;
mod stream;
mod udp;

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Weak;

pub use self::address::{ToSocketAddrs, address_of};
pub use self::listener::TcpListener;
pub use self::stream::TcpStream;
pub use self::udp::UdpSocket;

/// The halves of a [`TcpStream`].
pub mod tcp {
    pub use super::stream::{OwnedReadHalf, OwnedWriteHalf};
}

const EPHEMERAL_PORTS: std::ops::RangeInclusive<u16> = 49_152..=u16::MAX;

/// The addresses of a host and port.
pub async fn lookup_host(host: impl ToSocketAddrs) -> io::Result<impl Iterator<Item = SocketAddr>> {
    Ok(host.resolve()?.into_iter())
}

/// The ports of one process.
#[derive(Debug, Default)]
pub(crate) struct Ports {
    ephemeral_used: usize,
    udp: BTreeMap<u16, Weak<udp::Inbox>>,
    /// Whether a task hands the process's messages to its UDP sockets.
    is_receiving: bool,
}

impl Ports {
    fn ephemeral(&mut self) -> u16 {
        self.ephemeral_used += 1;
        EPHEMERAL_PORTS.start() + (self.ephemeral_used % EPHEMERAL_PORTS.len()) as u16
    }

    /// Calls `bind` with `port`, or if that is 0, with ephemeral ports until one is free.
    fn bind<T>(&mut self, port: u16, mut bind: impl FnMut(&mut Self, u16) -> io::Result<T>) -> io::Result<(T, u16)> {
        if port != 0 {
            return Ok((bind(self, port)?, port));
        }
        let mut attempts = EPHEMERAL_PORTS.map(|_| {
            let port = self.ephemeral();
            Some((bind(self, port).ok()?, port))
        });
        attempts.find_map(|bound| bound).ok_or(ErrorKind::AddrInUse.into())
    }
}
