//! Each rule of the ledger, on hand-written histories of one key with replicas n1 to n3.
//!
//! Operations take 10 microseconds. A result is the number of writes [lost, excused by a fault, by an operator, by a clock].

use super::*;
use crate::check::cells::AGE_MICROS;
use crate::check::removals::Rewrite;
use crate::history::{OperationKind, Outcome};

const KEPT: [u64; 4] = [0; 4];
const LOST: [u64; 4] = [1, 0, 0, 0];
const BY_FAULT: [u64; 4] = [0, 1, 0, 0];
const MODELS: [Model; 4] = [Model::LastWriteWins, Model::Linearizable, Model::Siblings, Model::Cells];

struct Case {
    model: Model,
    history: History,
    rewrites: Rewrites,
    clocks: Clocks,
    last: FinalValues,
}

/// Acknowledged writes by their invocation times; an empty value is a delete.
fn case(model: Model, writes: &[(u64, &str)]) -> Case {
    let operations = writes.iter().zip(0..).map(|(&(invoked_micros, value), id)| Operation {
        id,
        session: id,
        coordinator: "n1".to_string(),
        key: "k0".to_string(),
        kind: if value.is_empty() { OperationKind::Delete } else { OperationKind::Write },
        written: (!value.is_empty()).then(|| value.to_string()),
        consistency: "one".to_string(),
        invoked_micros,
        completed_micros: Some(invoked_micros + 10),
        outcome: Outcome::acknowledged(),
    });
    let history = History { operations: operations.collect() };
    Case { model, history, rewrites: Rewrites::new(), clocks: Clocks::default(), last: FinalValues::new() }
}

impl Case {
    fn ending_with(self, value: Option<&str>) -> Self {
        Self { last: [("k0".to_string(), value.map(String::from))].into(), ..self }
    }

    fn result(&self, snapshots: &[(u64, KeyState)]) -> [u64; 4] {
        let mut ledger = Ledger::new(self.model, &self.history, &self.rewrites, &self.clocks);
        for (at_micros, state) in snapshots {
            ledger.observe(*at_micros, |_| state.clone());
        }
        let Balance { lost, excused_by_fault, excused_by_operator, excused_by_clock } = ledger.close(&self.last, 9_000);
        [lost.anomalies.len() as u64, excused_by_fault, excused_by_operator, excused_by_clock]
    }
}

fn row(values: &str) -> Stored {
    Stored { values: values.split_whitespace().map(String::from).collect(), fingerprint: Some(1), version: None }
}

fn on(copies: &[(u16, &str)]) -> KeyState {
    let copies = copies.iter().map(|(node, values)| (NodeId(*node), row(values))).collect();
    KeyState { copies, keepers: [1, 2, 3].map(NodeId).into(), ..KeyState::default() }
}

fn destroyed(cause: Cause, values: &str, left: &[(u16, &str)]) -> KeyState {
    KeyState { destroyed: Some((cause, row(values))), ..on(left) }
}

#[test]
fn a_write_must_be_on_some_disk_once_it_is_acknowledged() {
    for case in MODELS.map(|model| case(model, &[(0, "v1")])) {
        assert_eq!(case.result(&[(5, on(&[])), (50, on(&[(4, "v1")]))]), KEPT);
        assert_eq!(case.result(&[(50, on(&[]))]), LOST);
    }
}

#[test]
fn only_a_row_that_replaced_a_write_brings_it_back_with_its_disk() {
    // The third write ends the obligation of the second, to which the first is concurrent or earlier.
    for (second_micros, expected) in [(5, 0), (100, 1)] {
        let case = case(Model::Linearizable, &[(0, "v1"), (second_micros, "v2"), (300, "v3")]).ending_with(Some("v3"));
        let Case { model, history, rewrites, clocks, last } = &case;
        let versions = &Default::default();
        let logs = &Default::default();
        let mut losses = Losses::new(Sources { model: *model, history, rewrites, clocks, versions, logs });
        for (at_micros, state) in [(200, destroyed(Cause::Detectable, "v1", &[])), (400, on(&[(1, "v1"), (2, "v3")]))] {
            let missing = losses.missing(at_micros, |_| state.clone());
            losses.observe(at_micros, missing, false, |_| state.clone());
        }
        assert_eq!(losses.close(last, &[]).0.anomalies.len(), expected);
    }
}

#[test]
fn a_later_write_does_not_hide_a_loss() {
    let case = case(Model::LastWriteWins, &[(0, "v1"), (100, "v2")]).ending_with(Some("v2"));
    assert_eq!(case.result(&[(50, on(&[])), (150, on(&[(1, "v2")]))]), LOST);
    assert_eq!(case.result(&[(50, on(&[(1, "v1")])), (105, on(&[(1, "v2")]))]), KEPT);
}

#[test]
fn a_copy_that_the_final_read_cannot_reach_is_lost() {
    assert_eq!(case(Model::LastWriteWins, &[(0, "v1")]).ending_with(None).result(&[(50, on(&[(4, "v1")]))]), LOST);
}

#[test]
fn only_the_destruction_of_the_last_copy_is_an_excuse() {
    for case in MODELS.map(|model| case(model, &[(0, "v1")]).ending_with(None)) {
        assert_eq!(case.result(&[(50, destroyed(Cause::Detectable, "v1", &[]))]), BY_FAULT);
        assert_eq!(case.result(&[(5, destroyed(Cause::Detectable, "v1", &[]))]), BY_FAULT);
        assert_eq!(case.result(&[(50, destroyed(Cause::Operator, "v1", &[]))]), [0, 0, 1, 0]);
        assert_eq!(case.result(&[(50, destroyed(Cause::Detectable, "v1", &[(2, "v1")]))]), LOST);
        assert_eq!(case.result(&[(50, destroyed(Cause::Detectable, "", &[]))]), LOST);
    }
}

#[test]
fn an_excuse_lapses_when_a_replica_has_the_write_again() {
    let case = case(Model::LastWriteWins, &[(0, "v1")]).ending_with(None);
    let wipe = (50, destroyed(Cause::Detectable, "v1", &[(4, "v1")]));
    assert_eq!(case.result(&[wipe.clone(), (60, on(&[(4, "v1")]))]), BY_FAULT);
    assert_eq!(case.result(&[wipe, (60, on(&[(2, "v1")]))]), LOST);
}

#[test]
fn a_corrupt_disk_excuses_only_what_no_intact_replica_holds() {
    let case = case(Model::LastWriteWins, &[(0, "v1")]).ending_with(None);
    let corrupt = |copies| [(50, KeyState { corruption: Some(Cause::Detectable), ..on(copies) })];
    assert_eq!(case.result(&corrupt(&[])), BY_FAULT);
    assert_eq!(case.result(&corrupt(&[(2, "v1")])), LOST);
}

#[test]
fn a_silent_rollback_excuses_the_votes_and_dots_that_it_erased() {
    let rollback = [(50, destroyed(Cause::Silent, "v1", &[(2, "v1")]))];
    let results = MODELS.map(|model| case(model, &[(0, "v1")]).ending_with(None).result(&rollback));
    assert_eq!(results, [LOST, BY_FAULT, BY_FAULT, LOST]);
}

#[test]
fn a_delete_is_lost_if_a_tombstone_survived_and_the_value_returns() {
    let case = case(Model::LastWriteWins, &[(0, "v1"), (20, "")]).ending_with(Some("v1"));
    assert_eq!(case.result(&[(50, destroyed(Cause::Detectable, "", &[(2, ""), (3, "v1")]))]), LOST);
    assert_eq!(case.result(&[(50, destroyed(Cause::Detectable, "", &[(3, "v1")]))]), BY_FAULT);
}

#[test]
fn a_clock_error_excuses_only_writes_that_are_closer_than_it_at_that_time() {
    let result = |model, last, points: &[(i64, i64)]| {
        let case = case(model, &[(100, "v1"), (200, "v2")]).ending_with(last);
        Case { clocks: Clocks(vec![points.to_vec()]), ..case }.result(&[])
    };
    for error in [95, -95] {
        let wrong = [(0, error), (900, error)];
        assert_eq!(result(Model::LastWriteWins, Some("v1"), &wrong), [0, 0, 0, 1]);
        assert_eq!(result(Model::LastWriteWins, None, &wrong), LOST);
        assert_eq!(result(Model::Linearizable, Some("v1"), &wrong), LOST);
    }
    assert_eq!(result(Model::LastWriteWins, Some("v1"), &[(0, 85), (900, 85)]), LOST);
    assert_eq!(result(Model::LastWriteWins, Some("v1"), &[(0, 0), (300, 0), (300, -500), (900, -500)]), LOST);
}

#[test]
fn a_cart_item_stays_until_it_is_taken_out() {
    let mut case = case(Model::Siblings, &[(0, "v1"), (20, "v2"), (40, "")]);
    case.rewrites.insert(2, Rewrite { found: "v1 v2".to_string(), taken: "v1".to_string() });
    assert_eq!(case.result(&[(60, on(&[(1, "v2")]))]), KEPT);
    assert_eq!(case.result(&[(35, on(&[(1, "v2")]))]), LOST);
    assert_eq!(case.result(&[(60, on(&[(1, "")]))]), LOST);
}

#[test]
fn a_cell_stays_until_it_is_pushed_out_or_expires() {
    let kept = case(Model::Cells, &[(0, "v1"), (20, "v2"), (40, "v3"), (60, "v4")]);
    assert_eq!(kept.result(&[(80, on(&[(1, "v4 v3 v2")]))]), KEPT);
    assert_eq!(kept.result(&[(80, on(&[(1, "v4 v3")]))]), LOST);
    let mut aged = case(Model::Cells, &[(0, "v1")]);
    aged.history.operations[0].key = "k1".to_string();
    assert_eq!(aged.result(&[(AGE_MICROS - 1, on(&[]))]), LOST);
    assert_eq!(aged.result(&[(AGE_MICROS, on(&[]))]), KEPT);
}
