//! Session guarantees: tracks the newest version seen of each key, so that the client never reads an older one from any replica (Terry
//! et al. 1994: monotonic reads, read your writes).
//!
//! ```text
//!   put k ─▶ 7@n1     get k at one, token 7@n1 ─▶ n3 has 5@n2 ─▶ wait for another replica ─▶ n2 has 7@n1
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_model::versioning::Stamp;

/// The number of recent keys that are always tracked. Older ones are evicted a generation at a time.
const KEYS: usize = 10_000;

/// The versions that a client has seen. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Session(Arc<Mutex<Versions>>);

impl Session {
    pub(super) fn note(&self, key: &Bytes, version: Option<Stamp>) {
        self.0.lock().note(key, version);
    }

    /// The newest version that was seen of a key.
    pub(super) fn token(&self, key: &Bytes) -> Option<Stamp> {
        self.0.lock().token(key)
    }
}

/// The versions seen, in two generations.
#[derive(Debug, Default)]
struct Versions {
    now: BTreeMap<Bytes, Stamp>,
    before: BTreeMap<Bytes, Stamp>,
}

impl Versions {
    fn note(&mut self, key: &Bytes, version: Option<Stamp>) {
        let Some(mut version) = version.or_else(|| self.token(key)) else { return };
        version = self.before.get(key).map_or(version, |seen| version.max(*seen));
        if self.now.len() >= KEYS {
            version = self.now.get(key).map_or(version, |seen| version.max(*seen));
            self.before = std::mem::take(&mut self.now);
        }
        // The key may be a slice of a large reply.
        let newest = self.now.entry(Bytes::copy_from_slice(key)).or_insert(version);
        *newest = version.max(*newest);
    }

    fn token(&self, key: &Bytes) -> Option<Stamp> {
        self.now.get(key).max(self.before.get(key)).copied()
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;

    #[test]
    fn the_newest_version_is_kept_and_memory_is_bounded() {
        let mut session = Versions::default();
        let stamp = |time| Some(Stamp { time, node: NodeId(1) });
        let key = |number: u64| Bytes::from(number.to_string());
        session.note(&key(0), stamp(7));
        session.note(&key(0), stamp(5));
        session.note(&key(1), None);
        assert_eq!((session.token(&key(0)), session.token(&key(1))), (stamp(7), None));
        for number in 2..50_000 {
            session.note(&key(number), stamp(number));
        }
        assert!(session.now.len() + session.before.len() <= 2 * KEYS);
        assert_eq!((session.token(&key(0)), session.token(&key(45_000))), (None, stamp(45_000)));
    }
}
