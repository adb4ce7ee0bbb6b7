//! The wide-column workload: clients write timestamped cells, delete columns, families and rows, and read the latest few cells.
//!
//! ```text
//!   write v17 to k3   k3 kept:value@now v17                  k0, k2 ...  kept: the last three of a column
//!   read k3           "v17 v12 v9", the newest first         k1, k3 ...  aged: what is younger than three seconds
//!
//!   16 or 64 partitions   range-partitioned: ..k1 │ k1..k3 │ k3..       other counts: hashed
//! ```
//!
//! In the family with an age limit, some clients first write an older cell and delete it at once; its tombstone must hide nothing else.
//! Clients read one row, or scan it or all rows, forwards or backwards; all must see the same cells.

use std::time::Duration;

use bytes::Bytes;
use cluster::cells::{Address, Column, Deleted, Family, Layout, Rows, Selection};
use cluster::client::Cell;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::outcome::{Error, ErrorCode};
use cluster::ring::{KeyPlacement, PartitionId, Placement};
use cluster::versioning::Row;
use cluster::world::NodeId;

use super::values::{key_name, stored_value, value_text};
use super::{Asked, Boxed, Context, Found, Operations, Read, SetFindings, Versions, Workload, outcome};
use crate::check::cells::{AGE_MICROS, LATEST, is_aged};
use crate::check::lost_writes::FinalValues;
use crate::check::removals::Rewrites;
use crate::history::{History, OperationKind, Outcome};
use crate::run::arrivals::Order;
use crate::run::nodes::HeldRow;
use crate::scenario::Scenario;

pub(in crate::run) const KEYSPACE: &str = "cells";

const QUALIFIER: &[u8] = b"value";

/// The value of a cell that is deleted immediately.
const FLEETING: &[u8] = b"fleeting";

/// The reason in the history for a read that the node has served, but that such a cell makes useless for the checkers.
pub(in crate::run) const READ_IS_DISCARDED: &str = "a cell that is about to go has taken the place of another";

pub(super) struct Cells;

impl Workload for Cells {
    fn keyspace(&self) -> &'static str {
        KEYSPACE
    }

    fn probe(&self, name: Bytes) -> (Bytes, Bytes) {
        (address(name).key(), Bytes::from_static(b"rest"))
    }

    fn partition_of(&self, placement: &Placement, key: &str) -> PartitionId {
        explain(placement, key).partition
    }

    fn may_scan(&self) -> bool {
        true
    }

    fn expiry_micros(&self) -> Option<u64> {
        Some(AGE_MICROS)
    }

    fn check_sets(
        &self,
        plan: &Scenario,
        history: &History,
        _: &Rewrites,
        last: &FinalValues,
        micros: u64,
    ) -> Option<SetFindings> {
        let mut found = crate::check::cells::check(history, last, micros);
        // Retention by age follows the clocks. The generator demands what holds under any clock fault, which is that of the other keys.
        if plan.is_generated && !plan.keeps_true_time() {
            for findings in [&mut found.lost, &mut found.stale, &mut found.back] {
                findings.anomalies.retain(|anomaly| !is_aged(&anomaly.key));
            }
        }
        Some(found)
    }
}

impl Operations for Cells {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        Box::pin(perform(client, order, context))
    }

    fn read<'a>(&'a self, client: &'a mut Requester, of: Read<'a>) -> Boxed<'a, Result<Option<String>, Error>> {
        Box::pin(async move { read(client, (of.key, of.way % 3), of.level, of.timeout, &of.now_micros).await })
    }

    /// A client cannot see which replicas hold which cells.
    fn read_versions<'a>(&'a self, client: &'a mut Requester, node: NodeId, read: Read<'a>) -> Boxed<'a, Found> {
        Box::pin(async move {
            let value = self.read(client, read).await?;
            Ok((value.clone(), Versions::from([(node.to_string(), value)])))
        })
    }
}

/// The keyspace's column families and split points for a given partition count.
pub(in crate::run) fn layout(partitions: u32) -> Layout {
    let kept = Family { versions: Some(LATEST), age_micros: None };
    let aged = Family { versions: None, age_micros: Some(AGE_MICROS) };
    let splits: &[&str] = if matches!(partitions, 16 | 64) { &["k1", "k3"] } else { &[] };
    let splits = splits.iter().map(ToString::to_string).collect();
    Layout { families: [("kept".to_string(), kept), ("aged".to_string(), aged)].into(), splits }
}

fn family(key: &str) -> String {
    if is_aged(key) { "aged" } else { "kept" }.to_string()
}

/// The latest cells of a key's row.
pub(in crate::run) fn latest_of(key: &str) -> Selection {
    let rows = Rows::One(Bytes::from(key.to_string()));
    let column = Column { family: family(key), qualifier: Some(Bytes::from_static(QUALIFIER)) };
    Selection { latest: LATEST, ..Selection::of(&rows, &[column]) }
}

/// The placement of a key's row.
pub(in crate::run) fn explain(placement: &Placement, key: &str) -> KeyPlacement {
    explain_in(placement, &layout(placement.partitions()), key)
}

/// Likewise, in any wide keyspace.
pub(in crate::run) fn explain_in(placement: &Placement, Layout { splits, .. }: &Layout, key: &str) -> KeyPlacement {
    let hashed = placement.explain(&Selection::of(&Rows::One(Bytes::from(key.to_string())), &[]).from);
    let partitions = placement.partitions();
    if splits.is_empty() {
        return hashed;
    }
    let range = splits.partition_point(|split| split.as_str() <= key) as u32;
    let partition = PartitionId((range * partitions / (splits.len() as u32 + 1)) as u16);
    let (bounds, replicas) = (partition.bounds(partitions), placement.replicas(partition).to_vec());
    KeyPlacement { partition, bounds, replicas, ..hashed }
}

/// A cell of a row that no client uses.
pub(in crate::run) fn address(row: Bytes) -> Address {
    Address { row, family: "kept".to_string(), qualifier: Bytes::from_static(QUALIFIER), timestamp: 0 }
}

/// Values in the order of their cells; `None` when there is none.
fn contents<'v>(values: impl Iterator<Item = &'v [u8]>) -> Option<String> {
    let values: Vec<String> = values.map(value_text).collect();
    (!values.is_empty()).then(|| values.join(" "))
}

/// A replica's cells of a row, combined into one comparable value.
pub(in crate::run) fn held(cells: Vec<(Bytes, Row)>) -> Option<HeldRow> {
    let stamp = cells.iter().map(|(_, row)| row.stamp).max()?;
    let bytes = cells.iter().map(|(key, row)| [&key[..], &row.encode()].concat()).collect::<Vec<_>>().concat();
    Some((Row { stamp, value: Some(Bytes::new()) }, bytes.into()))
}

/// Reads the latest cells of a key's row; `way` selects a row read or a kind of scan. `now_micros` may read any clock.
async fn read(
    client: &mut Requester,
    (key, way): (&str, u32),
    level: Level,
    timeout: Duration,
    now_micros: &impl Fn() -> u64,
) -> Result<Option<String>, Error> {
    let row = Bytes::from(key.to_string());
    let columns = [Column { family: family(key), qualifier: None }];
    let between = |from: Bytes, until: &str| Selection {
        latest: LATEST,
        ..Selection::of(&Rows::Between(from, Bytes::from(until.to_string())), &columns)
    };
    let selection = match way {
        // Scans all partitions and filters for the row.
        14 => Selection { limit: 40, ..between("k".into(), "l") },
        15 => Selection { limit: 40, backwards: true, ..between("k".into(), "l") },
        way if way % 3 == 0 => latest_of(key),
        way if way % 3 == 1 => Selection { limit: 2, ..between(row.clone(), &format!("{key}\0")) },
        _ => Selection { limit: 2, backwards: true, ..between(row.clone(), &format!("{key}\0")) },
    };
    let deadline = now_micros() + timeout.as_micros() as u64;
    let (mut cells, mut next): (Vec<Cell>, _) = (Vec::new(), None);
    loop {
        let left = Duration::from_micros(deadline.saturating_sub(now_micros()));
        if left.is_zero() {
            return Err(Error::not_applied(ErrorCode::Timeout, "the scan timed out before the next page"));
        }
        let page = next.take().into_iter().fold(selection.clone(), Selection::after);
        let page = client.cells(&page, Some(level), left).await.result?;
        cells.extend(page.cells.into_iter().filter(|cell| cell.address.row == row));
        next = page.next;
        if next.is_none() {
            if cells.iter().any(|cell| cell.value == FLEETING) {
                return Err(Error::not_applied(ErrorCode::Unavailable, READ_IS_DISCARDED));
            }
            return Ok(contents(cells.iter().map(|cell| &cell.value[..])));
        }
    }
}

/// The outcome of a failed read. A reverse read must page through a row of any size.
fn refusal(failure: Error) -> Asked {
    if failure.code == ErrorCode::RowTooLarge {
        return Asked::wrongly_rejected(format!("a page may end within a row: {}", failure.to_reason()));
    }
    outcome(failure).into()
}

/// Performs one operation.
async fn perform(client: &mut Requester, order: &Order, context: Context<'_>) -> Asked {
    let Context { session, timeout, now_micros, follows_another, .. } = context;
    let level = context.level(order.kind);
    let key = key_name(order.key);
    let (row, qualifier) = (Bytes::from(key.clone()), Bytes::from_static(QUALIFIER));
    let written = match (order.kind, order.value) {
        (OperationKind::Read, _) => {
            let way = (now_micros() % 16) as u32;
            let read = read(client, (&key, way), level, timeout, &now_micros).await;
            return read.map_or_else(refusal, |value| Outcome::Ok { value }.into());
        }
        (_, Some((number, length))) => {
            let address = Address { row, family: family(&key), qualifier, timestamp: client.timestamp() };
            // It must not have the timestamp of another client's cell, which it would replace and then delete.
            if is_aged(&key) && number % 4 == 0 && !follows_another {
                let fleeting = Address { timestamp: address.timestamp - 1, ..address.clone() };
                let put = client.put(fleeting.key(), Bytes::from_static(FLEETING), Some(level), timeout / 4).await;
                let deleted =
                    client.delete_knowing(Deleted::Cell(fleeting).key(), Bytes::new(), Some(level), timeout / 4).await;
                if let Some(failure) = put.result.err().or(deleted.result.err()) {
                    return Outcome::Fail { reason: format!("nothing was written: {}", failure.to_reason()) }.into();
                }
            }
            client.put(address.key(), stored_value(number, length, true), Some(level), timeout).await
        }
        (_, None) => {
            let deleted = match session % 3 {
                0 => Deleted::Row(row),
                1 => Deleted::Family(row, family(&key)),
                _ => Deleted::Column(row, family(&key), qualifier),
            };
            client.delete_knowing(deleted.key(), Bytes::new(), Some(level), timeout).await
        }
    };
    written.into()
}
