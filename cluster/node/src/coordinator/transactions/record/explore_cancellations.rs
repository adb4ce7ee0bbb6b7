//! Explores every order in which the two items of a transaction fail while transfers write both keys.
//!
//! ```text
//!   the values in a cancellation held together
//! ```
//!
//! Transfers are atomic here; `explore.rs` shows that they are. Each rule is also left out in turn, which must yield a counterexample.

use stormglass_world::search::check_states;

const TRANSFERS: u8 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    FailureHoldsKey,
    /// Before it replies, the coordinator checks that no other request has aborted the attempt: through the record, or by wounding it.
    ChecksRecord,
    ChecksOwnPhase,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    transfers: u8,
    /// How many transfers each item has seen.
    seen: [Option<u8>; 2],
    is_record_aborted: bool,
    is_wounded: bool,
    has_replied: bool,
}

fn is_safe(left_out: Option<Rule>) -> bool {
    let keeps = |rule| left_out != Some(rule);
    let successors = |state: &State| {
        let mut all = vec![State { is_record_aborted: true, ..*state }, State { is_wounded: true, ..*state }];
        let has_intent = state.seen != [None; 2] && keeps(Rule::FailureHoldsKey);
        if state.transfers < TRANSFERS && (!has_intent || state.is_record_aborted || state.is_wounded) {
            all.push(State { transfers: state.transfers + 1, ..*state });
        }
        for item in 0..2 {
            let mut next = *state;
            next.seen[item].get_or_insert(state.transfers);
            all.push(next);
        }
        if (state.is_record_aborted && keeps(Rule::ChecksRecord)) || (state.is_wounded && keeps(Rule::ChecksOwnPhase)) {
            all.push(State { transfers: state.transfers, ..State::default() });
        } else if !state.seen.contains(&None) {
            all.push(State { has_replied: true, ..*state });
        }
        all
    };
    check_states(State::default(), successors, |state| !state.has_replied || state.seen[0] == state.seen[1]).is_ok()
}

#[test]
fn a_cancellation_shows_one_moment_and_each_rule_is_needed() {
    assert!(is_safe(None));
    for rule in [Rule::FailureHoldsKey, Rule::ChecksRecord, Rule::ChecksOwnPhase] {
        assert!(!is_safe(Some(rule)), "{rule:?}");
    }
}
