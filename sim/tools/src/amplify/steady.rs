//! Steady state: the live data size is constant while keys are repeatedly overwritten. Compares the space and write amplification
//! of the engine's compaction picker with the theoretical bounds.
//!
//! ```text
//!   dynamic level sizes     last level: all live data; above it 1/T, 1/T², ... of that            space at most T / (T - 1)
//!   filter memory           allocated across runs by the engine                                   R = Monkey's optimum
//! ```
//!
//! Lazy leveling meets the bound when its last level is full. A newly started last level is one run with as much data above it.
//! Compacting one SSTable at a time writes less to the last level than compacting whole levels: about half of `fanout`.
//!
//! Dong and others, Optimizing Space Amplification in RocksDB (CIDR 2017); Dayan, Athanassoulis and Idreos, Monkey (SIGMOD
//! 2017), with the runs of Dostoevsky (SIGMOD 2018).

use engine::Options;
use engine::compaction::{Strategy, false_positive_rate, filter_millibits};

use super::config::{lazy_leveled, leveled};
use super::merge::Sizes;
use super::real::Measures;
use super::simulate::Loading;
use super::workload::Workload;

/// Steady-state amplification.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Steady {
    /// Peak space amplification: bytes below level 0 per live byte.
    pub space_most: f64,
    /// Bytes written to the last level per user byte.
    pub last_level: f64,
}

/// Keys, and bytes, of a memtable and of a table.
const KEYS_A_MEMTABLE: u64 = 1_000;

/// The strategies with low space amplification, sized for memtables of 1,000 one-byte entries.
pub fn strategies(fanout: u64) -> [(&'static str, Strategy); 2] {
    [("leveled", leveled(fanout, KEYS_A_MEMTABLE)), ("lazy leveled", lazy_leveled(fanout as usize, KEYS_A_MEMTABLE))]
}

/// Loads `memtables` memtables of keys and overwrites each key `times` times on average, using the engine's compaction picker.
pub fn steady(strategy: Strategy, memtables: u64, times: u64) -> Steady {
    let keys = memtables * KEYS_A_MEMTABLE;
    let workload = Workload { key_bytes: 8, value_bytes: 1, ..Workload::uniform(keys, keys * times) };
    let filled = KEYS_A_MEMTABLE as f64;
    let measures = Measures {
        sizes: Sizes { value_bytes: 1.0, tombstone_bytes: 1.0, table_bytes: 0.0 },
        keys_a_memtable: filled,
        versions_a_memtable: filled,
        tombstones_a_memtable: filled,
    };
    let options = Options { strategy, memtable_bytes: KEYS_A_MEMTABLE as usize, ..Options::default() };
    let mut loading = Loading::new(&workload, &measures);
    let mut tree = loading.tree(&options);
    let (mut arrived, mut space_most, mut written_before) = (0, 0.0_f64, 0);
    // The load and the first round of overwrites are warm-up and are not measured.
    let begins = 2 * memtables;
    while let Some(memtable) = loading.next_memtable(&tree) {
        tree.flush(memtable);
        tree.settle(1);
        arrived += 1;
        let last = tree.shape.depth() - 1;
        let written = tree.traffic.iter().filter(|(way, _)| way.to == last);
        let written: u64 = written.map(|(_, traffic)| traffic.bytes_written).sum();
        if arrived <= begins {
            written_before = written;
            continue;
        }
        let kept: u64 = (1..=last).map(|level| tree.shape.bytes(level)).sum();
        space_most = space_most.max(kept as f64 / workload.keys as f64);
        if arrived == memtables * (times + 1) {
            let put = ((arrived - begins) * KEYS_A_MEMTABLE) as f64;
            return Steady { space_most, last_level: (written - written_before) as f64 / put };
        }
    }
    Steady { space_most, last_level: 0.0 }
}

/// Block reads for an absent key, in a tree of `levels` levels with size ratio `fanout`, `upper` runs per upper level and `last`
/// runs in the last. The engine allocates `bits` filter bits per key across the runs.
pub fn point_miss(fanout: u64, levels: u32, (upper, last): (u64, u64), bits: u64) -> f64 {
    let runs: Vec<u64> = (1..=levels)
        .flat_map(|level| {
            let runs = if level == levels { last } else { upper };
            let keys = KEYS_A_MEMTABLE * fanout.pow(level);
            (0..runs).map(move |_| keys / runs)
        })
        .collect();
    filter_millibits(&runs, bits * 1_000).into_iter().map(false_positive_rate).sum()
}

/// Monkey's closed form for [`point_miss`], for a tree with infinitely many levels.
pub fn point_miss_optimum(fanout: u64, (upper, last): (u64, u64), bits: u64) -> f64 {
    let (fanout, upper, last) = (fanout as f64, upper as f64, last as f64);
    let ln2 = core::f64::consts::LN_2;
    libm::exp(-(bits as f64) * ln2 * ln2) * libm::pow(fanout, fanout / (fanout - 1.0)) / (fanout - 1.0)
        * libm::pow(last, (fanout - 1.0) / fanout)
        * libm::pow(upper, 1.0 / fanout)
}
