//! Converts a run's history to an explicit operation list, so that the shrinker can remove operations individually.
//!
//! ```text
//!   history  c3 [ write k1 v17 ] through n2    ──▶   { at: 5.1s, client: c3, kind: write, key: k1, bytes: 58, through: n2 }
//! ```
//!
//! A history does not record value sizes, so the midpoint of the plan's size range is used.

use std::collections::BTreeMap;

use crate::history::{History, OperationKind};
use crate::scenario::{ListedOperation, Scenario, near_node};

/// The operations in `history`, in order. Omits those sent after the workload ended and those that a plan cannot express.
pub fn operations_of(plan: &Scenario, history: &History) -> Vec<ListedOperation> {
    let workload = &plan.workload;
    let value_bytes = (workload.value_bytes_least + workload.value_bytes_most) / 2;
    // Listed operations have explicit sizes: value `v<n>` comes from the nth listed operation.
    let length_of = |value: &String| {
        let number: usize = value.strip_prefix('v')?.parse().ok()?;
        Some(workload.operations.get(number.checked_sub(1)?)?.value_bytes)
    };
    let listed = history.operations.iter().filter_map(|operation| {
        let coordinator = operation.coordinator.parse().ok()?;
        let near = near_node(operation.session, plan.cluster.node_count);
        let length = operation.written.as_ref().and_then(length_of);
        Some(ListedOperation {
            at_micros: operation.invoked_micros,
            client: operation.session,
            kind: operation.kind,
            key: operation.key.strip_prefix('k')?.parse().ok()?,
            value_bytes: if operation.kind == OperationKind::Write { length.unwrap_or(value_bytes) } else { 0 },
            through: (coordinator != near).then_some(coordinator),
        })
    });
    listed.filter(|operation| operation.at_micros < workload.duration_micros).collect()
}

/// Renumbers the keys densely from 0. Returns the operations and the key count.
pub(super) fn with_dense_keys(operations: &[ListedOperation]) -> (Vec<ListedOperation>, u32) {
    let mut names: BTreeMap<u32, u32> = BTreeMap::new();
    for operation in operations {
        let next = names.len() as u32;
        names.entry(operation.key).or_insert(next);
    }
    let renamed = operations.iter().map(|operation| ListedOperation { key: names[&operation.key], ..*operation });
    (renamed.collect(), (names.len() as u32).max(1))
}

/// Renumbers clients compactly while keeping each client's nearest node, so default coordinators do not change. With `merged`, all
/// clients near the same node become one.
pub(super) fn with_fewer_clients(
    operations: &[ListedOperation],
    node_count: u16,
    merged: bool,
) -> Vec<ListedOperation> {
    let node_count = u32::from(node_count);
    let mut names: BTreeMap<u32, u32> = BTreeMap::new();
    let mut renamed = Vec::new();
    for operation in operations {
        let near = operation.client % node_count;
        let known = names.keys().filter(|client| **client % node_count == near).count() as u32;
        let place = if merged { 0 } else { known };
        let client = *names.entry(operation.client).or_insert(near + place * node_count);
        renamed.push(ListedOperation { client, ..*operation });
    }
    renamed
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures::read;

    #[test]
    fn keys_and_clients_are_numbered_without_gaps_and_clients_stay_near_their_nodes() {
        let operations = [(7, 9), (4, 3), (7, 3), (1, 9), (5, 9)].map(|(client, key)| read(5, client, key));
        let (dense, count) = with_dense_keys(&operations);
        assert_eq!((dense.iter().map(|operation| operation.key).collect::<Vec<_>>(), count), (vec![0, 1, 1, 0, 0], 2));
        let clients = |merged| -> Vec<u32> {
            with_fewer_clients(&operations, 3, merged).iter().map(|operation| operation.client).collect()
        };
        // 7, 4 and 1 are near n2 of three nodes, 5 is near n3.
        assert_eq!(clients(false), [1, 4, 1, 7, 2]);
        assert_eq!(clients(true), [1, 1, 1, 1, 2]);
    }
}
