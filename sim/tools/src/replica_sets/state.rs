//! The state of a replica set and its clients, and its successor states. The model has a single row that is present or absent:
//! once a client has observed it, every later read must return it.

use cluster::replica_set::{Admission, Configuration, Disk, Request, admit, majority};
use cluster::world::NodeId;

use super::{Rule, Scope};

/// Disks, A to F.
pub(super) const DISKS: usize = 6;

/// A bitmask of disks.
pub(super) type Disks = u8;

/// Receives a successor state, the step to it, and whether that step violates the guarantee.
type Tell<'t> = dyn FnMut(State, Step, bool) + 't;

/// What one disk holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Seat {
    /// Whether it has the row.
    pub(super) has_row: bool,
    /// The newest epoch that it has stored.
    pub(super) epoch: u8,
    pub(super) is_lost: bool,
    /// The sources that it has read while rebuilding.
    pub(super) read: Disks,
}

/// The client operation in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) enum Operation {
    #[default]
    None,
    Write {
        epoch: u8,
        acknowledged: Disks,
    },
    /// Has two phases: collect a read quorum, then a confirmation quorum.
    Read {
        epoch: u8,
        answered: Disks,
        found: bool,
        confirmed: Disks,
        is_chosen: bool,
    },
}

/// The complete model state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct State {
    pub(super) seats: [Seat; DISKS],
    /// The sequence of epochs so far, as an index into [`Histories`].
    pub(super) history: u16,
    /// Whether a write was acknowledged or a read returned the row.
    pub(super) is_promised: bool,
    pub(super) operation: Operation,
}

/// A state transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Decided,
    Lost(usize),
    Emptied(usize),
    Forgot(usize),
    Got(usize),
    Filled { disk: usize, from: usize },
    Acknowledged { disk: usize, epoch: u8, is_done: bool },
    Answered { disk: usize, epoch: u8, has_row: bool },
    Confirmed { disk: usize, epoch: u8 },
    Returned { disk: usize, epoch: u8, found: bool },
}

/// The distinct sequences of epochs that the metadata group may have decided.
pub(super) struct Histories<'s> {
    scope: &'s Scope,
    /// The configurations, and how many of the scope's changes were begun.
    all: Vec<(Vec<Configuration>, usize)>,
}

pub(super) fn disk(place: usize) -> Disk {
    Disk { node: NodeId(place as u16 + 1), number: place as u64 }
}

fn set(names: &str) -> Vec<Disk> {
    names.bytes().map(|name| disk(usize::from(name - b'A'))).collect()
}

fn has(disks: Disks) -> impl Fn(Disk) -> bool {
    move |disk| disks >> disk.number & 1 == 1
}

impl<'s> Histories<'s> {
    pub(super) fn new(scope: &'s Scope) -> Self {
        let founded = Configuration::founded(1, set(scope.members)).expect("a scope has a replica set");
        Self { scope, all: vec![(vec![founded], 0)] }
    }

    /// The configuration of an epoch.
    pub(super) fn at(&self, history: u16, epoch: u8) -> &Configuration {
        &self.all[usize::from(history)].0[usize::from(epoch) - 1]
    }

    /// The latest configuration.
    pub(super) fn last(&self, history: u16) -> &Configuration {
        let epochs = &self.all[usize::from(history)].0;
        &epochs[epochs.len() - 1]
    }

    fn after(&mut self, history: u16, next: Configuration, begun: usize) -> u16 {
        let mut epochs = self.all[usize::from(history)].0.clone();
        epochs.push(next);
        let found = self.all.iter().position(|known| *known == (epochs.clone(), begun));
        let number = found.unwrap_or_else(|| {
            self.all.push((epochs, begun));
            self.all.len() - 1
        });
        u16::try_from(number).expect("a scope has few changes")
    }

    /// The histories that result from each possible next decision.
    fn decisions(&mut self, state: &State, without: Option<Rule>) -> Vec<u16> {
        let current = self.last(state.history).clone();
        let begun = self.all[usize::from(state.history)].1;
        let is_filled = |filling: Disk| {
            let read = state.seats[filling.number as usize].read;
            if without == Some(Rule::FilledByEnough) { read != 0 } else { current.is_filled(has(read)) }
        };
        let completed = current.completed(is_filled).map(|next| (next, begun));
        let changed = self.scope.changes.get(begun).map(|members| {
            (current.change_to(set(members)).expect("all sets of a scope have the same size"), begun + 1)
        });
        [completed, changed].into_iter().flatten().map(|(next, begun)| self.after(state.history, next, begun)).collect()
    }
}

/// Calls `tell` with each successor state, its step, and whether the step is a violation.
pub(super) fn follow(state: &State, histories: &mut Histories<'_>, without: Option<Rule>, tell: &mut Tell<'_>) {
    for history in histories.decisions(state, without) {
        let mut next = State { history, ..*state };
        if without != Some(Rule::FilledInOneEpoch) {
            next.seats.iter_mut().for_each(|seat| seat.read = 0);
        }
        tell(next, Step::Decided, false);
    }
    let histories = &*histories;
    let current = histories.last(state.history);
    let epochs = current.epoch() as u8;
    for at in 0..DISKS {
        let seat = state.seats[at];
        let is_known = (1..=epochs).any(|epoch| histories.at(state.history, epoch).has(disk(at)));
        if seat.is_lost || !is_known {
            continue;
        }
        let mut with = |changed: Seat, step| {
            if changed != seat {
                let mut next = *state;
                next.seats[at] = changed;
                tell(next, step, false);
            }
        };
        if histories.scope.may_be_lost.as_bytes().contains(&(b'A' + at as u8)) {
            match without {
                Some(Rule::AnEmptyDiskIsNew) => with(Seat::default(), Step::Emptied(at)),
                _ => with(Seat { is_lost: true, ..Seat::default() }, Step::Lost(at)),
            }
        }
        if without == Some(Rule::EpochsAreStored) && seat.epoch > 1 {
            with(Seat { epoch: 1, ..seat }, Step::Forgot(at));
        }
        with(Seat { has_row: true, ..seat }, Step::Got(at));
        if current.filling().any(|filling| filling == disk(at)) {
            for from in (0..DISKS).filter(|&from| from != at && seat.read >> from & 1 == 0) {
                let mut next = *state;
                let Some(has_row) = asked(&mut next, from, current, Request::Fill, without) else { continue };
                let seat = &mut next.seats[at];
                seat.has_row |= has_row;
                seat.read |= 1 << from;
                seat.epoch = epochs;
                tell(next, Step::Filled { disk: at, from }, false);
            }
        }
    }
    operate(state, histories, epochs, without, tell);
}

/// Sends a request to a disk. Returns whether it has the row, or `None` if it does not serve the request.
fn asked(state: &mut State, at: usize, of: &Configuration, request: Request, without: Option<Rule>) -> Option<bool> {
    let seat = &mut state.seats[at];
    if seat.is_lost {
        return None;
    }
    let answers_older = without == Some(Rule::NothingOlder);
    let stored = if answers_older { u64::from(seat.epoch).min(of.epoch()) } else { u64::from(seat.epoch) };
    match admit(of, disk(at), stored, request) {
        Admission::Outdated | Admission::NotServing => return None,
        Admission::StoreFirst if request == Request::Fill && without == Some(Rule::SourcesStoreTheEpoch) => {}
        Admission::StoreFirst => seat.epoch = seat.epoch.max(of.epoch() as u8),
        Admission::Serve => {}
    }
    Some(seat.has_row)
}

/// Generates the next steps of the client operation.
fn operate(state: &State, histories: &Histories<'_>, epochs: u8, without: Option<Rule>, tell: &mut Tell<'_>) {
    let (first, last) = match state.operation {
        Operation::None => (1, epochs),
        Operation::Write { epoch, .. } if without == Some(Rule::OneEpochAQuorum) => (epoch, epochs),
        Operation::Write { epoch, .. } | Operation::Read { epoch, .. } => (epoch, epoch),
    };
    for epoch in first..=last {
        let of = histories.at(state.history, epoch);
        for at in 0..DISKS {
            if !state.is_promised && !matches!(state.operation, Operation::Read { .. }) {
                write(state, at, epoch, of, without, tell);
            }
            if !matches!(state.operation, Operation::Write { .. }) {
                read(state, at, epoch, of, without, tell);
            }
        }
    }
}

fn write(state: &State, at: usize, epoch: u8, of: &Configuration, without: Option<Rule>, tell: &mut Tell<'_>) {
    let (begun, before) = match state.operation {
        Operation::Write { epoch, acknowledged } => (epoch, acknowledged),
        _ => (epoch, 0),
    };
    let mut next = *state;
    if before >> at & 1 == 1 || asked(&mut next, at, of, Request::Write, without).is_none() {
        return;
    }
    next.seats[at].has_row = true;
    let acknowledged = before | 1 << at;
    let quorum = majority(of.members().filter(|disk| of.serves(*disk)).count());
    let is_done = match without {
        Some(Rule::OneEpochAQuorum) => acknowledged.count_ones() as usize >= quorum,
        Some(Rule::QuorumOfTheNewSet) => of.is_read(has(acknowledged), quorum),
        // The completed configuration contains only the new set.
        Some(Rule::QuorumOfTheOldSet) => {
            let over = of.completed(|_| true).unwrap_or_else(|| of.clone());
            over.is_read(has(acknowledged), quorum)
        }
        _ => of.is_written(has(acknowledged), quorum),
    };
    next.operation = if is_done { Operation::None } else { Operation::Write { epoch: begun, acknowledged } };
    next.is_promised = is_done;
    tell(next, Step::Acknowledged { disk: at, epoch, is_done }, false);
}

fn read(state: &State, at: usize, epoch: u8, of: &Configuration, without: Option<Rule>, tell: &mut Tell<'_>) {
    let (mut answered, mut found, mut confirmed, mut is_chosen) = match state.operation {
        Operation::Read { answered, found, confirmed, is_chosen, .. } => (answered, found, confirmed, is_chosen),
        _ => (0, false, 0, false),
    };
    let members = of.members().filter(|disk| of.serves(*disk)).count();
    let wanted = members + 1 - majority(members);
    let mut next = *state;
    let was_chosen = is_chosen;
    let mut agree = false;
    let has_row = if is_chosen {
        // Confirming a row that was found writes it back. Any response confirms an absent row.
        let asked = if confirmed >> at & 1 == 1 { None } else { asked(&mut next, at, of, Request::Write, without) };
        let Some(has_row) = asked else { return };
        next.seats[at].has_row |= found;
        confirmed |= 1 << at;
        has_row
    } else {
        let asked = if answered >> at & 1 == 1 { None } else { asked(&mut next, at, of, Request::Read, without) };
        let Some(has_row) = asked else { return };
        if has_row && !found {
            (found, confirmed) = (true, 0);
        }
        confirmed |= if has_row == found { 1 << at } else { 0 };
        answered |= 1 << at;
        is_chosen = of.is_read(has(answered), wanted);
        agree = confirmed == answered;
        has_row
    };
    let is_unconfirmed = match without {
        Some(Rule::NothingIsConfirmed) => !found,
        Some(Rule::AgreementIsConfirmed) => agree,
        _ => false,
    };
    if is_chosen && (is_unconfirmed || of.is_held(has(confirmed), wanted)) {
        next.operation = Operation::None;
        next.is_promised |= found;
        tell(next, Step::Returned { disk: at, epoch, found }, state.is_promised && !found);
        return;
    }
    // Once the result is chosen, the first-phase responses no longer matter.
    let answered = if is_chosen { 0 } else { answered };
    next.operation = Operation::Read { epoch, answered, found, confirmed, is_chosen };
    let step =
        if was_chosen { Step::Confirmed { disk: at, epoch } } else { Step::Answered { disk: at, epoch, has_row } };
    tell(next, step, false);
}
