//! A lock for each key, with which the requests to one node take turns instead of undoing each other's work.
//! A lock exists only while a request holds it or waits for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;

type Lock = Arc<tokio::sync::Mutex<()>>;

pub struct KeyLocks<K>(Mutex<BTreeMap<K, Lock>>);

/// Holds some keys, or waits for them.
pub struct Turn<'l, K: Ord> {
    locks: &'l KeyLocks<K>,
    wanted: Vec<(K, Lock)>,
    held: Vec<OwnedMutexGuard<()>>,
}

impl<K> Default for KeyLocks<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord + Clone> KeyLocks<K> {
    /// Waits for distinct keys, in order of arrival; `None` if `timeout` ends first. That is polled only if a key is held.
    pub async fn take(&self, mut keys: Vec<K>, timeout: impl Future<Output = ()>) -> Option<Turn<'_, K>> {
        // In one order, so that no two requests wait for each other.
        keys.sort();
        let wanted = {
            let mut all = self.0.lock();
            keys.into_iter().map(|key| (key.clone(), all.entry(key).or_default().clone())).collect()
        };
        let mut turn = Turn { locks: self, wanted, held: Vec::new() };
        let take_all = async {
            for (_, lock) in &turn.wanted {
                turn.held.push(lock.clone().lock_owned().await);
            }
        };
        tokio::select! {
            biased;
            () = take_all => {}
            () = timeout => return None,
        }
        Some(turn)
    }
}

impl<K: Ord> Drop for Turn<'_, K> {
    fn drop(&mut self) {
        self.held.clear();
        let mut all = self.locks.0.lock();
        for (key, lock) in self.wanted.drain(..) {
            // The map and this turn.
            if Arc::strong_count(&lock) == 2 {
                all.remove(&key);
            }
        }
    }
}
