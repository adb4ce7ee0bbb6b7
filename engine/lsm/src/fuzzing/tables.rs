//! The fuzz target for table files: open, scan in both directions, look up, verify and survey.
//!
//! ```text
//!   any input       survey terminates; open fails, or cursors and lookups terminate with a result or an error
//!   verified input  forward scan = backward scan = survey, ordered, within the key range; get and seek find every entry;
//!                   a table rebuilt from the entries verifies too
//! ```

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;

use super::fixup;
use super::memory::{Content, Memory, now};
use super::parts::{Owned, is_ordered};
use crate::cache::{BlockCache, CachePolicy};
use crate::cost::ReadCost;
use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::key_hash;
use crate::inspect;
use crate::table::{Builder, CursorSettings, Table, TableCursor, TableOptions, survey, table_name};

/// Limit on the entries scanned, because a crafted table may reference one block many times.
const ENTRIES_MAX: usize = 4096;

/// Entries that are looked up.
const LOOKUPS_MAX: usize = 64;

/// Fuzzes a table file.
pub fn table(bytes: &[u8]) -> bool {
    driven(fixup::table(bytes));
    driven(Bytes::copy_from_slice(bytes))
}

fn driven(bytes: Bytes) -> bool {
    let number = fixup::table_number(&bytes);
    let name = table_name(number);
    let path = Path::new(&name);
    let mut surveyed = Vec::new();
    let visit = |entry: crate::format::entry::EntryRef<'_>| {
        if surveyed.len() < ENTRIES_MAX {
            surveyed.push(Owned::of(&entry));
        }
    };
    let found =
        now(survey(Content::of(bytes.clone()), path, number, visit)).expect("a survey fails only on I/O errors");
    dump(&bytes, path);
    let cache = Arc::new(BlockCache::new(CachePolicy::S3Fifo, 1 << 20));
    let table = match now(Table::open(Content::of(bytes.clone()), path.to_path_buf(), number, cache)) {
        Ok(table) => Arc::new(table),
        Err(Error::Corrupt { offset, .. }) => {
            assert!(!found.damages.is_empty() || offset <= bytes.len() as u64);
            return false;
        }
        Err(Error::NewerFormat { .. }) => return false,
        Err(error) => panic!("in-memory I/O cannot fail: {error}"),
    };
    let mut verified = Vec::new();
    let sound = now(table.verify(|entry| verified.push(Owned::of(&entry)))).is_ok() && verified.len() < ENTRIES_MAX;
    let ahead = CursorSettings { fill_cache: false, readahead_bytes: 700 };
    let forwards = [CursorSettings::default(), ahead].map(|settings| walked(&table, settings, true));
    let backwards = [CursorSettings::default(), ahead].map(|settings| walked(&table, settings, false));
    if !sound {
        let [seen, _] = &forwards;
        seen.iter().flatten().chain(&verified).take(LOOKUPS_MAX).for_each(|entry| touched(&table, entry));
        return false;
    }
    assert!(found.damages.is_empty(), "a verified table has no corruption: {:?}", found.damages);
    assert!(is_ordered(&verified), "the entries of a table are ordered");
    assert_eq!(surveyed, verified, "the survey agrees with verification");
    for entries in forwards.into_iter().chain(backwards) {
        assert_eq!(entries.as_ref(), Some(&verified), "a cursor can scan a verified table");
    }
    let properties = table.properties();
    for entry in &verified {
        let within = properties.smallest[..] <= entry.key[..] && entry.key[..] < properties.end[..];
        assert!(within, "every entry is within the table's key range");
    }
    verified.iter().take(LOOKUPS_MAX).for_each(|entry| found_again(&table, entry, &verified));
    built_anew(&table, &verified);
    true
}

fn dump(bytes: &Bytes, path: &Path) {
    let disk = Memory::default().with(path, bytes.clone());
    let dumped = now(inspect::table(&disk, path, true, inspect::escaped_key, |_| ()));
    assert!(!matches!(dumped, Err(Error::Corrupt { .. })), "a dump tolerates corruption");
}

/// Scans in either direction and returns the entries in ascending order; `None` on an error or at `ENTRIES_MAX`.
fn walked(table: &Arc<Table<Content>>, settings: CursorSettings, forward: bool) -> Option<Vec<Owned>> {
    let mut cursor = table.cursor(settings);
    let mut entries = Vec::new();
    cursor.seek(if forward { Seek::First } else { Seek::Last });
    while standing(&mut cursor)? {
        entries.push(Owned::of(&cursor.entry()));
        if entries.len() >= ENTRIES_MAX {
            return None;
        }
        if forward { cursor.next() } else { cursor.previous() }
    }
    if !forward {
        entries.reverse();
    }
    Some(entries)
}

/// Completes pending loads and returns whether the cursor is at an entry; `None` on an error.
fn standing(cursor: &mut TableCursor<Content>) -> Option<bool> {
    while cursor.at() == At::Unloaded {
        now(cursor.load()).ok()?;
    }
    Some(cursor.at() == At::Entry)
}

/// Runs every keyed operation on a possibly corrupt table, ignoring the results.
fn touched(table: &Arc<Table<Content>>, entry: &Owned) {
    let (key, hash) = (&entry.key[..], key_hash(&entry.key));
    for sequence in [Sequence::ZERO, entry.sequence, Sequence(u64::MAX)] {
        let _ = table.try_get(key, hash, sequence, &mut ReadCost::default());
        let _ = now(table.get(key, hash, sequence, &mut ReadCost::default()));
        let _ = table.covering(key, sequence);
    }
    let mut cursor = table.cursor(CursorSettings::default());
    for target in [Seek::AtOrBehind(key), Seek::Before(key), Seek::Last, Seek::First] {
        cursor.seek(target);
        if standing(&mut cursor) == Some(true) {
            cursor.previous();
            let _ = standing(&mut cursor);
        }
    }
}

fn found_again(table: &Arc<Table<Content>>, entry: &Owned, all: &[Owned]) {
    let hash = key_hash(&entry.key);
    let found = now(table.get(&entry.key, hash, entry.sequence, &mut ReadCost::default())).expect("it was verified");
    let found = found.expect("get finds every key that the cursor returns");
    let value = found.value.as_deref().map(<[u8]>::to_vec);
    let same = (found.sequence, value, found.expires_micros);
    assert_eq!(same, (entry.sequence, entry.value.clone(), entry.expires_micros), "get agrees with the cursor");
    let cached = table.try_get(&entry.key, hash, entry.sequence, &mut ReadCost::default());
    assert!(cached.ok().is_none_or(|cached| cached.is_ok_and(|again| again.as_ref() == Some(&found))));
    let begin = all.partition_point(|other| other.key < entry.key);
    let mut cursor = table.cursor(CursorSettings::default());
    cursor.seek(Seek::AtOrBehind(&entry.key));
    assert_eq!(standing(&mut cursor), Some(true), "a seek finds the key");
    assert_eq!(Owned::of(&cursor.entry()), all[begin], "the newest version comes first");
    cursor.seek(Seek::Before(&entry.key));
    assert_eq!(standing(&mut cursor), Some(begin > 0), "every key but the first has a predecessor");
    if begin > 0 {
        assert_eq!(Owned::of(&cursor.entry()), all[begin - 1], "a reverse seek finds the predecessor");
    }
}

/// Asserts that a table rebuilt from the entries verifies and has the same contents.
fn built_anew(table: &Arc<Table<Content>>, entries: &[Owned]) {
    let options = TableOptions { block_bytes: 64, ..TableOptions::default() };
    let file = Content::default();
    let mut builder = Builder::new(file.clone(), table.properties().number, table.properties().created_micros, options);
    entries.iter().for_each(|entry| builder.add(entry.entry()));
    table.range_tombstones().iter().for_each(|tombstone| builder.add_range_tombstone(tombstone.clone()));
    if entries.is_empty() && table.range_tombstones().is_empty() {
        return;
    }
    now(builder.finish()).expect("in-memory I/O cannot fail");
    let cache = Arc::new(BlockCache::new(CachePolicy::Lru, 0));
    let again = now(Table::open(file, "again".into(), table.properties().number, cache))
        .expect("a freshly built table is valid");
    let mut verified = Vec::new();
    now(again.verify(|entry| verified.push(Owned::of(&entry)))).expect("a freshly built table is valid");
    assert_eq!(verified, entries, "entries round-trip");
    let (before, after) = (&table.properties().tally, &again.properties().tally);
    assert_eq!((before.entries, before.set_hash), (after.entries, after.set_hash), "the set-hash round-trips");
}
