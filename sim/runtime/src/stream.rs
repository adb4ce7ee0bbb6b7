//! Reliable byte streams, like TCP connections, with tokio's `AsyncRead` and `AsyncWrite`.
//!
//! ```text
//!   write ─▶ unsent ─▶ a segment crosses the link; if it is lost, again after 200 ms, 400 ms, ... ─▶ readable ─▶ read
//! ```
//!
//! Segments meet the same latency, loss, partitions and rules as frames, and arrive in order. A stream is reset when a segment has been
//! lost for 15 seconds, or up to two seconds after either process has crashed. Unsent bytes are lost with their process. Each direction
//! has one segment in flight, and buffers 256 KiB.

use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use bytes::{Buf as _, Bytes, BytesMut};
use stormglass_world::{NodeId, Peer};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use super::events::Wait;
use super::executor::Owner;
use super::node::NodeWorld;
use super::state::Identity;
use super::tasks::SimulatedTask;

const BUFFER_BYTES: usize = 256 << 10;
const RETRANSMIT_MICROS: u64 = 200_000;
const RETRANSMIT_MICROS_MAX: u64 = 1_600_000;
const TIMEOUT_MICROS: u64 = 15_000_000;
const RESET_MICROS_MAX: u64 = 2_000_000;

/// One direction of a stream.
#[derive(Debug, Default)]
struct Pipe {
    state: Mutex<PipeState>,
    has_work: Notify,
}

#[derive(Debug, Default)]
struct PipeState {
    unsent: BytesMut,
    readable: BytesMut,
    /// Bytes written and not read yet.
    buffered: usize,
    is_shut_down: bool,
    /// The end of the stream has arrived.
    has_ended: bool,
    is_reset: bool,
    /// The reader is gone, and the writer has learnt it.
    is_unread: bool,
    waiters: [Option<Waker>; 2],
}

const READER: usize = 0;
const WRITER: usize = 1;

impl Pipe {
    fn lock(&self) -> MutexGuard<'_, PipeState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state, and wakes both ends.
    fn change(&self, change: impl FnOnce(&mut PipeState)) {
        let mut state = self.lock();
        change(&mut state);
        let waiters = std::mem::take(&mut state.waiters);
        drop(state);
        waiters.into_iter().flatten().for_each(Waker::wake);
    }
}

/// One end of a connection. Dropping it closes the connection after the bytes written so far.
#[derive(Debug)]
pub struct Stream {
    peer: Peer,
    incoming: Arc<Pipe>,
    outgoing: Arc<Pipe>,
    /// Tells the task that sends `outgoing` that the reader of `incoming` was dropped.
    dropped: Arc<Notify>,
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
        std::task::ready!(self.0.poll_recv(context)).map_or(Poll::Pending, Poll::Ready)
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
        let (own, to) = (self.identity(), Peer::Node(node));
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
        let stream = Stream::open(own, to, back.clone(), there.clone());
        let accepted = Stream::open(other.identity(), own.peer, there, back);
        listener.send(accepted).map_err(|_| ErrorKind::ConnectionRefused)?;
        deliver(other.identity(), own.peer, &Bytes::new()).await?;
        Ok(stream)
    }
}

async fn sleep(sender: &Identity, micros: u64) {
    let until = sender.shared.lock().now_micros().saturating_add(micros);
    Wait::until(&sender.shared, None, until).await;
}

/// Waits until a segment has arrived.
async fn deliver(sender: &Identity, to: Peer, segment: &Bytes) -> io::Result<()> {
    let (mut waited, mut pause) = (0, RETRANSMIT_MICROS);
    let blocked_micros = {
        let state = sender.shared.lock();
        state.seat(sender.seat).positional.busy_until_micros.saturating_sub(state.now_micros())
    };
    sleep(sender, blocked_micros).await;
    while waited < TIMEOUT_MICROS {
        let sent = {
            let mut state = sender.shared.lock();
            state.is_alive(sender.process).then(|| state.transmit(sender, to, segment))
        };
        if let Some(latency_micros) = sent.ok_or(ErrorKind::ConnectionReset)? {
            sleep(sender, latency_micros).await;
            return Ok(());
        }
        sleep(sender, pause).await;
        (waited, pause) = (waited + pause, RETRANSMIT_MICROS_MAX.min(2 * pause));
    }
    Err(ErrorKind::TimedOut.into())
}

/// Sends everything that is written to `outgoing`, and then its end.
async fn send(sender: &Identity, to: Peer, outgoing: &Pipe) -> io::Result<()> {
    loop {
        let (segment, is_last) = {
            let mut pipe = outgoing.lock();
            (pipe.unsent.split().freeze(), pipe.is_shut_down)
        };
        if segment.is_empty() && !is_last {
            outgoing.has_work.notified().await;
            continue;
        }
        deliver(sender, to, &segment).await?;
        outgoing.change(|pipe| {
            pipe.readable.extend_from_slice(&segment);
            pipe.has_ended = is_last;
        });
        if is_last {
            return Ok(());
        }
    }
}

impl Stream {
    /// The kernel's part runs on no machine, because it outlives a paused or crashed process.
    fn open(own: &Arc<Identity>, peer: Peer, incoming: Arc<Pipe>, outgoing: Arc<Pipe>) -> Self {
        let dropped = Arc::new(Notify::new());
        let stream = Self { peer, incoming: incoming.clone(), outgoing: outgoing.clone(), dropped: dropped.clone() };
        let sender = own.clone();
        drop(SimulatedTask::spawn(&own.shared, Owner::HARNESS, async move {
            let Err(error) = send(&sender, peer, &outgoing).await else {
                dropped.notified().await;
                return incoming.change(|pipe| pipe.is_unread = true);
            };
            if error.kind() == ErrorKind::ConnectionReset {
                sleep(&sender, sender.rng.fork("reset").below(RESET_MICROS_MAX)).await;
            }
            [incoming, outgoing].iter().for_each(|pipe| pipe.change(|pipe| pipe.is_reset = true));
        }));
        stream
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
        self.shut_down();
        self.dropped.notify_one();
    }
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut pipe = self.incoming.lock();
        if pipe.readable.is_empty() && !pipe.has_ended {
            if pipe.is_reset {
                return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
            }
            pipe.waiters[READER] = Some(context.waker().clone());
            return Poll::Pending;
        }
        let length = pipe.readable.len().min(buffer.remaining());
        buffer.put_slice(&pipe.readable[..length]);
        pipe.readable.advance(length);
        pipe.buffered -= length;
        let writer = pipe.waiters[WRITER].take();
        drop(pipe);
        writer.into_iter().for_each(Waker::wake);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let mut pipe = self.outgoing.lock();
        if pipe.is_reset || pipe.is_shut_down || pipe.is_unread {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let length = bytes.len().min(BUFFER_BYTES - pipe.buffered);
        if length == 0 && !bytes.is_empty() {
            pipe.waiters[WRITER] = Some(context.waker().clone());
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
