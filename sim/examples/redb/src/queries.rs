//! The ways to read a table other than a full scan: points, ranges, cursors, lists and statistics.
//!
//! Each must agree with the reference of its transaction.

use redb::{
    MultimapTableHandle as _, ReadTransaction, ReadableMultimapTable, ReadableTable, ReadableTableMetadata as _,
    TableHandle as _,
};
use stormglass_harness::{Error, Rng, always};

use crate::contents::{Contents, ITEMS, TAGS, draw_key};

pub fn check(transaction: &ReadTransaction, contents: &Contents, rng: &mut Rng) -> Result<(), Error> {
    check_items(transaction, contents, rng)?;
    check_tags(transaction, contents, rng)?;
    let tables: Vec<_> = transaction.list_tables()?.map(|table| table.name().to_string()).collect();
    always("all tables are listed", tables == ["items", "number", "registers"]);
    let multimaps: Vec<_> = transaction.list_multimap_tables()?.map(|table| table.name().to_string()).collect();
    always("all multimap tables are listed", multimaps == ["tags"]);
    let untyped = (transaction.open_untyped_table(ITEMS)?, transaction.open_untyped_multimap_table(TAGS)?);
    let lengths = (contents.items.len() as u64, contents.tags.len() as u64);
    always("an untyped table has its length", (untyped.0.len()?, untyped.1.len()?) == lengths);
    let value_bytes: usize = contents.items.values().map(|(_, length)| length).sum();
    always("the statistics count all values", untyped.0.stats()?.stored_bytes() >= value_bytes as u64);
    Ok(())
}

fn check_items(transaction: &ReadTransaction, Contents { items, .. }: &Contents, rng: &mut Rng) -> Result<(), Error> {
    let (table, key) = (transaction.open_table(ITEMS)?, draw_key(rng));
    let expected = items.get(&key).map(|(byte, length)| vec![*byte; *length]);
    let found = ReadableTable::get(&table, key.as_str())?.map(|value| value.value().to_vec());
    always("a get finds its item", found == expected);
    let ends = [table.first()?, table.last()?].map(|end| end.map(|(key, _)| key.value().to_string()));
    always("a table has its ends", ends == [items.keys().next().cloned(), items.keys().next_back().cloned()]);
    let mut keys = Vec::new();
    for item in ReadableTable::range(&table, key.as_str()..)?.rev() {
        keys.push(item?.0.value().to_string());
    }
    always("a range has its keys", keys.iter().eq(items.keys().filter(|other| **other >= key).rev()));
    #[cfg(five)]
    {
        let after = items.keys().find(|other| **other > key).cloned();
        let mut cursor = table.upper_bound(std::ops::Bound::Included(key.as_str()))?;
        let around = [cursor.peek_prev()?, cursor.peek_next()?].map(|it| it.map(|(key, _)| key.value().to_string()));
        always("a cursor is at its bound", around == [items.keys().rfind(|other| **other <= key).cloned(), after]);
        let owned = transaction.open_table(ITEMS)?.get_owned(key.as_str())?;
        always("an owned value outlives its table", owned.map(|value| value.value().to_vec()) == expected);
        let owned = transaction.open_table(ITEMS)?.range_owned(key.as_str()..)?;
        always("an owned range outlives its table", owned.collect::<Result<Vec<_>, _>>()?.len() == keys.len());
    }
    Ok(())
}

fn check_tags(transaction: &ReadTransaction, Contents { tags, .. }: &Contents, rng: &mut Rng) -> Result<(), Error> {
    let (table, tag) = (transaction.open_multimap_table(TAGS)?, rng.below(3));
    let values = ReadableMultimapTable::get(&table, tag)?.rev().map(|value| value.map(|value| (tag, value.value())));
    let values = values.collect::<Result<Vec<_>, _>>()?;
    always("a multimap key has its values", values.iter().eq(tags.range((tag, 0)..(tag + 1, 0)).rev()));
    let mut count = 0;
    for entry in ReadableMultimapTable::range(&table, tag..)? {
        count += entry?.1.len();
    }
    always("a multimap range has its values", count == tags.range((tag, 0)..).count() as u64);
    Ok(())
}
