//! Random changes to a table and a multimap table, and the reference that every view of them must equal.
//!
//! Each transaction also stores the number of its reference, so any snapshot, savepoint or recovered state can be compared.

use std::collections::{BTreeMap, BTreeSet};

use redb::{
    MultimapTableDefinition, ReadTransaction, ReadableMultimapTable as _, ReadableTable as _,
    ReadableTableMetadata as _, TableDefinition, WriteTransaction,
};
use stormglass_harness::{Error, Rng, always, setting};

const NUMBER: TableDefinition<(), u64> = TableDefinition::new("number");
const ITEMS: TableDefinition<&str, &[u8]> = TableDefinition::new("items");
const RENAMED: TableDefinition<&str, &[u8]> = TableDefinition::new("renamed");
const TAGS: MultimapTableDefinition<u64, u64> = MultimapTableDefinition::new("tags");

#[derive(Clone, Default)]
struct Contents {
    /// Each value is one byte, repeated.
    items: BTreeMap<String, (u8, usize)>,
    tags: BTreeSet<(u64, u64)>,
}

/// The contents that each transaction would commit, from number 1.
#[derive(Default)]
pub struct References(Vec<Contents>);

impl References {
    fn of(&self, number: Option<u64>) -> Contents {
        number.map(|number| self.0[number as usize - 1].clone()).unwrap_or_default()
    }

    /// Makes up to `count` changes, and opens every table.
    pub fn change(&mut self, transaction: &WriteTransaction, count: u64, value_bytes: usize) -> Result<(), Error> {
        let mut number = transaction.open_table(NUMBER)?;
        let mut contents = self.of(number.get(())?.map(|it| it.value()));
        let rng = &mut Rng::from_seed(self.0.len() as u64);
        for _ in 0..count {
            change_one(transaction, &mut contents, value_bytes, rng)?;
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
            let (key, values) = entry?;
            for value in values {
                tags.push((key.value(), value?.value()));
            }
        }
        always("a multimap table has the values that were committed", tags.iter().eq(&contents.tags));
        Ok(())
    }
}

fn change_one(
    transaction: &WriteTransaction,
    contents: &mut Contents,
    value_bytes: usize,
    rng: &mut Rng,
) -> Result<(), Error> {
    let Contents { items, tags } = contents;
    let key = format!("{:0width$}", rng.below(200), width = setting("key_bytes"));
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
