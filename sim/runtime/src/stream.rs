//! Reliable byte streams, like TCP connections, with tokio's `AsyncRead` and `AsyncWrite`.
//!
//! ```text
//!   write ─▶ unsent ─▶ a segment crosses the link; if it is lost, again after 200 ms, 400 ms, ... ─▶ readable ─▶ read
//! ```
//!
//! Segments meet the same latency, loss, partitions and rules as frames, and arrive in order. Unsent bytes are lost with their process.
//! Each direction has one segment in flight, and buffers 256 KiB.
//!
//! | event | the other end |
//! |---|---|
//! | a close | reads the end of the stream; or a reset, if bytes were left unread |
//! | a killed process | reads either |
//! | a power loss, or a timeout after 15 s of loss | learns nothing until it sends something |

mod kernel;
mod pipe;

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use stormglass_world::{NodeId, Peer};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use self::kernel::{Kernel, deliver};
use self::pipe::{BUFFER_BYTES, Pipe};
use super::executor::Owner;
use super::node::NodeWorld;
use super::state::Identity;
use super::tasks::SimulatedTask;

/// One end of a connection. Dropping it closes the connection after the bytes written so far.
#[derive(Debug)]
pub struct Stream {
    peer: Peer,
    origin: Option<SocketAddr>,
    incoming: Arc<Pipe>,
    outgoing: Arc<Pipe>,
}

/// Accepts the streams to one port of a node.
#[derive(Debug)]
pub struct Listener(UnboundedReceiver<Stream>);

impl Listener {
    /// The next connection.
    pub async fn accept(&mut self) -> Stream {
        std::future::poll_fn(|context| self.poll_accept(context)).await
    }

    /// The next connection, if there is one.
    pub fn poll_accept(&mut self, context: &mut Context<'_>) -> Poll<Stream> {
        ready!(self.0.poll_recv(context)).map_or(Poll::Pending, Poll::Ready)
    }
}

impl NodeWorld {
    /// Listens on a port until the listener is dropped.
    pub fn listen(&self, port: u16) -> io::Result<Listener> {
        let (identity, (sender, receiver)) = (self.identity(), unbounded_channel());
        let mut state = identity.shared.lock();
        let listeners = &mut state.processes[identity.process.0 as usize].listeners;
        if listeners.get(&port).is_some_and(|listener| !listener.is_closed()) {
            return Err(ErrorKind::AddrInUse.into());
        }
        listeners.insert(port, sender);
        Ok(Listener(receiver))
    }

    /// Connects to a port of a node, which takes a round trip.
    pub async fn connect(&self, node: NodeId, port: u16) -> io::Result<Stream> {
        self.connect_from(None, node, port).await
    }

    /// The same, from an address that both ends can read.
    pub async fn connect_from(&self, origin: Option<SocketAddr>, node: NodeId, port: u16) -> io::Result<Stream> {
        let (own, to) = (self.identity(), Peer::Node(node));
        if !own.shared.lock().is_alive(own.process) {
            return Err(ErrorKind::ConnectionAborted.into());
        }
        deliver(own, to, &Bytes::new()).await?;
        let listening = {
            let state = own.shared.lock();
            let process = state.peers.get(&to).and_then(|seat| state.seat(*seat).process);
            process
                .and_then(|process| Some((process, state.processes[process.0 as usize].listeners.get(&port)?.clone())))
        };
        let (process, listener) = listening.ok_or(ErrorKind::ConnectionRefused)?;
        let other = super::current::world_of(process).ok_or(ErrorKind::ConnectionRefused)?;
        let (there, back) = (Arc::new(Pipe::default()), Arc::new(Pipe::default()));
        let stream = Stream::open(own, to, origin, back.clone(), there.clone());
        let accepted = Stream::open(other.identity(), own.peer, origin, there, back);
        listener.send(accepted).map_err(|_| ErrorKind::ConnectionRefused)?;
        deliver(other.identity(), own.peer, &Bytes::new()).await.map_err(|_| ErrorKind::TimedOut)?;
        Ok(stream)
    }
}

impl Stream {
    fn open(
        own: &Arc<Identity>,
        peer: Peer,
        origin: Option<SocketAddr>,
        incoming: Arc<Pipe>,
        outgoing: Arc<Pipe>,
    ) -> Self {
        let kernel = Kernel { own: own.clone(), peer, incoming: incoming.clone(), outgoing: outgoing.clone() };
        drop(SimulatedTask::spawn(&own.shared, Owner::HARNESS, kernel.run()));
        Self { peer, origin, incoming, outgoing }
    }

    /// The address of the end that connected, if it gave one.
    pub fn origin(&self) -> Option<SocketAddr> {
        self.origin
    }

    /// Probes the peer whenever nothing was sent for `idle`, so that a half-open connection fails. That is from a second to a day.
    pub fn set_keepalive(&self, idle: Option<Duration>) {
        self.outgoing.lock().keepalive_micros =
            idle.map(|idle| idle.as_micros().clamp(1_000_000, 86_400_000_000) as u64);
        self.outgoing.has_work.notify_one();
    }

    /// Shows `take` what has arrived, which is nothing at the end of the stream, and removes as many bytes as it returns.
    pub fn poll_take(&self, context: &mut Context<'_>, take: impl FnOnce(&[u8]) -> usize) -> Poll<io::Result<()>> {
        let mut pipe = self.incoming.lock();
        if pipe.readable.is_empty() && !pipe.has_ended {
            if let Some(kind) = pipe.read_error() {
                return Poll::Ready(Err(kind.into()));
            }
            pipe.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        let length = take(&pipe.readable);
        pipe.readable.advance(length);
        pipe.buffered -= length;
        let writer = pipe.writer.take();
        drop(pipe);
        writer.into_iter().for_each(Waker::wake);
        Poll::Ready(Ok(()))
    }

    /// Who is at the other end.
    pub fn peer(&self) -> Peer {
        self.peer
    }

    fn shut_down(&self) {
        self.outgoing.lock().is_shut_down = true;
        self.outgoing.has_work.notify_one();
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        let mut incoming = self.incoming.lock();
        incoming.is_closed = true;
        incoming.is_closed_early = !incoming.readable.is_empty();
        drop(incoming);
        self.shut_down();
    }
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_take(context, |arrived| {
            let length = arrived.len().min(buffer.remaining());
            buffer.put_slice(&arrived[..length]);
            length
        })
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let mut pipe = self.outgoing.lock();
        if pipe.is_broken || pipe.is_shut_down {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let length = bytes.len().min(BUFFER_BYTES - pipe.buffered);
        if length == 0 && !bytes.is_empty() {
            pipe.writer = Some(context.waker().clone());
            return Poll::Pending;
        }
        pipe.unsent.extend_from_slice(&bytes[..length]);
        pipe.buffered += length;
        drop(pipe);
        self.outgoing.has_work.notify_one();
        Poll::Ready(Ok(length))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.shut_down();
        Poll::Ready(Ok(()))
    }
}
