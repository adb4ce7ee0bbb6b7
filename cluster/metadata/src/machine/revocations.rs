//! Records when a node was removed or a principal dropped, so that the certificates issued for that name until then stay revoked.
//!
//! ```text
//!   revoked/n4    1799515591000000        microseconds since 1970, by the leader's clock
//!   revoked/ada   1799515602000000        no principal can have the name of a node
//! ```

use std::collections::BTreeMap;

use super::outcome::{Done, StoredChange};
use super::principals::PRINCIPAL_PREFIX;
use super::state::Metadata;
use super::table::Table;
use crate::Feature;

const PREFIX: &str = "revoked/";

pub(super) fn of(table: &Table) -> BTreeMap<String, u64> {
    let revocation = |(name, _): (&str, _)| Some((name[PREFIX.len()..].to_string(), table.get(name)?));
    table.scan(PREFIX, "").filter_map(revocation).collect()
}

/// The name that a change has revoked, if any.
fn revoked_by(done: &Done) -> Option<String> {
    match done {
        Done::Left(node) => Some(node.to_string()),
        Done::Unset(name) => name.strip_prefix(PRINCIPAL_PREFIX).map(str::to_string),
        _ => None,
    }
}

impl Metadata {
    pub(super) fn record_revocation(&mut self, done: &Done, at_micros: u64) {
        if let Some(name) = revoked_by(done).filter(|_| self.supports(Feature::Revocations)) {
            let document = format!("{PREFIX}{name}");
            let at_micros = at_micros.max(self.table.get(&document).unwrap_or(0));
            self.table.put(document, &at_micros);
        }
    }

    /// Records the removals that the history has, when the cluster version rises. A name that is in use again keeps its certificates,
    /// because its holder would be locked out.
    pub(super) fn revoke_from_history(&mut self) {
        let is_in_use = |name: &str| {
            self.table.has(&format!("member/{name}")) || self.table.has(&format!("{PRINCIPAL_PREFIX}{name}"))
        };
        let history = self.table.scan("change/", "").filter_map(|(name, _)| self.table.get::<StoredChange>(name));
        let removals: Vec<(Done, u64)> = history
            .filter_map(|change| Some((change.done?, change.at_micros)))
            .filter(|(done, _)| revoked_by(done).is_some_and(|name| !is_in_use(&name)))
            .collect();
        for (done, at_micros) in removals {
            self.record_revocation(&done, at_micros);
        }
    }
}
