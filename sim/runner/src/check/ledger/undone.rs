//! Finds the deletes of cart items and cells that a fault has undone on every disk.
//!
//! No later write replaces such a delete, so it must last to the end of the run.

use super::KeyState;
use super::losses::Sources;
use super::writes::{Model, Writes, acknowledged_micros};
use crate::check::carts;
use crate::history::{History, Operation};

/// The ids of one key's acknowledged deletes whose values are back in all copies.
pub(super) fn undone(sources: &Sources<'_>, writes: &Writes<'_>, state: &KeyState, at_micros: u64) -> Vec<u32> {
    // A replica without a row may have purged the tombstone.
    if state.destroyed.is_none()
        || state.keepers.is_empty()
        || state.keepers.iter().any(|node| !state.copies.contains_key(node))
    {
        return Vec::new();
    }
    let is_everywhere = |value: &String| state.copies.values().all(|row| row.values.contains(value));
    let present: Vec<&Operation> =
        writes.all().iter().copied().filter(|write| write.written.as_ref().is_some_and(is_everywhere)).collect();
    let Some(first) = present.first() else { return Vec::new() };
    if writes.model == Model::Siblings {
        // The cart checker knows when a concurrent update may bring an item back.
        let begun = writes.all().iter().copied().filter(|write| write.invoked_micros <= at_micros);
        let history = History { operations: begun.cloned().collect() };
        let items: Vec<&str> = present.iter().filter_map(|write| write.written.as_deref()).collect();
        let cart = [(first.key.clone(), Some(items.join(" ")))].into();
        let risen = carts::check(&history, sources.rewrites, &cart, at_micros).risen;
        return risen.anomalies.iter().filter_map(|anomaly| anomaly.operations.last().copied()).collect();
    }
    // A deleted cell stays on the disk, below its tombstone.
    let newest_tombstone = state.copies.values().filter_map(|row| row.version).max();
    let deletes = present.iter().filter_map(|cell| delete_of(writes, cell, at_micros));
    deletes.filter(|id| sources.versions.get(id).copied() > newest_tombstone).collect()
}

/// The first delete that followed the write of a cell, and was acknowledged before `at_micros`.
pub(super) fn delete_of(writes: &Writes<'_>, cell: &Operation, at_micros: u64) -> Option<u32> {
    let mut deletes =
        writes.all().iter().filter(|delete| delete.written.is_none() && acknowledged_micros(delete) < at_micros);
    deletes.find(|delete| acknowledged_micros(cell) < delete.invoked_micros).map(|delete| delete.id)
}
