//! The writes of one key: how long each must be retained, and which stored values account for it.
//!
//! ```text
//!   single values   until a later write or delete is acknowledged; a later or concurrent value accounts for it
//!   cart items      until a client tries to remove the item
//!   cells           until a delete, enough newer cells, or the retention period may have removed it
//! ```

use std::collections::BTreeMap;

use super::clocks::Clocks;
use crate::check::cells::{AGE_MICROS, LATEST, is_aged};
use crate::check::removals::Rewrites;
use crate::history::{History, Operation, OperationKind, Outcome};

/// How a keyspace resolves the writes of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Model {
    LastWriteWins,
    /// Registers and documents.
    Linearizable,
    Siblings,
    Cells,
}

/// Whether stored values account for a write, from worst to best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Presence {
    Missing,
    /// They come from an earlier operation, to which a wrong clock may have given a higher timestamp.
    ClockError,
    /// They may come from an operation that replaced it.
    Possible,
    /// They include the write, or one that certainly replaces it.
    Certain,
}

/// When an operation was acknowledged. One with an unknown outcome may take effect at any later time.
pub(super) fn acknowledged_micros(operation: &Operation) -> u64 {
    operation.completed_micros.filter(|_| operation.outcome.is_ok()).unwrap_or(u64::MAX)
}

/// The writes and deletes of one key that may have taken effect. Lists are in the order of invocation.
pub(super) struct Writes<'h> {
    pub(super) model: Model,
    clocks: &'h Clocks,
    all: Vec<&'h Operation>,
    deletes: Vec<&'h Operation>,
    by_value: BTreeMap<&'h str, &'h Operation>,
}

impl<'h> Writes<'h> {
    pub(super) fn by_key(model: Model, history: &'h History, clocks: &'h Clocks) -> BTreeMap<&'h str, Self> {
        let mut keys = BTreeMap::new();
        for operation in &history.operations {
            if operation.kind == OperationKind::Read || matches!(operation.outcome, Outcome::Fail { .. }) {
                continue;
            }
            let empty = || Self { model, clocks, all: Vec::new(), deletes: Vec::new(), by_value: BTreeMap::new() };
            let writes = keys.entry(operation.key.as_str()).or_insert_with(empty);
            writes.all.push(operation);
            match &operation.written {
                Some(value) => drop(writes.by_value.insert(value, operation)),
                None => writes.deletes.push(operation),
            }
        }
        keys
    }

    /// Each acknowledged write, with the time from which it may be gone. Deletes are included for single values only.
    pub(super) fn obligations(&self, rewrites: &Rewrites) -> Vec<(&'h Operation, u64)> {
        let obligation = |write: &'h Operation| {
            let until_micros = match self.model {
                Model::LastWriteWins | Model::Linearizable => self.replaced_micros(write),
                Model::Siblings => self.taken_out_micros(write.written.as_deref()?, rewrites),
                Model::Cells if write.written.is_none() => return None,
                Model::Cells => self.dropped_micros(write),
            };
            Some((write, until_micros.unwrap_or(u64::MAX)))
        };
        self.all.iter().copied().filter(|write| write.outcome.is_ok()).filter_map(obligation).collect()
    }

    pub(super) fn all(&self) -> &[&'h Operation] {
        &self.all
    }

    /// Whether a write of this value may have taken effect.
    pub(super) fn is_written(&self, value: &str) -> bool {
        self.by_value.contains_key(value)
    }

    fn invoked_from(&self, micros: u64) -> impl Iterator<Item = &'h Operation> {
        self.all[self.all.partition_point(|other| other.invoked_micros < micros)..].iter().copied()
    }

    fn replaced_micros(&self, write: &Operation) -> Option<u64> {
        let mut later = self.invoked_from(acknowledged_micros(write).saturating_add(1));
        later.find(|other| other.outcome.is_ok()).map(acknowledged_micros)
    }

    fn taken_out_micros(&self, item: &str, rewrites: &Rewrites) -> Option<u64> {
        let takes = |id| rewrites.get(id).is_none_or(|rewrite| rewrite.taken.split(' ').any(|taken| taken == item));
        self.deletes.iter().find(|delete| takes(&delete.id)).map(|delete| delete.invoked_micros)
    }

    /// A cell's timestamp is the time of its invocation.
    fn dropped_micros(&self, cell: &Operation) -> Option<u64> {
        let newer =
            || self.invoked_from(cell.invoked_micros).filter(|other| other.id != cell.id && other.written.is_some());
        let overwritten = newer().next().filter(|other| other.invoked_micros == cell.invoked_micros);
        let deleted = self.deletes.iter().copied().find(|delete| acknowledged_micros(delete) >= cell.invoked_micros);
        let retention = match is_aged(&cell.key) {
            true => Some(cell.invoked_micros + AGE_MICROS),
            false => newer().nth(LATEST as usize - 1).map(|other| other.invoked_micros),
        };
        overwritten.into_iter().chain(deleted).map(|other| other.invoked_micros).chain(retention).min()
    }

    /// Whether `values`, found at `at_micros`, account for `write`.
    pub(super) fn presence(&self, write: &Operation, values: &[String], at_micros: u64) -> Presence {
        if write.written.as_ref().is_some_and(|value| values.contains(value)) {
            return Presence::Certain;
        }
        match (self.model, values.first()) {
            (Model::Siblings, _) => Presence::Missing,
            (Model::Cells, _) | (_, None) => {
                let begun = self.deletes.iter().take_while(|delete| delete.invoked_micros <= at_micros);
                let last = begun.max_by_key(|delete| acknowledged_micros(delete));
                // A tombstone does not identify the delete that wrote it.
                last.map_or(Presence::Missing, |delete| self.replaces(delete, write).min(Presence::Possible))
            }
            (_, Some(value)) => {
                self.by_value.get(value.as_str()).map_or(Presence::Missing, |other| self.replaces(other, write))
            }
        }
    }

    fn replaces(&self, other: &Operation, write: &Operation) -> Presence {
        let precedes = |first: &Operation, second: &Operation| acknowledged_micros(first) < second.invoked_micros;
        let may_outrank = |first: &Operation, second: &Operation| {
            matches!(self.model, Model::LastWriteWins | Model::Cells)
                && self.clocks.highest(acknowledged_micros(first))
                    >= self.clocks.lowest(second.invoked_micros, acknowledged_micros(second))
        };
        match (precedes(other, write), precedes(write, other)) {
            (true, _) if may_outrank(other, write) => Presence::ClockError,
            (true, _) => Presence::Missing,
            (_, true) if !may_outrank(write, other) => Presence::Certain,
            _ => Presence::Possible,
        }
    }
}
