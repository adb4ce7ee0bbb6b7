//! Eventually consistent reads of a linearizable keyspace: one replica answers, but only with committed rows.
//!
//! ```text
//!   this node's rows ── all known to be committed? ─┬─ yes ─▶ the reply
//!                                                   ╰─ no ──▶ a linearizable read ─▶ the reply; its rows are now known
//! ```
//!
//! A replica cannot tell whether a row that it has accepted was chosen, and one that was not may vanish. So a node remembers the rows
//! that linearizable reads have returned. A row that it has forgotten costs another such read.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use engine::world::probe;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::api::GetReply;
use crate::context::{NodeContext, Outcome, Target};
use crate::coordinator::modes::{self, Read};
use crate::coordinator::{Listed, Listing, RUN_ROWS_MIN, Versioned};
use crate::versioning::{ReadRow, Stamp};

/// The rows that a node remembers, in 8 bytes each.
const SLOTS: usize = 1 << 18;

/// The fingerprints of committed rows. A new one overwrites whichever has its slot.
#[derive(Default)]
pub(crate) struct StaleReads(OnceLock<Box<[AtomicU64]>>);

/// What identifies a committed state of a key.
fn fingerprint(keyspace: u32, key: &[u8], version: Stamp, value: Option<&Bytes>) -> u64 {
    let header = [&version.time.to_le_bytes()[..], &version.node.0.to_le_bytes(), &keyspace.to_le_bytes()].concat();
    let seed = xxh3_64_with_seed(key, xxh3_64_with_seed(&header, value.is_some().into()));
    xxh3_64_with_seed(value.map_or(&[], |value| value), seed).max(1)
}

impl StaleReads {
    fn slot(&self, fingerprint: u64) -> &AtomicU64 {
        &self.0.get_or_init(|| (0..SLOTS).map(|_| AtomicU64::new(0)).collect())[fingerprint as usize % SLOTS]
    }

    fn remember(&self, keyspace: u32, key: &[u8], version: Stamp, value: Option<&Bytes>) {
        let fingerprint = fingerprint(keyspace, key, version, value);
        self.slot(fingerprint).store(fingerprint, Ordering::Relaxed);
    }

    /// A row with an intent or an expiry may change without a write, and only a proposal can say whether it has.
    fn is_committed(&self, keyspace: u32, key: &[u8], row: &ReadRow) -> bool {
        let fingerprint = fingerprint(keyspace, key, row.version(), row.row.value.as_ref());
        let is_settled = row.intent().is_none() && row.expires.is_none();
        is_settled && (row.version() == Stamp::NEVER || self.slot(fingerprint).load(Ordering::Relaxed) == fingerprint)
    }

    pub(crate) async fn read(&self, context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply> {
        let (keyspace, key) = (target.coordinator.placement().keyspace(), read.key.clone());
        if let Some(row) = target.coordinator.get_own(&key, target.timeout / 4).await
            && row.as_ref().is_none_or(|row| self.is_committed(keyspace, &key, row))
            && row.as_ref().map(ReadRow::version) >= read.token
        {
            probe("table: one replica answers a read");
            let version = row.as_ref().map(ReadRow::version).filter(|version| *version != Stamp::NEVER);
            return Outcome::of(Ok(GetReply {
                value: row.and_then(|row| row.row.value),
                version,
                ..GetReply::default()
            }));
        }
        let outcome = modes::read(context, target, read).await;
        if let Ok(GetReply { value, version: Some(version), .. }) = &outcome.completed.result {
            self.remember(keyspace, &key, *version, value.as_ref());
        }
        outcome
    }

    pub(crate) async fn scan(&self, context: &NodeContext, target: &Target, listing: &Listing) -> Outcome<Listed> {
        let keyspace = target.coordinator.placement().keyspace();
        let own = target.coordinator.scan_own(listing, target.timeout / 4).await;
        if let Some(own) = &own
            && own.rows.iter().all(|(key, row)| self.is_committed(keyspace, key, row))
        {
            let live = own.rows.iter().filter_map(|(key, row)| Some((key.clone(), Versioned::of(row)?)));
            let page =
                Listed { rows: live.collect(), next: own.next.clone(), nodes: 1, sent: own.rows.len(), read_again: 0 };
            // A quorum can skip a long run of tombstones, which one replica would have to page through each time.
            if page.rows.is_empty() && page.next.is_some() && page.sent >= RUN_ROWS_MIN.get() {
                let mut briefly = target.clone();
                briefly.timeout /= 4;
                let outcome = modes::scan(context, &briefly, listing).await;
                if outcome.completed.result.is_ok() {
                    return outcome;
                }
            }
            probe("table: one replica answers a scan");
            return Outcome::of(Ok(page));
        }
        let outcome = modes::scan(context, target, listing).await;
        let Ok(page) = &outcome.completed.result else { return outcome };
        page.rows.iter().for_each(|(key, Versioned { value, version, .. })| {
            self.remember(keyspace, key, *version, Some(&value.value))
        });
        // A page has no tombstones. One that was here before it stands for a committed state, if the page has passed its key.
        let tombstones = own.iter().flat_map(|own| &own.rows).filter(|(_, row)| row.row.value.is_none());
        for (key, row) in tombstones.filter(|(key, _)| listing.by.is_none() && listing.covers(key, page.next.as_ref()))
        {
            if page.rows.iter().all(|(live, _)| live != key) {
                self.remember(keyspace, key, row.version(), None);
            }
        }
        outcome
    }
}
