//! A TCP listener.
//!
//! One that is bound to the loopback address closes the connections of other hosts.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};

use stormglass_harness::Listener;

use super::address::{ToSocketAddrs, ip_of, own_address};
use super::stream::TcpStream;
use crate::current::{Process, locked};

/// Like `tokio::net::TcpListener`.
#[derive(Debug)]
pub struct TcpListener {
    process: Arc<Process>,
    listener: Mutex<Listener>,
    local: SocketAddr,
    /// Only one task at a time waits for a connection.
    accepting: tokio::sync::Mutex<()>,
}

impl TcpListener {
    /// Listens at one of this host's addresses. Port 0 picks a free port.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let process = Process::current()?;
        let address = own_address(&address, process.peer())?;
        let (listener, port) = locked(&process.ports).bind(address.port(), |_, port| process.world.listen(port))?;
        let local = SocketAddr::new(address.ip(), port);
        Ok(Self { process, listener: Mutex::new(listener), local, accepting: Default::default() })
    }

    /// The next connection, and where it comes from.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let _turn = self.accepting.lock().await;
        poll_fn(|context| self.poll_accept(context)).await
    }

    /// The next connection, if there is one.
    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let own = self.process.peer();
        loop {
            let stream = ready!(locked(&self.listener).poll_accept(context));
            if stream.peer() == own || !self.local.ip().is_loopback() {
                // `Host::connect` has no port.
                let remote = stream.origin().unwrap_or(SocketAddr::new(ip_of(stream.peer()), 0));
                let ip = if remote.ip().is_loopback() { remote.ip() } else { ip_of(own) };
                let local = SocketAddr::new(ip, self.local.port());
                return Poll::Ready(Ok((TcpStream::new(&self.process, stream, local, remote), remote)));
            }
        }
    }

    /// The address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }
}
