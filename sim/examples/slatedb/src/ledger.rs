//! Random changes to a range of keys, and the reference that every view of them must equal.
//!
//! One task makes all changes. Each also stores the number of its reference, so any scan, snapshot, checkpoint, clone or recovered
//! state can be compared.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds as _};
use std::sync::{Mutex, MutexGuard};

use slatedb::bytes::Bytes;
use slatedb::config::{MergeOptions, PutOptions, ReadOptions, ScanOptions, Ttl, WriteOptions};
use slatedb::{Db, DbReadOps, Error, IsolationLevel, IterationOrder, ValueDeletable, WriteBatch, WriteHandle};
use stormglass_harness::{Rng, always, invariant, setting};

use crate::releases;
use crate::rows::{LEDGER, Rows, collect, number, value};

/// Holds the number of the reference. It sorts after the other keys.
const NUMBER: Bytes = Bytes::from_static(b"pn");
const KEYS: u64 = 60;

#[derive(Default)]
pub struct Ledger(Mutex<References>);

#[derive(Default)]
struct References {
    /// The rows that each change would leave, from number 1.
    rows: Vec<Rows>,
    /// The last number that was reported as durable.
    durable: u64,
}

enum Change {
    Put(Vec<u8>, PutOptions),
    Merge(Vec<u8>, MergeOptions),
    Delete,
}

fn draw_key(rng: &mut Rng) -> Bytes {
    format!("{LEDGER}{:02}", rng.below(KEYS)).into()
}

/// No TTL ends within a run.
const TTLS: [Ttl; 4] = [Ttl::Default, Ttl::NoExpiry, Ttl::ExpireAfterMillis(86_400_000), Ttl::ExpireAtMillis(1 << 60)];

/// Draws the changes of one write, and applies them to `rows`.
fn draw_changes(rows: &mut Rows, rng: &mut Rng) -> Vec<(Bytes, Change)> {
    let mut changes = Vec::new();
    for _ in 0..rng.below(12) {
        let (key, new) = (draw_key(rng), rng.below(1_000_000));
        let bytes = value(new, rng.below(300) as usize);
        let ttl = TTLS[if rng.chance(1, 2) { 0 } else { rng.below(4) as usize }].clone();
        let change = match rng.below(5) {
            0 => {
                rows.remove(&key);
                Change::Delete
            }
            1 | 2 => {
                *rows.entry(key.clone()).or_default() += new;
                // A batch refuses a merge unless the change that it follows has the same TTL.
                let ttl = match changes.iter().rfind(|(other, _)| *other == key) {
                    Some((_, Change::Put(_, PutOptions { ttl }) | Change::Merge(_, MergeOptions { ttl }))) => {
                        ttl.clone()
                    }
                    Some((_, Change::Delete)) => Ttl::NoExpiry,
                    None => ttl,
                };
                Change::Merge(bytes, MergeOptions { ttl })
            }
            _ => {
                rows.insert(key.clone(), new);
                Change::Put(bytes, PutOptions { ttl })
            }
        };
        changes.push((key, change));
    }
    changes
}

fn compare(name: &'static str, found: &Rows, expected: &Rows) {
    invariant(name, || match found.keys().chain(expected.keys()).find(|key| found.get(*key) != expected.get(*key)) {
        Some(key) => Err(format!("{key:?} is {:?}, not {:?}", found.get(key), expected.get(key))),
        None => Ok(()),
    });
}

fn only(rows: &Rows, is_kept: impl Fn(&Bytes) -> bool) -> Rows {
    rows.iter().filter(|(key, _)| is_kept(key)).map(|(key, number)| (key.clone(), *number)).collect()
}

impl Ledger {
    fn references(&self) -> MutexGuard<'_, References> {
        self.0.lock().expect("a panic ends the run")
    }

    fn reference(&self, number: Option<u64>) -> Rows {
        number.map(|number| self.references().rows[number as usize - 1].clone()).unwrap_or_default()
    }

    /// Checks a scan that covers the ledger's keys.
    pub fn check(&self, rows: &Rows) {
        let found = only(rows, |key| key.starts_with(LEDGER.as_bytes()));
        compare("a full scan equals its reference", &found, &self.reference(rows.get(&NUMBER).copied()));
    }

    /// Makes one change, and reads before and after it. No other may be in progress.
    pub async fn advance(&self, db: &Db, rng: &mut Rng) -> Result<(), Error> {
        let current = db.get(&NUMBER).await?.as_deref().map(number);
        always("a durable change is kept", current.unwrap_or(0) >= self.references().durable);
        let (old, snapshot) = (self.reference(current), releases::snapshot(db).await?);
        let (mut new, next) = (old.clone(), self.references().rows.len() as u64 + 1);
        let mut changes = draw_changes(&mut new, rng);
        changes.push((NUMBER, Change::Put(value(next, 0), PutOptions::default())));
        new.insert(NUMBER, next);
        self.references().rows.push(new.clone());
        // The application may choose a sequence number, if it is higher than all others.
        let options = WriteOptions { seqnum: if rng.chance(1, 16) { snapshot.seq() + 1_000_000 } else { 0 } };
        let written = if rng.chance(1, 2) {
            Some(write_batch(db, changes, &options).await?)
        } else {
            write_transaction(db, changes, &options, &new, rng).await?
        };
        query(&*snapshot, &old, rng).await?;
        drop(snapshot);
        let Some(written) = written else { return query(db, &old, rng).await };
        query(db, &new, rng).await?;
        query_by_recency(db, &new).await?;
        let row = db.get_key_value(&NUMBER).await?.map(|row| (row.seq, row.create_ts));
        always("a row has the stamps of its write", row == Some((written.seqnum(), written.create_ts())));
        if rng.chance(1, 4) {
            db.flush().await?;
            written.await_durable().await?;
            always("the status covers a durable write", db.status().durable_seq >= written.seqnum());
            self.references().durable = next;
        }
        Ok(())
    }
}

async fn write_batch(db: &Db, changes: Vec<(Bytes, Change)>, options: &WriteOptions) -> Result<WriteHandle, Error> {
    let mut batch = WriteBatch::new();
    for (key, change) in changes {
        match change {
            Change::Put(value, options) => batch.put_bytes_with_options(key, value.into(), &options),
            Change::Merge(value, options) => batch.merge_with_options(key, value, &options),
            Change::Delete => batch.delete(key),
        }
    }
    db.write_with_options(batch, options).await
}

/// `None` if it was rolled back.
async fn write_transaction(
    db: &Db,
    changes: Vec<(Bytes, Change)>,
    options: &WriteOptions,
    new: &Rows,
    rng: &mut Rng,
) -> Result<Option<WriteHandle>, Error> {
    let level = if rng.chance(1, 2) { IsolationLevel::Snapshot } else { IsolationLevel::SerializableSnapshot };
    let transaction = releases::begin(db, level).await?;
    for (key, change) in changes {
        match change {
            Change::Put(value, options) => transaction.put_with_options(key, value, &options)?,
            Change::Merge(value, options) => transaction.merge_with_options(key, value, &options)?,
            Change::Delete => transaction.delete(key)?,
        }
    }
    query(&transaction, new, rng).await?;
    if rng.chance(1, 8) {
        transaction.rollback();
        return Ok(None);
    }
    transaction.commit_with_options(options).await
}

fn draw_bound(key: Bytes, rng: &mut Rng) -> Bound<Bytes> {
    if rng.chance(1, 2) { Bound::Included(key) } else { Bound::Excluded(key) }
}

/// One random read, which must agree with `rows`.
async fn query(view: &(impl DbReadOps + Sync), rows: &Rows, rng: &mut Rng) -> Result<(), Error> {
    let (key, cache_blocks) = (draw_key(rng), rng.chance(1, 2));
    let order = if rng.chance(1, 2) { IterationOrder::Ascending } else { IterationOrder::Descending };
    let options = ScanOptions {
        order,
        cache_blocks,
        read_ahead_bytes: 1 << rng.below(16),
        max_fetch_tasks: rng.within(1..4) as usize,
        ..ScanOptions::default()
    };
    match rng.below(4) {
        0 => {
            let options = ReadOptions { cache_blocks, ..ReadOptions::default() };
            let found = view.get_with_options(&key, &options).await?.map(|found| (key.clone(), number(&found)));
            compare("a get equals its reference", &Rows::from_iter(found), &only(rows, |other| *other == key));
        }
        1 => {
            let end = Some(draw_key(rng)).filter(|end| *end > key).unwrap_or(NUMBER);
            let range = (draw_bound(key, rng), draw_bound(end, rng));
            let found = collect(view.scan_with_options(range.clone(), &options).await?, order).await?;
            compare("a range equals its reference", &found, &only(rows, |key| range.contains(key)));
        }
        2 => {
            let (prefix, rest) = (key.slice(..2), key.slice(2..)..);
            let found = collect(view.scan_prefix_with_options(&prefix, rest, &options).await?, order).await?;
            let expected = only(rows, |other| other.starts_with(&prefix) && *other >= key);
            compare("a prefix equals its reference", &found, &expected);
        }
        _ => {
            let options = ScanOptions { order: IterationOrder::Ascending, ..options };
            let mut scan = view.scan_prefix_with_options(LEDGER, .., &options).await?;
            if setting("seek_after_next") {
                let first = scan.next().await?.map(|row| row.key);
                always("a scan starts at the first key", first.as_ref() == rows.keys().next());
                if first.is_none_or(|first| first >= key) {
                    return Ok(());
                }
            }
            scan.seek(&key).await?;
            let found = collect(scan, options.order).await?;
            compare("a seek equals its reference", &found, &only(rows, |other| *other >= key));
        }
    }
    Ok(())
}

/// This scan returns every version, newest first. The newest says whether a key exists, and a plain value what it holds.
async fn query_by_recency(db: &Db, rows: &Rows) -> Result<(), Error> {
    if !setting::<bool>("scan_by_recency") {
        return Ok(());
    }
    let (mut scan, mut newest) = (db.scan_prefix_by_recency(LEDGER).await?, BTreeMap::new());
    while let Some(entry) = scan.next_entry().await? {
        newest.entry(entry.key).or_insert(entry.value);
    }
    let found = newest.into_iter().filter_map(|(key, newest)| match newest {
        ValueDeletable::Value(value) => Some((key, number(&value))),
        ValueDeletable::Merge(_) => Some((key.clone(), rows.get(&key).copied().unwrap_or(0))),
        ValueDeletable::Tombstone => None,
    });
    compare("a scan by recency equals its reference", &found.collect(), rows);
    Ok(())
}
