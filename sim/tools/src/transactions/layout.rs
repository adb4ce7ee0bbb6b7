//! How lists and registers are stored as engine rows, and how transactions read and write them.
//!
//! ```text
//!   whole      key 3              ─▶ "4 9 7"                 one row, overwritten in place
//!   wandering  key 3/b            ─▶ "4 9 7"                 each write moves the row and leaves a tombstone
//!   rows       key 3/00001 ─▶ "4 9",  key 3/00002 ─▶ "7"     an append adds a row; rows are occasionally merged
//!   shelves    a/3 ─▶ "7"    or    b/3 ─▶ "7"               a batch that writes 2, 3 and 4 range-deletes a/2 to a/4
//! ```
//!
//! In every layout, two writers of one key write at least one common row, so they cannot both commit from the same snapshot.
//! Wandering objects are created up front, because otherwise two first writers could choose different rows.

use std::ops::Bound;

use bytes::Bytes;
use engine::world::Rng;
use engine::{Batch, Db, Error, Expected, Sequence, Transaction};
use serde::Serialize;

use crate::history::transactions::TransactionModel;

/// How an object is stored as engine rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Layout {
    /// One row.
    Whole,
    /// One row that moves between several engine keys.
    Wandering,
    /// A row for every few values of a list.
    Rows,
    /// One row under either of two prefixes, adjacent to the rows of neighbouring keys.
    Shelves,
}

/// The two prefixes between which an object alternates.
const SHELVES: [&str; 2] = ["a", "b"];

/// The suffixes between which a wandering object moves.
const PLACES: [&str; 3] = ["a", "b", "c"];

/// The row limit for scans.
const ROWS_MAX: usize = 10_000;

impl Layout {
    pub(super) fn drawn(rng: &mut Rng) -> Self {
        [Self::Whole, Self::Wandering, Self::Rows][rng.below(3) as usize]
    }

    /// Adapts the layout to the model: a register has a single value, and a list cannot be written without reading it.
    pub(super) fn fitting(self, model: TransactionModel) -> Self {
        match (self, model) {
            (Self::Rows | Self::Wandering, TransactionModel::RwRegister) => Self::Shelves,
            (Self::Shelves, TransactionModel::ListAppend) => Self::Rows,
            _ => self,
        }
    }

    /// The batch that creates the initial rows.
    pub(super) fn beginning(self, keys: u64) -> Batch {
        match self {
            Self::Whole | Self::Rows | Self::Shelves => Batch::new(),
            Self::Wandering => (0..keys).fold(Batch::new(), |batch, key| batch.put(place(key, PLACES[0]), "")),
        }
    }
}

/// An object's values and the rows that store them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Object {
    pub(super) values: Vec<u64>,
    /// Its rows, in key order.
    rows: Vec<(Bytes, Bytes)>,
}

/// Why an object could not be read.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unread {
    /// The engine returned an error.
    #[error(transparent)]
    Refused(#[from] Error),
    /// The stored data is invalid.
    #[error("{0}")]
    Wrong(String),
}

fn whole(key: u64) -> String {
    format!("{key}")
}

fn place(key: u64, place: &str) -> String {
    format!("{key}/{place}")
}

fn row(key: u64, number: u64) -> String {
    format!("{key}/{number:05}")
}

fn on_shelf(shelf: usize, key: u64) -> Bytes {
    Bytes::from(format!("{}/{key:05}", SHELVES[shelf]))
}

/// The range of exactly the rows of `key`. In ASCII, `0` follows `/`.
fn rows_of(key: u64) -> (Bound<Bytes>, Bound<Bytes>) {
    (Bound::Included(Bytes::from(format!("{key}/"))), Bound::Excluded(Bytes::from(format!("{key}0"))))
}

fn parse(key: u64, text: &[u8]) -> Result<Vec<u64>, Unread> {
    let wrong = || Unread::Wrong(format!("key {key} contains `{}`, which was never written", text.escape_ascii()));
    let words = std::str::from_utf8(text).map_err(|_| wrong())?.split_ascii_whitespace();
    words.map(|word| word.parse().map_err(|_| wrong())).collect()
}

fn spell(values: &[u64]) -> String {
    values.iter().map(u64::to_string).collect::<Vec<_>>().join(" ")
}

/// One key in the engine.
#[derive(Debug, Clone, Copy)]
pub(super) struct Place {
    pub(super) layout: Layout,
    pub(super) key: u64,
}

impl Place {
    /// Reads the object in a transaction, by gets or by a scan.
    pub(super) async fn read(self, transaction: &mut Transaction, rng: &mut Rng) -> Result<Object, Unread> {
        let key = self.key;
        let mut rows: Vec<(Bytes, Bytes)> = Vec::new();
        match self.layout {
            Layout::Whole => {
                let name = whole(key);
                let found = transaction.get(name.as_bytes()).await?;
                rows.extend(found.map(|value| (Bytes::from(name), value)));
            }
            Layout::Wandering if rng.chance(1, 2) => {
                for name in PLACES.map(|name| place(key, name)) {
                    let found = transaction.get(name.as_bytes()).await?;
                    rows.extend(found.map(|value| (Bytes::from(name), value)));
                }
            }
            Layout::Wandering | Layout::Rows => rows = transaction.scan(rows_of(key), ROWS_MAX).await?,
            // Stop at the first shelf that has the row.
            Layout::Shelves => {
                let (first, by_get) = (rng.below(2) as usize, rng.chance(1, 3));
                for shelf in [first, 1 - first] {
                    let (name, next) = (on_shelf(shelf, key), on_shelf(shelf, key + 1));
                    if by_get {
                        rows.extend(transaction.get(&name).await?.map(|value| (name, value)));
                    } else {
                        rows = transaction.scan((Bound::Included(name), Bound::Excluded(next)), ROWS_MAX).await?;
                    }
                    if !rows.is_empty() {
                        break;
                    }
                }
            }
        }
        if self.layout == Layout::Wandering && rows.len() != 1 {
            let names: Vec<String> = rows.iter().map(|(name, _)| name.escape_ascii().to_string()).collect();
            return Err(Unread::Wrong(format!(
                "key {key} is in {} places ({}), but every writer moves it atomically",
                rows.len(),
                names.join(", ")
            )));
        }
        self.object(rows)
    }

    /// Reads a single-row object outside a transaction.
    pub(super) async fn read_alone(self, db: &Db) -> Result<Object, Unread> {
        let name = whole(self.key);
        let found = db.get(name.as_bytes()).await?;
        self.object(found.map(|entry| (Bytes::from(name), entry.value)).into_iter().collect())
    }

    fn object(self, rows: Vec<(Bytes, Bytes)>) -> Result<Object, Unread> {
        let mut values = Vec::new();
        for (_, text) in &rows {
            values.extend(parse(self.key, text)?);
        }
        Ok(Object { values, rows })
    }

    /// Appends a value to the list that was read.
    pub(super) fn append(self, object: &Object, value: u64, transaction: &mut Transaction, rng: &mut Rng) {
        match self.layout {
            Layout::Rows => {
                let last = object.rows.last().and_then(|(name, _)| {
                    let number = name.rsplit(|byte| *byte == b'/').next()?;
                    std::str::from_utf8(number).ok()?.parse::<u64>().ok()
                });
                transaction.put(row(self.key, last.unwrap_or(0) + 1), value.to_string());
            }
            Layout::Whole | Layout::Wandering | Layout::Shelves => {
                let values = [&object.values[..], &[value]].concat();
                self.write(object, &values, transaction, rng);
            }
        }
    }

    /// Replaces the contents of `object` with `values`.
    pub(super) fn write(self, object: &Object, values: &[u64], transaction: &mut Transaction, rng: &mut Rng) {
        if self.layout == Layout::Whole {
            return transaction.put(whole(self.key), spell(values));
        }
        if self.layout == Layout::Shelves {
            let is_there = |shelf: &usize| object.rows.iter().any(|(row, _)| *row == on_shelf(*shelf, self.key));
            let from = (0..SHELVES.len()).find(is_there).unwrap_or(rng.below(2) as usize);
            transaction.delete(on_shelf(from, self.key));
            return transaction.put(on_shelf(1 - from, self.key), spell(values));
        }
        for (name, _) in &object.rows {
            transaction.delete(name);
        }
        let elsewhere = PLACES.map(|name| place(self.key, name));
        let elsewhere: Vec<&String> =
            elsewhere.iter().filter(|name| object.rows.iter().all(|(row, _)| row != name.as_bytes())).collect();
        let chosen = elsewhere[rng.below(elsewhere.len() as u64) as usize];
        transaction.put(chosen, spell(values));
    }

    /// Merges all rows of a list into its last row, without changing the list.
    pub(super) fn join(self, object: &Object, transaction: &mut Transaction) {
        if let (Layout::Rows, [others @ .., (last, _)]) = (self.layout, &object.rows[..]) {
            others.iter().for_each(|(name, _)| transaction.delete(name));
            transaction.put(last, spell(&object.values));
        }
    }

    /// Looks for the object on both shelves, outside a transaction. Returns the row's key, its sequence number and the object.
    pub(super) async fn look(self, db: &Db) -> Result<Option<(Bytes, Sequence, Object)>, Unread> {
        for shelf in 0..SHELVES.len() {
            let name = on_shelf(shelf, self.key);
            if let Some(entry) = db.get(&name).await? {
                let object = self.object(vec![(name.clone(), entry.value)])?;
                return Ok(Some((name, entry.sequence, object)));
            }
        }
        Ok(None)
    }

    /// A blind write outside a transaction.
    pub(super) async fn write_alone(self, db: &Db, value: u64) -> Result<(), Error> {
        db.put(whole(self.key), value.to_string()).await.map(drop)
    }

    /// Atomically writes this key and the following ones, provided that the `looked_at` row is unchanged. The keys move from that
    /// row's shelf to the other.
    pub(super) async fn clear_and_write(
        self,
        db: &Db,
        values: &[u64],
        looked_at: Option<(Bytes, Sequence)>,
        rng: &mut Rng,
    ) -> Result<(), Error> {
        let is_its =
            |(name, _): &(Bytes, Sequence)| SHELVES.iter().position(|shelf| name.starts_with(shelf.as_bytes()));
        let from = looked_at.as_ref().and_then(is_its).unwrap_or(rng.below(2) as usize);
        let (to, end) = (1 - from, self.key + values.len() as u64);
        let cleared = Batch::new().delete_range(on_shelf(from, self.key), Some(&on_shelf(from, end)));
        let cleared = looked_at.into_iter().fold(cleared, |batch, (name, at)| batch.require(name, Expected::At(at)));
        let put = |batch: Batch, (key, value): (u64, &u64)| batch.put(on_shelf(to, key), value.to_string());
        db.write((self.key..end).zip(values).fold(cleared, put)).await.map(drop)
    }
}
