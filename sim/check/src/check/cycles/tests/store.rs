//! Histories from a model of a multi-version store with optimistic transactions.
//!
//! Unlike a specimen, these have lagging snapshots, write skew, timeouts, and keys that stay in use throughout.

use stormglass_world::Rng;

use crate::history::transactions::{TransactionHistory, TransactionModel, TransactionOutcome};

pub(super) struct Store {
    pub(super) model: TransactionModel,
    pub(super) clients: u64,
    pub(super) keys: u64,
    /// The most transactions by which a snapshot lags.
    pub(super) lag: u64,
    /// The injected bug: how often a key is read from an older snapshot.
    pub(super) stale_reads_percent: u64,
    /// Whether a writer's reads are validated, as well as its writes.
    pub(super) is_serializable: bool,
}

impl Store {
    pub(super) fn run(&self, seed: u64, transactions: u64) -> TransactionHistory {
        let mut rng = Rng::from_seed(seed).fork("store");
        let mut history = TransactionHistory::default();
        let keys: Vec<u32> = (0..self.keys).map(|key| history.key(&key.to_string())).collect();
        // By key: writer and value.
        let mut versions: Vec<Vec<(u64, u32)>> = vec![Vec::new(); keys.len()];
        for number in 0..transactions {
            let snapshot = number.saturating_sub(rng.below(self.lag + 1));
            let (mut steps, mut writes, mut has_conflict) = (Vec::new(), Vec::new(), false);
            for place in 0..=rng.below(4) {
                let key = keys[rng.below(self.keys) as usize];
                let (stored, is_write) = (&versions[key as usize], rng.chance(1, 2));
                has_conflict |=
                    (is_write || self.is_serializable) && stored.last().is_some_and(|last| last.0 >= snapshot);
                if is_write {
                    let value = history.value(&(number * 10 + place).to_string());
                    writes.push((key, value));
                    steps.push(self.model.write(key, value));
                    continue;
                }
                let at = snapshot.saturating_sub(if rng.chance(self.stale_reads_percent, 100) { 2 } else { 0 });
                let visible = &stored[..stored.partition_point(|version| version.0 < at)];
                let own = writes.iter().filter(|write| write.0 == key).map(|write| write.1);
                steps.push(self.model.read(key, visible.iter().map(|version| version.1).chain(own)));
            }
            let is_committed = writes.is_empty() || !has_conflict;
            if is_committed {
                writes.into_iter().for_each(|(key, value)| versions[key as usize].push((number, value)));
            }
            let outcome = match is_committed {
                _ if rng.chance(1, 10) => TransactionOutcome::Unknown,
                true => TransactionOutcome::Committed,
                false => TransactionOutcome::Aborted,
            };
            // Invocations are even and completions odd, and the transactions of a client do not overlap.
            let effect = 4 * (number + self.clients);
            let events = effect - 2 * rng.below(self.clients)..effect + 2 * rng.below(self.clients) + 1;
            history.push(number % self.clients, 0, events, outcome, &steps).expect("one model");
        }
        history.finish().expect("unique values")
    }
}
