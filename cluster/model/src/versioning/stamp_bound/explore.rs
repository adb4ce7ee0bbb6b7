//! Explores every order of two or three writes and any reads of one key at a majority, with clocks that say anything.
//!
//! A history is safe if no read returns a value that a later write has replaced, no value returns after another was read in its place,
//! and no write is refused for its stamp. Each rule is left out in turn, in the smallest scope that has the events which it is about.

use std::collections::BTreeSet;

use stormglass_world::search::check_states;

/// Replicas 0 to 2 serve at first. In a move, 3 takes the place of 0.
const OLD_QUORUMS: [[usize; 2]; 3] = [[0, 1], [0, 2], [1, 2]];
const NEW_QUORUMS: [[usize; 2]; 3] = [[1, 2], [1, 3], [2, 3]];

/// What a clock may show.
const CLOCK_READINGS: [u8; 2] = [1, 10];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// A write is stamped above what a quorum reports.
    Ask,
    /// It uses no answer to a question that was sent before it arrived.
    FreshAnswer,
    RaiseBeforeVisible,
    /// A row that is written back or repaired raises the bound too.
    RaiseForEveryOrigin,
    /// The bound survives a restart.
    Durable,
    /// A replica with rows of an older build is asked by key.
    UnknownAsksByKey,
    CoverWatermark,
    /// During a move, the next replica set must answer too.
    AskBothSets,
    /// A restarted coordinator begins a new series.
    UniqueStamps,
    /// A superseded write keeps its stamp.
    StampOnce,
    /// A cell that is asked for by key also asks for its covering tombstone.
    AskCoveringTombstone,
    /// A covering delete that asks by key also asks for the cells beneath it.
    AskBeneath,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    Stable,
    Restarts,
    OldData,
    Purge,
    Move,
    /// The second write is a covering delete, and all ask by key.
    Cells,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    /// The time, and the series.
    stamp: (u8, u8),
    /// The number of the write, from 1.
    value: u8,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Replica {
    /// The key's own row, and the covering tombstone.
    rows: [Row; 2],
    bound: u8,
    watermark: u8,
    has_old_data: bool,
}

impl Replica {
    fn visible(&self) -> Row {
        self.rows[0].max(self.rows[1])
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    #[default]
    NotBegun,
    Arrived,
    /// With the replicas that have acknowledged it, one bit each.
    Stamped(Row, u8),
    Ended,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    replicas: [Replica; 4],
    writes: [Phase; 3],
    /// For each write, the values that had taken effect when it arrived, one bit each.
    precedes: [u8; 3],
    /// The values that were acknowledged or read. Bit 0 is the initial one.
    effective: u8,
    /// The values that no read may return any more.
    replaced: u8,
    last_read: u8,
    /// An answer that the coordinator has kept.
    kept_answer: Option<u8>,
    is_move_complete: bool,
    is_violated: bool,
}

struct Model {
    scope: Scope,
    without: Option<Rule>,
}

impl Model {
    fn has(&self, rule: Rule) -> bool {
        self.without != Some(rule)
    }

    fn write_count(&self) -> usize {
        if self.scope == Scope::Cells { 3 } else { 2 }
    }

    /// Which of a replica's two rows a write goes to.
    fn slot(&self, value: u8) -> usize {
        usize::from(self.scope == Scope::Cells && value == 2)
    }

    /// A replica of the new set has learned that the move is complete, so only that set acknowledges.
    fn quorums(&self, state: &State) -> Vec<Vec<usize>> {
        if state.is_move_complete {
            return NEW_QUORUMS.map(Vec::from).into();
        }
        if self.scope != Scope::Move {
            return OLD_QUORUMS.map(Vec::from).into();
        }
        OLD_QUORUMS.iter().flat_map(|old| NEW_QUORUMS.map(|new| [*old, new].concat())).collect()
    }

    /// Replicas 2 and 3 know of the completed move, and refuse a coordinator that does not. The others may still answer it.
    fn asked_quorums(&self, state: &State) -> Vec<Vec<usize>> {
        let mut quorums = self.quorums(state);
        if self.scope == Scope::Move && !self.has(Rule::AskBothSets) {
            quorums.push(vec![0, 1]);
        }
        quorums
    }

    fn answer(&self, replica: &Replica, value: u8) -> u8 {
        if self.scope == Scope::Cells {
            let own = self.slot(value);
            let rule = if own == 0 { Rule::AskCoveringTombstone } else { Rule::AskBeneath };
            return if self.has(rule) { replica.visible().stamp.0 } else { replica.rows[own].stamp.0 };
        }
        if replica.has_old_data && self.has(Rule::UnknownAsksByKey) {
            return replica.visible().stamp.0;
        }
        replica.bound.max(if self.has(Rule::CoverWatermark) { replica.watermark } else { 0 })
    }

    fn store(&self, replica: &mut Replica, row: Row, raises: bool) {
        if raises {
            replica.bound = replica.bound.max(row.stamp.0);
        }
        let held = &mut replica.rows[self.slot(row.value)];
        *held = row.max(*held);
    }

    fn stamps(&self, state: &State, write: usize) -> Vec<Row> {
        let value = write as u8 + 1;
        let highest = |quorum: &Vec<usize>| quorum.iter().map(|at| self.answer(&state.replicas[*at], value)).max();
        let mut floors: BTreeSet<u8> = self.asked_quorums(state).iter().filter_map(highest).collect();
        floors.extend(state.kept_answer);
        if !self.has(Rule::Ask) {
            floors.insert(0);
        }
        // Each write may come from another process of the coordinator.
        let series = if self.has(Rule::UniqueStamps) { value } else { 0 };
        let row = |floor: u8, clock: u8| Row { stamp: (clock.max(floor + 1), series), value };
        floors.into_iter().flat_map(|floor| CLOCK_READINGS.map(|clock| row(floor, clock))).collect()
    }

    fn write_steps(&self, state: State, write: usize, next: &mut Vec<State>) {
        let with_phase = |mut state: State, phase| {
            state.writes[write] = phase;
            state
        };
        match state.writes[write] {
            Phase::NotBegun if write == 0 || self.may_follow(state.writes[write - 1]) => {
                let mut arrived = with_phase(state, Phase::Arrived);
                arrived.precedes[write] = state.effective;
                next.push(arrived);
            }
            Phase::NotBegun | Phase::Ended => {}
            Phase::Arrived => {
                next.extend(
                    self.stamps(&state, write).into_iter().map(|row| with_phase(state, Phase::Stamped(row, 0))),
                );
            }
            Phase::Stamped(row, acknowledged) => {
                let replicas = if self.scope == Scope::Move { 4 } else { 3 };
                for at in (0..replicas).filter(|at| acknowledged & 1 << at == 0) {
                    let mut stored = with_phase(state, Phase::Stamped(row, acknowledged | 1 << at));
                    stored.is_violated |= row.stamp.0 <= state.replicas[at].watermark && state.precedes[write] & 2 != 0;
                    self.store(&mut stored.replicas[at], row, self.has(Rule::RaiseBeforeVisible));
                    next.push(stored);
                    if !self.has(Rule::StampOnce) && state.replicas[at].visible() > row {
                        next.push(with_phase(state, Phase::Arrived));
                    }
                }
                let is_stored = |quorum: &Vec<usize>| quorum.iter().all(|at| acknowledged & 1 << at != 0);
                if self.quorums(&state).iter().any(is_stored) {
                    let mut ended = with_phase(state, Phase::Ended).taking_effect(row.value);
                    for at in (0..replicas).filter(|at| acknowledged & 1 << at != 0) {
                        self.store(&mut ended.replicas[at], row, true);
                    }
                    next.push(ended);
                }
            }
        }
    }

    /// The writes of cells are sequential, which keeps three of them within reach.
    fn may_follow(&self, earlier: Phase) -> bool {
        if self.scope == Scope::Cells { earlier == Phase::Ended } else { earlier != Phase::NotBegun }
    }

    /// A read compares stamps, and writes the newest row back where the stamp is lower.
    fn read(&self, mut state: State, quorum: &[usize]) -> State {
        let newest = quorum.iter().map(|at| state.replicas[*at].visible()).max().expect("a quorum is not empty");
        for at in quorum {
            if state.replicas[*at].visible().stamp < newest.stamp {
                self.store(&mut state.replicas[*at], newest, self.has(Rule::RaiseForEveryOrigin));
            }
        }
        state.is_violated |= state.replaced & 1 << newest.value != 0;
        if newest.value != state.last_read {
            state.replaced |= 1 << state.last_read;
        }
        state.last_read = newest.value;
        state.taking_effect(newest.value)
    }

    fn scope_steps(&self, state: State, next: &mut Vec<State>) {
        let changed = |at: usize, change: &dyn Fn(&mut Replica)| {
            let mut changed = state;
            change(&mut changed.replicas[at]);
            changed
        };
        let is_between_writes = state.writes[..2] == [Phase::Ended, Phase::NotBegun];
        match self.scope {
            Scope::Restarts if !self.has(Rule::Durable) => {
                next.extend((0..3).map(|at| changed(at, &|replica| replica.bound = 0)));
            }
            // The ceiling is above the rows.
            Scope::Restarts => {
                next.extend((0..3).map(|at| changed(at, &|replica| replica.bound = replica.bound.max(12))))
            }
            Scope::OldData if is_between_writes => {
                next.extend((0..3).map(|at| changed(at, &|replica| (replica.bound, replica.has_old_data) = (0, true))));
            }
            Scope::Purge if is_between_writes => {
                let mut purged = state;
                for replica in &mut purged.replicas {
                    replica.watermark = 15;
                }
                next.push(purged);
            }
            Scope::Move if !state.is_move_complete => {
                for sources in OLD_QUORUMS {
                    let mut complete = State { is_move_complete: true, ..state };
                    for at in sources {
                        self.store(&mut complete.replicas[3], state.replicas[at].visible(), true);
                    }
                    // Acknowledgements count in one epoch.
                    for phase in &mut complete.writes {
                        if let Phase::Stamped(_, acknowledged) = phase {
                            *acknowledged = 0;
                        }
                    }
                    next.push(complete);
                }
            }
            _ => {}
        }
    }

    fn successors(&self, state: State) -> Vec<State> {
        let mut next = Vec::new();
        for write in 0..self.write_count() {
            self.write_steps(state, write, &mut next);
        }
        next.extend(self.quorums(&state).iter().map(|quorum| self.read(state, quorum)));
        if !self.has(Rule::FreshAnswer) {
            next.push(State { kept_answer: state.replicas.iter().map(|replica| replica.bound).max(), ..state });
        }
        self.scope_steps(state, &mut next);
        next
    }

    /// The number of reachable states, or one that is not safe.
    fn explore(&self) -> Result<usize, Box<State>> {
        let start = State { effective: 1, ..State::default() };
        check_states(start, |state| self.successors(*state), |state| !state.is_violated)
    }
}

impl State {
    /// A value was acknowledged or read, so those that preceded its write are replaced.
    fn taking_effect(mut self, value: u8) -> Self {
        self.effective |= 1 << value;
        if value > 0 {
            self.replaced |= self.precedes[usize::from(value) - 1];
        }
        self
    }
}

#[test]
fn writes_at_a_majority_are_linearizable_whatever_the_clocks_say() {
    for scope in [Scope::Stable, Scope::Restarts, Scope::OldData, Scope::Purge, Scope::Move, Scope::Cells] {
        let explored = Model { scope, without: None }.explore();
        assert!(explored.as_ref().is_ok_and(|states| *states > 100), "{scope:?}: {explored:?}");
    }
}

#[test]
fn each_rule_that_is_left_out_has_a_counterexample() {
    for (rule, scope) in [
        (Rule::Ask, Scope::Stable),
        (Rule::FreshAnswer, Scope::Stable),
        (Rule::RaiseBeforeVisible, Scope::Stable),
        (Rule::RaiseForEveryOrigin, Scope::Stable),
        (Rule::Durable, Scope::Restarts),
        (Rule::UnknownAsksByKey, Scope::OldData),
        (Rule::CoverWatermark, Scope::Purge),
        (Rule::AskBothSets, Scope::Move),
        (Rule::UniqueStamps, Scope::Stable),
        (Rule::StampOnce, Scope::Stable),
        (Rule::AskCoveringTombstone, Scope::Cells),
        (Rule::AskBeneath, Scope::Cells),
    ] {
        assert!(Model { scope, without: Some(rule) }.explore().is_err(), "{rule:?} is not needed");
    }
}
