//! Tracks acknowledged writes in order to detect stale reads.
//!
//! ```text
//!   write v2 ─▶ acknowledged with version 12 ─▶ note
//!   read: look up the latest write ─▶ query a node ─▶ version 9 ─▶ judge ─▶ stale: the latest is v2
//! ```
//!
//! Only writes acknowledged before the read began count, because any read may miss a write in flight.

use std::collections::BTreeMap;

use bytes::Bytes;
use stormglass_node::versioning::Stamp;

/// The most keys tracked; beyond this, the first ones are evicted.
const KEYS_MOST: usize = 10_000;

/// The latest acknowledged write of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Acknowledged {
    pub(super) version: Stamp,
    pub(super) value: Bytes,
}

/// How a read compares with the acknowledged writes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Nothing newer was acknowledged.
    Latest,
    /// A newer write was acknowledged.
    Stale,
    /// The demo has seen no write of this key.
    Unjudged,
}

/// The latest acknowledged write of every key.
#[derive(Debug, Default)]
pub(super) struct Ledger(BTreeMap<Bytes, Acknowledged>);

impl Ledger {
    /// Remembers a write, unless a newer one is known.
    pub(super) fn note(&mut self, key: &Bytes, written: Acknowledged) {
        if self.0.get(key).is_some_and(|known| known.version >= written.version) {
            return;
        }
        self.0.insert(key.clone(), written);
        if self.0.len() > KEYS_MOST {
            self.0.pop_first();
        }
    }

    pub(super) fn latest(&self, key: &Bytes) -> Option<Acknowledged> {
        self.0.get(key).cloned()
    }
}

/// Compares a read with the latest write acknowledged before it began.
pub(super) fn judge(read: Option<Stamp>, acknowledged: Option<&Acknowledged>) -> Verdict {
    match acknowledged {
        None => Verdict::Unjudged,
        Some(latest) if read < Some(latest.version) => Verdict::Stale,
        Some(_) => Verdict::Latest,
    }
}

#[cfg(test)]
mod tests {
    use stormglass_node::world::NodeId;

    use super::*;

    fn written(time: u64) -> Acknowledged {
        Acknowledged { version: Stamp { time, node: NodeId(1) }, value: Bytes::from(format!("v{time}")) }
    }

    #[test]
    fn a_read_is_stale_when_something_newer_was_acknowledged() {
        let latest = written(2);
        assert_eq!(judge(Some(written(1).version), Some(&latest)), Verdict::Stale);
        assert_eq!(judge(None, Some(&latest)), Verdict::Stale, "a replica without a value is stale too");
        assert_eq!(judge(Some(latest.version), Some(&latest)), Verdict::Latest);
        assert_eq!(judge(Some(written(3).version), Some(&latest)), Verdict::Latest, "another write was faster");
        assert_eq!(judge(Some(latest.version), None), Verdict::Unjudged);
    }

    #[test]
    fn acknowledgements_that_arrive_late_replace_nothing_newer() {
        let mut ledger = Ledger::default();
        let key = Bytes::from("a");
        ledger.note(&key, written(2));
        ledger.note(&key, written(1));
        assert_eq!(ledger.latest(&key), Some(written(2)));
    }
}
