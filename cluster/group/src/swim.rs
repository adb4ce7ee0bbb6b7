//! The failure detector. Each node probes one peer per second and gossips the results (SWIM: Das, Gupta and Motivala, DSN 2002, as
//! implemented by `foca`). It only guides request routing; the metadata group decides membership.
//!
//! ```text
//!   n1 ── ping ──▶ n3, no ack ── "probe n3" ──▶ n2 ── ping ──▶ n3, no ack     suspected ── not refuted in 3 s ──▶ down
//!   n3 or the link recovers: any message from n3 marks it up
//! ```
//!
//! A node considers a peer down only if it has seen that peer up since starting. Peers of unknown state are treated as up.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::num::{NonZeroU8, NonZeroUsize};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::{ArcSwap, Guard};
use bytes::Bytes;
use foca::{AccumulatingRuntime, Config, Foca, NoCustomBroadcast, PostcardCodec, Timer};
use parking_lot::Mutex;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use serde::{Deserialize, Serialize};
use stormglass_world::{Instant, NodeId, Rng, probe};

/// The probe interval.
const PERIOD: Duration = Duration::from_secs(1);

/// The probe timeout.
const ANSWER: Duration = Duration::from_millis(500);

/// How long a suspected node has to refute the suspicion.
const SUSPECTED: Duration = Duration::from_secs(3);

/// How long a direct message keeps its sender marked up, regardless of gossip.
const HEARD: Duration = Duration::from_secs(2);

/// The nodes that this node considers down.
#[derive(Debug, Default)]
pub struct DownNodes {
    nodes: ArcSwap<BTreeSet<NodeId>>,
    /// When each node last sent a message. The next [`Self::set`] fills in the time, so that a message costs no clock read.
    heard: Mutex<BTreeMap<NodeId, Option<Instant>>>,
}

impl DownNodes {
    pub fn load(&self) -> Guard<Arc<BTreeSet<NodeId>>> {
        self.nodes.load()
    }

    /// Whether `node` is down. Must be fast: it is called for every frame.
    pub fn has(&self, node: NodeId) -> bool {
        let gone = self.nodes.load();
        !gone.is_empty() && gone.contains(&node)
    }

    pub fn set(&self, mut gone: BTreeSet<NodeId>, now: Instant) {
        let mut heard = self.heard.lock();
        heard.retain(|_, at| *at.get_or_insert(now) + HEARD > now);
        gone.retain(|node| !heard.contains_key(node));
        if **self.load() != gone {
            probe("swim: the set of down nodes changes");
            self.nodes.store(Arc::new(gone));
        }
    }

    /// Marks `node` up after a message from it, and keeps it so: a node that was isolated gossips that all others are down.
    pub fn is_there(&self, node: NodeId) {
        let mut heard = self.heard.lock();
        heard.insert(node, None);
        if self.has(node) {
            self.nodes.store(Arc::new(self.load().iter().copied().filter(|other| *other != node).collect()));
        }
    }
}

/// A node's SWIM identity for one run; the later start time wins. If the clock stepped back, peers keep the previous identity. The node
/// then learns that it is considered down and advances its start time by one second, then two, four and so on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Life {
    node: u16,
    began_micros: u64,
    renewed: u8,
}

impl foca::Identity for Life {
    type Addr = u16;

    fn renew(&self) -> Option<Self> {
        probe("swim: a node declared down renews its identity");
        let later_micros = 1_000_000 << self.renewed.min(40);
        let began_micros = self.began_micros.saturating_add(later_micros);
        Some(Self { began_micros, renewed: self.renewed.saturating_add(1), ..*self })
    }

    fn addr(&self) -> u16 {
        self.node
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        (self.began_micros, self.renewed) > (adversary.began_micros, adversary.renewed)
    }
}

/// SWIM as a state machine without I/O or a clock. It outputs the messages to send and its next wakeup time.
pub struct Swim {
    foca: Foca<Life, PostcardCodec, ChaCha8Rng, NoCustomBroadcast>,
    timers: BTreeMap<(Instant, u64), Timer<Life>>,
    last_timer: u64,
    /// All nodes seen up since this node started.
    known: BTreeSet<NodeId>,
}

impl fmt::Debug for Swim {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Swim").field("known", &self.known).finish_non_exhaustive()
    }
}

impl Swim {
    /// Creates the state of a node that started at wall time `began_micros`.
    pub fn new(node: NodeId, began_micros: u64, rng: &mut Rng) -> Self {
        let config = Config {
            probe_period: PERIOD,
            probe_rtt: ANSWER,
            num_indirect_probes: NonZeroUsize::new(3).expect("3 is not zero"),
            max_transmissions: NonZeroU8::new(10).expect("10 is not zero"),
            suspect_to_down_after: SUSPECTED,
            notify_down_members: true,
            ..Config::simple()
        };
        let stream = ChaCha8Rng::seed_from_u64(rng.next_u64());
        let foca = Foca::new(Life { node: node.0, began_micros, renewed: 0 }, config, stream, PostcardCodec);
        Self { foca, timers: BTreeMap::new(), last_timer: 0, known: BTreeSet::new() }
    }

    /// Handles a SWIM message and returns the messages to send.
    pub fn hear(&mut self, said: &[u8], now: Instant) -> Vec<(NodeId, Bytes)> {
        let mut runtime = AccumulatingRuntime::new();
        let identity = *self.foca.identity();
        // Ignore invalid messages; gossip will repeat the information.
        let _ = self.foca.handle_data(said, &mut runtime);
        if *self.foca.identity() != identity {
            // Foca now stops probing until it gets a message for its new identity. Peers that renew theirs too would never send one.
            // An empty update resumes the probes, and an announcement is accepted under any identity.
            let _ = self.foca.apply_many(std::iter::empty(), false, &mut runtime);
            self.announce(self.there(), &mut runtime);
        }
        self.done(runtime, now)
    }

    /// Announces this node to members not known to be up, and forgets nodes that are no longer members.
    pub fn greet(&mut self, members: &[NodeId], now: Instant) -> Vec<(NodeId, Bytes)> {
        self.known.retain(|node| members.contains(node));
        let (mut runtime, there) = (AccumulatingRuntime::new(), self.there());
        let own = self.foca.identity().node;
        self.announce(
            members.iter().copied().filter(|member| member.0 != own && !there.contains(member)),
            &mut runtime,
        );
        self.done(runtime, now)
    }

    fn announce(&mut self, to: impl IntoIterator<Item = NodeId>, runtime: &mut AccumulatingRuntime<Life>) {
        for node in to {
            let _ = self.foca.announce(Life { node: node.0, began_micros: 0, renewed: 0 }, &mut *runtime);
        }
    }

    /// The time of the next timer.
    pub fn wakes_at(&self) -> Option<Instant> {
        self.timers.first_key_value().map(|((at, _), _)| *at)
    }

    pub fn wake(&mut self, now: Instant) -> Vec<(NodeId, Bytes)> {
        let mut send = Vec::new();
        while let Some(due) = self.timers.first_entry().filter(|first| first.key().0 <= now) {
            let mut runtime = AccumulatingRuntime::new();
            let _ = self.foca.handle_timer(due.remove(), &mut runtime);
            send.extend(self.done(runtime, now));
        }
        send
    }

    /// The nodes that were up earlier and are now down.
    pub fn gone(&mut self) -> BTreeSet<NodeId> {
        let there = self.there();
        self.known.extend(&there);
        self.known.difference(&there).copied().collect()
    }

    fn there(&self) -> BTreeSet<NodeId> {
        self.foca.iter_members().map(|member| NodeId(member.id().node)).collect()
    }

    fn done(&mut self, mut runtime: AccumulatingRuntime<Life>, now: Instant) -> Vec<(NodeId, Bytes)> {
        while let Some((after, timer)) = runtime.to_schedule() {
            self.last_timer += 1;
            self.timers.insert((now + after, self.last_timer), timer);
        }
        std::iter::from_fn(|| runtime.to_send()).map(|(to, said)| (NodeId(to.node), said)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOBODY: [Vec<u16>; 3] = [Vec::new(), Vec::new(), Vec::new()];

    /// Three nodes whose messages arrive at once, except to and from an isolated node.
    struct Group {
        nodes: Vec<Swim>,
        now: Instant,
    }

    impl Group {
        fn new() -> Self {
            let swim = |number: u16| Swim::new(NodeId(number), 1, &mut Rng::from_seed(u64::from(number)));
            Self { nodes: (1..=3).map(swim).collect(), now: Instant::from_micros(0) }
        }

        fn run(&mut self, seconds: u64, cut_off: Option<u16>) {
            let members: Vec<NodeId> = (1..=3).map(NodeId).collect();
            for _ in 0..seconds * 10 {
                self.now = self.now + Duration::from_millis(100);
                let mut said = Vec::new();
                for (number, node) in (1..).zip(&mut self.nodes) {
                    let sent = node.greet(&members, self.now).into_iter().chain(node.wake(self.now));
                    said.extend(sent.map(|(to, data)| (number, to, data)));
                }
                while let Some((from, to, data)) = said.pop() {
                    if cut_off != Some(from) && cut_off != Some(to.0) {
                        let answers = self.nodes[usize::from(to.0) - 1].hear(&data, self.now);
                        said.extend(answers.into_iter().map(|(next, data)| (to.0, next, data)));
                    }
                }
                self.nodes.iter_mut().for_each(|node| drop(node.gone()));
            }
        }

        fn gone(&mut self) -> [Vec<u16>; 3] {
            [0, 1, 2].map(|place: usize| self.nodes[place].gone().into_iter().map(|node| node.0).collect())
        }
    }

    #[test]
    fn an_isolated_node_and_its_peers_mark_each_other_down_until_the_link_recovers() {
        let mut group = Group::new();
        group.run(5, None);
        assert_eq!(group.gone(), NOBODY);
        group.run(10, Some(3));
        assert_eq!(group.gone(), [vec![3], vec![3], vec![1, 2]]);
        group.run(5, None);
        assert_eq!(group.gone(), NOBODY);
    }

    #[test]
    fn a_node_whose_clock_was_set_back_by_a_day_is_soon_marked_up() {
        let mut group = Group::new();
        group.nodes[2] = Swim::new(NodeId(3), 86_400_000_000, &mut Rng::from_seed(3));
        group.run(5, None);
        group.nodes[2] = Swim::new(NodeId(3), 1, &mut Rng::from_seed(4));
        group.run(60, None);
        assert_eq!(group.gone(), NOBODY);
    }

    #[test]
    fn nodes_that_renew_their_identities_at_once_go_on_probing() {
        use foca::Codec;
        let mut group = Group::new();
        group.run(5, None);
        let src = *group.nodes[2].foca.identity();
        for node in &mut group.nodes[..2] {
            let header = foca::Header {
                src,
                src_incarnation: 0,
                dst: *node.foca.identity(),
                message: foca::Message::TurnUndead,
            };
            let mut message = Vec::new();
            PostcardCodec.encode_header(&header, &mut message).unwrap();
            node.hear(&message, group.now);
        }
        group.run(15, Some(3));
        assert_eq!(group.gone(), [vec![3], vec![3], vec![1, 2]]);
    }

    #[test]
    fn any_message_marks_its_sender_up_and_outweighs_later_gossip() {
        let (gone, at) = (DownNodes::default(), Instant::from_micros);
        gone.set(BTreeSet::from([NodeId(2), NodeId(3)]), at(0));
        gone.is_there(NodeId(2));
        assert!(!gone.has(NodeId(2)));
        gone.is_there(NodeId(4));
        gone.set(BTreeSet::from([NodeId(2), NodeId(3), NodeId(4)]), at(1_000_000));
        assert_eq!(**gone.load(), BTreeSet::from([NodeId(3)]));
        gone.set(BTreeSet::from([NodeId(2), NodeId(3)]), at(9_000_000));
        assert!(gone.has(NodeId(2)));
    }

    #[test]
    fn a_node_never_seen_is_not_down_and_garbage_is_ignored() {
        let mut group = Group::new();
        group.run(10, Some(3));
        assert_eq!(group.gone(), NOBODY);
        assert_eq!(group.nodes[0].hear(b"garbage", group.now), []);
    }
}
