//! A machine with finite resources, and the meters of what it uses. Without one, bandwidth and CPU time are free.
//!
//! ```text
//!   link    frames wait in the production send queues, and connections share the outgoing rate equally
//!   disk    reads, writes and syncs share one queue, limited in bytes and in operations
//!   cores   polls, messages, bytes and engine calls cost time, during which the node's other tasks wait in order
//! ```

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::send_queue::{Queued, SendQueue};
use stormglass_world::{Delivery, Instant, Peer};

use super::events::Action;
use super::state::{Identity, ProcessIndex, SeatIndex, State};

const MILLION: u64 = 1_000_000;

/// A connection keeps the link for this part of a second, as it would for a packet.
const TURNS_PER_SECOND: u64 = 200;

/// The limits of a send queue, as in production. Its bytes shrink with the machine's memory.
const QUEUE_FRAMES: usize = 16_384;
const QUEUE_BYTES: u64 = 128 << 20;
const QUEUE_AGE: Duration = Duration::from_secs(3);

/// The resources of a node's machine. 0 means no limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Resources {
    /// What it can send, to all peers together.
    pub link_bytes_per_second: u64,
    /// Whether each connection is ordered and reliable until it breaks, as with TCP. Random loss then only delays.
    pub is_ordered: bool,
    /// What its disk can read and write.
    pub disk_bytes_per_second: u64,
    /// The reads and syncs that its disk can do in a second.
    pub iops: u64,
    /// Its processors, which divide the costs below.
    pub cores: u64,
    /// Its memory.
    pub memory_bytes: u64,
    /// The CPU time for polling a task.
    pub poll_micros: u64,
    /// For sending or receiving a message.
    pub message_micros: u64,
    /// For each 1,000 bytes of one.
    pub kilobyte_micros: u64,
    /// For a read, a write or a scan of the storage engine.
    pub engine_call_micros: u64,
}

/// What a machine has used since it got its resources. Only the queues and the heap can fall.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Meters {
    /// Messages sent.
    pub messages: u64,
    /// Their bytes, by name.
    pub bytes_sent: BTreeMap<&'static str, u64>,
    /// Bytes written to the disk.
    pub bytes_written: u64,
    /// Bytes read from it.
    pub bytes_read: u64,
    /// Syncs.
    pub syncs: u64,
    /// Task polls.
    pub polls: u64,
    /// How long the link, the disk and the cores have been busy.
    pub busy_micros: [u64; 3],
    /// How long each of them needs for the work that waits.
    pub queue_micros: [u64; 3],
    /// Frames that expired in a send queue, or did not fit.
    pub frames_dropped: u64,
    /// The most live heap bytes since the last reading; 0 unless the run counts them.
    pub heap_bytes: u64,
    /// The allocations of its running process; 0 unless the run counts them.
    pub allocations: u64,
    /// Reads of either clock.
    pub clock_reads: u64,
}

impl Meters {
    /// The names of the resources, in the order of the arrays.
    pub const RESOURCES: [&str; 3] = ["link", "disk", "CPU"];
}

/// A resource that serves one piece of work after another.
#[derive(Debug, Default)]
pub(super) struct Server {
    free_nanos: u64,
    used_nanos: u64,
}

impl Server {
    /// Queues `amount` at `per_second`, and returns when it is done.
    pub(super) fn serve(&mut self, now_micros: u64, amount: u64, per_second: u64) -> u64 {
        let Some(nanos) = amount.saturating_mul(1_000 * MILLION).checked_div(per_second) else { return now_micros };
        self.used_nanos = self.used_nanos.saturating_add(nanos);
        self.free_nanos = self.free_nanos.max(now_micros * 1_000).saturating_add(nanos);
        self.free_nanos / 1_000
    }

    fn backlog_micros(&self, now_micros: u64) -> u64 {
        (self.free_nanos / 1_000).saturating_sub(now_micros)
    }
}

/// A peer, and one of the connections to it.
pub(super) type ConnectionId = (Peer, usize);

#[derive(Debug)]
struct Connection {
    sender: Arc<Identity>,
    queue: SendQueue,
    /// The frame on the wire, and its remaining bytes.
    sending: Option<(Queued, u64)>,
}

#[derive(Debug, Default)]
pub(super) struct Machine {
    pub(super) resources: Resources,
    pub(super) meters: Meters,
    pub(super) link: Server,
    pub(super) disk: Server,
    cpu: Server,
    /// Only those with frames. The first of `turns` has the link.
    connections: BTreeMap<ConnectionId, Connection>,
    turns: VecDeque<ConnectionId>,
    is_transmitting: bool,
    /// When the last frame of each ordered connection arrives.
    pub(super) arrivals: BTreeMap<ConnectionId, u64>,
}

impl Machine {
    /// Uses CPU time, and returns when the cores are free again.
    pub(super) fn compute(&mut self, now_micros: u64, micros: u64) -> u64 {
        self.cpu.serve(now_micros, micros, self.resources.cores * MILLION)
    }

    pub(super) fn handle_message(&mut self, now_micros: u64, bytes: usize) {
        self.compute(now_micros, self.resources.message_micros + self.resources.kilobyte_micros * bytes as u64 / 1_000);
    }

    pub(super) fn count_sent(&mut self, name: &'static str, bytes: usize) {
        self.meters.messages += 1;
        *self.meters.bytes_sent.entry(name).or_default() += bytes as u64;
    }

    pub(super) fn queued_bytes(&self, to: Peer) -> usize {
        // Frames pass through the queues of an unlimited link too, but leave within the instant.
        if self.resources.link_bytes_per_second == 0 {
            return 0;
        }
        self.connections.get(&(to, 0)).map_or(0, |connection| connection.queue.bytes())
    }

    pub(super) fn frames_dropped(&self) -> u64 {
        self.meters.frames_dropped
            + self.connections.values().map(|open| open.queue.dropped + open.queue.expired).sum::<u64>()
    }

    /// Its process has ended.
    pub(super) fn disconnect(&mut self) {
        self.meters.frames_dropped = self.frames_dropped();
        self.connections.clear();
        self.turns.clear();
        self.arrivals.clear();
    }

    pub(super) fn read(&self, now_micros: u64, tasks_waiting: u64, heap_bytes: u64) -> Meters {
        let servers = [&self.link, &self.disk, &self.cpu];
        let [link, disk, cpu] = servers.map(|server| server.backlog_micros(now_micros));
        let unsent = |open: &Connection| open.queue.bytes() as u64 + open.sending.as_ref().map_or(0, |(_, left)| *left);
        let unsent: u64 = self.connections.values().map(unsent).sum();
        let link = link + (unsent * MILLION).checked_div(self.resources.link_bytes_per_second).unwrap_or(0);
        let cpu = cpu + tasks_waiting * (self.cpu.used_nanos / self.meters.polls.max(1)) / 1_000;
        Meters {
            busy_micros: servers
                .map(|server| (server.used_nanos / 1_000).saturating_sub(server.backlog_micros(now_micros))),
            queue_micros: [link, disk, cpu],
            frames_dropped: self.frames_dropped(),
            heap_bytes,
            ..self.meters.clone()
        }
    }

    /// Gives the link to the next connection that has a frame, and returns the end of its turn.
    fn begin_turn(&mut self, now_micros: u64) -> Option<u64> {
        loop {
            let id = *self.turns.front()?;
            let connection = self.connections.get_mut(&id)?;
            if connection.sending.is_none()
                && let Some(queued) = connection.queue.pop(Instant::from_micros(now_micros))
            {
                let bytes = queued.frame.len() as u64;
                connection.sending = Some((queued, bytes));
            }
            if let Some((_, left)) = &mut connection.sending {
                let rate = self.resources.link_bytes_per_second;
                let bytes = if rate == 0 { *left } else { rate.div_ceil(TURNS_PER_SECOND).min(*left) };
                *left -= bytes;
                return Some(self.link.serve(now_micros, bytes, rate));
            }
            self.meters.frames_dropped += connection.queue.dropped + connection.queue.expired;
            self.connections.remove(&id);
            self.turns.pop_front();
        }
    }

    /// Returns the frame that the turn has completed, if any.
    fn end_turn(&mut self) -> Option<(Arc<Identity>, ConnectionId, Bytes)> {
        let id = self.turns.pop_front()?;
        self.turns.push_back(id);
        let connection = self.connections.get_mut(&id)?;
        let (queued, _) = connection.sending.take_if(|(_, left)| *left == 0)?;
        Some((connection.sender.clone(), id, queued.frame))
    }
}

impl State {
    pub(super) fn machine(&mut self, seat: SeatIndex) -> Option<&mut Machine> {
        self.seat_mut(seat).machine.as_deref_mut()
    }

    pub(super) fn count_clock_read(&mut self, seat: SeatIndex) {
        if let Some(machine) = self.machine(seat) {
            machine.meters.clock_reads += 1;
        }
    }

    /// Sends a frame through the queues of its machine, if that has any.
    pub(super) fn enqueue(&mut self, sender: &Arc<Identity>, to: Peer, frame: Bytes, delivery: Delivery) {
        let now = self.now_micros();
        let Some(machine) = self.machine(sender.seat).filter(|_| to != sender.peer) else {
            return self.send(sender, (to, 0), None, frame);
        };
        machine.handle_message(now, frame.len());
        let id = (to, if matches!(to, Peer::Node(_)) { delivery.lane.connection() } else { 0 });
        let connection = machine.connections.entry(id).or_insert_with(|| {
            machine.turns.push_back(id);
            let memory = machine.resources.memory_bytes;
            let bytes = if memory == 0 { QUEUE_BYTES } else { QUEUE_BYTES.min(memory / 8) };
            Connection {
                sender: sender.clone(),
                queue: SendQueue::new(QUEUE_FRAMES, bytes as usize, QUEUE_AGE),
                sending: None,
            }
        });
        connection.queue.push(frame, delivery, Instant::from_micros(now));
        if !machine.is_transmitting {
            self.pass_link_on(sender.seat);
        }
    }

    /// Ends the turn of a connection, and begins the next.
    pub(super) fn pass_link_on(&mut self, seat: SeatIndex) {
        let now = self.now_micros();
        let protocol = self.protocol;
        let Some(machine) = self.machine(seat) else { return };
        let completed = machine.end_turn();
        let due = machine.begin_turn(now);
        machine.is_transmitting = due.is_some();
        if let Some((sender, id, frame)) = completed {
            machine.count_sent((protocol.name)(&frame), frame.len());
            self.send(&sender, id, None, frame);
        }
        if let Some(due) = due {
            self.schedule.push(due, Action::Transmitted { seat: seat.0 });
        }
    }

    /// Charges a poll. Returns until when that keeps the process busy, if at all.
    pub(super) fn charge_poll(&mut self, process: ProcessIndex) -> Option<u64> {
        let now = self.now_micros();
        let machine = self.machine(self.processes[process.0 as usize].seat)?;
        machine.meters.polls += 1;
        let until = Some(machine.compute(now, machine.resources.poll_micros)).filter(|until| *until > now)?;
        self.schedule.push(until, Action::Computed);
        Some(until)
    }
}
