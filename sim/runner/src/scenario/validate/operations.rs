//! Validates `workload.operations`, an explicit list of operations that replaces the random workload.
//!
//! Keys that only affect random workloads (rate, mix, key distribution, value sizes, coordinators) are rejected with it instead of
//! being ignored. The mix is set to the count of each operation kind, so code that reads the mix still works.

use super::super::plan::Scenario;
use super::super::raw;
use super::super::workload::{ListedOperation, PerKind, WorkloadSettings};
use super::Validator;
use super::workload::{VALUE_BYTES_LEAST, VALUE_BYTES_MOST};
use crate::history::OperationKind;
use crate::yaml::{Contradiction, FieldPath, Flaw, Member, Text, member_name, node_name, units};

impl Scenario {
    /// A copy that sends exactly `operations`, which must be non-empty and in time order.
    pub fn with_operations(&self, operations: Vec<ListedOperation>) -> Self {
        let defaults = Validator::default().workload(&raw::Workload::default(), 1, 1);
        let clients = operations.iter().map(|operation| operation.client + 1).max().unwrap_or(1);
        let workload = WorkloadSettings {
            client_count: self.workload.client_count.max(clients),
            operations_per_second: defaults.operations_per_second,
            burst: defaults.burst,
            distribution: defaults.distribution,
            mix: mix(&operations),
            value_bytes_least: defaults.value_bytes_least,
            value_bytes_most: defaults.value_bytes_most,
            coordinators: defaults.coordinators,
            operations,
            ..self.workload.clone()
        };
        Self { workload, ..self.clone() }
    }
}

fn mix(operations: &[ListedOperation]) -> PerKind<u32> {
    let count = |kind| operations.iter().filter(|operation| operation.kind == kind).count() as u32;
    PerKind {
        read: count(OperationKind::Read),
        write: count(OperationKind::Write),
        delete: count(OperationKind::Delete),
    }
}

impl Validator {
    /// Reads the operation list, if present, into the workload.
    pub(super) fn list_operations(&mut self, raw: &raw::Workload, workload: &mut WorkloadSettings) {
        let Some(listed) = &raw.operations else { return };
        let path = FieldPath::root().key("workload").key("operations");
        let keys = raw.keys.clone().unwrap_or_default();
        for (key, given) in [
            ("rate", raw.rate.is_some()),
            ("burst", raw.burst.is_some()),
            ("mix", raw.mix.is_some()),
            ("keys.distribution", keys.distribution.is_some()),
            ("value_bytes", raw.value_bytes.is_some()),
            ("coordinators", raw.coordinators.is_some()),
        ] {
            if given {
                self.refuse(FieldPath::root().key("workload").key(key), Contradiction::DrawnBesideListed { key });
            }
        }
        if listed.is_empty() {
            self.refuse(path.clone(), Contradiction::OperationsEmpty);
        }
        let mut before_micros = 0;
        for (position, operation) in listed.iter().enumerate() {
            let path = path.index(position);
            let Some(operation) = self.listed_operation(operation, &path, workload) else { continue };
            if operation.at_micros < before_micros {
                let (at, before) = (units::time_text(operation.at_micros), units::time_text(before_micros));
                self.refuse(path.key("at"), Contradiction::OperationsOutOfOrder { at, before });
            }
            before_micros = operation.at_micros;
            workload.operations.push(operation);
        }
        // An invalid operation must not cause follow-on errors about missing kinds.
        if workload.operations.len() == listed.len() {
            workload.mix = mix(&workload.operations);
        }
    }

    fn listed_operation(
        &mut self,
        raw: &raw::Operation,
        path: &FieldPath,
        workload: &WorkloadSettings,
    ) -> Option<ListedOperation> {
        for (field, key, purpose) in [
            (&raw.at, "at", "the send time, e.g. 5ms"),
            (&raw.client, "client", "the client that sends it, e.g. c0"),
            (&raw.kind, "kind", "read, write or delete"),
            (&raw.key, "key", "the target key, e.g. k0"),
        ] {
            self.refuse_if_missing(field, path, key, purpose);
        }
        let at_micros = self.optional(&raw.at, units::time);
        if let (Some(micros), Some(text)) = (at_micros, &raw.at) {
            self.before_the_end(micros, text);
        }
        let (nodes, clients) = (self.node_count, self.client_count);
        let client = self.optional(&raw.client, |text| client_number(text, nodes, clients));
        let kind = self.kind(&raw.kind);
        let key = self.optional(&raw.key, |text| key_number(text, workload.key_count));
        let through = self.optional(&raw.through, |text| node_name(text, nodes));
        let kind = kind?;
        let value_bytes = self.listed_bytes(kind, &raw.bytes);
        Some(ListedOperation { at_micros: at_micros?, client: client?, kind, key: key?, value_bytes, through })
    }

    fn listed_bytes(&mut self, kind: OperationKind, bytes: &Option<Text>) -> u32 {
        if let (Some(text), OperationKind::Read | OperationKind::Delete) = (bytes, kind) {
            self.refuse(text.path.clone(), Contradiction::BytesOfNoWrite { kind: kind.name() });
        }
        let default = if kind == OperationKind::Write { VALUE_BYTES_LEAST } else { 0 };
        self.value(bytes, default, |text| units::bytes(text, VALUE_BYTES_LEAST, VALUE_BYTES_MOST)) as u32
    }
}

fn client_number(text: &str, node_count: u16, client_count: u32) -> Result<u32, Flaw> {
    match member_name(text, node_count, client_count) {
        Ok(Member::Client(number)) => Ok(number),
        Err(flaw @ Flaw::UnknownClient { .. }) => Err(flaw),
        Ok(Member::Node(_)) | Err(_) => {
            Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a client name, e.g. c0" })
        }
    }
}

fn key_number(text: &str, key_count: u32) -> Result<u32, Flaw> {
    let expected = "a key name, e.g. k0";
    let not_understood = || Flaw::NotUnderstood { text: text.to_string(), expected };
    let digits = text.strip_prefix('k').ok_or_else(not_understood)?;
    let number = units::whole_number(digits, 0, u64::from(u32::MAX)).map_err(|_| not_understood())?;
    // `k01` and `k1` must not both be names of one key.
    if number.to_string() != digits {
        return Err(not_understood());
    }
    let describe = |key| format!("k{key}");
    units::within_bounds(text, number, 0, u64::from(key_count) - 1, describe).map(|number| number as u32)
}
