//! Consumed capacity, computed as DynamoDB bills it, and item collection metrics.
//! A write costs a unit for each KiB of the larger image, and a read one for 4 KiB, or half of that if it may be stale.

use std::collections::BTreeMap;

use serde_json::{Map, Value as Json, json};

use crate::error::Result;
use crate::request::{Constraints, Members};
use crate::table::{Index, Table};
use crate::value::{self, Item, item_json};

/// What a request has consumed of each table.
#[derive(Debug, Default)]
pub(crate) struct Capacity {
    /// `TOTAL` or `INDEXES`; `None` if the request has not asked.
    detail: Option<String>,
    /// The member that repeats the units, in a transaction.
    axis: Option<&'static str>,
    tables: BTreeMap<String, Units>,
}

#[derive(Debug, Default)]
struct Units {
    table: f64,
    /// By the member of the response, and the index.
    indexes: BTreeMap<(&'static str, String), f64>,
}

fn write_units(item: Option<&Item>) -> f64 {
    item.map_or(0, |item| value::size(item).div_ceil(1 << 10)) as f64
}

impl Capacity {
    pub(crate) fn asked(request: Members<'_>, constraints: &mut Constraints) -> Result<Self> {
        let asked = constraints.one_of(
            "returnConsumedCapacity",
            request.text("ReturnConsumedCapacity")?,
            &["INDEXES", "TOTAL", "NONE"],
        );
        Ok(Self { detail: asked.filter(|detail| *detail != "NONE").map(str::to_string), ..Self::default() })
    }

    /// From now on, the table's own units count twice.
    pub(crate) fn begin_transaction(&mut self, is_write: bool) {
        self.axis = Some(if is_write { "WriteCapacityUnits" } else { "ReadCapacityUnits" });
    }

    pub(crate) fn is_wanted(&self) -> bool {
        self.detail.is_some()
    }

    fn add(&mut self, table: &Table, index: Option<&Index>, units: f64) {
        let of_table = self.tables.entry(table.name.clone()).or_default();
        match index {
            Some(index) => {
                let member = if index.is_local { "LocalSecondaryIndexes" } else { "GlobalSecondaryIndexes" };
                *of_table.indexes.entry((member, index.name.clone())).or_default() += units;
            }
            None => of_table.table += if self.axis.is_some() { 2.0 * units } else { units },
        }
    }

    pub(crate) fn read(&mut self, table: &Table, index: Option<&Index>, bytes: usize, is_consistent: bool) {
        if self.is_wanted() {
            self.add(table, index, bytes.div_ceil(4 << 10).max(1) as f64 * if is_consistent { 1.0 } else { 0.5 });
        }
    }

    pub(crate) fn write(&mut self, table: &Table, old: Option<&Item>, new: Option<&Item>) {
        if !self.is_wanted() {
            return;
        }
        self.add(table, None, write_units(old).max(write_units(new)).max(1.0));
        for index in &table.description.indexes {
            let [old_key, new_key] =
                [old, new].map(|item| index.key.payloads(item.filter(|item| index.key.covers(item))?));
            let old = old.filter(|_| old_key.is_some()).map(|item| table.project(index, item));
            let new = new.filter(|_| new_key.is_some()).map(|item| table.project(index, item));
            let removed = write_units(old.as_ref());
            let added = write_units(new.as_ref());
            if old != new {
                self.add(table, Some(index), if old_key == new_key { removed.max(added) } else { removed + added });
            }
        }
    }

    fn units_json(&self, units: f64) -> Json {
        ["CapacityUnits"]
            .into_iter()
            .chain(self.axis)
            .map(|name| (name.to_string(), units.into()))
            .collect::<Map<_, _>>()
            .into()
    }

    /// One entry for each table.
    pub(crate) fn of_all(&self) -> Option<Json> {
        let is_detailed = self.detail.as_ref()? == "INDEXES";
        let entry = |(name, Units { table, indexes }): (&String, &Units)| {
            let mut entry = self.units_json(table + indexes.values().sum::<f64>());
            entry["TableName"] = name.as_str().into();
            if is_detailed {
                entry["Table"] = self.units_json(*table);
                indexes.iter().for_each(|((member, index), units)| entry[member][index] = self.units_json(*units));
            }
            entry
        };
        Some(self.tables.iter().map(entry).collect())
    }

    pub(crate) fn of_one(&self) -> Option<Json> {
        self.of_all().and_then(|mut all| all.as_array_mut()?.pop())
    }
}

pub(crate) fn asks_for_metrics(request: Members<'_>, constraints: &mut Constraints) -> Result<bool> {
    let asked = request.text("ReturnItemCollectionMetrics")?;
    Ok(constraints.one_of("returnItemCollectionMetrics", asked, &["SIZE", "NONE"]) == Some("SIZE"))
}

/// Only a table with a local index has them. An item collection has no size limit here, so the estimate is always the lowest.
pub(crate) fn collection_metrics(table: &Table, key: &Item) -> Option<Json> {
    let hash = &table.description.indexes.iter().find(|index| index.is_local)?.key.hash[0].name;
    let key = Item::from([(hash.clone(), key.get(hash)?.clone())]);
    Some(json!({ "ItemCollectionKey": item_json(&key), "SizeEstimateRangeGB": [0.0, 1.0] }))
}
