//! Explores every order of the writes of one key and the steps of two publishers, with the real outbox and head.
//!
//! ```text
//!   the shard has each change once, in order       a change that it lacks is in the outbox
//! ```
//!
//! Registers are atomic here. A publisher may start over after any step. Each rule is also left out in turn, which must yield a
//! counterexample.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use stormglass_world::search::check_states;

use super::{HEAD_BYTES, Head, SPAN, Segment, bytes_of, last_versions};
use crate::versioning::{Cause, Outbox, Stamp, StoredChange};
use crate::world::NodeId;

const WRITES: u64 = 3;

impl Head {
    /// How cluster version 4 appended, whose heads a feed may still have. If this one is full, its segment must have been stored.
    pub(super) fn append(&self, changes: Vec<StoredChange>, now_micros: u64) -> Self {
        let mut next = if self.is_full { self.without_segment(bytes_of(&self.open)) } else { self.clone() };
        next.follows_segment = false;
        next.untrimmed = changes.len() as u32;
        next.open.changes.extend(changes);
        next.open.appended_micros = now_micros;
        assert!((next.open.changes.len() as u64) < SPAN, "a segment has more changes than sequence numbers");
        next.is_full = next.open.encoded_len() >= HEAD_BYTES.get();
        next
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// The head's last changes are trimmed before the outbox is read.
    TrimsBeforeReading,
    /// The head is read before the outbox.
    HeadComesFirst,
    /// An append fails if the head has changed.
    AppendIsConditional,
    /// A change leaves the outbox only once it is appended.
    TrimsAfterAppending,
    /// A trim leaves later changes.
    TrimStopsAtVersion,
    /// A full head is stored as a segment before the next replaces it.
    SegmentComesFirst,
    /// A reserved head takes no small append.
    ReservationBinds,
    /// A reserved segment is never replaced.
    FirstSegmentWins,
    /// Retention keeps the last append while it cannot be trimmed, as on a full disk.
    RetentionKeepsUntrimmed,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Publisher {
    step: usize,
    head: Option<Bytes>,
    outbox: Bytes,
}

/// The registers are encoded. No head occurs twice, so it is its own version.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    written: u64,
    outbox: Bytes,
    head: Option<Bytes>,
    segments: BTreeMap<u64, Bytes>,
    publishers: [Publisher; 2],
}

impl State {
    fn segment(&self, number: u64) -> Option<Segment> {
        Segment::decode(self.segments.get(&number)?.clone()).ok()
    }
}

fn outbox(bytes: &Bytes) -> Outbox {
    Outbox::decode(bytes.clone()).expect("the model encoded it")
}

fn head(bytes: &Option<Bytes>) -> Head {
    Head::read(bytes.clone()).expect("the model encoded it")
}

fn version(time: u64) -> Stamp {
    Stamp { time, node: NodeId(1) }
}

struct Model(Option<Rule>);

impl Model {
    fn keeps(&self, rule: Rule) -> bool {
        self.0 != Some(rule)
    }

    fn trim(&self, state: &mut State, changes: &[StoredChange]) {
        let mut rest = outbox(&state.outbox);
        for published in last_versions(changes).into_values() {
            rest.trim(if self.keeps(Rule::TrimStopsAtVersion) { published } else { version(WRITES) });
        }
        state.outbox = rest.encode_to_vec().into();
    }

    /// One step. `is_large` is whether the publisher takes its changes for large.
    fn publish(&self, mut state: State, own: usize, is_large: bool) -> State {
        let mut publisher = std::mem::take(&mut state.publishers[own]);
        let (read, changes) = (head(&publisher.head), outbox(&publisher.outbox).changes(None));
        let mut appended = read.append(changes.clone(), 0);
        appended.is_full = appended.open.changes.len() >= 2;
        let new = Segment { changes: changes.clone(), appended_micros: 0 };
        let is_direct = read.is_reserved && (is_large || self.keeps(Rule::ReservationBinds));
        if is_direct && state.segments.contains_key(&read.reserved()) {
            appended = Head { is_reserved: is_large, ..read.append_segment(&new) };
        }
        match publisher.step {
            0 => publisher.head = state.head.clone(),
            1 if self.keeps(Rule::TrimsBeforeReading) => {
                let stored = read
                    .untrimmed_segment()
                    .filter(|number| *number >= head(&state.head).first())
                    .and_then(|number| state.segment(number));
                self.trim(&mut state, stored.as_ref().map_or(read.untrimmed(), |segment| &segment.changes));
            }
            2 => publisher.outbox = state.outbox.clone(),
            3 if changes.is_empty() => return state,
            3 if !self.keeps(Rule::HeadComesFirst) => publisher.head = state.head.clone(),
            3 if !self.keeps(Rule::TrimsAfterAppending) => self.trim(&mut state, &changes),
            3 if is_large && !read.is_reserved => {
                if publisher.head != state.head {
                    return state;
                }
                state.head = Some(read.reserve().encode_to_vec().into());
                publisher.head = state.head.clone();
            }
            4 if read.is_full && self.keeps(Rule::SegmentComesFirst) => {
                state.segments.insert(read.number, read.open.encode_to_vec().into());
            }
            5 if is_direct
                && !(state.segments.contains_key(&read.reserved()) && self.keeps(Rule::FirstSegmentWins)) =>
            {
                state.segments.insert(read.reserved(), new.encode_to_vec().into());
            }
            6 if publisher.head != state.head && self.keeps(Rule::AppendIsConditional) => return state,
            // The publisher goes on with the head that it has written.
            6 => {
                state.head = Some(appended.encode_to_vec().into());
                publisher = Publisher { head: state.head.clone(), ..Publisher::default() };
            }
            _ => {}
        }
        state.publishers[own] = Publisher { step: publisher.step + 1, ..publisher };
        state
    }

    /// Retention without a trim. The segment stays in the state, because readers have seen it.
    fn remove_first_segment(&self, state: &State) -> Option<State> {
        let head = head(&state.head);
        let first = state.segment(1).filter(|_| head.first() == 1 && head.number > 1)?;
        let may_remove = head.first() < head.last_append() || !self.keeps(Rule::RetentionKeepsUntrimmed);
        let head = Some(head.without_oldest(first.changes.len(), 0).encode_to_vec().into());
        may_remove.then(|| State { head, ..state.clone() })
    }

    fn successors(&self, state: &State) -> Vec<State> {
        let mut all = Vec::new();
        for own in 0..2 {
            let mut restarted = state.clone();
            restarted.publishers[own] = Publisher::default();
            all.extend([self.publish(state.clone(), own, false), self.publish(state.clone(), own, true), restarted]);
        }
        all.extend(self.remove_first_segment(state));
        if state.written < WRITES {
            let (written, mut longer) = (state.written + 1, outbox(&state.outbox));
            longer.push(version(written), None, Cause::Write);
            all.push(State { written, outbox: longer.encode_to_vec().into(), ..state.clone() });
        }
        all
    }

    fn is_safe(state: &State) -> bool {
        let head = head(&state.head);
        let stored = (1..head.number).filter_map(|number| state.segment(number));
        let shard = Vec::from_iter(stored.chain([head.open]).flat_map(|it| it.changes).map(|it| it.version().time));
        let waiting = Vec::from_iter(outbox(&state.outbox).changes(None).iter().map(|it| it.version().time));
        let count = shard.len() as u64;
        shard.into_iter().eq(1..=count) && (count + 1..=state.written).all(|missing| waiting.contains(&missing))
    }

    fn explore(&self) -> Result<usize, Box<State>> {
        check_states(State::default(), |state| self.successors(state), Self::is_safe)
    }
}

#[test]
fn a_shard_gets_each_change_once_in_any_order_of_events() {
    let states = Model(None).explore().unwrap_or_else(|state| panic!("{state:#?}"));
    assert!(states > 1_000, "only {states} states");
}

#[test]
fn each_rule_is_needed() {
    use Rule::*;
    let rules = [
        TrimsBeforeReading,
        HeadComesFirst,
        AppendIsConditional,
        TrimsAfterAppending,
        TrimStopsAtVersion,
        SegmentComesFirst,
        ReservationBinds,
        FirstSegmentWins,
        RetentionKeepsUntrimmed,
    ];
    assert_eq!(Vec::from_iter(rules.into_iter().filter(|rule| Model(Some(*rule)).explore().is_ok())), []);
}
