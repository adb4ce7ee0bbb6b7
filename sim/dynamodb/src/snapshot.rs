//! Copies of all tables, to which a test returns before it runs again.
//! Only changed tables are read, and only changed items are written back. A stream is not rewound: it records those writes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use stormglass_dynamodb::store::{Address, Effect, Range, Store, Write};
use stormglass_dynamodb::{Error, ErrorKind};
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::metadata::TableDefinition;

use crate::clock::STEP;
use crate::simulation::Simulation;

/// How many steps the empty indexes of a restored table may take to build.
const BUILD_STEPS_MAX: usize = 500;

type Items = BTreeMap<Bytes, Bytes>;

#[derive(Clone)]
struct Table {
    definition: Arc<TableDefinition>,
    has_feed: bool,
    items: Arc<Items>,
}

impl Table {
    fn is_defined_like(&self, other: &Self) -> bool {
        self.definition.description == other.definition.description
    }
}

impl PartialEq for Table {
    fn eq(&self, other: &Self) -> bool {
        self.is_defined_like(other) && self.items == other.items
    }
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Snapshot {
    tables: BTreeMap<String, Table>,
}

impl Snapshot {
    /// The current tables, given that only the `dirty` ones were written since this snapshot.
    pub(crate) fn refreshed(&self, simulation: &mut Simulation, dirty: &BTreeSet<String>) -> Result<Self, Error> {
        let mut tables: BTreeMap<String, Table> = simulation.call(|_, store| async move {
            store.catch_up().await?;
            let describe = |name: String| {
                let has_feed = store.feed(&name).is_some();
                store.table(&name).map(|definition| (name, Table { definition, has_feed, items: Arc::default() }))
            };
            Ok(store.table_names().into_iter().filter_map(describe).collect())
        })?;
        for (name, table) in &mut tables {
            table.items = match self.tables.get(name) {
                Some(known) if known.definition.id == table.definition.id && !dirty.contains(name) => {
                    known.items.clone()
                }
                _ => Arc::new(scan(simulation, name)?),
            };
        }
        Ok(Self { tables })
    }

    /// Turns the `current` tables into these.
    pub(crate) fn restore(&self, simulation: &mut Simulation, mut current: Self) -> Result<(), Error> {
        for (name, table) in current.tables.clone() {
            if !self.tables.get(&name).is_some_and(|wanted| wanted.is_defined_like(&table)) {
                current.tables.remove(&name);
                simulation.call(|_, store| async move { store.drop_table(&name).await })?;
            }
        }
        for (name, wanted) in &self.tables {
            let present = match current.tables.remove(name) {
                Some(table) if table == *wanted => continue,
                Some(table) => table.items,
                None => create(simulation, name, wanted).map(|()| Arc::default())?,
            };
            let keys: BTreeSet<_> = present.keys().chain(wanted.items.keys()).collect();
            for key in keys.into_iter().filter(|key| present.get(*key) != wanted.items.get(*key)) {
                let effect = wanted.items.get(key).cloned().map_or(Effect::Delete, Effect::Put);
                let write =
                    Write { address: Address { table: name.clone(), key: key.clone() }, effect, expected: None };
                simulation.call(|_, store| async move { store.write(write).await.map(drop) })?;
            }
        }
        Ok(())
    }
}

fn scan(simulation: &mut Simulation, name: &str) -> Result<Items, Error> {
    let mut items = Items::new();
    let mut next = Some(Bytes::new());
    while let Some(from) = next {
        let name = name.to_string();
        let page = simulation.call(|_, store| async move {
            let range = Range {
                keys: None,
                table: &name,
                index: None,
                from,
                until: Bytes::new(),
                is_descending: false,
                limit: MAX_SCAN_ROWS,
                is_consistent: true,
            };
            store.page(&range).await
        })?;
        items.extend(page.rows.into_iter().map(|(key, item, _)| (key, item)));
        next = page.next;
    }
    Ok(items)
}

fn create(simulation: &mut Simulation, name: &str, table: &Table) -> Result<(), Error> {
    let definition = TableDefinition { id: 0, ..TableDefinition::clone(&table.definition) };
    let has_feed = table.has_feed.then_some(true);
    let owned = name.to_string();
    simulation.call(move |_, store| async move { store.define(&owned, definition, has_feed).await })?;
    for _ in 0..BUILD_STEPS_MAX {
        simulation.step(STEP);
        let name = name.to_string();
        if simulation.call(|_, store| async move { store.unbuilt_indexes(&name).await })?.is_empty() {
            return Ok(());
        }
    }
    Err(Error::new(ErrorKind::InternalServerError, format!("the indexes of `{name}` were not built")))
}
