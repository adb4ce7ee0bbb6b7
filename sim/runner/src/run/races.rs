//! Clients that race with the nodes' own writes, for `workload.races`.
//!
//! ```text
//!   repair, a hint, a purge, streaming ─▶ about to write k3, for which no client has asked lately
//!                                           ├─▶ held back for some milliseconds ─────────▶ queued
//!                                           ╰─▶ a client writes k3 ─▶ stored ──╯
//! ```
//!
//! Writes on behalf of clients are held back too, seldom and briefly, so that those of one burst overtake each other.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use engine::db::Races;
use engine::world::observer;
use parking_lot::Mutex;
use stormglass_harness::aim::log_uniform;
use tokio::sync::mpsc;

use crate::scenario::Scenario;
use crate::world::Simulator;

/// A write is taken for a node's own if no client has asked for its key for this long, and for four slow messages more.
const QUIET_MICROS: u64 = 20_000;

/// The most operations that races add to a run.
const RACES_MAX: u32 = 60;

/// When a client last asked for each key.
type Asked = Arc<Mutex<BTreeMap<u32, u64>>>;

/// Holds back writes until it is dropped.
pub(super) struct Racer {
    races: Option<Arc<Races>>,
    asked: Asked,
    keys: mpsc::UnboundedReceiver<u32>,
}

impl Racer {
    pub(super) fn begin(simulator: &Simulator, plan: &Scenario) -> Self {
        let (sender, keys) = mpsc::unbounded_channel();
        let races = observer::of_run::<Races>().filter(|_| plan.workload.races);
        let racer = Self { races, asked: Asked::default(), keys };
        let Some(races) = &racer.races else { return racer };
        let simulator = simulator.clone();
        let asked = racer.asked.clone();
        let key_count = plan.workload.key_count;
        let quiet_micros = QUIET_MICROS + 4 * plan.network.latency.p99_micros;
        let mut rng = simulator.rng("races");
        let mut left = RACES_MAX;
        races.set(Some(Box::new(move |engine_key| {
            let key = workload_key(engine_key).filter(|key| *key < key_count)?;
            let now = simulator.now_micros();
            let mut asked = asked.lock();
            if asked.get(&key).is_some_and(|last| now < last + quiet_micros) {
                return rng.chance(1, 8).then(|| Duration::from_micros(log_uniform(12, &mut rng)));
            }
            (left > 0 && rng.chance(1, 2)).then(|| {
                left -= 1;
                asked.insert(key, now);
                _ = sender.send(key);
                Duration::from_millis(2 * log_uniform(4, &mut rng))
            })
        })));
        racer
    }

    pub(super) fn note_request(&self, key: u32, now_micros: u64) {
        if self.races.is_some() {
            self.asked.lock().insert(key, now_micros);
        }
    }

    /// The next key that a client should write at once; `None` if there will be no more.
    pub(super) async fn next_key(&mut self) -> Option<u32> {
        self.keys.recv().await
    }
}

impl Drop for Racer {
    fn drop(&mut self) {
        self.races.iter().for_each(|races| races.set(None));
    }
}

/// The number of the workload's key that an engine key contains, whatever its data model puts around it.
fn workload_key(engine_key: &[u8]) -> Option<u32> {
    let start = engine_key.windows(2).position(|pair| pair[0] == b'k' && pair[1].is_ascii_digit())? + 1;
    let digits = engine_key[start..].split(|byte| !byte.is_ascii_digit()).next()?;
    std::str::from_utf8(digits).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_found_between_its_prefix_and_its_column() {
        assert_eq!(workload_key(b"\0\0\0\x01\0kk12\0column"), Some(12));
        assert_eq!(workload_key(b"\0\0\0\x01\0\x02key"), None);
    }
}
