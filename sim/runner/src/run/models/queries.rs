//! Creates and drops the indexes of a document model, and compares queries with a filter over all records.
//!
//! A query may fail while its index is missing or being built.

use std::collections::BTreeMap;

use bytes::Bytes;
use cluster::client::{Search, Wanted};
use cluster::documents::{Comparison, IndexOn, Refinement};
use cluster::metadata::Command;
use engine::world::Rng;
use serde_json::{Value, json};

use super::documents::seen_in;
use super::records::{Key, State};
use super::session::{LEVEL, Session, TIMEOUT};
use super::structure::{COUNTER, RANK, Record, Structure, TAGS, VALUES, WORD};
use crate::fault::dice::one_of;

#[derive(Debug, Clone, Copy)]
enum Index {
    Rank,
    Word,
    Tags,
    WordAndRank,
}

const INDEXES: [Index; 4] = [Index::Rank, Index::Word, Index::Tags, Index::WordAndRank];

#[derive(Debug)]
struct Query {
    index: Index,
    word: Value,
    range: std::ops::Range<u64>,
    least_counter: Option<i64>,
}

impl Query {
    fn wanted(&self) -> Wanted {
        let bound = |number: u64| match self.index {
            Index::WordAndRank => Some(json!([self.word, number]).to_string()),
            _ => Some(number.to_string()),
        };
        let on = format!("{:?}", self.index);
        match self.index {
            Index::Word => Wanted { on, equals: Some(self.word.to_string()), ..Wanted::default() },
            _ => Wanted { on, equals: None, from: bound(self.range.start), until: bound(self.range.end) },
        }
    }

    /// The sort key of a record; `None` if it does not match.
    fn position(&self, Record { fields, .. }: &Record) -> Option<u64> {
        let in_range = |value: &Value| value.as_u64().filter(|number| self.range.contains(number));
        let has_word = fields.get(&WORD) == Some(&self.word);
        let position = match self.index {
            Index::Rank => in_range(fields.get(&RANK)?),
            Index::Word => has_word.then_some(0),
            Index::Tags => fields.get(&TAGS)?.as_array()?.iter().filter_map(in_range).min(),
            Index::WordAndRank => in_range(fields.get(&RANK)?).filter(|_| has_word),
        };
        position.filter(|_| self.least_counter <= fields.get(&COUNTER).and_then(Value::as_i64))
    }
}

/// Creates all indexes, or drops one.
pub(super) async fn change_indexes(session: &mut Session, structure: &Structure, rng: &mut Rng) {
    let keyspace = session.keyspace.clone();
    if rng.chance(1, 4) {
        return session.submit(Command::DropIndex { keyspace, name: format!("{:?}", one_of(rng, &INDEXES)) }).await;
    }
    for index in INDEXES {
        let on = match index {
            Index::Rank => IndexOn { path: structure.path(RANK), range: true, each: false },
            Index::Word => IndexOn { path: structure.path(WORD), range: false, each: false },
            Index::Tags => IndexOn { path: structure.path(TAGS), range: true, each: true },
            Index::WordAndRank => {
                IndexOn::compound(&[structure.path(WORD), structure.path(RANK)], true).expect("the paths are valid")
            }
        };
        session.submit(Command::CreateIndex { keyspace: keyspace.clone(), name: format!("{index:?}"), on }).await;
    }
}

pub(super) async fn query(
    session: &mut Session,
    served: &Structure,
    keys: &BTreeMap<String, Option<Key>>,
    rng: &mut Rng,
) {
    let (index, word, least) = (one_of(rng, &INDEXES), json!(format!("w{}", rng.below(VALUES))), rng.below(VALUES));
    let query = Query {
        index,
        word,
        range: least..least + rng.within(1..VALUES),
        least_counter: rng.chance(1, 4).then_some(2),
    };
    let filter =
        |least: i64| Refinement::default().filter(&served.path(COUNTER), Comparison::AtLeast, &least.to_string());
    let refinement = query.least_counter.map(filter).transpose().expect("the filter is valid").unwrap_or_default();
    let is_descending = session.may_descend() && rng.chance(1, 2);
    let search = Search::index(query.wanted()).refined(refinement).descending(is_descending);
    let limit = one_of(rng, &[1, 2, 1_000]);
    let from = session.now();
    let (mut found, mut next) = (Vec::new(), Some(Bytes::new()));
    while let Some(after) = next {
        let page = session.client().search(&search, after, limit, LEVEL, TIMEOUT).await;
        let Ok(page) = page.result else { return };
        found.extend(page.rows.iter().map(|row| (row.key.clone(), seen_in(row))));
        next = page.next;
    }
    if is_descending {
        found.reverse();
    }
    let position = |state: &State| query.position(state.as_ref()?.record()?);
    let (during, mut positions) = (session.since(from), BTreeMap::new());
    // A write with an unknown outcome may move a document between two pages.
    let is_settled = |key: &Key| !key.is_frozen && !key.is_blocked();
    for (name, key) in keys.iter().filter_map(|(name, key)| Some((name, key.clone().filter(is_settled)?))) {
        let (mut key, mut own) = (key, found.iter().enumerate().filter(|(_, (found, _))| found == name.as_bytes()));
        let result = match (own.next(), own.next()) {
            (_, Some(_)) => Err("twice".to_string()),
            (None, _) if key.states(during).iter().any(|state| position(state).is_none()) => Ok(()),
            (None, _) => Err(format!("lacks {:?}", key.states(during))),
            (Some((place, (_, seen))), _) => key.read(&Some(seen.clone()), during, served, true).and_then(|()| {
                let position = key.states(during).iter().find_map(position).ok_or("although it does not match")?;
                positions.insert(place, position);
                Ok(())
            }),
        };
        session.compared(format_args!("{name} in {query:?}:"), result);
    }
    if !positions.values().is_sorted() {
        session.wrong(format_args!("{query:?} returned its documents in the order {positions:?}"));
    }
}
