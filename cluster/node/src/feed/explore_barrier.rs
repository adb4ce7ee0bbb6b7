//! Explores every order in which a committed change travels to its shard while a reader passes the barrier.
//!
//! ```text
//!   a reader that reaches the end has the change
//! ```
//!
//! The record and the outbox are each on two of three replicas. Each rule is also left out in turn, which must yield a counterexample.

use stormglass_world::search::check_states;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    ResolveTransactions,
    AwaitOutboxes,
    ReadShard,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Intent,
    Outbox,
    OutboxAndShard,
    Shard,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    place: Place,
    steps_taken: usize,
    has_change: bool,
}

/// Sets of replicas, as bits.
const HOLDERS: u8 = 0b011;
const MAJORITIES: &[u8] = &[0b011, 0b101, 0b110];

fn is_safe(steps: &[Step], listed_sets: &[u8]) -> bool {
    let successors = |state: &State| {
        let further = match state.place {
            Place::Intent => Place::Outbox,
            Place::Outbox => Place::OutboxAndShard,
            Place::OutboxAndShard | Place::Shard => Place::Shard,
        };
        let mut all = vec![State { place: further, ..*state }];
        for is_listed in listed_sets.iter().map(|replicas| replicas & HOLDERS != 0) {
            let mut next = State { steps_taken: state.steps_taken + 1, ..*state };
            match (steps.get(state.steps_taken), state.place) {
                (None, _) => continue,
                (Some(Step::ResolveTransactions), Place::Intent) if is_listed => next.place = Place::Outbox,
                (Some(Step::AwaitOutboxes), Place::Outbox | Place::OutboxAndShard) if is_listed => continue,
                (Some(Step::ReadShard), place) => next.has_change = place >= Place::OutboxAndShard,
                _ => {}
            }
            all.push(next);
        }
        all
    };
    let start = State { place: Place::Intent, steps_taken: 0, has_change: false };
    check_states(start, successors, |state| state.steps_taken < steps.len() || state.has_change).is_ok()
}

#[test]
fn a_reader_gets_every_committed_change_and_each_rule_is_needed() {
    use Step::{AwaitOutboxes, ReadShard, ResolveTransactions};
    let steps = [ReadShard, ResolveTransactions, AwaitOutboxes, ReadShard];
    assert!(is_safe(&steps, MAJORITIES));
    assert!(!is_safe(&steps, &[0b001, 0b100]));
    assert!(!is_safe(&steps[..3], MAJORITIES));
    assert!(!is_safe(&steps[2..], MAJORITIES));
    assert!(!is_safe(&[ResolveTransactions, ReadShard], MAJORITIES));
    assert!(!is_safe(&[AwaitOutboxes, ResolveTransactions, ReadShard], MAJORITIES));
}
