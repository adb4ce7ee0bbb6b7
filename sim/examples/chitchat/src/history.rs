//! What each node has written, and whether another node's view of it is one that chitchat promises.
//!
//! A view at version V has every key whose last change is a plain write at or below V, and none whose last change is such a deletion.

use std::collections::BTreeMap;

use chitchat::{ChitchatId, DeletionStatus, NodeState, VersionedValue};

#[derive(Default)]
pub struct History {
    /// For each owner and key, every change by its version.
    changes: BTreeMap<ChitchatId, BTreeMap<String, BTreeMap<u64, VersionedValue>>>,
}

pub fn is_permanent(value: &VersionedValue) -> bool {
    matches!(value.status, DeletionStatus::Set)
}

impl History {
    /// Records a key's current version on its owner.
    pub fn record(&mut self, own: &NodeState, key: &str) {
        if let Some(value) = own.get_versioned(key) {
            let versions =
                self.changes.entry(own.chitchat_id().clone()).or_default().entry(key.to_string()).or_default();
            versions.insert(value.version, value.clone());
        }
    }

    pub fn check(&self, view: &NodeState) -> Result<(), String> {
        let (none, owner, at) = (BTreeMap::new(), view.chitchat_id(), view.max_version());
        let changes = self.changes.get(owner).unwrap_or(&none);
        for (key, seen) in view.key_values_including_deleted() {
            let written = changes.get(key).and_then(|versions| versions.get(&seen.version));
            if written.is_none_or(|written| written.value != seen.value || written.is_deleted() != seen.is_deleted()) {
                return Err(format!("{key} of {owner:?} was never written as it is seen at version {}", seen.version));
            }
        }
        for (key, versions) in changes {
            let Some((version, last)) = versions.last_key_value().filter(|(version, _)| **version <= at) else {
                continue;
            };
            if is_permanent(last) && view.get(key) != Some(&last.value) {
                return Err(format!(
                    "a write is missing: {key} of {owner:?} at version {version}, from a view at {at}"
                ));
            }
            if let Some(seen) = view.get_versioned(key).filter(|seen| last.is_deleted() && !seen.is_deleted()) {
                return Err(format!(
                    "a deletion is missing: {key} of {owner:?} at version {version}, from a view at {at} that has its version {} and \
                     has collected tombstones up to {}",
                    seen.version,
                    view.last_gc_version()
                ));
            }
        }
        Ok(())
    }
}
