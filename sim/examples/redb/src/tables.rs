//! Random changes to a table and a multimap table, and the reference that every view of them must equal.
//!
//! Each transaction also stores the number of its reference, so any snapshot, savepoint or recovered state can be compared.

use std::collections::BTreeMap;

use redb::{
    MultimapTableDefinition, ReadTransaction, ReadableMultimapTable as _, ReadableTable as _,
    ReadableTableMetadata as _, TableDefinition, WriteTransaction,
};
use stormglass_harness::{Error, Rng, always, setting};

use crate::contents::{Contents, ITEMS, TAGS, draw_key};
use crate::queries;

const NUMBER: TableDefinition<(), u64> = TableDefinition::new("number");
const RENAMED: TableDefinition<&str, &[u8]> = TableDefinition::new("renamed");
const RENAMED_TAGS: MultimapTableDefinition<u64, u64> = MultimapTableDefinition::new("renamed tags");

/// The contents that each transaction would commit, from number 1.
#[derive(Default)]
pub struct References(Vec<Contents>);

impl References {
    fn of(&self, number: Option<u64>) -> Contents {
        number.map(|number| self.0[number as usize - 1].clone()).unwrap_or_default()
    }

    #[cfg(five)]
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Makes up to `count` changes, and opens every table.
    pub fn change(&mut self, transaction: &WriteTransaction, count: u64, value_bytes: usize) -> Result<(), Error> {
        let mut number = transaction.open_table(NUMBER)?;
        let mut contents = self.of(number.get(())?.map(|it| it.value()));
        let rng = &mut Rng::from_seed(self.0.len() as u64);
        for _ in 0..count {
            change_one(transaction, &mut contents, value_bytes, rng)?;
        }
        for _ in 0..setting::<u64>("range_changes") {
            change_range(transaction, &mut contents, value_bytes.min(2_000), rng)?;
        }
        drop((transaction.open_table(ITEMS)?, transaction.open_multimap_table(TAGS)?));
        self.0.push(contents);
        number.insert((), self.0.len() as u64)?;
        Ok(())
    }

    pub fn check(&self, transaction: &ReadTransaction) -> Result<(), Error> {
        let contents = self.of(transaction.open_table(NUMBER)?.get(())?.map(|it| it.value()));
        let items = transaction.open_table(ITEMS)?;
        always("a table has the length that was committed", items.len()? == contents.items.len() as u64);
        let (mut stored, mut expected) = (items.iter()?, contents.items.iter());
        for turn in 0..=contents.items.len() {
            let (stored, expected) = if turn % 3 == 0 {
                (stored.next_back(), expected.next_back())
            } else {
                (stored.next(), expected.next())
            };
            let stored = stored.transpose()?.map(|(key, value)| (key.value().to_string(), value.value().to_vec()));
            let expected = expected.map(|(key, (byte, length))| (key.clone(), vec![*byte; *length]));
            always("a table has the items that were committed", stored == expected);
        }
        let mut tags = Vec::new();
        for entry in transaction.open_multimap_table(TAGS)?.iter()? {
            let (key, mut values) = entry?;
            let mut left = values.len();
            while let Some(value) = values.next() {
                left -= 1;
                always("an iterator knows how much is left", values.len() == left);
                tags.push((key.value(), value?.value()));
            }
        }
        always("a multimap table has the values that were committed", tags.iter().eq(&contents.tags));
        if setting("queries") {
            queries::check(transaction, &contents, &mut Rng::from_seed(self.0.len() as u64))?;
        }
        Ok(())
    }
}

/// A transaction whose callback has panicked must not commit. `choice` selects the call.
#[cfg(five)]
pub fn panic_in_predicate(transaction: WriteTransaction, choice: usize) -> Result<(), Error> {
    use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

    let mut table = transaction.open_table(ITEMS)?;
    let panics = |_: &str, _: &[u8]| -> bool { resume_unwind(Box::new(())) };
    let called = catch_unwind(AssertUnwindSafe(|| match choice % 3 {
        0 => table.retain(panics),
        1 => table.extract_if(.., panics)?.next().transpose().map(drop),
        _ => table.extract_if(.., panics)?.next_back().transpose().map(drop),
    }));
    drop(table);
    match called {
        Ok(result) => result?,
        Err(_) => always("a panic in a predicate poisons its transaction", transaction.commit().is_err()),
    }
    Ok(())
}

fn change_one(
    transaction: &WriteTransaction,
    contents: &mut Contents,
    value_bytes: usize,
    rng: &mut Rng,
) -> Result<(), Error> {
    let Contents { items, tags } = contents;
    let key = draw_key(rng);
    let (value @ (byte, length), tag) =
        ((rng.next_u64() as u8, rng.below(value_bytes as u64 + 1) as usize), rng.below(3));
    let (mut table, mut multimap) = (transaction.open_table(ITEMS)?, transaction.open_multimap_table(TAGS)?);
    match rng.below(100) {
        0..40 => {
            let had = table.insert(key.as_str(), vec![byte; length].as_slice())?.is_some();
            always("an insert returns the old value", had == items.insert(key, value).is_some());
        }
        40..48 => {
            table.insert_reserve(key.as_str(), length)?.as_mut().fill(byte);
            items.insert(key, value);
        }
        48..56 => {
            if let Some(mut found) = table.get_mut(key.as_str())? {
                found.insert(vec![byte; length].as_slice())?;
                items.insert(key, value);
            }
        }
        56..68 => always(
            "a removal returns the old value",
            table.remove(key.as_str())?.is_some() == items.remove(&key).is_some(),
        ),
        68..72 => {
            let (popped, expected) =
                if tag == 0 { (table.pop_first()?, items.pop_first()) } else { (table.pop_last()?, items.pop_last()) };
            always(
                "a pop returns an end of the table",
                popped.map(|(key, _)| key.value().to_string()) == expected.map(|(key, _)| key),
            );
        }
        72..74 => {
            table.retain(|_, value| value.len() % 3 != tag as usize)?;
            items.retain(|_, (_, length)| *length % 3 != tag as usize);
        }
        74..76 => {
            let is_taken = |other: &str, _: &[u8]| other < key.as_str();
            #[cfg(five)]
            let taken = table.extract_if(.., is_taken)?;
            #[cfg(not(five))]
            let taken = table.extract_if(is_taken)?;
            for item in taken.take(5) {
                always("an extracted item existed", items.remove(item?.0.value()).is_some());
            }
        }
        76..88 => {
            for value in (0..rng.below(60)).map(|_| rng.below(1_000)) {
                always(
                    "a multimap insert says whether the value existed",
                    multimap.insert(tag, value)? != tags.insert((tag, value)),
                );
            }
        }
        88..96 => {
            for pair in tags.extract_if((tag, 0)..(tag, rng.below(1_000)), |_| true) {
                always("a multimap removal finds its value", multimap.remove(pair.0, pair.1)?);
            }
        }
        96 => {
            multimap.remove_all(tag)?;
            tags.retain(|(other, _)| *other != tag);
        }
        97 => {
            drop((table, multimap));
            transaction.delete_table(ITEMS)?;
            transaction.delete_multimap_table(TAGS)?;
            *contents = Contents::default();
        }
        _ => {
            drop(table);
            transaction.rename_table(ITEMS, RENAMED)?;
            transaction.rename_table(RENAMED, ITEMS)?;
        }
    }
    Ok(())
}

/// A change through a range, an entry or a cursor.
fn change_range(
    transaction: &WriteTransaction,
    Contents { items, .. }: &mut Contents,
    value_bytes: usize,
    rng: &mut Rng,
) -> Result<(), Error> {
    let mut table = transaction.open_table(ITEMS)?;
    let (key, other) = (draw_key(rng), draw_key(rng));
    let range = key.as_str().min(&other)..=key.as_str().max(&other);
    let value @ (byte, length) = (rng.next_u64() as u8, rng.below(value_bytes as u64 + 1) as usize);
    let bytes = vec![byte; length];
    match rng.below(12) {
        0 => {
            table.retain_in(range.clone(), |_, value| value.len() % 2 == 0)?;
            items.retain(|key, (_, length)| !range.contains(&key.as_str()) || *length % 2 == 0);
        }
        1 => {
            #[cfg(five)]
            let taken = table.extract_if(range.clone(), |_, _| true)?;
            #[cfg(not(five))]
            let taken = table.extract_from_if(range.clone(), |_, _| true)?;
            for item in taken.rev().take(5) {
                let last = items.keys().rfind(|key| range.contains(&key.as_str())).cloned().unwrap_or_default();
                always("an extraction starts at the end of its range", item?.0.value() == last);
                items.remove(&last);
            }
        }
        2 => {
            drop(transaction.open_multimap_table(TAGS)?);
            transaction.rename_multimap_table(TAGS, RENAMED_TAGS)?;
            transaction.rename_multimap_table(RENAMED_TAGS, TAGS)?;
        }
        #[cfg(entries)]
        3..6 => match table.entry(key.as_str())? {
            redb::Entry::Vacant(entry) => {
                entry.insert(bytes.as_slice())?;
                always("a vacant entry has no item", items.insert(key.clone(), value).is_none());
            }
            redb::Entry::Occupied(entry) if byte % 2 == 0 => {
                let removed = entry.remove()?.value().len();
                always("an entry has its item", items.remove(&key).is_some_and(|(_, length)| length == removed));
            }
            redb::Entry::Occupied(mut entry) => {
                entry.insert(bytes.as_slice())?;
                always("an entry has its item", items.insert(key.clone(), value).is_some());
            }
        },
        #[cfg(five)]
        6..10 => edit_at_cursor(&mut table, items, &key, value, rng)?,
        _ => {
            table.insert(key.as_str(), bytes.as_slice())?;
            items.insert(key.clone(), value);
        }
    }
    Ok(())
}

/// Walks from `start`, and inserts and removes on the way.
#[cfg(five)]
fn edit_at_cursor(
    table: &mut redb::Table<&str, &[u8]>,
    items: &mut BTreeMap<String, (u8, usize)>,
    start: &str,
    value @ (byte, length): (u8, usize),
    rng: &mut Rng,
) -> Result<(), Error> {
    use std::ops::Bound::Included;

    // The cursor is in the gap before this many keys.
    let mut position = items.keys().filter(|key| key.as_str() < start).count();
    let mut cursor = table.lower_bound_mut(Included(start))?;
    for _ in 0..rng.below(20) {
        let before = position.checked_sub(1).and_then(|index| items.keys().nth(index)).cloned();
        let (after, step) = (items.keys().nth(position).cloned(), rng.below(8));
        let (found, expected) = match step {
            0 => (cursor.next()?, after),
            1 => (cursor.prev()?, before),
            2 => (cursor.remove_next()?, after),
            3 => (cursor.remove_prev()?, before),
            _ => {
                let near = before.as_ref().map_or(Ok(0), |key| key.parse())? + rng.below(4);
                let (key, bytes) = (format!("{near:0width$}", width = setting("key_bytes")), vec![byte; length]);
                if near > 999 {
                    continue;
                }
                let inserted = match step {
                    4 => cursor.insert_after(key.as_str(), bytes.as_slice()),
                    _ => cursor.insert_before(key.as_str(), bytes.as_slice()),
                };
                let is_inserted = match inserted {
                    Err(redb::CursorError::UnorderedKey) => false,
                    inserted => inserted.map(|()| true)?,
                };
                let fits = before.is_none_or(|before| before < key) && after.is_none_or(|after| key < after);
                always("a cursor inserts only in order", is_inserted == fits);
                items.extend(is_inserted.then_some((key, value)));
                position += usize::from(is_inserted && step != 4);
                continue;
            }
        };
        always("a cursor finds its neighbour", found.map(|(key, _)| key.value().to_string()) == expected);
        let Some(key) = expected else { continue };
        position = position + usize::from(step == 0) - usize::from(step % 2 == 1);
        if step >= 2 {
            items.remove(&key);
        }
    }
    Ok(cursor.close()?)
}
