//! Replaces timing-sensitive fault start times with event triggers.
//!
//! ```text
//!   { at: 5.12s, for: 1ms, disk_error: { node: n2, .. } }     a millisecond earlier or later, nothing fails
//!     ──▶ { when: { node: n2, operation: sync, file: wal, count: 3 }, for: 1ms, disk_error: { node: n2, .. } }
//! ```
//!
//! Such a time reproduces the failure in one build only, because any change in message or sync timing moves the critical moment.
//! For runs with few operations, this pass tries a set of simple triggers and picks the one that fails with the most seeds. It
//! keeps the fixed time if that does better.

use cluster::world::NodeId;

use super::edit::edited;
use super::search::Search;
use crate::scenario::{Condition, Cue, Member, NodeChoice, Scenario, Start};
use crate::world::{FileKind, FileOperation, MessageKind};

/// The pass is skipped for runs with more operations, where event counts are hard to follow.
const OPERATIONS_MOST: usize = 24;
/// A time is not sensitive if the failure survives a shift of this size.
const MOVED_MICROS: u64 = 1_000;
/// The highest trigger count to try.
const COUNT_MOST: u64 = 4;
/// Number of seeds used to compare triggers.
const SEEDS: u64 = 8;

/// Replaces the timing-sensitive start times.
pub(super) fn triggers(search: &mut Search<'_>) {
    if !(1..=OPERATIONS_MOST).contains(&search.plan().workload.operations.len()) {
        return;
    }
    for place in 0..search.plan().faults.len() {
        let plan = search.plan().clone();
        let Start::At { micros } = plan.faults[place].times else { continue };
        let with_times = |times| edited(&plan, |plan| plan.faults[place].times = times);
        let moved = [micros.saturating_sub(MOVED_MICROS), micros + MOVED_MICROS];
        let moved = moved.map(|micros| with_times(Start::At { micros }));
        if search.is_spent() || search.failing(&moved).len() == moved.len() {
            continue;
        }
        let mut action = plan.faults[place].action.clone();
        let node = match action.node_mut() {
            Some(NodeChoice::Named(node)) => Some(*node),
            _ => None,
        };
        let waiting: Vec<Scenario> = events(node).into_iter().map(|event| with_times(Start::When(event))).collect();
        let striking = search.failing(&waiting);
        let candidates = striking.into_iter().map(|place| &waiting[place]).chain([&plan]);
        // The first of those that fail with the most seeds.
        let steadiest = candidates.min_by_key(|&candidate| {
            let seeds: Vec<Scenario> = (1..=SEEDS).map(|seed| Scenario { seed, ..candidate.clone() }).collect();
            seeds.len() - search.failing(&seeds).len()
        });
        search.one_of(steadiest.filter(|best| **best != plan).cloned().as_slice(), 0);
    }
}

/// Candidate triggers for a fault on `node`, or on no particular node, lowest counts first.
fn events(node: Option<NodeId>) -> Vec<Condition> {
    let operations = [
        (FileOperation::Append, Some(FileKind::Wal)),
        (FileOperation::Sync, Some(FileKind::Wal)),
        (FileOperation::Sync, Some(FileKind::Table)),
        (FileOperation::Rename, None),
    ];
    let operations = operations.map(|(operation, file)| Cue::Operation { node, operation, file });
    use MessageKind::{ClientGet, ClientPut, ClientReply, ReplicaGet, ReplicaPut, ReplicaReply, WriteBack};
    let messages = [ClientPut, ReplicaPut, ReplicaReply, ClientReply, ClientGet, ReplicaGet, WriteBack];
    let to = node.map(Member::Node);
    let messages = messages.map(|message| Cue::Message { message: Some(message.into()), from: None, to });
    let happenings: Vec<Cue> = operations.into_iter().chain(messages).collect();
    let condition = |what, count| Condition { what, count, after: None, from_micros: 0, delay_micros: 0 };
    (1..=COUNT_MOST).flat_map(|count| happenings.iter().map(move |what| condition(*what, count))).collect()
}
