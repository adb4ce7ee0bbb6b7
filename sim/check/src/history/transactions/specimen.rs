//! Generates transactional histories that are strictly serializable by construction, for benchmarking the checkers and for
//! tests that inject anomalies.
//!
//! ```text
//!   client 0   ──[ invoked ··· ● effect ··· completed ]──[ ... ]──▶     effects are applied serially in time order;
//!   client 1   ────[ invoked · ● effect ······· completed ]───────▶     reads return the current value
//! ```
//!
//! A key is retired and replaced after a fixed number of writes, which bounds the length of lists.

use stormglass_world::Rng;

use super::{Step, TransactionHistory, TransactionModel, TransactionOutcome};

/// Parameters of a generated history.
#[derive(Debug, Clone, Copy)]
pub struct TransactionSpecimen {
    /// The seed; the same specimen gives the same history.
    pub seed: u64,
    /// The kind of objects.
    pub model: TransactionModel,
    /// The total number of transactions.
    pub transactions: u32,
    /// Clients, each with one transaction in flight.
    pub clients: u32,
    /// Keys in use at a time.
    pub keys: u32,
    /// The maximum number of reads and writes per transaction.
    pub operations: u32,
    /// The number of writes after which a key is replaced.
    pub writes_per_key: u32,
    /// The percentage of transactions that abort.
    pub aborts_percent: u64,
}

impl TransactionSpecimen {
    /// 16 clients, 50 active keys, up to 7 operations, 64 writes per key and 5 % aborts.
    pub fn new(model: TransactionModel, transactions: u32) -> Self {
        Self {
            seed: 1,
            model,
            transactions,
            clients: 16,
            keys: 50,
            operations: 7,
            writes_per_key: 64,
            aborts_percent: 5,
        }
    }

    /// Generates the history.
    ///
    /// # Panics
    ///
    /// When there are no clients, keys or operations.
    pub fn draw(self) -> TransactionHistory {
        let mut rng = Rng::from_seed(self.seed).fork("specimen of transactions");
        let mut moments = self.moments(&mut rng);
        moments.sort_unstable();
        let mut places = vec![(0, 0); self.transactions as usize];
        for (place, (_, kind, transaction)) in (0_u64..).zip(&moments) {
            match kind {
                Kind::Invoked => places[*transaction as usize].0 = place,
                Kind::Completed => places[*transaction as usize].1 = place,
                Kind::Effect => {}
            }
        }
        let mut history = TransactionHistory::default();
        let mut objects = Objects { slots: vec![Slot::default(); self.keys as usize], keys: 0, values: 0 };
        for (_, _, transaction) in moments.iter().filter(|(_, kind, _)| *kind == Kind::Effect) {
            let (invoked, completed) = places[*transaction as usize];
            let is_aborted = rng.chance(self.aborts_percent, 100);
            let steps = self.transaction(&mut rng, &mut objects, &mut history, is_aborted);
            let outcome = if is_aborted { TransactionOutcome::Aborted } else { TransactionOutcome::Committed };
            let process = u64::from(transaction % self.clients);
            let pushed = history.push(process, 0, invoked..completed, outcome, &steps);
            pushed.expect("a generated history has one model and fits in memory");
        }
        history.finish().expect("a generated history writes no value twice")
    }

    /// When each transaction begins, takes effect and ends.
    fn moments(&self, rng: &mut Rng) -> Vec<(u64, Kind, u32)> {
        let mut now = vec![0_u64; self.clients as usize];
        let mut moments = Vec::with_capacity(self.transactions as usize * 3);
        for transaction in 0..self.transactions {
            let now = &mut now[(transaction % self.clients) as usize];
            let invoked = *now + rng.within(1..50);
            let effect = invoked + rng.within(1..100);
            let completed = effect + rng.within(1..100);
            moments.extend([
                (invoked, Kind::Invoked, transaction),
                (effect, Kind::Effect, transaction),
                (completed, Kind::Completed, transaction),
            ]);
            *now = completed;
        }
        moments
    }

    fn transaction(
        &self,
        rng: &mut Rng,
        objects: &mut Objects,
        history: &mut TransactionHistory,
        is_aborted: bool,
    ) -> Vec<Step> {
        let mut own: Vec<(usize, u32)> = Vec::new();
        let mut steps = Vec::new();
        for _ in 0..=rng.below(u64::from(self.operations)) {
            let place = rng.below(u64::from(self.keys)) as usize;
            let is_written = own.iter().any(|(written, _)| *written == place);
            let key = objects.key(place, if is_written { u32::MAX } else { self.writes_per_key }, history);
            if rng.chance(1, 2) {
                objects.values += 1;
                let value = history.value(&objects.values.to_string());
                own.push((place, value));
                steps.push(self.model.write(key, value));
                objects.slots[place].writes += 1;
                continue;
            }
            let own = own.iter().filter(|(written, _)| *written == place).map(|(_, value)| *value);
            steps.push(self.model.read(key, objects.slots[place].values.iter().copied().chain(own)));
        }
        if !is_aborted {
            own.into_iter().for_each(|(place, value)| objects.slots[place].values.push(value));
        }
        steps
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Invoked,
    Effect,
    Completed,
}

/// Holds one active key at a time.
#[derive(Debug, Clone, Default)]
struct Slot {
    key: Option<u32>,
    writes: u32,
    values: Vec<u32>,
}

#[derive(Debug)]
struct Objects {
    slots: Vec<Slot>,
    keys: u64,
    values: u64,
}

impl Objects {
    /// The active key of a slot. Replaces the key once it has been written `writes_most` times.
    fn key(&mut self, place: usize, writes_most: u32, history: &mut TransactionHistory) -> u32 {
        let slot = &mut self.slots[place];
        match slot.key {
            Some(key) if slot.writes < writes_most => key,
            _ => {
                let key = history.key(&self.keys.to_string());
                self.keys += 1;
                *slot = Slot { key: Some(key), ..Slot::default() };
                key
            }
        }
    }
}
