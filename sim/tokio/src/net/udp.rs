//! UDP sockets, over the messages of the simulated network.
//!
//! ```text
//!   message:  source port (2 bytes) │ destination port (2 bytes) │ payload
//! ```
//!
//! The first socket of a process takes over its messages, so that process cannot also use `Host::recv`.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, Weak};

use bytes::{Buf as _, Bytes};
use stormglass_harness::world::{ClusterWorld as _, Network as _, Tasks as _, World as _};
use tokio::sync::Notify;
use tokio::task::coop;

use super::address::{ToSocketAddrs, ip_of, own_address, peer_at};
use crate::current::{Process, locked};

const PAYLOAD_BYTES_MAX: usize = 65_507;

/// Further datagrams are lost until the socket is read.
const QUEUED_MAX: usize = 1_024;

#[derive(Debug)]
pub(super) struct Inbox {
    datagrams: Mutex<VecDeque<(Bytes, SocketAddr)>>,
    arrived: Notify,
    is_loopback: bool,
    /// The only sender that a connected socket hears.
    remote: Mutex<Option<SocketAddr>>,
}

/// Like `tokio::net::UdpSocket`.
#[derive(Debug)]
pub struct UdpSocket {
    process: Arc<Process>,
    inbox: Arc<Inbox>,
    local: SocketAddr,
}

/// Hands the messages of a process to its sockets.
async fn receive(process: Arc<Process>) {
    loop {
        let (from, mut frame) = process.world.network().recv().await;
        let (Ok(source), Ok(port)) = (frame.try_get_u16(), frame.try_get_u16()) else { continue };
        let Some(inbox) = locked(&process.ports).udp.get(&port).and_then(Weak::upgrade) else { continue };
        let own = process.peer();
        let is_sender =
            |remote: SocketAddr| remote.port() == source && peer_at(remote.ip(), own).is_ok_and(|it| it == from);
        let is_wanted = (from == own || !inbox.is_loopback) && locked(&inbox.remote).is_none_or(is_sender);
        let mut datagrams = locked(&inbox.datagrams);
        if is_wanted && datagrams.len() < QUEUED_MAX {
            datagrams.push_back((frame, SocketAddr::new(ip_of(from), source)));
            inbox.arrived.notify_one();
        }
    }
}

fn first(addresses: &impl ToSocketAddrs) -> io::Result<SocketAddr> {
    addresses.resolve()?.first().copied().ok_or(ErrorKind::InvalidInput.into())
}

impl UdpSocket {
    /// Binds one of this host's addresses. Port 0 picks a free port.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let process = Process::current()?;
        let address = own_address(&address, process.peer())?;
        let (datagrams, arrived, remote) = Default::default();
        let inbox = Arc::new(Inbox { datagrams, arrived, is_loopback: address.ip().is_loopback(), remote });
        let mut ports = locked(&process.ports);
        let ((), port) = ports.bind(address.port(), |ports, port| {
            let slot = ports.udp.entry(port).or_default();
            if slot.strong_count() > 0 {
                return Err(ErrorKind::AddrInUse.into());
            }
            *slot = Arc::downgrade(&inbox);
            Ok(())
        })?;
        if !std::mem::replace(&mut ports.is_receiving, true) {
            drop(process.world.tasks().spawn("udp", receive(process.clone())));
        }
        drop(ports);
        Ok(Self { process, inbox, local: SocketAddr::new(address.ip(), port) })
    }

    /// Sets the only address that it sends to and hears.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        *locked(&self.inbox.remote) = Some(first(&address)?);
        Ok(())
    }

    /// The address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }

    /// The address that it is connected to.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        locked(&self.inbox.remote).ok_or(ErrorKind::NotConnected.into())
    }

    /// Sends a datagram of at most 65,507 bytes. It may be lost, delayed, duplicated or reordered.
    pub async fn send_to(&self, payload: &[u8], target: impl ToSocketAddrs) -> io::Result<usize> {
        let target = first(&target)?;
        coop::consume_budget().await;
        self.try_send_to(payload, target)
    }

    /// The same; sending never waits.
    pub fn try_send_to(&self, payload: &[u8], target: SocketAddr) -> io::Result<usize> {
        if payload.len() > PAYLOAD_BYTES_MAX {
            return Err(io::Error::new(ErrorKind::InvalidInput, "message too long"));
        }
        let frame = [&self.local.port().to_be_bytes(), &target.port().to_be_bytes(), payload].concat();
        self.process.world.network().send(peer_at(target.ip(), self.process.peer())?, frame.into());
        Ok(payload.len())
    }

    /// Sends to the address that it is connected to.
    pub async fn send(&self, payload: &[u8]) -> io::Result<usize> {
        self.send_to(payload, self.peer_addr()?).await
    }

    /// Receives a datagram. What does not fit is lost.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.readable().await?;
        self.try_recv_from(buffer)
    }

    /// The same, without the sender.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Receives a datagram, or fails with `WouldBlock`.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (payload, from) = locked(&self.inbox.datagrams).pop_front().ok_or(ErrorKind::WouldBlock)?;
        let length = payload.len().min(buffer.len());
        buffer[..length].copy_from_slice(&payload[..length]);
        Ok((length, from))
    }

    /// Waits until a datagram has arrived.
    pub async fn readable(&self) -> io::Result<()> {
        coop::consume_budget().await;
        while locked(&self.inbox.datagrams).is_empty() {
            self.inbox.arrived.notified().await;
        }
        Ok(())
    }
}
