//! An established connection: writes frames from a queue to the socket, and reads frames from the socket into the inbox.
//!
//! ```text
//!   queue ──take a batch──▶ [ header payload header payload ... ] ──one write──▶ socket
//!   inbox ◀──backpressure──── decoder ◀──────────────read───────────────────── socket
//! ```
//!
//! One task runs both directions, so they end together. The writer is polled first and yields between batches, so that neither
//! direction can starve the other. A full inbox stops reading but not writing: TCP then slows the sender, whose queue fills and
//! drops frames. Because sends never block, nodes cannot deadlock on each other.
//!
//! Between nodes, the writer yields after every batch, so that the frames of all runnable requests share the next write. So it does on
//! a connection that a client's tasks share. A reply to a client that is ready as soon as its request was read is written in the same poll.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use rustix::net::sockopt;
use stormglass_world::Peer;
use stormglass_world::send_queue::Queued;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::close_reason::Ending;
use super::frame::{Decoder, HEADER_BYTES, header};
use super::guard::{Channel, Stream};
use super::inbox::InboxSender;
use super::network::Shared;
use super::queue::Queue;

/// Approximate number of bytes batched into one write.
const BATCH_BYTES: usize = 64 * 1024;

/// After this many writes of one frame each, a client's connection no longer counts as shared.
const LONE_WRITES_MAX: u32 = 64;

/// A longer payload is written directly instead of being copied into the batch.
const COPIED_PAYLOAD_BYTES_MAX: usize = 16 * 1024;

/// Read timeout within a large frame, which holds memory budget that other connections wait for.
const STANDSTILL_MAX: Duration = Duration::from_secs(5);

/// The peer is considered dead after this long without acknowledging data or a keepalive probe. A machine that lost power sends
/// nothing, and by default the kernel would retry for about 15 minutes.
#[cfg(target_os = "linux")]
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Sets the options of a new socket. Failures are ignored, because the connection still works.
pub(super) fn prepare(stream: &TcpStream) {
    // Small frames are latency-sensitive requests.
    let _ = stream.set_nodelay(true);
    let _ = sockopt::set_socket_keepalive(stream, true);
    #[cfg(target_os = "linux")]
    {
        let _ = sockopt::set_tcp_keepidle(stream, SILENCE_MAX / 2);
        let _ = sockopt::set_tcp_keepintvl(stream, SILENCE_MAX / 5);
        let _ = sockopt::set_tcp_keepcnt(stream, 3);
        let _ = sockopt::set_tcp_user_timeout(stream, SILENCE_MAX.as_millis() as u32);
    }
}

/// Transfers frames in both directions until the connection ends, and returns the reason.
pub(super) async fn run(Channel { peer, stream }: Channel, outgoing: &Queue, shared: &Shared) -> Ending {
    match stream {
        Stream::Plain(mut stream) => transfer(stream.split(), peer, outgoing, shared).await,
        Stream::Guarded(stream, distrusted) => tokio::select! {
            biased;
            ending = transfer(tokio::io::split(stream), peer, outgoing, shared) => ending,
            ending = distrusted => ending,
        },
    }
}

async fn transfer(
    (reader, writer): (impl AsyncRead + Unpin, impl AsyncWrite + Unpin),
    peer: Peer,
    outgoing: &Queue,
    shared: &Shared,
) -> Ending {
    let coalesces = matches!((shared.identity, peer), (Peer::Node(_), Peer::Node(_)));
    let mut writing = pin!(write_frames(writer, outgoing, coalesces));
    let decoder = Decoder::new(matches!(shared.identity, Peer::Node(_)));
    let mut reading = pin!(read_frames(reader, decoder, peer, &shared.inbox, STANDSTILL_MAX));
    poll_fn(|context| {
        if let Poll::Ready(ending) = writing.as_mut().poll(context) {
            return Poll::Ready(ending);
        }
        if matches!(peer, Peer::Node(_)) {
            return reading.as_mut().poll(context);
        }
        // A task that wakes itself also wakes an idle thread of the runtime.
        outgoing.mute();
        match reading.as_mut().poll(context) {
            Poll::Pending => writing.as_mut().poll(context),
            ended => ended,
        }
    })
    .await
}

async fn read_frames(
    mut reader: impl AsyncRead + Unpin,
    mut decoder: Decoder,
    peer: Peer,
    inbox: &InboxSender,
    standstill_max: Duration,
) -> Ending {
    let mut arriving = None;
    loop {
        if arriving.is_none()
            && let Some(bytes) = decoder.awaits_much()
        {
            // Hundreds of clients may each be sending megabytes. Reserve memory first, so that most of the data stays with them.
            arriving = inbox.begin(peer, bytes).await;
            if arriving.is_some() {
                decoder.expect(bytes);
            }
        }
        if let Peer::Node(node) = peer
            && decoder.awaits_much().is_some()
        {
            inbox.count_partial_read(node);
        }
        let read = reader.read_buf(decoder.room());
        let read = match &arriving {
            None => read.await,
            Some(_) => match tokio::time::timeout(standstill_max, read).await {
                Ok(read) => read,
                Err(_) => return Ending::InputOutput(format!("a large frame stalled for {standstill_max:?}")),
            },
        };
        match read {
            Ok(0) => return decoder.finish().err().map_or(Ending::Closed, Ending::from),
            Ok(_) => {}
            Err(error) => return error.into(),
        }
        loop {
            match decoder.next() {
                Ok(Some(frame)) => {
                    inbox.put(peer, frame).await;
                    arriving = None;
                }
                Ok(None) => break,
                Err(error) => return error.into(),
            }
        }
    }
}

async fn write_frames(mut writer: impl AsyncWrite + Unpin, outgoing: &Queue, coalesces: bool) -> Ending {
    let mut batch = BytesMut::with_capacity(BATCH_BYTES);
    let mut frames = Vec::new();
    let mut lone_writes = LONE_WRITES_MAX;
    outgoing.set_ready_for(BATCH_BYTES);
    while outgoing.take(BATCH_BYTES, &mut frames).await {
        outgoing.set_ready_for(0);
        if let Err(error) = write_batch(&mut writer, &mut batch, &frames).await {
            return error.into();
        }
        outgoing.set_ready_for(BATCH_BYTES);
        lone_writes = if frames.len() > 1 { 0 } else { LONE_WRITES_MAX.min(lone_writes + 1) };
        frames.clear();
        if coalesces || lone_writes < LONE_WRITES_MAX || !outgoing.is_empty() {
            tokio::task::yield_now().await;
        }
    }
    Ending::Replaced
}

async fn write_batch(
    writer: &mut (impl AsyncWrite + Unpin),
    batch: &mut BytesMut,
    frames: &[Queued],
) -> std::io::Result<()> {
    batch.clear();
    batch.reserve(HEADER_BYTES);
    for Queued { frame, .. } in frames {
        batch.put_slice(&header(frame));
        if frame.len() <= COPIED_PAYLOAD_BYTES_MAX {
            batch.put_slice(frame);
        } else {
            writer.write_all(batch).await?;
            batch.clear();
            writer.write_all(frame).await?;
        }
    }
    writer.write_all(batch).await?;
    writer.flush().await
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that fails to unwrap has failed")]

    use std::assert_matches;

    use stormglass_world::ClientId;

    use super::super::inbox::inbox;
    use super::super::queue::QueueLimits;
    use super::*;

    #[tokio::test]
    async fn a_client_that_stops_in_the_middle_of_a_large_frame_gives_its_room_back() {
        let (sender, _inbox) = inbox(10, 0);
        let (mut client, node) = tokio::io::duplex(1 << 20);
        let frame = vec![7; 100_000];
        client.write_all(&header(&frame)).await.unwrap();
        client.write_all(&frame[..50_000]).await.unwrap();
        let ending =
            read_frames(node, Decoder::default(), Peer::Client(ClientId(1)), &sender, Duration::from_millis(5)).await;
        assert_matches!(&ending, Ending::InputOutput(why) if why.contains("stalled"));
    }

    #[tokio::test]
    async fn frames_are_a_backlog_only_while_the_socket_is_full() {
        let limits = QueueLimits { frames_max: 10, bytes_max: 1_000, age_max: Duration::MAX };
        let queue = Queue::new(limits, Default::default());
        let (socket, _unread) = tokio::io::duplex(100);
        let mut writing = Box::pin(write_frames(socket, &queue, false));
        let mut backlogs = Vec::new();
        for _ in 0..2 {
            let mut context = std::task::Context::from_waker(std::task::Waker::noop());
            assert!(writing.as_mut().poll(&mut context).is_pending());
            queue.push(vec![0; 200].into(), Default::default());
            backlogs.push(queue.backlog_bytes());
        }
        assert_eq!(backlogs, [0, 200]);
    }

    #[tokio::test]
    async fn short_and_long_frames_of_a_batch_keep_their_order() {
        let lengths = [3, COPIED_PAYLOAD_BYTES_MAX, COPIED_PAYLOAD_BYTES_MAX + 1, 0, 5];
        let frames: Vec<bytes::Bytes> =
            lengths.iter().map(|length| bytes::Bytes::from(vec![*length as u8; *length])).collect();
        let mut written = Vec::new();
        let mut queue = stormglass_world::send_queue::SendQueue::default();
        let mut queued = Vec::new();
        for frame in &frames {
            queue.push(frame.clone(), Default::default(), Default::default());
            queued.extend(queue.pop(Default::default()));
        }
        write_batch(&mut written, &mut BytesMut::new(), &queued).await.unwrap();
        let mut decoder = Decoder::default();
        decoder.room().extend_from_slice(&written);
        for frame in frames {
            assert_eq!(decoder.next(), Ok(Some(frame)));
        }
        assert_eq!(decoder.finish(), Ok(()));
    }
}
