//! Request counts by keyspace and operation.
//!
//! Their number is bounded by the catalog: names that it lacks share one entry, and a dropped keyspace loses its entries.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::RwLock;
use serde::Serialize;

use crate::outcome::Error;

/// Stands for every keyspace that does not exist. No keyspace can have this name.
const UNKNOWN: &str = "(unknown)";

/// The requests of one type in one keyspace that a node has coordinated since it started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct OperationCount {
    /// Such as `get`, `increment` or `query`.
    pub operation: String,
    /// Empty for the default keyspace, and for requests that concern none.
    pub keyspace: String,
    /// Requests that were answered. This includes a condition that did not hold.
    pub ok: u64,
    /// Requests that failed and changed nothing.
    pub not_applied: u64,
    /// Requests with an unknown outcome.
    pub unknown: u64,
    /// The sum of their latencies.
    pub total_micros: u64,
}

#[derive(Debug, Default)]
pub(crate) struct OperationCounters {
    pub(crate) operation: &'static str,
    pub(crate) keyspace: String,
    ok: AtomicU64,
    not_applied: AtomicU64,
    unknown: AtomicU64,
    total_micros: AtomicU64,
}

impl OperationCounters {
    pub(crate) fn note(&self, failure: Option<&Error>, took_micros: u64) {
        let counter = match failure {
            None => &self.ok,
            Some(failure) if failure.is_unknown() => &self.unknown,
            Some(_) => &self.not_applied,
        };
        counter.fetch_add(1, Ordering::Relaxed);
        self.total_micros.fetch_add(took_micros, Ordering::Relaxed);
    }

    fn count(&self) -> OperationCount {
        OperationCount {
            operation: snake_case(self.operation),
            keyspace: self.keyspace.clone(),
            ok: self.ok.load(Ordering::Relaxed),
            not_applied: self.not_applied.load(Ordering::Relaxed),
            unknown: self.unknown.load(Ordering::Relaxed),
            total_micros: self.total_micros.load(Ordering::Relaxed),
        }
    }
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct Operations(RwLock<BTreeMap<String, Vec<Arc<OperationCounters>>>>);

impl Operations {
    /// The counters of an operation. `exists` is asked only for one that is new in this keyspace.
    pub(crate) fn of(
        &self,
        operation: &'static str,
        keyspace: &str,
        exists: impl Fn(&str) -> bool,
    ) -> Arc<OperationCounters> {
        let find = |all: &[Arc<OperationCounters>]| all.iter().find(|known| known.operation == operation).cloned();
        let known = |keyspace: &str| find(self.0.read().get(keyspace)?);
        known(keyspace).unwrap_or_else(|| {
            let keyspace = if is_kept(keyspace, &exists) { keyspace } else { UNKNOWN };
            let mut all = self.0.write();
            if !all.contains_key(keyspace) {
                all.retain(|keyspace, _| is_kept(keyspace, &exists));
            }
            let of_keyspace = all.entry(keyspace.to_string()).or_default();
            find(of_keyspace).unwrap_or_else(|| {
                let new =
                    Arc::new(OperationCounters { operation, keyspace: keyspace.to_string(), ..Default::default() });
                of_keyspace.push(new.clone());
                new
            })
        })
    }

    pub(crate) fn counts(&self, exists: impl Fn(&str) -> bool) -> Vec<OperationCount> {
        let mut all = self.0.write();
        all.retain(|keyspace, _| is_kept(keyspace, &exists));
        all.values().flatten().map(|counters| counters.count()).collect()
    }
}

fn is_kept(keyspace: &str, exists: impl Fn(&str) -> bool) -> bool {
    ["", UNKNOWN].contains(&keyspace) || exists(keyspace)
}

/// `NodeStatus` becomes `node_status`.
fn snake_case(name: &str) -> String {
    let mut text = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !text.is_empty() {
            text.push('_');
        }
        text.push(letter.to_ascii_lowercase());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keyspaces_that_exist_have_counters_of_their_own() {
        let operations = Operations::default();
        for keyspace in ["users", "users", "typo-1", "typo-2"] {
            operations.of("get", keyspace, |name| name == "users").note(None, 5);
        }
        operations.of("NodeStatus", "", |name| name == "users").note(Some(&Error::invalid_request("no")), 0);
        let listed = |has_users: bool| {
            let show = |it: OperationCount| format!("{} {} {}+{}", it.keyspace, it.operation, it.ok, it.not_applied);
            Vec::from_iter(operations.counts(|_| has_users).into_iter().map(show))
        };
        assert_eq!(listed(true), [" node_status 0+1", "(unknown) get 2+0", "users get 2+0"]);
        assert_eq!(listed(false), [" node_status 0+1", "(unknown) get 2+0"]);
    }
}
