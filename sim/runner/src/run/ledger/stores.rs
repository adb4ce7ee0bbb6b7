//! Logs the workload's rows as the replicas store them, so that a write which returns between two snapshots does not count as lost.
//!
//! It only observes, and does not change traces.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use cluster::replica::watch_rows;
use parking_lot::Mutex;

use super::{model_of, rows};
use crate::check::ledger::KeyLog;
use crate::scenario::Scenario;
use crate::world::Simulator;

/// What the replicas have stored. Times count from the workload's start.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Stores {
    pub(super) logs: BTreeMap<String, KeyLog>,
    pub(super) engine_keys: BTreeSet<Bytes>,
}

/// Logs until it is finished or dropped.
pub(in crate::run) struct StoreWatch(Arc<(Simulator, Mutex<Stores>)>);

impl StoreWatch {
    pub(in crate::run) fn begin(simulator: &Simulator, plan: &Scenario, zero_micros: u64) -> Self {
        let shared = Arc::new((simulator.clone(), Mutex::<Stores>::default()));
        let Some(model) = plan.workload.target.kind().map(model_of) else { return Self(shared) };
        // The simulator owns the watcher, which must not keep it alive.
        let weak = Arc::downgrade(&shared);
        watch_rows(Box::new(move |engine_key, row| {
            let Some(shared) = weak.upgrade().filter(|_| rows::is_of_workload(engine_key)) else { return };
            let (simulator, stores) = &*shared;
            let engine_key = Bytes::copy_from_slice(engine_key);
            let Some(key) = rows::key_name(&engine_key) else { return };
            let row = row.map(|row| rows::decode(model, Bytes::copy_from_slice(row)).unwrap_or_default());
            let mut stores = stores.lock();
            stores.logs.entry(key).or_default().note(simulator.now_micros() - zero_micros, row);
            stores.engine_keys.insert(engine_key);
        }));
        Self(shared)
    }

    pub(in crate::run) fn finish(self) -> Stores {
        let (_, stores) = &*self.0;
        std::mem::take(&mut stores.lock())
    }
}
