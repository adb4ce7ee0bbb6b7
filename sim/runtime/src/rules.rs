//! Targeted network faults. A rule is a predicate (sender, receiver, message kind, how often) plus a verdict.
//!
//! ```text
//!   drop       the frame is lost                     corrupt    the frame fails its checksum: see below
//!   delay      extra latency                         clog       held until the rule is removed, then delivered
//!   duplicate  sent once more                        pace       each direction is limited in bytes or frames
//!   slow       latency times a factor                           per second; frames queue in order
//!   half-open  lost until either end restarts
//! ```
//!
//! A real frame carries a checksum. On a mismatch the receiver closes the connection, because it has lost the frame boundary
//! (`cluster::world::real::frame`). Corrupt data therefore never reaches a decoder here either: the frame is lost, with all
//! in-flight frames behind it on that connection. Checksum collisions (one in four billion) are not modelled;
//! `cluster/tests/strange_messages.rs` tests the decoder on corrupt bytes.
//!
//! Each rule has its own random stream. Every matching rule applies to a frame, and their effects accumulate.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use stormglass_world::Peer;
use stormglass_world::Rng;

use super::events::Action;
use super::latency::Latency;
use super::network::NetworkControl;
use super::predicate::{Aim, Hit, MessageClass, MessageKind};
use super::protocol::Protocol;
use super::state::{ProcessIndex, State};

/// Identifies a rule. Never reused in a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RuleId(u64);

/// Selects frames and the fault to inject into them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetworkRule {
    /// Senders; `None` for anyone.
    pub from: Option<BTreeSet<Peer>>,
    /// Receivers; `None` for anyone.
    pub to: Option<BTreeSet<Peer>>,
    /// Only this kind of message; `None` for every frame.
    pub message: Option<MessageKind>,
    /// Which matching frames are affected.
    pub hit: Hit,
    /// The fault to inject.
    pub verdict: NetworkVerdict,
}

/// A fault injected into a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NetworkVerdict {
    /// Lost.
    Drop,
    /// Delayed by this extra latency.
    Delay(Latency),
    /// Delivered twice.
    Duplicate,
    /// Corrupted, which resets the connection.
    Corrupt,
    /// Held until the rule is removed.
    Clog,
    /// Queued behind earlier frames in the same direction, at this bandwidth.
    BytesPerSecond(u64),
    /// Sent at least this many microseconds after the previous frame in the same direction.
    EveryMicros(u64),
    /// Latency is multiplied by this factor.
    Slow(u32),
    /// Lost until either end restarts.
    HalfOpen,
}

/// An active rule.
#[derive(Debug)]
struct InForce {
    id: RuleId,
    rule: NetworkRule,
    /// The messages that it selects; `None` for every frame.
    message: Option<MessageClass>,
    aim: Aim,
    /// When each direction's queue drains.
    free_micros: BTreeMap<(Peer, Peer), u64>,
    /// In-flight index and latency of each frame held until the rule is removed.
    held: Vec<(u32, u64)>,
    /// The processes that were running when the rule was installed.
    incarnations: BTreeMap<Peer, Option<ProcessIndex>>,
}

/// The active rules.
#[derive(Debug, Default)]
pub(super) struct Rules {
    in_force: Vec<InForce>,
    next: u64,
}

/// The combined effect of the rules on one frame.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Fate {
    pub(super) lost: bool,
    pub(super) damaged: bool,
    /// The number of extra copies.
    pub(super) copies: u32,
    /// Extra delay before sending.
    pub(super) later_micros: u64,
    /// Its latency is multiplied by this, if not 0.
    pub(super) slow_factor: u64,
    /// The rule that holds it.
    pub(super) held_by: Option<RuleId>,
}

impl Rules {
    pub(super) fn is_empty(&self) -> bool {
        self.in_force.is_empty()
    }

    /// Applies the rules to a frame that is being sent.
    pub(super) fn judge(
        &mut self,
        (from, sender): (Peer, ProcessIndex),
        (to, receiver): (Peer, Option<ProcessIndex>),
        (frame, protocol): (&Bytes, &Protocol),
        now_micros: u64,
    ) -> Fate {
        let mut fate = Fate::default();
        let names_kinds = self.in_force.iter().any(|one| one.message.is_some());
        let kind = names_kinds.then(|| protocol.classify(frame, from)).flatten();
        for one in &mut self.in_force {
            let is_about = one.rule.from.as_ref().is_none_or(|senders| senders.contains(&from))
                && one.rule.to.as_ref().is_none_or(|receivers| receivers.contains(&to))
                && one.message.is_none_or(|message| Some(message) == kind)
                && one.is_same_connection((from, sender), (to, receiver));
            if !is_about || !one.aim.strikes() {
                continue;
            }
            match one.rule.verdict {
                NetworkVerdict::Drop | NetworkVerdict::HalfOpen => fate.lost = true,
                NetworkVerdict::Corrupt => fate.damaged = true,
                NetworkVerdict::Duplicate => fate.copies += 1,
                NetworkVerdict::Slow(factor) => fate.slow_factor = fate.slow_factor.max(1) * u64::from(factor),
                NetworkVerdict::Delay(latency) => fate.later_micros += one.aim.latency(latency),
                NetworkVerdict::Clog => fate.held_by = Some(one.id),
                NetworkVerdict::BytesPerSecond(speed) => {
                    let takes = (frame.len() as u64).saturating_mul(1_000_000).div_ceil(speed.max(1));
                    fate.later_micros += one.queue((from, to), now_micros, takes);
                }
                NetworkVerdict::EveryMicros(every) => {
                    fate.later_micros += one.queue((from, to), now_micros, every);
                }
            }
        }
        fate
    }

    /// Holds a frame until the rule is removed; it arrives `latency_micros` after that.
    pub(super) fn hold(&mut self, id: RuleId, flight: u32, latency_micros: u64) {
        let rule = self.in_force.iter_mut().find(|one| one.id == id).expect("the rule that holds a frame is active");
        rule.held.push((flight, latency_micros));
    }
}

impl InForce {
    /// False if this is a half-open rule and the connection is not the one that existed when it was installed.
    fn is_same_connection(
        &self,
        (from, sender): (Peer, ProcessIndex),
        (to, receiver): (Peer, Option<ProcessIndex>),
    ) -> bool {
        if self.rule.verdict != NetworkVerdict::HalfOpen {
            return true;
        }
        let was = |peer| self.incarnations.get(&peer).copied().flatten();
        was(from) == Some(sender) && receiver.is_some() && was(to) == receiver
    }

    /// Queues a frame behind earlier ones in its direction. Returns the time until it has been transmitted.
    fn queue(&mut self, way: (Peer, Peer), now_micros: u64, takes_micros: u64) -> u64 {
        let free = self.free_micros.entry(way).or_insert(0);
        *free = (*free).max(now_micros).saturating_add(takes_micros);
        *free - now_micros
    }
}

impl Aim {
    fn latency(&mut self, latency: Latency) -> u64 {
        latency.draw(self.stream())
    }
}

impl State {
    fn put_up(&mut self, message: Option<MessageClass>, rule: NetworkRule, rng: Rng) -> RuleId {
        let id = RuleId(self.network.rules.next);
        self.network.rules.next += 1;
        let incarnations = self.peers.iter().map(|(peer, seat)| (*peer, self.seat(*seat).process)).collect();
        self.record_harness("rule", &[id.0]);
        let aim = Aim::new(rule.hit, rng);
        let in_force = InForce { id, rule, message, aim, free_micros: BTreeMap::new(), held: Vec::new(), incarnations };
        self.network.rules.in_force.push(in_force);
        id
    }

    fn take_down(&mut self, id: RuleId) -> u64 {
        let rules = &mut self.network.rules.in_force;
        let Some(place) = rules.iter().position(|one| one.id == id) else { return 0 };
        let ended = rules.remove(place);
        self.record_harness("rule ends", &[id.0]);
        for (flight, latency_micros) in ended.held {
            let due = self.now_micros().saturating_add(latency_micros);
            self.schedule.push(due, Action::Deliver { flight });
        }
        ended.aim.struck
    }
}

impl NetworkControl {
    /// Installs a rule for subsequent frames, with `rng` as its random stream.
    pub fn put_up(&self, rule: NetworkRule, rng: Rng) -> RuleId {
        self.put_up_for(rule.message.map(MessageClass::Kind), rule, rng)
    }

    /// Like [`Self::put_up`], with `message` in place of the rule's own.
    pub fn put_up_for(&self, message: Option<MessageClass>, rule: NetworkRule, rng: Rng) -> RuleId {
        self.shared.lock().put_up(message, rule, rng)
    }

    /// Removes a rule and releases the frames it held. Returns its hit count.
    pub fn take_down(&self, id: RuleId) -> u64 {
        self.shared.lock().take_down(id)
    }
}
