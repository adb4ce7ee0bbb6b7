//! The last-write-wins workloads: clients put, delete and read rows, in the default keyspace or in a new one.
//!
//! With `read_by: scan`, a read is a paged scan that starts before its key.

use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::client::{Entry, Search};
use cluster::coordinator::Level;

use super::values::{key_name, value_text};
use super::{Asked, Boxed, Context, Operations, Workload, outcome};
use crate::history::{OperationKind, Outcome};
use crate::run::arrivals::Order;
use crate::scenario::ReadBy;

/// Rows of the keyspace with this name.
pub(super) struct Rows(pub(super) &'static str);

impl Workload for Rows {
    fn keyspace(&self) -> &'static str {
        self.0
    }
}

impl Operations for Rows {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        Box::pin(perform_at(client, order, Some(context.level(order.kind)), context))
    }
}

/// Performs an operation at a level, or at the keyspace's default.
pub(super) async fn perform_at(
    client: &mut Requester,
    order: &Order,
    level: Option<Level>,
    Context { plan, session, timeout, now_micros, .. }: Context<'_>,
) -> Asked {
    if plan.workload.read_by == ReadBy::Get || order.kind != OperationKind::Read {
        return perform(client, order, level, timeout, plan.workload.compressible).await;
    }
    let key = key_name(order.key);
    // Some sessions use many small pages, others a few large ones.
    let scan = if session.is_multiple_of(2) {
        Scan { from: &key[..key.len() - 1], rows_a_page: 3 }
    } else {
        Scan { from: "k", rows_a_page: 1_000 }
    };
    let total = Duration::from_micros(plan.workload.client_timeout_micros);
    (scan.find(client, &key, level, (timeout, total), now_micros).await, None).into()
}

/// Sends one operation.
pub(super) async fn perform(
    client: &mut Requester,
    order: &Order,
    level: Option<Level>,
    timeout: Duration,
    compressible: bool,
) -> Asked {
    let key = Bytes::from(key_name(order.key));
    match (order.kind, order.stored(compressible)) {
        (OperationKind::Read, _) => {
            let read = client.read(key, level, timeout).await;
            let value = |read: Entry| Outcome::Ok { value: read.value().map(|value| value_text(value)) };
            (read.result.map_or_else(outcome, value), read.report).into()
        }
        (OperationKind::Write, Some(value)) => client.put(key, value, level, timeout).await.into(),
        (OperationKind::Write, None) => unreachable!("every write has a value"),
        (OperationKind::Delete, _) => client.delete_knowing(key, Bytes::new(), level, timeout).await.into(),
    }
}

/// A scan that reads one key, page by page until it has passed it.
struct Scan<'s> {
    /// The start key, at or before the wanted key.
    from: &'s str,
    rows_a_page: usize,
}

impl Scan<'_> {
    /// Each page is a request with its own `timeout`, and the whole scan ends after `total`. The scan has no end key, so a page must be
    /// correct however far it extends.
    async fn find(
        self,
        client: &mut Requester,
        key: &str,
        level: Option<Level>,
        (timeout, total): (Duration, Duration),
        now_micros: impl Fn() -> u64,
    ) -> Outcome {
        let mut from = Bytes::copy_from_slice(self.from.as_bytes());
        let deadline = now_micros() + total.as_micros() as u64;
        loop {
            let left = Duration::from_micros(deadline.saturating_sub(now_micros())).min(timeout);
            if left.is_zero() {
                return Outcome::Fail { reason: "the scan timed out before the next page".to_string() };
            }
            let page = match client
                .search_unversioned(&Search::keys(from, Bytes::new()), Bytes::new(), self.rows_a_page, level, left)
                .await
                .result
            {
                Ok(page) => page,
                Err(failure) => return outcome(failure),
            };
            let found = page.rows.iter().find(|row| row.key == key.as_bytes());
            match (found, page.next) {
                (Some(row), _) => return Outcome::Ok { value: Some(value_text(&row.value)) },
                (None, Some(next)) if *next <= *key.as_bytes() => from = next,
                (None, _) => return Outcome::Ok { value: None },
            }
        }
    }
}
