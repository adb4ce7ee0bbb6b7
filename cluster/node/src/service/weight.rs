//! What a request weighs at admission: its bytes, its class and its units of work.
//! The units need not be exact, because the window of each class follows the measured latency.

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::api::{Access, RegisterCommand, RegisterOperation, Request};
use crate::context::{Call, NodeContext};
use crate::flow::Work;
use crate::metadata::is_internal;
use crate::replica::PAGE_BYTES;
use crate::ring::DATA_KEYSPACE;

/// A request counts as one more for this many bytes.
const UNIT_BYTES: usize = 8 << 10;

/// With the usual replication factor and an even load, a replica stores as many writes as this many nodes coordinate.
const COORDINATORS_PER_REPLICA: usize = 3;

/// The size of its values.
pub(super) fn bytes(request: &Request) -> usize {
    match request {
        Request::Put(put) => put.message.value.len(),
        Request::Change(change) => change.value.as_ref().map_or(0, |value| value.len()),
        Request::Register(request) => request.command.bytes(),
        Request::Transact(request) => request.items.iter().map(|item| item.command.bytes()).sum(),
        Request::PutBatch(batch) => batch.items.iter().map(|item| item.value.len()).sum(),
        Request::WriteBatch(batch) => batch.items.iter().flat_map(|item| &item.value).map(|value| value.len()).sum(),
        _ => 0,
    }
}

/// The probable size of the rows that it reads or modifies.
fn stored_bytes(context: &NodeContext, request: &Request, keyspace: &str) -> usize {
    let reads_row = |command: &RegisterCommand| !matches!(command.operation, RegisterOperation::Write(_));
    let rows = match request {
        Request::Get(_) => 1,
        Request::Register(request) if reads_row(&request.command) => 1,
        Request::Transact(request) => request.items.iter().filter(|item| reads_row(&item.command)).count(),
        Request::GetBatch(batch) => batch.items.len(),
        // The class and the memory budget account for the length of a page.
        Request::Scan(_) | Request::ReadPage(_) => 2,
        _ => return 0,
    };
    let id =
        if keyspace.is_empty() { Some(DATA_KEYSPACE) } else { context.keyspaces().get(keyspace).map(|found| found.id) };
    id.map_or(0, |id| (rows * context.flow.row_sizes.mean(id)).min(PAGE_BYTES))
}

/// `None` for a request that never waits for admission.
pub(super) fn work(context: &NodeContext, request: &Request, call: &Call) -> Option<Work> {
    // Its coordinator has admitted it, and its value has crossed the link.
    if call.is_forwarded {
        return None;
    }
    let operation = request.operation();
    let (kind, units) = match request {
        // Finishing a transaction goes before starting anything.
        Request::Register(request) if request.command.is_only_for_nodes() || is_internal(&request.keyspace) => {
            return None;
        }
        Request::Get(_) | Request::Put(_) | Request::Delete(_) | Request::Change(_) | Request::Register(_) => (0, 1),
        // A range gets a page from every node. In the class of single rows, their quick successes would hide its timeouts.
        Request::Cells(cells) => match &cells.selection {
            Some(range) if !range.is_single_row() => (5, (range.limit as usize).clamp(2, 64)),
            _ => (1, 2),
        },
        Request::Scan(_) | Request::ReadPage(_) | Request::ReadFeed(_) => (1, 2),
        Request::Transact(request) => (2, request.items.len()),
        Request::GetBatch(batch) => (3, batch.items.len().min(64)),
        Request::PutBatch(batch) => (4, batch.items.len().min(64)),
        Request::WriteBatch(batch) => (4, batch.items.len().min(64)),
        _ => return None,
    };
    let of_bytes = bytes(request) / UNIT_BYTES;
    let traits = [kind, (of_bytes > 1).into(), (operation.access == Some(Access::Write)).into(), 0];
    let stored = stored_bytes(context, request, operation.keyspace);
    let units = units + of_bytes + stored / UNIT_BYTES;
    let units = units.clamp(1, u16::MAX.into()) as u32;
    // A replica that runs out of memory refuses a write that others have stored, and leaves its outcome unknown.
    let fitting = context.flow.budgets.replica.bytes_max() / COORDINATORS_PER_REPLICA / bytes(request).max(1);
    Some(Work {
        class: xxh3_64_with_seed(operation.keyspace.as_bytes(), u32::from_le_bytes(traits).into()),
        key: operation.key.map_or(call.client.0, |key| xxh3_64(key)),
        units,
        bytes: u32::try_from(bytes(request) + stored).unwrap_or(u32::MAX),
        running_max: u32::try_from(fitting.max(1)).unwrap_or(u32::MAX).saturating_mul(units),
        timeout: call.timeout,
    })
}
