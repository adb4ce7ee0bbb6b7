//! The item counts and sizes of tables and their indexes.
//!
//! Keys begin with a hash, so the start of a table is a fair sample of its item collections. A node reads one in the background: once for
//! each table, and again after the table was described. The local mode reads it during the request.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_node::limits::MAX_SCAN_ROWS;

use super::Call;
use crate::error::Result;
use crate::store::Range;
use crate::table::Table;
use crate::value::{self, Item, decode};

const SAMPLE_ITEMS: u64 = 20_000;
const SAMPLE_BYTES: u64 = 16 << 20;

/// A sample with fewer item collections says too little about the rest, and is reported as it is.
const COLLECTIONS_MIN: u64 = 4;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Size {
    pub(super) items: u64,
    pub(super) bytes: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Sizes {
    pub(super) table: Size,
    pub(super) indexes: BTreeMap<String, Size>,
}

/// The last estimate of each table.
#[derive(Default)]
pub(super) struct Estimates(Mutex<BTreeMap<String, Estimate>>);

struct Estimate {
    /// Tells tables of one name apart.
    created_micros: u64,
    sizes: Sizes,
    was_read: bool,
}

impl Estimates {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Estimate>> {
        self.0.lock()
    }
}

impl Size {
    fn add(&mut self, item: &Item) {
        self.items += 1;
        self.bytes += value::size(item) as u64;
    }
}

/// The first items of a table.
#[derive(Default)]
struct Sample {
    sizes: Sizes,
    collections: u64,
    /// The hash of the last item collection, and the number of its items.
    last_token: u64,
    last_items: u64,
}

impl Sample {
    fn add(&mut self, table: &Table, key: &[u8], item: &Item) {
        let token = key.first_chunk().copied().map_or(0, u64::from_be_bytes);
        if token != self.last_token {
            self.collections += 1;
            self.last_token = token;
            self.last_items = 0;
        }
        self.last_items += 1;
        self.sizes.table.add(item);
        for index in table.description.indexes.iter().filter(|index| index.key.covers(item)) {
            self.sizes.indexes.entry(index.name.clone()).or_default().add(&table.project(index, item));
        }
    }

    /// The last collection may be a large one that has filled the sample, so it counts only once.
    fn extrapolate(mut self) -> Sizes {
        if self.collections >= COLLECTIONS_MIN {
            let last_share = self.last_items as f64 / self.sizes.table.items as f64;
            let factor = (1.0 - last_share) * u64::MAX as f64 / self.last_token as f64 + last_share;
            for size in self.sizes.indexes.values_mut().chain([&mut self.sizes.table]) {
                *size = Size { items: (size.items as f64 * factor) as u64, bytes: (size.bytes as f64 * factor) as u64 };
            }
        }
        self.sizes
    }
}

async fn measure(call: Call<'_>, table: &Table) -> Result<Sizes> {
    let mut sample = Sample::default();
    let mut range = Range {
        keys: None,
        table: &table.name,
        index: None,
        from: Bytes::new(),
        until: Bytes::new(),
        is_descending: false,
        limit: MAX_SCAN_ROWS,
        is_consistent: false,
    };
    while sample.sizes.table.items < SAMPLE_ITEMS && sample.sizes.table.bytes < SAMPLE_BYTES && !call.store.is_late() {
        let page = call.store.page(&range).await?;
        for (key, item, _) in page.rows {
            sample.add(table, &key, &decode(&item)?);
        }
        let Some(next) = page.next else { return Ok(sample.sizes) };
        range.from = next;
    }
    Ok(sample.extrapolate())
}

/// What a description reports. It is 0 before the first estimate.
pub(super) async fn of(call: Call<'_>, table: &Table) -> Result<Sizes> {
    if call.shared.is_local {
        return measure(call, table).await;
    }
    let mut estimates = call.shared.estimates.lock();
    let Some(estimate) = estimates.get_mut(&table.name) else { return Ok(Sizes::default()) };
    estimate.was_read = true;
    let is_same_table = estimate.created_micros == table.description.created_micros;
    Ok(if is_same_table { estimate.sizes.clone() } else { Sizes::default() })
}

/// The tables that need a new estimate. It forgets those that are gone.
pub(crate) fn outdated(call: Call<'_>) -> Vec<String> {
    let mut names = call.store.table_names();
    let mut estimates = call.shared.estimates.lock();
    estimates.retain(|name, _| names.binary_search(name).is_ok());
    names.retain(|name| !call.shared.is_local && estimates.get(name).is_none_or(|estimate| estimate.was_read));
    names
}

pub(crate) async fn refresh(call: Call<'_>, name: &str) -> Result<()> {
    let Some(table) = call.known_table(name)? else { return Ok(()) };
    let sizes = measure(call, &table).await?;
    let estimate = Estimate { created_micros: table.description.created_micros, sizes, was_read: false };
    call.shared.estimates.lock().insert(name.to_string(), estimate);
    Ok(())
}

#[cfg(test)]
mod tests {
    use stormglass_node::tables;

    use super::*;
    use crate::table::Description;

    #[test]
    fn a_sample_estimates_the_table_and_one_large_collection_does_not_inflate_it() {
        let table = Table { name: String::new(), revision: 0, feed: None, description: Description::default() };
        let mut keys: Vec<_> = (0..20_000).map(|number| tables::key(&[number.to_string()])).collect();
        keys.sort();
        for large in [0, 5_000] {
            let mut sample = Sample::default();
            for key in keys[..1_000].iter().chain(std::iter::repeat_n(&keys[1_000], large)) {
                sample.add(&table, key, &Item::new());
            }
            assert!(sample.extrapolate().table.items.abs_diff(20_000 + large as u64) < 2_000);
        }
    }
}
