//! The write workload: an initial load of every key, followed by overwrites. The model and the real engine run the same one.
//!
//! ```text
//!   load       every key once, in random or ascending order                    growing data
//!   overwrite  keys chosen by popularity, with some deletes                    constant data size
//! ```

use std::sync::Arc;

use super::contents::Habits;
use super::existing::Found;
use super::popularity::Distribution;

/// The order in which keys are written for the first time.
#[derive(Debug, Clone, PartialEq)]
pub enum Load {
    /// Random order, as with hashed keys.
    Random,
    /// Ascending order, as with timestamps.
    Ascending,
    /// No load: the keys come from an existing database.
    Found(Arc<Found>),
}

/// A workload.
#[derive(Debug, Clone, PartialEq)]
pub struct Workload {
    /// Number of distinct keys.
    pub keys: u64,
    /// The initial load.
    pub load: Load,
    /// Number of writes after the load.
    pub overwrites: u64,
    /// The key distribution of the overwrites.
    pub distribution: Distribution,
    /// The fraction of overwrites that are deletes.
    pub habits: Habits,
    /// Bytes of a key.
    pub key_bytes: usize,
    /// Bytes of a value.
    pub value_bytes: usize,
    /// Writes per second.
    pub rate: u64,
    /// The TTL of values; `None` if they never expire.
    pub lives_micros: Option<u64>,
}

impl Workload {
    /// A random load and uniform overwrites, with small entries that are never deleted.
    pub(super) fn uniform(keys: u64, overwrites: u64) -> Self {
        Self {
            keys,
            load: Load::Random,
            overwrites,
            distribution: Distribution::Uniform,
            habits: Habits::default(),
            key_bytes: 16,
            value_bytes: 100,
            rate: 1_000,
            lives_micros: None,
        }
    }

    /// The total number of writes.
    pub fn writes(&self) -> u64 {
        let loaded = if matches!(self.load, Load::Found(_)) { 0 } else { self.keys };
        loaded + self.overwrites
    }

    /// Bytes of keys and values that callers write.
    pub fn user_bytes(&self) -> f64 {
        let deletes = self.habits.deletes * self.overwrites as f64;
        self.writes() as f64 * self.key_bytes as f64 + (self.writes() as f64 - deletes) * self.value_bytes as f64
    }
}
