//! The replica's invariants, which run only in simulations. They read the engine's shadow, so they see what was really written.
//!
//! ```text
//!   every write    rows, promises and GC watermarks never go back                          this file
//!   every reply    the store holds what the reply says, durably where that is promised     replies.rs
//!   every result   enough nodes have stored the row; a purge leaves no older value         holders.rs
//!   every ballot   builds on the chosen rows, and applies no write twice                   proposals.rs
//!   indexes        the entries of a partition equal those recomputed from its rows         ../indexes/check.rs
//! ```

mod holders;
mod proposals;
mod replies;

use std::ops::Bound;
use std::sync::OnceLock;

use bytes::Bytes;
use engine::{Db, Sequence};
use stormglass_world::{invariant, observer};

use self::holders::Holders;
pub use self::proposals::expect_durable_votes;
use super::keys::{PREFIX_BYTES, SYSTEM_KEYSPACE, keys_of, readable_key};
use super::{Replica, inventory, promises, watermarks};
use crate::ring::PartitionId;
use crate::versioning::{ReadRow, covers};
use crate::world::NodeId;

/// Takes the engine key of a row, and the row or `None` if it is removed.
type RowWatcher = Box<dyn Fn(&[u8], Option<&[u8]>) + Send + Sync>;

/// Shows `watcher` every row that a node of this simulation stores or removes. A simulation has one watcher.
pub fn watch_rows(watcher: RowWatcher) {
    if let Some(slot) = observer::of_run::<OnceLock<RowWatcher>>() {
        assert!(slot.set(watcher).is_ok(), "the simulation has a watcher of rows already");
    }
}

/// Has every write of a node's engine checked, and its rows counted among the [`Holders`].
pub(super) fn watch_writes(db: &Db, node: NodeId) {
    let (Some((shadow, _)), Some(holders)) = (db.shadow(), observer::of_run::<Holders>()) else { return };
    holders.register(node, shadow);
    let row_watcher = observer::of_run::<OnceLock<RowWatcher>>().unwrap_or_default();
    shadow.watch(Box::new(move |key, before, after| {
        let Some((keyspace, _)) = key.split_first_chunk().filter(|_| key.len() >= PREFIX_BYTES) else { return };
        let keyspace = u32::from_be_bytes(*keyspace);
        let of_key = |checked: Result<(), String>| checked.map_err(|what| format!("{}: {what}", readable_key(key)));
        if keyspace == SYSTEM_KEYSPACE {
            invariant("GC watermarks never go back", || of_key(watermarks::check_advance(key, before, after)));
        } else if keyspace < inventory::KEYSPACES_END {
            if let Some(watcher) = row_watcher.get() {
                watcher(key, after);
            }
            let after = after.map(|bytes| ReadRow::decode(Bytes::copy_from_slice(bytes))).transpose();
            invariant("rows never go back", || {
                let after = after.map_err(|error| error.to_string())?;
                let checked = check_advance(before, after.as_ref());
                holders.note(node, key, after);
                of_key(checked)
            });
        } else if promises::is_promise_keyspace(keyspace) {
            invariant("Paxos promises never go back", || of_key(promises::check_advance(before, after)));
        }
    }));
}

impl Replica {
    /// What the engine's shadow has in a range of a partition; `None` in production, or if that is not known.
    pub(super) fn shadowed_entries(
        &self,
        keyspace: u32,
        partition: PartitionId,
        (from, until): (&[u8], &[u8]),
        at: Sequence,
    ) -> Option<Vec<(Bytes, Bytes)>> {
        let (Bound::Included(start), Bound::Excluded(end)) = keys_of(keyspace, partition, from, until) else {
            return None;
        };
        self.db.shadow()?.0.entries(&start, &end, at)
    }
}

fn check_advance(before: Option<&Bytes>, after: Option<&ReadRow>) -> Result<(), String> {
    match (before.and_then(|before| ReadRow::decode(before.clone()).ok()), after) {
        (Some(before), Some(after)) if !covers(after, &before) => {
            Err(format!("version {} replaces {}, which it does not cover", after.row.stamp, before.row.stamp))
        }
        _ => Ok(()),
    }
}
