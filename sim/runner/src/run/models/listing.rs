//! Scans and index queries, with any bounds, order and page size.
//! Every key in range is compared: one that is returned must match, and one that is missing must not.

use std::collections::BTreeMap;
use std::ops::Range;

use engine::world::Rng;
use serde_json::{Value, json};
use stormglass_client::requester::{Search, Wanted};
use stormglass_client::{Bytes, Comparison, Error, ErrorCode, Row};

use super::items::{SLOTS, key_name, parse};
use super::keyspace::Index;
use super::possible::PossibleStates;
use super::reference::{Action, Condition, Definition, Item, Key, Operation, Outcome, Returned, elements};
use super::session::Session;
use super::structure::{Structure, VALUES, WORD};
use crate::fault::dice::one_of;

#[derive(Debug)]
pub(super) struct Listing {
    keyspace: usize,
    search: Search,
    is_query: bool,
    /// The keys that it covers, counted over all groups, and what it requires of them.
    keys: Range<usize>,
    conditions: Vec<Condition>,
    page_size: usize,
    pub(super) is_descending: bool,
    /// Whether it uses the released request, which returns no versions.
    pub(super) is_unversioned: bool,
}

impl Listing {
    /// All keys of so many groups.
    pub(super) fn all(keyspace: usize, groups: usize, rng: &mut Rng) -> Self {
        Self {
            keyspace,
            search: Search::default(),
            is_query: false,
            keys: 0..groups * SLOTS,
            conditions: vec![Condition::Present],
            page_size: one_of(rng, &[1, 3, 1_000, 1_000, 1_000]).max(groups),
            is_descending: false,
            is_unversioned: false,
        }
    }

    pub(super) fn within_random_bounds(self, rng: &mut Rng) -> Self {
        let from = rng.below(self.keys.end as u64) as usize;
        let until = from + 1 + rng.below((self.keys.end - from) as u64) as usize;
        let [first, end] = [from, until].map(|key| key_name(key / SLOTS, key % SLOTS));
        Self { search: Search::keys(first, end), keys: from..until, ..self }
    }

    pub(super) fn through(self, index: Index, rng: &mut Rng) -> Self {
        let word = json!(format!("w{}", rng.below(VALUES)));
        let least = rng.below(if index == Index::Email { self.keys.end as u64 } else { VALUES });
        let range = least..least + rng.within(1..VALUES);
        let bound =
            |number| if index == Index::WordAndRank { json!([word, number]) } else { json!(number) }.to_string();
        let wanted = match index {
            Index::Word => Wanted { on: index.name(), equals: Some(word.to_string()), ..Wanted::default() },
            _ => {
                Wanted { on: index.name(), equals: None, from: Some(bound(range.start)), until: Some(bound(range.end)) }
            }
        };
        let condition = |field: &usize| match *field {
            WORD => Condition::Field(WORD, Comparison::Equal, word.clone()),
            field => Condition::Within(field, range.clone()),
        };
        let conditions = index.fields().iter().map(condition).collect();
        Self { search: Search::index(wanted), is_query: true, conditions, ..self }
    }

    async fn read(&self, session: &mut Session, keyspace: &str) -> Result<Vec<Row>, Error> {
        let search = self.search.clone().descending(self.is_descending);
        let mut requester = session.client(keyspace).requester();
        let mut rows = Vec::new();
        let mut next = Some(Bytes::new());
        let mut has_timed_out = false;
        while let Some(after) = next.clone() {
            let page = if self.is_unversioned {
                requester.search_unversioned(&search, after, self.page_size, None, session.timeout).await.result
            } else {
                requester.search(&search, after, self.page_size, None, session.timeout).await.result
            };
            let page = match page {
                // On a lossy network, few listings of many pages lose no frame.
                Err(error) if error.code == ErrorCode::Timeout && session.is_finishing() && !has_timed_out => {
                    has_timed_out = true;
                    continue;
                }
                page => page?,
            };
            has_timed_out = false;
            if page.rows.len() > self.page_size || rows.len() > 2 * self.keys.len() {
                session.wrong(format_args!("{self:?} returns too many rows"));
                break;
            }
            rows.extend(page.rows);
            next = page.next;
        }
        if self.is_descending {
            rows.reverse();
        }
        Ok(rows)
    }

    /// The lowest value by which a range query finds a document.
    fn position(&self, document: &Value, served: &Structure) -> Option<u64> {
        let Some(Condition::Within(field, range)) = self.conditions.last() else { return None };
        let value = served.path(*field).split('.').try_fold(document, |parent, name| parent.get(name));
        elements(value).iter().filter_map(Value::as_u64).filter(|number| range.contains(number)).min()
    }

    pub(super) async fn compare(
        &self,
        session: &mut Session,
        keyspace: &str,
        groups: &[PossibleStates],
        definitions: &[Definition],
    ) -> Result<(), Error> {
        let from = session.now();
        let rows = self.read(session, keyspace).await?;
        let during = session.since(from);
        let mut order = Vec::new();
        let mut found: BTreeMap<Bytes, Vec<Returned>> = BTreeMap::new();
        for Row { key, value, version, expires, .. } in rows {
            let document = parse(Some(&value));
            let position = self.position(&document, &definitions[self.keyspace].served);
            order.push((position, (!self.is_query).then(|| key.clone())));
            let expires = Some(expires.map(|time| time.micros));
            found.entry(key).or_default().push(Returned {
                document: Some(document),
                version,
                expires,
                old_document: None,
            });
        }
        for number in self.keys.clone() {
            let name = key_name(number / SLOTS, number % SLOTS);
            let group = &groups[number / SLOTS];
            let outcome = match found.remove(&name) {
                _ if !group.is_compared() => continue,
                Some(returned) if returned.len() == 1 => Outcome::Applied(returned),
                // A write with an unknown outcome may move a document between two pages.
                _ if self.is_query && group.has_unknown() => continue,
                Some(_) => {
                    session.wrong(format_args!("{self:?} returned {name:?} twice"));
                    continue;
                }
                None => Outcome::ConditionFailed(Returned::default()),
            };
            let key = Key { keyspace: self.keyspace, slot: number % SLOTS };
            let items = vec![Item { conditions: self.conditions.clone(), ..Item::new(key, Action::Read) }];
            let result = group.allows(&Operation { items, during, outcome }, definitions);
            session.compared(format_args!("{name:?} in a listing of {keyspace}"), result);
        }
        if !found.is_empty() || !order.is_sorted() {
            session.wrong(format_args!("{self:?} returned rows out of order or out of range: {order:?}"));
        }
        Ok(())
    }
}
