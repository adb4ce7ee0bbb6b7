//! The simulated network: frames can be lost, delayed, duplicated, reordered or partitioned, according to per-link settings.
//!
//! ```text
//!   send ──▶ loss? ──▶ partition? ──▶ receiver running? ──▶ copies, each with its own latency ──▶ heap
//!   due  ──▶ both ends still the same incarnations? ──▶ partition? ──▶ inbox ──▶ recv
//! ```
//!
//! Frames are reordered because each has its own random latency. As on a connection, a frame is tied to the incarnations of its
//! sender and receiver, and is lost if either dies. Partitions are checked both at send time and at delivery. Loopback frames
//! always arrive quickly. Neither end is notified of a loss.
//!
//! Targeted faults (corruption, delay, clogging, bandwidth limits) are in `rules`, which is skipped while no rule is active.
//! Send queues and ordered connections are in `machine`.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{Future, poll_fn};
use std::sync::Arc;
use std::task::{Poll, Waker};

use bytes::Bytes;
use stormglass_world::{Delivery, MAX_FRAME_BYTES, Network, NodeId, Peer, Rng};
use xxhash_rust::xxh3::xxh3_64;

use super::causes;
use super::events::Action;
use super::latency::Latency;
use super::machine::ConnectionId;
use super::rules::{Fate, Rules};
use super::state::{Identity, ProcessIndex, SeatIndex, Shared, State, who};

const MILLION: u64 = 1_000_000;

/// How long a frame takes from a process to itself.
const LOOPBACK_MICROS: u64 = 5;

/// What a loss costs an ordered connection.
const RETRANSMIT_MICROS: u64 = 200_000;

/// How one direction between two processes behaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LinkSettings {
    /// The latency distribution, sampled per frame.
    pub latency: Latency,
    /// Frames lost, in parts per million.
    pub loss_ppm: u32,
    /// Frames that arrive twice, in parts per million.
    pub duplicate_ppm: u32,
}

impl LinkSettings {
    /// A link without loss or duplication.
    pub const fn reliable(latency: Latency) -> Self {
        Self { latency, loss_ppm: 0, duplicate_ppm: 0 }
    }
}

impl Default for LinkSettings {
    fn default() -> Self {
        Self::reliable(Latency::quantiles(500, 5_000))
    }
}

/// Identifies an active or healed partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartitionId(u64);

/// Blocked directions, each from any peer in the first set to any peer in the second.
#[derive(Debug)]
struct Partition {
    ways: Vec<(BTreeSet<Peer>, BTreeSet<Peer>)>,
    active: bool,
    met: u64,
}

impl Partition {
    fn stands_between(&self, from: Peer, to: Peer) -> bool {
        self.active && self.ways.iter().any(|(senders, receivers)| senders.contains(&from) && receivers.contains(&to))
    }
}

/// Settings for one direction of a link, and the number of frames sent with them.
#[derive(Debug)]
struct LinkOverride {
    settings: LinkSettings,
    met: u64,
}

/// A frame under way.
#[derive(Debug)]
struct Flight {
    from: Peer,
    sender: ProcessIndex,
    to: Peer,
    receiver: ProcessIndex,
    frame: Bytes,
    frame_hash: u64,
    /// Frames are numbered in the order in which they were sent.
    number: u64,
    /// The receiver's checksum will refuse it.
    damaged: bool,
    /// Its connection was reset in flight.
    reset: bool,
}

/// The network's part of the state.
#[derive(Debug)]
pub(super) struct NetworkState {
    pub(super) rng: Rng,
    default_link: LinkSettings,
    near_link: LinkSettings,
    overrides: BTreeMap<(Peer, Peer), LinkOverride>,
    partitions: Vec<Partition>,
    partitions_active: usize,
    flights: Vec<Option<Flight>>,
    free_flights: Vec<u32>,
    frames_sent: u64,
    pub(super) rules: Rules,
}

impl NetworkState {
    pub(super) fn new(rng: Rng) -> Self {
        Self {
            rng,
            default_link: LinkSettings::default(),
            near_link: LinkSettings::reliable(Latency::fixed(50)),
            overrides: BTreeMap::new(),
            partitions: Vec::new(),
            partitions_active: 0,
            flights: Vec::new(),
            free_flights: Vec::new(),
            frames_sent: 0,
            rules: Rules::default(),
        }
    }

    /// Whether a partition blocks this direction. Increments the hit count of each one that does.
    fn meets_partition(&mut self, from: Peer, to: Peer) -> bool {
        if self.partitions_active == 0 {
            return false;
        }
        let mut met = false;
        for partition in &mut self.partitions {
            if partition.stands_between(from, to) {
                partition.met += 1;
                met = true;
            }
        }
        met
    }

    fn board(&mut self, flight: Flight) -> u32 {
        let free = self.free_flights.pop();
        let index = free.unwrap_or_else(|| {
            self.flights.push(None);
            u32::try_from(self.flights.len() - 1).expect("fewer than four billion frames in flight")
        });
        self.flights[index as usize] = Some(flight);
        index
    }

    fn land(&mut self, index: u32) -> Flight {
        self.free_flights.push(index);
        self.flights[index as usize].take().expect("a frame is delivered once")
    }

    fn chance(&mut self, ppm: u32) -> bool {
        ppm > 0 && self.rng.chance(u64::from(ppm), MILLION)
    }

    /// A corrupt frame resets the connection, so later in-flight frames in the same direction are lost too.
    fn reset_behind(&mut self, damaged: &Flight) {
        for flight in self.flights.iter_mut().flatten() {
            let is_same_way = (flight.sender, flight.receiver) == (damaged.sender, damaged.receiver);
            flight.reset |= is_same_way && flight.number > damaged.number;
        }
    }
}

/// Drop reasons, as recorded in the trace.
pub(super) const DROP_LOSS: u64 = 1;
pub(super) const DROP_PARTITION: u64 = 2;
pub(super) const DROP_DOWN: u64 = 3;
const DROP_RESET: u64 = 4;
pub(super) const DROP_RULE: u64 = 5;
pub(super) const DROP_CORRUPT: u64 = 6;

impl State {
    fn link(&mut self, from: SeatIndex, to_peer: Peer, to: Option<SeatIndex>) -> LinkSettings {
        let from_peer = self.seat(from).peer;
        if let Some(special) = self.network.overrides.get_mut(&(from_peer, to_peer)) {
            special.met += 1;
            return special.settings;
        }
        let is_near = |seat: SeatIndex, other: Peer| self.seat(seat).near.is_some_and(|near| Peer::Node(near) == other);
        if is_near(from, to_peer) || to.is_some_and(|to| is_near(to, from_peer)) {
            return self.network.near_link;
        }
        self.network.default_link
    }

    /// The machine that a frame reaches. As in the real handshake, another node at the known address does not get it.
    fn route(&self, sender: &Identity, to: Peer, address: Option<&str>) -> Option<SeatIndex> {
        let first = self.peers.get(&to).copied();
        let (Peer::Node(node), true) = (to, first.is_some_and(|seat| self.seat(seat).address.is_some())) else {
            return first;
        };
        let known = self.processes[sender.process.0 as usize].routes.get(&node);
        let Some(address) = address.or(known.map(String::as_str)) else { return first };
        let place = self.seats.iter().position(|seat| seat.peer == to && seat.address.as_deref() == Some(address))?;
        Some(SeatIndex(place as u32))
    }

    pub(super) fn send(&mut self, identity: &Identity, connection: ConnectionId, address: Option<&str>, frame: Bytes) {
        let (to, _) = connection;
        let from = identity.peer;
        let frame_hash = xxh3_64(&frame);
        self.counters.messages_sent += 1;
        self.seat_mut(identity.seat).counters.messages_sent += 1;
        if self.messages.is_on() {
            self.messages.name((self.protocol.name)(&frame));
        }
        self.record("send", from, &[who(to), frame_hash, frame.len() as u64]);
        self.watch_message(from, to, &frame);
        causes::sent(self.now_micros(), (from, to), frame_hash, || (self.protocol.name)(&frame));
        let to_seat = self.route(identity, to, address);
        let receiver = to_seat.and_then(|seat| self.seat(seat).process);
        self.network.frames_sent += 1;
        let number = self.network.frames_sent;
        let (sender, reset) = (identity.process, false);
        let board = |state: &mut Self, receiver, damaged| {
            let frame = frame.clone();
            state.network.board(Flight { from, sender, to, receiver, frame, frame_hash, number, damaged, reset })
        };
        // A frame leaves when the blocking calls before it have ended.
        let blocked_micros = self.seat(identity.seat).positional.busy_until_micros.saturating_sub(self.now_micros());
        if from == to {
            let flight = board(self, sender, false);
            let due = self.now_micros().saturating_add(blocked_micros + LOOPBACK_MICROS);
            self.schedule.push(due, Action::Deliver { flight });
            return;
        }
        let link = self.link(identity.seat, to, to_seat);
        let is_ordered = self.machine(identity.seat).is_some_and(|machine| machine.resources.is_ordered);
        let is_lost = self.network.chance(link.loss_ppm);
        if is_lost && !is_ordered {
            return self.drop_frame(DROP_LOSS, from, to, frame_hash);
        }
        if self.network.meets_partition(from, to) {
            return self.drop_frame(DROP_PARTITION, from, to, frame_hash);
        }
        let fate = self.fate((from, sender), (to, receiver), &frame);
        if fate.lost {
            return self.drop_frame(DROP_RULE, from, to, frame_hash);
        }
        let Some(receiver) = receiver else {
            return self.drop_frame(DROP_DOWN, from, to, frame_hash);
        };
        let copies = fate.copies + if self.network.chance(link.duplicate_ppm) { 2 } else { 1 };
        for _ in 0..copies {
            let latency_micros = link.latency.draw(&mut self.network.rng).saturating_mul(fate.slow_factor.max(1));
            let latency_micros = latency_micros.saturating_add(blocked_micros);
            let flight = board(self, receiver, fate.damaged);
            match fate.held_by {
                Some(rule) => self.network.rules.hold(rule, flight, latency_micros),
                None => {
                    let mut due = self.now_micros().saturating_add(fate.later_micros).saturating_add(latency_micros);
                    self.counters.dropped_loss += u64::from(is_lost);
                    if let Some(machine) = self.machine(identity.seat).filter(|_| is_ordered) {
                        let last = machine.arrivals.entry(connection).or_default();
                        due = due.saturating_add(if is_lost { RETRANSMIT_MICROS } else { 0 }).max(*last);
                        *last = due;
                    }
                    self.schedule.push(due, Action::Deliver { flight });
                }
            }
        }
        if copies > 1 {
            self.counters.messages_duplicated += u64::from(copies) - 1;
            self.record("duplicate", from, &[who(to), frame_hash]);
        }
    }

    /// Sends one segment of a stream, and returns how long it takes; `None` if it is lost.
    pub(super) fn transmit(&mut self, sender: &Identity, to: Peer, segment: &Bytes) -> Option<u64> {
        let (from, hash, to_seat) = (sender.peer, xxh3_64(segment), self.peers.get(&to).copied());
        self.counters.messages_sent += 1;
        self.seat_mut(sender.seat).counters.messages_sent += 1;
        self.record("segment", from, &[who(to), hash, segment.len() as u64]);
        if from == to {
            return Some(LOOPBACK_MICROS);
        }
        let now = self.now_micros();
        for seat in [Some(sender.seat), to_seat].into_iter().flatten() {
            if let Some(machine) = self.machine(seat) {
                machine.handle_message(now, segment.len());
            }
        }
        let queued_micros = self.machine(sender.seat).map_or(0, |machine| {
            machine.count_sent("stream", segment.len());
            machine.link.serve(now, segment.len() as u64, machine.resources.link_bytes_per_second) - now
        });
        let link = self.link(sender.seat, to, to_seat);
        let fate = self.fate((from, sender.process), (to, to_seat.and_then(|seat| self.seat(seat).process)), segment);
        let reason = match () {
            () if self.network.chance(link.loss_ppm) => DROP_LOSS,
            () if self.network.meets_partition(from, to) => DROP_PARTITION,
            () if fate.lost || fate.damaged || fate.held_by.is_some() => DROP_RULE,
            () => {
                let latency_micros = link.latency.draw(&mut self.network.rng).saturating_mul(fate.slow_factor.max(1));
                return Some(latency_micros.saturating_add(fate.later_micros).saturating_add(queued_micros));
            }
        };
        self.drop_frame(reason, from, to, hash);
        None
    }

    /// Applies the active rules to a frame.
    fn fate(&mut self, sender: (Peer, ProcessIndex), receiver: (Peer, Option<ProcessIndex>), frame: &Bytes) -> Fate {
        if self.network.rules.is_empty() {
            return Fate::default();
        }
        let now = self.now_micros();
        self.network.rules.judge(sender, receiver, (frame, &self.protocol), now)
    }

    fn drop_frame(&mut self, reason: u64, from: Peer, to: Peer, frame_hash: u64) {
        let counter = match reason {
            DROP_LOSS => &mut self.counters.dropped_loss,
            DROP_PARTITION => &mut self.counters.dropped_partition,
            DROP_DOWN => &mut self.counters.dropped_down,
            DROP_RULE => &mut self.counters.dropped_rule,
            DROP_CORRUPT => &mut self.counters.dropped_corrupt,
            _ => &mut self.counters.dropped_reset,
        };
        *counter += 1;
        self.record("drop", from, &[who(to), frame_hash, reason]);
    }

    /// Delivers or drops a frame. Returns the receiver's waker on delivery.
    pub(super) fn deliver(&mut self, flight: u32) -> Option<Waker> {
        let flight = self.network.land(flight);
        if !self.is_alive(flight.sender) || !self.is_alive(flight.receiver) {
            self.drop_frame(DROP_RESET, flight.from, flight.to, flight.frame_hash);
            return None;
        }
        if flight.from != flight.to && self.network.meets_partition(flight.from, flight.to) {
            self.drop_frame(DROP_PARTITION, flight.from, flight.to, flight.frame_hash);
            return None;
        }
        if flight.reset {
            self.drop_frame(DROP_RESET, flight.from, flight.to, flight.frame_hash);
            return None;
        }
        if flight.damaged {
            self.network.reset_behind(&flight);
            self.drop_frame(DROP_CORRUPT, flight.from, flight.to, flight.frame_hash);
            return None;
        }
        self.counters.messages_delivered += 1;
        self.record("deliver", flight.to, &[who(flight.from), flight.frame_hash]);
        let receiver = &mut self.processes[flight.receiver.0 as usize];
        receiver.inbox.push_back((flight.from, flight.frame));
        let (seat, waker) = (receiver.seat, receiver.receiver.take());
        self.seat_mut(seat).counters.messages_delivered += 1;
        waker
    }
}

/// A process's end of the network.
#[derive(Debug, Clone)]
pub struct SimulatedNetwork {
    identity: Arc<Identity>,
    /// What it appends to each frame, to send it as a newer build would.
    suffix: &'static [u8],
}

impl SimulatedNetwork {
    pub(super) fn new(identity: Arc<Identity>, is_newer: bool) -> Self {
        let suffix = if is_newer { identity.shared.lock().protocol.newer_suffix } else { &[] };
        Self { identity, suffix }
    }

    fn send_frame(&self, to: Peer, address: Option<&str>, frame: Bytes, delivery: Delivery) {
        assert!(frame.len() <= MAX_FRAME_BYTES, "a frame of {} bytes exceeds the size limit", frame.len());
        let has_more = !self.suffix.is_empty() && frame.len() + self.suffix.len() <= MAX_FRAME_BYTES;
        let frame = if has_more { [&frame[..], self.suffix].concat().into() } else { frame };
        let mut state = self.identity.shared.lock();
        if state.is_alive(self.identity.process) {
            match address {
                Some(_) => state.send(&self.identity, (to, 0), address, frame),
                None => state.enqueue(&self.identity, to, frame, delivery),
            }
        }
    }
}

impl Network for SimulatedNetwork {
    fn know(&self, node: NodeId, address: &str) {
        self.identity.shared.lock().processes[self.identity.process.0 as usize]
            .routes
            .insert(node, address.to_string());
    }

    fn identity(&self) -> Peer {
        self.identity.peer
    }

    fn send(&self, to: Peer, frame: Bytes) {
        self.send_frame(to, None, frame, Delivery::default());
    }

    fn send_with(&self, to: Peer, frame: Bytes, delivery: Delivery) {
        self.send_frame(to, None, frame, delivery);
    }

    fn queued_bytes(&self, to: Peer) -> usize {
        self.identity.shared.lock().machine(self.identity.seat).map_or(0, |machine| machine.queued_bytes(to))
    }

    fn frames_dropped(&self) -> u64 {
        self.identity.shared.lock().machine(self.identity.seat).map_or(0, |machine| machine.frames_dropped())
    }

    fn send_at(&self, node: NodeId, address: &str, frame: Bytes) {
        self.send_frame(Peer::Node(node), Some(address), frame, Delivery::default());
    }

    fn recv(&self) -> impl Future<Output = (Peer, Bytes)> + Send {
        poll_fn(move |context| {
            let mut state = self.identity.shared.lock();
            let now = state.now_micros();
            let process = &mut state.processes[self.identity.process.0 as usize];
            if !process.alive {
                return Poll::Pending;
            }
            if let Some((from, frame)) = process.inbox.pop_front() {
                causes::received(now, (from, self.identity.peer), || xxh3_64(&frame));
                let frame = process.frames.track(frame, now);
                if let Some(machine) = state.machine(self.identity.seat) {
                    machine.handle_message(now, frame.len());
                }
                drop(state);
                return Poll::Ready((from, super::heap::own(frame)));
            }
            let outdated = process.receiver.replace(context.waker().clone());
            drop(state);
            drop(outdated);
            Poll::Pending
        })
    }
}

/// Test control over the network. Changes apply to subsequent frames; partitions also apply to frames in flight.
#[derive(Debug, Clone)]
pub struct NetworkControl {
    pub(super) shared: Arc<Shared>,
}

impl NetworkControl {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }

    /// Settings of every link that has none of its own.
    pub fn default_link(&self) -> LinkSettings {
        self.shared.lock().network.default_link
    }

    /// Sets the settings of links without an override.
    pub fn set_default_link(&self, settings: LinkSettings) {
        self.shared.lock().network.default_link = settings;
    }

    /// Sets the link between a client and its near node, in both directions. The default is reliable with 50 microseconds of latency.
    pub fn set_near_link(&self, settings: LinkSettings) {
        self.shared.lock().network.near_link = settings;
    }

    /// Overrides the settings of one direction. Returns the previous override.
    pub fn set_link(&self, from: Peer, to: Peer, settings: LinkSettings) -> Option<LinkSettings> {
        let mut state = self.shared.lock();
        let met = state.network.overrides.get(&(from, to)).map_or(0, |special| special.met);
        let earlier = state.network.overrides.insert((from, to), LinkOverride { settings, met });
        earlier.map(|special| special.settings)
    }

    /// Removes the override of one direction. Returns the number of frames sent with it.
    pub fn clear_link(&self, from: Peer, to: Peer) -> u64 {
        self.shared.lock().network.overrides.remove(&(from, to)).map_or(0, |special| special.met)
    }

    /// Drops every frame from a peer in `from` to a peer in `to`, until [`NetworkControl::unblock`]. Partitions may overlap; a
    /// frame passes only if none blocks it.
    pub fn block(&self, from: &[Peer], to: &[Peer]) -> PartitionId {
        self.add_partition(vec![(from.iter().copied().collect(), to.iter().copied().collect())])
    }

    /// Drops every frame between different groups, in both directions. Peers in no group are unaffected.
    pub fn split(&self, groups: &[Vec<Peer>]) -> PartitionId {
        let groups: Vec<BTreeSet<Peer>> = groups.iter().map(|group| group.iter().copied().collect()).collect();
        let mut ways = Vec::new();
        for (index, group) in groups.iter().enumerate() {
            let others = groups.iter().enumerate().filter(|(other, _)| *other != index);
            ways.push((group.clone(), others.flat_map(|(_, other)| other.iter().copied()).collect()));
        }
        self.add_partition(ways)
    }

    fn add_partition(&self, ways: Vec<(BTreeSet<Peer>, BTreeSet<Peer>)>) -> PartitionId {
        let mut state = self.shared.lock();
        let id = PartitionId(state.network.partitions.len() as u64);
        let mut words = vec![id.0];
        for (from, to) in &ways {
            words.extend([from.len() as u64, to.len() as u64]);
            words.extend(from.iter().chain(to).map(|peer| who(*peer)));
        }
        state.record_harness("block", &words);
        state.network.partitions.push(Partition { ways, active: true, met: 0 });
        state.network.partitions_active += 1;
        id
    }

    /// Heals a partition. Returns the number of frames it dropped.
    pub fn unblock(&self, id: PartitionId) -> u64 {
        let mut state = self.shared.lock();
        let partition = &mut state.network.partitions[id.0 as usize];
        let met = partition.met;
        if std::mem::replace(&mut partition.active, false) {
            state.network.partitions_active -= 1;
            state.record_harness("unblock", &[id.0]);
        }
        met
    }

    /// The number of frames a partition has dropped. Also available after it has healed.
    pub fn frames_blocked(&self, id: PartitionId) -> u64 {
        self.shared.lock().network.partitions[id.0 as usize].met
    }
}
