//! Explores every order of the steps of two transactions on two keys, beside a worker, a reader or a backup.
//!
//! ```text
//!   a transaction commits on what it has read       a key, with its intent and that one's record, has the committed value
//!   a read returns a moment of its own time         a backup returns some moment
//! ```
//!
//! Registers are atomic here; the explorer of `register` shows that they are. An actor that takes no further step has crashed, and any
//! coordinator may be taken for dead. Each rule is also left out in turn, which must yield a counterexample.

use bytes::Bytes;
use stormglass_world::search::check_states;

use super::visible;
use crate::api::Phase;
use crate::register::Current;
use crate::versioning::{Holder, Intent, Stamp, Tagged};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// The record exists before the first intent.
    RecordComesFirst,
    /// A key that is only read gets an intent too.
    ReadsTakeIntents,
    /// Only a pending record becomes committed, or aborted.
    CommitIsConditional,
    AbortIsConditional,
    /// A coordinator that has begun to commit cannot be aborted without the record.
    OnlyPendingIsWounded,
    /// A resolution removes only its own transaction's intent.
    ResolutionNamesItsIntent,
    /// The record is deleted after the last key is resolved.
    RecordOutlivesIntents,
    /// A reader that finds no record reads the key again.
    MissingRecordRereads,
    /// A read of several keys needs two equal rounds.
    ReadsTwice,
    /// No record changes between the checkpoints of a backup.
    BackupHoldsRecords,
    /// The idempotency key is checked under its intent, and not only looked up at the start.
    IdempotencyKeyIsAnItem,
}

/// The third actor. With `Repeat`, both transactions are one request, and the second key is its idempotency key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scene {
    Worker,
    Reader,
    Backup,
    Repeat,
}

/// A value has a bit for each transaction that has written the key, and so is also its version.
type Values = [u8; 2];

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    value: u8,
    /// The transaction, and what it writes.
    intent: Option<(usize, Option<u8>)>,
}

/// An actor's progress with an intent in its way: the holder, and whether that has committed. `None` while its abort is on the way.
type Obstacle = Option<(usize, Option<bool>)>;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Coordinator {
    step: usize,
    phase: Phase,
    read: Values,
    obstacle: Obstacle,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    rows: [Row; 2],
    records: [Phase; 2],
    coordinators: [Coordinator; 2],
    /// The values after each commit. The reader and the backup keep those from their start on.
    moments: Vec<Values>,
    is_wrong: bool,
    /// The worker's step, and the transaction that it finishes.
    worker: (usize, Obstacle),
    /// The values that the reader has collected, and the row whose intent it is asking about.
    collected: Vec<u8>,
    covered: Option<Row>,
    checkpoints: ([Option<Row>; 2], Option<[Phase; 2]>),
}

struct Model(Scene, Option<Rule>);

fn effective(row: Row, records: [Phase; 2]) -> u8 {
    row.intent.filter(|(holder, _)| records[*holder] == Phase::Committed).and_then(|(_, new)| new).unwrap_or(row.value)
}

impl State {
    fn committed(&self) -> Values {
        *self.moments.last().expect("there is always one")
    }

    fn with(&self, change: impl FnOnce(&mut Self)) -> Self {
        let mut next = self.clone();
        change(&mut next);
        next
    }
}

impl Model {
    fn keeps(&self, rule: Rule) -> bool {
        self.1 != Some(rule)
    }

    /// The first transaction writes both keys. The second one reads the first key, and writes the other.
    fn writes(&self, transaction: usize, key: usize) -> bool {
        transaction == 0 || key == 1 || self.0 == Scene::Repeat
    }

    fn resolve(&self, row: &mut Row, (holder, is_committed): (usize, bool)) {
        let is_meant = |intent: &mut (usize, _)| intent.0 == holder || !self.keeps(Rule::ResolutionNamesItsIntent);
        if let Some((_, new)) = row.intent.take_if(is_meant) {
            row.value = new.filter(|_| is_committed).unwrap_or(row.value);
        }
    }

    /// One step towards the fate of a transaction, by its record.
    fn consult(&self, state: &mut State, holder: usize, is_aborting: bool) -> Obstacle {
        let record = &mut state.records[holder];
        if is_aborting && (*record == Phase::Pending || !self.keeps(Rule::AbortIsConditional)) {
            *record = Phase::Aborted;
        }
        Some((holder, (*record != Phase::Pending).then_some(*record == Phase::Committed)))
    }

    /// The same by its coordinator, which gives it up if it can.
    fn wound(&self, state: &mut State, holder: usize) -> Obstacle {
        let phase = &mut state.coordinators[holder].phase;
        if *phase == Phase::Pending || (*phase == Phase::Committing && !self.keeps(Rule::OnlyPendingIsWounded)) {
            *phase = Phase::Aborted;
        }
        matches!(phase, Phase::Committed | Phase::Aborted).then_some((holder, Some(*phase == Phase::Committed)))
    }

    fn stage(&self, state: &State, own: usize, key: usize) -> Vec<State> {
        let mut next = state.clone();
        match next.coordinators[own].obstacle.take() {
            Some((holder, None)) => {
                next.coordinators[own].obstacle = self.consult(&mut next, holder, true);
                return vec![next];
            }
            Some((holder, Some(is_committed))) => self.resolve(&mut next.rows[key], (holder, is_committed)),
            None => {}
        }
        if let Some((holder, _)) = next.rows[key].intent {
            let by_record = next.with(|it| it.coordinators[own].obstacle = self.consult(it, holder, false));
            return vec![by_record, next.with(|it| it.coordinators[own].obstacle = self.wound(it, holder))];
        }
        let (row, coordinator) = (&mut next.rows[key], &mut next.coordinators[own]);
        (coordinator.read[key], coordinator.step) = (row.value, coordinator.step + 1);
        if self.0 == Scene::Repeat && key == 1 && row.value != 0 && self.keeps(Rule::IdempotencyKeyIsAnItem) {
            coordinator.phase = Phase::Aborted;
        } else if self.writes(own, key) || self.keeps(Rule::ReadsTakeIntents) {
            row.intent = Some((own, self.writes(own, key).then_some(row.value | 1 << own)));
        }
        vec![next]
    }

    fn commit(&self, state: &mut State, own: usize) {
        let is_committed = state.records[own] == Phase::Pending || !self.keeps(Rule::CommitIsConditional);
        state.coordinators[own].phase = if is_committed { Phase::Committed } else { Phase::Aborted };
        if is_committed {
            let read = state.coordinators[own].read;
            state.is_wrong |= read != state.committed() || (self.0 == Scene::Repeat && read != [0, 0]);
            state.records[own] = Phase::Committed;
            state.moments.push([0, 1].map(|key| read[key] | u8::from(self.writes(own, key)) << own));
        }
    }

    fn coordinate(&self, state: &State, own: usize) -> Vec<State> {
        let Coordinator { step, phase, .. } = state.coordinators[own];
        let mut next = state.with(|it| it.coordinators[own].step += 1);
        let is_record_first = self.keeps(Rule::RecordComesFirst);
        match step {
            0 => {
                next.coordinators[own].phase = Phase::Pending;
                next.records[own] = if is_record_first { Phase::Pending } else { Phase::Unknown };
            }
            // They take the keys in opposite orders.
            1 | 2 => return self.stage(state, own, (step + own) % 2),
            3 if phase == Phase::Pending => {
                next.coordinators[own].phase = Phase::Committing;
                next.records[own] = if is_record_first { next.records[own] } else { Phase::Pending };
            }
            3 => next.coordinators[own].step += 1,
            4 => self.commit(&mut next, own),
            5..8 => self.finish(&mut next, step - 5, (own, phase == Phase::Committed)),
            8 => next.coordinators[own].phase = Phase::Unknown,
            _ => return Vec::new(),
        }
        vec![next]
    }

    fn finish(&self, state: &mut State, step: usize, fate: (usize, bool)) {
        match if self.keeps(Rule::RecordOutlivesIntents) { step } else { (step + 2) % 3 } {
            2 => state.records[fate.0] = Phase::Unknown,
            key => self.resolve(&mut state.rows[key], fate),
        }
    }

    fn work(&self, state: &State) -> Vec<State> {
        match state.worker {
            (_, None) => {
                let found = (0..2).filter(|holder| state.records[*holder] != Phase::Unknown);
                found.map(|holder| state.with(|it| it.worker.1 = self.consult(it, holder, false))).collect()
            }
            (_, Some((holder, None))) => vec![state.with(|it| it.worker.1 = self.consult(it, holder, true))],
            (3, _) => vec![state.with(|it| it.worker = (0, None))],
            (step, Some((holder, Some(is_committed)))) => vec![state.with(|it| {
                self.finish(it, step, (holder, is_committed));
                it.worker.0 += 1;
            })],
        }
    }

    /// What a reader takes from a row, by the real rule.
    fn seen(&self, row: Row, phase: Phase) -> Option<u8> {
        let tagged = |value: u8| Some(Tagged::plain(Bytes::from(vec![value])));
        let write = row.intent.and_then(|(_, new)| Some((Stamp::NEVER, tagged(new?))));
        let current = Current { value: tagged(row.value), version: None };
        let seen = visible(current, Intent { holder: Holder::default(), write }, phase).and_then(|it| it.value);
        seen.map(|it| it.value[0])
            .or((phase == Phase::Unknown && !self.keeps(Rule::MissingRecordRereads)).then_some(row.value))
    }

    fn read(&self, state: &State) -> Vec<State> {
        let (collected, mut next) = (&state.collected, state.clone());
        let rounds = if self.keeps(Rule::ReadsTwice) { 2 } else { 1 };
        match next.covered.take() {
            Some(row) => {
                let holder = row.intent.expect("it is covered").0;
                let phases = [state.records[holder], state.coordinators[holder].phase];
                return phases.map(|phase| next.with(|it| it.collected.extend(self.seen(row, phase)))).into();
            }
            None if collected.len() == 2 * rounds => {
                let values = [collected[0], collected[1]];
                next.is_wrong |= collected.ends_with(&values) && !state.moments.contains(&values);
                next.collected.clear();
            }
            None => {
                if collected.is_empty() {
                    next.moments = vec![state.committed()];
                }
                match state.rows[collected.len() % 2] {
                    row @ Row { intent: Some((_, Some(_))), .. } => next.covered = Some(row),
                    row => next.collected.push(row.value),
                }
            }
        }
        vec![next]
    }

    fn back_up(&self, state: &State) -> Vec<State> {
        let mut next =
            Vec::from_iter((0..2).map(|key| state.with(|it| _ = it.checkpoints.0[key].get_or_insert(it.rows[key]))));
        next.push(state.with(|it| _ = it.checkpoints.1.get_or_insert(it.records)));
        next
    }

    fn successors(&self, state: &State) -> Vec<State> {
        let mut all = [self.coordinate(state, 0), self.coordinate(state, 1)].concat();
        let taken = state.checkpoints.0.iter().flatten().count() + state.checkpoints.1.iter().count();
        let is_held = (1..3).contains(&taken) && self.keeps(Rule::BackupHoldsRecords);
        all.retain(|next| !is_held || next.records == state.records);
        all.extend(match self.0 {
            Scene::Worker | Scene::Repeat => self.work(state),
            Scene::Reader => self.read(state),
            Scene::Backup => self.back_up(state),
        });
        all
    }

    fn is_safe(state: &State) -> bool {
        let is_restorable = match state.checkpoints {
            ([Some(first), Some(second)], Some(records)) => {
                state.moments.contains(&[first, second].map(|row| effective(row, records)))
            }
            _ => true,
        };
        let is_seen = |(place, value): (usize, &u8)| state.moments.iter().any(|moment| moment[place % 2] == *value);
        let is_current = state.rows.map(|row| effective(row, state.records)) == state.committed();
        !state.is_wrong && is_restorable && is_current && state.collected.iter().enumerate().all(is_seen)
    }

    fn explore(&self) -> Result<usize, Box<State>> {
        check_states(State { moments: vec![[0, 0]], ..State::default() }, |state| self.successors(state), Self::is_safe)
    }
}

const SCENES: [Scene; 4] = [Scene::Worker, Scene::Reader, Scene::Backup, Scene::Repeat];

#[test]
fn transactions_reads_and_backups_are_atomic_in_any_order_of_events() {
    for scene in SCENES {
        let states = Model(scene, None).explore().unwrap_or_else(|state| panic!("{scene:?}: {state:#?}"));
        assert!(states > 1_000, "{scene:?} has only {states} states");
    }
}

#[test]
fn each_rule_is_needed() {
    use Rule::*;
    let rules = [
        RecordComesFirst,
        ReadsTakeIntents,
        CommitIsConditional,
        AbortIsConditional,
        OnlyPendingIsWounded,
        ResolutionNamesItsIntent,
        RecordOutlivesIntents,
        MissingRecordRereads,
        ReadsTwice,
        BackupHoldsRecords,
        IdempotencyKeyIsAnItem,
    ];
    let is_needless = |rule: &Rule| SCENES.iter().all(|scene| Model(*scene, Some(*rule)).explore().is_ok());
    assert_eq!(Vec::from_iter(rules.into_iter().filter(is_needless)), []);
}
