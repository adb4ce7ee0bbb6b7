//! A TCP connection and its halves.
//!
//! Some reads return only a part of what has arrived, which exposes code that takes one read for one message. Some large
//! writes accept only a part, which exposes `write` in the place of `write_all`.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use stormglass_harness::world::{Peer, World as _};
use stormglass_harness::{Rng, Stream};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::task::coop;

use super::address::{ToSocketAddrs, ip_of, peer_at};
use crate::current::{Process, locked};

const SHORT_READ_ONE_IN: u64 = 16;
const SHORT_WRITE_ONE_IN: u64 = 16;

/// The smallest send buffer of Linux. A write of this size is short only if the buffer is full.
const WHOLE_WRITE_BYTES: usize = 4_096;

/// Like `tokio::net::TcpStream`.
#[derive(Debug)]
pub struct TcpStream {
    socket: Mutex<Socket>,
    local: SocketAddr,
    remote: SocketAddr,
}

#[derive(Debug)]
struct Socket {
    stream: Stream,
    rng: Rng,
    is_nodelay: bool,
    /// Whether the last write found the buffer full.
    is_full: bool,
}

impl Socket {
    fn poll_read(&mut self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.stream.poll_take(context, |arrived| {
            let most = arrived.len().min(buffer.remaining());
            let is_short = most > 1 && self.rng.chance(1, SHORT_READ_ONE_IN);
            let length = if is_short { self.rng.within(1..most as u64) as usize } else { most };
            buffer.put_slice(&arrived[..length]);
            length
        })
    }

    fn poll_write(&mut self, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let is_short = bytes.len() > WHOLE_WRITE_BYTES && self.rng.chance(1, SHORT_WRITE_ONE_IN);
        let length =
            if is_short { self.rng.within(WHOLE_WRITE_BYTES as u64..bytes.len() as u64) as usize } else { bytes.len() };
        let written = Pin::new(&mut self.stream).poll_write(context, &bytes[..length]);
        self.is_full = written.is_pending();
        written
    }

    fn poll_shutdown(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// Charges a poll to the task's budget, as tokio's sockets do, so that the task can be preempted there.
fn budgeted<T>(context: &mut Context<'_>, poll: impl FnOnce(&mut Context<'_>) -> Poll<T>) -> Poll<T> {
    let unit = ready!(coop::poll_proceed(context));
    let result = ready!(poll(context));
    unit.made_progress();
    Poll::Ready(result)
}

/// The result of a poll that must not wait.
fn now_or_never<T>(poll: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>) -> io::Result<T> {
    match poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => Err(ErrorKind::WouldBlock.into()),
    }
}

impl TcpStream {
    pub(super) fn new(process: &Process, stream: Stream, local: SocketAddr, remote: SocketAddr) -> Self {
        let rng = process.world.rng(&format!("stream {} {}", local.port(), remote.port()));
        let socket = Socket { stream, rng, is_nodelay: false, is_full: false };
        Self { socket: Mutex::new(socket), local, remote }
    }

    /// Connects to the first address that accepts.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        let process = Process::current()?;
        let mut error = ErrorKind::InvalidInput.into();
        for remote in address.resolve()? {
            match Self::connect_to(&process, remote).await {
                Ok(stream) => return Ok(stream),
                Err(refused) => error = refused,
            }
        }
        Err(error)
    }

    async fn connect_to(process: &Process, remote: SocketAddr) -> io::Result<Self> {
        let Peer::Node(node) = peer_at(remote.ip(), process.peer())? else {
            return Err(crate::unsupported("a connection to a client"));
        };
        let ip = if remote.ip().is_loopback() { remote.ip() } else { ip_of(process.peer()) };
        let local = SocketAddr::new(ip, locked(&process.ports).ephemeral());
        let stream = process.world.connect_from(Some(local), node, remote.port()).await?;
        Ok(Self::new(process, stream, local, remote))
    }

    /// This end's address.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }

    /// The other end's address.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.remote)
    }

    /// Records the option. Nagle's algorithm is not simulated.
    pub fn set_nodelay(&self, is_nodelay: bool) -> io::Result<()> {
        locked(&self.socket).is_nodelay = is_nodelay;
        Ok(())
    }

    /// What `set_nodelay` has set.
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(locked(&self.socket).is_nodelay)
    }

    /// Probes the peer whenever nothing was sent for `idle`. It stands for socket2's `set_tcp_keepalive`, which needs a real socket.
    pub fn set_keepalive(&self, idle: Option<Duration>) -> io::Result<()> {
        locked(&self.socket).stream.set_keepalive(idle);
        Ok(())
    }

    /// Reads without removing the bytes.
    pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut length = 0;
        let mut copy = |arrived: &[u8]| {
            length = arrived.len().min(buffer.len());
            buffer[..length].copy_from_slice(&arrived[..length]);
            0
        };
        coop::cooperative(poll_fn(|context| locked(&self.socket).stream.poll_take(context, &mut copy))).await?;
        Ok(length)
    }

    /// Waits until bytes or the end of the stream have arrived.
    pub async fn readable(&self) -> io::Result<()> {
        self.peek(&mut []).await.map(drop)
    }

    /// Waits until another write is worth trying.
    pub async fn writable(&self) -> io::Result<()> {
        if std::mem::take(&mut locked(&self.socket).is_full) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        Ok(())
    }

    /// Reads what has arrived, or fails with `WouldBlock`.
    pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut buffer = ReadBuf::new(buffer);
        now_or_never(|context| locked(&self.socket).poll_read(context, &mut buffer))?;
        Ok(buffer.filled().len())
    }

    /// Writes what fits, or fails with `WouldBlock`.
    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        now_or_never(|context| locked(&self.socket).poll_write(context, bytes))
    }

    /// Halves that borrow the stream.
    pub fn split(&mut self) -> (impl AsyncRead + Unpin + Send, impl AsyncWrite + Unpin + Send) {
        tokio::io::split(self)
    }

    /// Halves that own the stream. Dropping the writing half shuts that direction down.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (OwnedReadHalf(stream.clone()), OwnedWriteHalf(stream))
    }
}

/// The reading half of a [`TcpStream`].
#[derive(Debug)]
pub struct OwnedReadHalf(Arc<TcpStream>);

/// The writing half of a [`TcpStream`].
#[derive(Debug)]
pub struct OwnedWriteHalf(Arc<TcpStream>);

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        drop(now_or_never(|context| locked(&self.socket).poll_shutdown(context)));
    }
}

macro_rules! half {
    ($($half:ty),*) => {$(
        impl std::ops::Deref for $half {
            type Target = TcpStream;

            fn deref(&self) -> &TcpStream {
                &self.0
            }
        }
    )*};
}

macro_rules! reader {
    ($($reader:ty),*) => {$(
        impl AsyncRead for $reader {
            fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                budgeted(context, |context| locked(&self.socket).poll_read(context, buffer))
            }
        }
    )*};
}

macro_rules! writer {
    ($($writer:ty),*) => {$(
        impl AsyncWrite for $writer {
            fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
                budgeted(context, |context| locked(&self.socket).poll_write(context, bytes))
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
                locked(&self.socket).poll_shutdown(context)
            }
        }
    )*};
}

half!(OwnedReadHalf, OwnedWriteHalf);
reader!(TcpStream, OwnedReadHalf);
writer!(TcpStream, OwnedWriteHalf);
