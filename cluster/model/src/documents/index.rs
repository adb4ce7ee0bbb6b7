//! Secondary indexes on documents: the encoding of index entries, and query matching.
//!
//! ```text
//!   on address.city      {"address":{"city":"London"}}  ─▶ London
//!   on tags, of each     {"tags":["a","b","a"]}         ─▶ a, b
//!
//!   entry    place (00 escaped as 00 ff) │ 00 00 │ key        place: the truncated value (`ordered`); its hash in a non-range index
//!   place 01 sorts first: the overflow entry of a document with too many values, which every query scans (`summary`)
//! ```
//!
//! A query returns a document once, at its first matching value. A row's entries can be recomputed from the row, so differing
//! replicas are merged as in any other scan, and the merged result has no false matches.
//!
//! A document's position in a result is its entry, except in a range query from cluster version 3 on. There it has the form of an
//! entry with the untruncated value, so that long values and overflowing documents sort correctly.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::compound::{self, PATHS_MAX};
use super::json::{self, Json, Work};
use super::ordered::{is_null, kind, ordered};
use super::pointer::{Pointer, place as place_in_array};
use super::summary::{may_hold, may_reach, summarise};
use super::{DocumentError, IndexOn, check, excerpt};
use crate::tables;

/// Size limit for all entries of one document, in bytes. With 64 indexes, a row still fits in one engine batch.
const ENTRIES_BYTES_MAX: usize = 64 << 10;

/// Longer values are indexed by a prefix of this length.
const PLACE_BYTES_MAX: usize = 512;

/// Longer values are ordered by a prefix of this length, then by key. A paging token holds it, and must fit in a URL.
const ORDER_BYTES_MAX: usize = 8 << 10;

const ANYWHERE: u8 = 0x01;
const HASHED: u8 = 0x02;
const END: [u8; 2] = [0, 0];

/// How an index reads the values of its keyspace. The keyspace's data model says which applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ValueFormat {
    Json,
    /// An item of a table.
    Item,
}

/// The definition of an index. It is stored as an [`IndexOn`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "IndexOn", into = "IndexOn")]
#[non_exhaustive]
pub struct IndexDefinition {
    /// The indexed paths: `address.city`, or `/address/city` if a name contains dots. Several are in the latter notation.
    pub paths: Vec<String>,
    /// Whether the index supports range queries and returns results in value order.
    pub range: bool,
    /// Whether every element of arrays along the path is indexed.
    pub each: bool,
}

impl IndexDefinition {
    /// The range index on the attributes of a table's key, whose paths need no validation.
    pub fn of_table_key(paths: Vec<String>) -> Self {
        Self { paths, range: true, each: false }
    }

    /// An index on one path, or on several: ordered by the first, then by the second, and so on. Several need cluster version 3. The
    /// values of a query are then arrays; with `range`, they may be shorter than the list of paths.
    pub fn new(paths: &[impl AsRef<str>], range: bool, each: bool) -> Result<Self, DocumentError> {
        let definition = match paths {
            [] => IndexOn { path: String::new(), range, each }.into(),
            [only] => IndexOn { path: only.as_ref().to_string(), range, each }.into(),
            several => Self { paths: Self::as_pointers(several)?, range, each },
        };
        definition.check().map(|()| definition)
    }

    pub(crate) fn as_pointers(paths: &[impl AsRef<str>]) -> Result<Vec<String>, DocumentError> {
        let pointer = |path: &str| Ok(Pointer::of_input(path)?.to_string());
        paths.iter().map(|path| pointer(path.as_ref())).collect()
    }

    /// Whether the index has several paths.
    pub fn is_compound(&self) -> bool {
        self.paths.len() > 1
    }

    /// Validates the paths.
    pub fn check(&self) -> Result<(), DocumentError> {
        self.pointers().map(drop)
    }

    /// Validates an index before it is proposed. Members apply only [`IndexDefinition::check`], which must never change.
    pub fn check_new(&self) -> Result<(), DocumentError> {
        self.paths.iter().try_for_each(|path| Pointer::of_input(path).map(drop))
    }

    /// Whether changing the value at `path` can change this index's entries.
    pub fn depends_on(&self, path: &str) -> bool {
        let both = self.pointers().ok().zip(Pointer::of_path(path).ok());
        both.is_some_and(|(own, other)| own.iter().any(|own| own.overlaps(&other)))
    }

    /// Whether this index is on `path`, in either notation.
    pub fn is_on(&self, path: &str) -> bool {
        let other = Self::from(IndexOn { path: path.to_string(), range: self.range, each: self.each });
        self.pointers().ok().zip(other.pointers().ok()).is_some_and(|(own, other)| own == other)
    }

    fn pointers(&self) -> Result<Vec<Pointer>, DocumentError> {
        if self.is_compound() && (self.each || self.paths.len() > PATHS_MAX) {
            let why =
                format!("a compound index has up to {PATHS_MAX} paths, and cannot index each element of an array");
            return Err(DocumentError::Malformed(why));
        }
        self.paths.iter().map(|path| Pointer::of_path(path)).collect()
    }

    /// The document's indexed values, in order-preserving encoding. Values that cannot be queried are omitted.
    pub(super) fn values(&self, format: ValueFormat, document: &[u8]) -> BTreeSet<Vec<u8>> {
        let Ok(pointers) = self.pointers() else { return BTreeSet::new() };
        // In an item of a table, each path is a name and a type.
        if format == ValueFormat::Item {
            let key = pointers.iter().map(|pointer| match pointer.steps() {
                [name, kind] => (name.as_str(), kind.bytes().next().unwrap_or_default()),
                _ => ("", 0),
            });
            return tables::indexed(document, key).into_iter().collect();
        }
        let Ok(text) = json::text(document) else { return BTreeSet::new() };
        let mut root = Json::of(text);
        let mut at = |pointer: &Pointer| {
            let mut found = BTreeSet::new();
            // Ignore work limit errors: such a document is too large to patch anyway.
            let _ = collect(&mut root, pointer.steps(), self.each, &mut Work::default(), &mut found);
            found
        };
        match &pointers[..] {
            [only] => at(only),
            all => compound::value(all.iter().map(|pointer| at(pointer).pop_first()).collect()).into_iter().collect(),
        }
    }

    /// The value that no other document may have if the index is unique. As in SQL, a missing or null part exempts a document.
    pub fn unique_value(&self, document: &[u8]) -> Option<Vec<u8>> {
        let mut root = Json::of(json::text(document).ok()?);
        let mut parts = Vec::new();
        for pointer in self.pointers().ok()? {
            let mut found = BTreeSet::new();
            let _ = collect(&mut root, pointer.steps(), false, &mut Work::default(), &mut found);
            parts.push(Some(found.pop_first().filter(|value| !is_null(value))?));
        }
        compound::value(parts)
    }

    fn place(&self, value: &[u8]) -> Vec<u8> {
        match self.range {
            true => value[..value.len().min(PLACE_BYTES_MAX)].to_vec(),
            false => [&[HASHED][..], &xxh3_64(value).to_be_bytes()].concat(),
        }
    }

    fn places(&self, key: &[u8], values: &BTreeSet<Vec<u8>>) -> BTreeSet<Vec<u8>> {
        let places: BTreeSet<Vec<u8>> = values.iter().map(|value| self.place(value)).collect();
        let bytes: usize = places.iter().map(|place| place.len() + key.len()).sum();
        if bytes > ENTRIES_BYTES_MAX { BTreeSet::from([vec![ANYWHERE]]) } else { places }
    }

    /// The entries of a document under its key, each with its value: a summary for the overflow entry, and otherwise empty.
    pub fn entries(&self, format: ValueFormat, key: &[u8], document: &[u8]) -> BTreeMap<Bytes, Bytes> {
        let values = self.values(format, document);
        let value = |place: &[u8]| if place == [ANYWHERE] { summarise(&values) } else { Bytes::new() };
        self.places(key, &values).into_iter().map(|place| (entry(&place, key), value(&place))).collect()
    }
}

fn collect(
    json: &mut Json<'_>,
    steps: &[String],
    each: bool,
    work: &mut Work,
    found: &mut BTreeSet<Vec<u8>>,
) -> Result<(), DocumentError> {
    match (json.open(work)?, steps) {
        (Json::Text(value), []) => found.extend(ordered(value).ok().flatten()),
        (Json::Object(members), [step, rest @ ..]) => {
            work.spend(members.len())?;
            if let Some((_, value)) = members.iter_mut().find(|(name, _)| name.read() == *step) {
                collect(value, rest, each, work, found)?;
            }
        }
        (Json::Array(elements), steps) if each => {
            for element in elements {
                // Nested arrays are not flattened, and cannot be queried.
                if !matches!(element.open(work)?, Json::Array(_)) {
                    collect(element, steps, each, work, found)?;
                }
            }
        }
        (Json::Array(elements), [step, rest @ ..]) => {
            if let Some(element) = place_in_array(step).and_then(|place| elements.get_mut(place)) {
                collect(element, rest, each, work, found)?;
            }
        }
        _ => {}
    }
    Ok(())
}

/// Builds an entry: the escaped place, a terminator that it cannot contain, and the key.
pub fn entry(place: &[u8], key: &[u8]) -> Bytes {
    let mut entry = Vec::with_capacity(2 * place.len() + END.len() + key.len());
    write_entry(place, key, &mut entry);
    entry.into()
}

/// Appends an [`entry`].
pub fn write_entry(place: &[u8], key: &[u8], out: &mut impl Extend<u8>) {
    out.extend(escape(place).chain(END).chain(key.iter().copied()));
}

fn escape(place: &[u8]) -> impl Iterator<Item = u8> {
    place.iter().flat_map(|byte| [*byte, u8::MAX].into_iter().take(if *byte == 0 { 2 } else { 1 }))
}

pub(super) fn escaped(place: &[u8]) -> Vec<u8> {
    escape(place).collect()
}

/// The escaped first bytes of an entry or position, if its place is long enough to have been truncated.
fn truncated_place(entry: &[u8]) -> Option<&[u8]> {
    let mut at = 0;
    for _ in 0..PLACE_BYTES_MAX {
        let next = entry.get(at..at + 2).filter(|next| *next != END)?;
        at += if next[0] == 0 { 2 } else { 1 };
    }
    Some(&entry[..at])
}

/// Extracts the document key from an entry; `None` if the entry is malformed.
pub fn key_of(entry: &Bytes) -> Option<Bytes> {
    let mut at = 0;
    while entry.get(at..at + 2)? != END {
        at += if entry[at] == 0 { 2 } else { 1 };
    }
    Some(entry.slice(at + 2..))
}

/// Encodes a value of a query, given as JSON text.
pub(super) fn query_value(json: &str) -> Result<Vec<u8>, DocumentError> {
    check(json.as_bytes())?;
    ordered(json.trim()).ok().flatten().ok_or_else(|| {
        let json = excerpt(json);
        DocumentError::Malformed(format!(
            "invalid index value `{json}`: expected a string, a number, true, false or null"
        ))
    })
}

/// The half-open range of encoded values for one value, or for a range whose bounds have the same type.
pub(super) fn scalar_bounds(
    equals: Option<&str>,
    from: Option<&str>,
    until: Option<&str>,
) -> Result<(Vec<u8>, Vec<u8>), DocumentError> {
    if let Some(value) = equals.map(query_value).transpose()? {
        // Appending a zero byte gives the value's immediate successor.
        return Ok((value.clone(), [value, vec![0]].concat()));
    }
    let from = from.map(query_value).transpose()?;
    let until = until.map(query_value).transpose()?;
    let kinds = [&from, &until].map(|bound| bound.as_ref().map(|bound| kind(bound)));
    if let [Some(one), Some(other)] = &kinds
        && one != other
    {
        let why = "the range bounds have different types: expected two numbers or two strings";
        return Err(DocumentError::Malformed(why.to_string()));
    }
    let [one, other] = kinds;
    let kind = one.or(other).unwrap_or_else(|| kind(&[]));
    let first = vec![(*kind.start()).max(HASHED + 1)];
    let behind = vec![kind.end().saturating_add(1)];
    Ok((from.unwrap_or(first), until.unwrap_or(behind)))
}

/// An index query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    format: ValueFormat,
    on: IndexDefinition,
    /// The half-open range of encoded values.
    from: Vec<u8>,
    until: Vec<u8>,
    /// Whether positions hold untruncated values.
    is_in_value_order: bool,
}

impl Query {
    /// The number of [`Query::ranges`].
    pub const PARTS: usize = 2;

    /// Rebuilds a query received from another node.
    pub fn of(format: ValueFormat, on: IndexDefinition, (from, until): (Vec<u8>, Vec<u8>)) -> Self {
        Self { format, on, from, until, is_in_value_order: false }
    }

    /// Orders a range by whole values. The coordinator and all replicas must agree on this.
    pub fn in_value_order(self, is_wanted: bool) -> Self {
        Self { is_in_value_order: is_wanted && self.on.range && !self.is_equality(), ..self }
    }

    fn is_equality(&self) -> bool {
        self.until.split_last() == Some((&0, &self.from[..]))
    }

    /// The half-open range of encoded values.
    pub fn bounds(&self) -> (Vec<u8>, Vec<u8>) {
        (self.from.clone(), self.until.clone())
    }

    /// An equality query, or a range query whose bounds have the same type. All values are JSON text.
    pub fn new(
        on: IndexDefinition,
        equals: Option<&str>,
        from: Option<&str>,
        until: Option<&str>,
    ) -> Result<Self, DocumentError> {
        let malformed = |why: &str| Err(DocumentError::Malformed(why.to_string()));
        if equals.is_some() && from.or(until).is_some() {
            return malformed("specify either a single value or a range");
        }
        let bounds = match on.pointers()?.len() {
            1 => scalar_bounds(equals, from, until)?,
            paths => compound::bounds(paths, equals, from, until)?,
        };
        let query = Self::of(ValueFormat::Json, on, bounds);
        match query.on.range || (equals.is_some() && query.is_equality()) {
            true => Ok(query),
            false if equals.is_some() => malformed("this index needs all of its values; create one with `--range`"),
            false => malformed(
                "this index supports only equality queries; for range queries, create an index with `--range`",
            ),
        }
    }

    fn wants(&self, value: &[u8]) -> bool {
        self.from[..] <= *value && *value < self.until[..]
    }

    /// Whether the document of an entry with this value may match.
    pub fn may_match(&self, summary: &[u8]) -> bool {
        if self.is_equality() { may_hold(summary, &self.from) } else { may_reach(summary, &self.from, &self.until) }
    }

    /// Whether the position of an entry's document may be later than the entry.
    pub fn is_displaced(&self, entry: &[u8]) -> bool {
        self.is_in_value_order && (entry.first() == Some(&ANYWHERE) || truncated_place(entry).is_some())
    }

    /// The position at which the query finds a document; `None` if it does not match.
    pub fn place(&self, key: &[u8], document: &[u8]) -> Option<Bytes> {
        let values = self.on.values(self.format, document);
        let first = values.iter().find(|value| self.wants(value))?;
        if self.is_in_value_order {
            return Some(entry(&first[..first.len().min(ORDER_BYTES_MAX)], key));
        }
        let first = self.on.place(first);
        // A document with too many values has only the overflow entry.
        let place = if self.on.places(key, &values).contains(&first) { first } else { vec![ANYWHERE] };
        Some(entry(&place, key))
    }

    /// Whether the query finds the document at this position.
    pub fn finds(&self, at: &Bytes, document: &[u8]) -> bool {
        key_of(at).is_some_and(|key| self.place(&key, document).as_ref() == Some(at))
    }

    /// The half-open entry ranges that hold the positions from `resume` on: the overflow entries, then the queried values.
    pub fn ranges(&self, resume: &Bytes) -> [(Bytes, Bytes); Self::PARTS] {
        let within = |from: &[u8], until: &[u8], resume: Bytes| {
            (entry(from, &[]).max(resume), [&escaped(until)[..], &[0, 1]].concat().into())
        };
        let (overflow, values) = match self.is_in_value_order {
            true => (Bytes::new(), truncated_place(resume).map_or_else(|| resume.clone(), Bytes::copy_from_slice)),
            false => (resume.clone(), resume.clone()),
        };
        let last = self.on.place(if self.is_equality() { &self.from } else { &self.until });
        [within(&[ANYWHERE], &[ANYWHERE], overflow), within(&self.on.place(&self.from), &last, values)]
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn on(path: &str, range: bool, each: bool) -> IndexDefinition {
        IndexDefinition { paths: vec![path.to_string()], range, each }
    }

    /// The keys that a query finds through the documents' index entries.
    fn found(query: &Query, documents: &[(&str, &str)]) -> Vec<String> {
        let mut entries: Vec<(Bytes, &str)> = documents
            .iter()
            .flat_map(|(key, text)| {
                query
                    .on
                    .entries(ValueFormat::Json, key.as_bytes(), text.as_bytes())
                    .into_keys()
                    .map(move |at| (at, *text))
            })
            .collect();
        entries.sort();
        let is_within = |at: &Bytes| query.ranges(&Bytes::new()).iter().any(|(from, until)| from <= at && at < until);
        let found = entries.iter().filter(|(at, text)| is_within(at) && query.finds(at, text.as_bytes()));
        found.map(|(at, _)| String::from_utf8(key_of(at).unwrap().to_vec()).unwrap()).collect()
    }

    #[test]
    fn documents_are_found_by_their_values() {
        let people = [
            ("ada", r#"{"age": 36, "address": {"city": "London"}, "tags": ["math", "first", "math"]}"#),
            ("bob", r#"{"age": 3.6e1, "address": {"city": "Lond\u006fn"}, "tags": []}"#),
            ("cyd", r#"{"age": "36", "address": {"city": null}, "tags": ["first"]}"#),
            ("dan", r#"{"age": 7, "address": "London"}"#),
            ("eve", "no JSON"),
        ];
        for range in [false, true] {
            let equals = |path, each, value| {
                found(&Query::new(on(path, range, each), Some(value), None, None).unwrap(), &people)
            };
            assert_eq!(equals("address.city", false, "\"London\""), ["ada", "bob"]);
            assert_eq!(equals("/address/city", false, "null"), ["cyd"]);
            assert_eq!(equals("age", false, "36.0"), ["ada", "bob"]);
            assert_eq!(equals("tags", true, "\"first\""), ["ada", "cyd"]);
            assert_eq!(equals("tags", false, "\"first\""), [""; 0], "an array is not an index value");
            assert_eq!(equals("tags.0", false, "\"first\""), ["cyd"]);
        }
        let range =
            |path, each, from, until| found(&Query::new(on(path, true, each), None, from, until).unwrap(), &people);
        assert_eq!(range("age", false, Some("7"), Some("36")), ["dan"]);
        assert_eq!(range("age", false, Some("0"), None), ["dan", "ada", "bob"], "in order, and only numbers");
        assert_eq!(range("age", false, None, None), ["dan", "ada", "bob", "cyd"]);
        assert_eq!(range("tags", true, Some("\"a\""), None), ["ada", "cyd"], "each once");
        assert!(Query::new(on("age", true, false), None, Some("1"), Some("\"a\"")).is_err());
        assert!(Query::new(on("age", false, false), None, Some("1"), None).is_err());
        assert!(Query::new(on("age", true, false), Some("[1]"), None, None).is_err());
    }

    #[test]
    fn a_compound_index_finds_whole_values_prefixes_and_ranges_of_the_next_part() {
        let people = [
            ("a", r#"{"city": "Oslo", "age": 70}"#),
            ("b", r#"{"city": "Oslo", "age": -9}"#),
            ("c", r#"{"city": "Oslo\u0000", "age": 30}"#),
            ("d", r#"{"city": "Oslo", "age": 30}"#),
            ("e", r#"{"city": "Oslo"}"#),
            ("f", r#"{"age": 30}"#),
            ("g", r#"{"city": "Os", "age": "30"}"#),
        ];
        let query = |range, equals, from, until| {
            let query = Query::new(IndexDefinition::new(&["city", "/age"], range, false).unwrap(), equals, from, until);
            query.map(|query| found(&query, &people).concat()).ok()
        };
        for range in [false, true] {
            assert_eq!(query(range, Some(r#"["Oslo", 3e1]"#), None, None).unwrap(), "d");
        }
        for (equals, from, until, wanted) in [
            (Some(r#"["Oslo"]"#), None, None, Some("ebda")),
            (Some(r#""Os""#), None, None, Some("g")),
            (None, Some(r#"["Oslo", 30]"#), None, Some("da")),
            (None, None, Some(r#"["Oslo", 30]"#), Some("b")),
            (None, Some(r#"["Oslo", -9]"#), Some(r#"["Oslo", 70]"#), Some("bd")),
            (None, Some(r#"["Osl"]"#), None, Some("ebdac")),
            (None, None, None, Some("gebdac")),
            (None, Some(r#"["Os", 1]"#), Some(r#"["Oslo", 1]"#), None),
            (Some("[]"), None, None, None),
            (Some("[1, 2, 3]"), None, None, None),
        ] {
            assert_eq!(query(true, equals, from, until).as_deref(), wanted, "{equals:?} {from:?} {until:?}");
            assert_eq!(query(false, equals, from, until), None);
        }
        let on = IndexDefinition::new(&["a ~ b", "c.d/e"], true, false).unwrap();
        assert_eq!(on.paths, ["/a ~0 b", "/c/d~1e"]);
        assert!(on.depends_on("c") && !on.depends_on("a") && !on.is_on("c.d/e"));
    }

    #[test]
    fn a_document_with_too_many_values_has_one_entry_and_is_found_all_the_same() {
        let many = format!("{{\"n\":{:?}}}", (0..10_000).collect::<Vec<_>>());
        let all = [("few", r#"{"n":[7]}"#), ("many", &many)];
        let query = |value: &str| Query::new(on("n", true, true), Some(value), None, None).unwrap();
        assert_eq!(on("n", true, true).entries(ValueFormat::Json, b"many", many.as_bytes()).len(), 1);
        assert_eq!(found(&query("7"), &all), ["many", "few"]);
        assert_eq!(found(&query("7.5"), &all), [""; 0]);
    }

    #[test]
    fn long_values_that_begin_alike_are_told_apart() {
        let long = |end: &str| format!("\"{}{end}\"", "x".repeat(2 * PLACE_BYTES_MAX));
        let [one, other] = ["a", "b"].map(|end| format!("{{\"n\":{}}}", long(end)));
        let all = [("one", &one[..]), ("other", &other[..])];
        let equals = Query::new(on("n", true, false), Some(&long("b")), None, None).unwrap();
        assert_eq!(found(&equals, &all), ["other"]);
        let range = |from: &str, until: &str| Query::new(on("n", true, false), None, Some(from), Some(until)).unwrap();
        assert_eq!(found(&range(&long("a"), &long("b")), &all), ["one"]);
        assert_eq!(found(&range("\"a\"", "\"y\""), &all), ["one", "other"]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 400, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn what_is_found_is_what_a_look_at_each_document_finds(
            values in proptest::collection::vec(proptest::collection::vec(-3i32..4, 0..4), 1..6),
            bounds in (-4i32..5, -4i32..5),
            range in any::<bool>(),
        ) {
            let texts: Vec<(String, String)> = values.iter().enumerate().map(|(key, values)| (format!("k{key}"), format!("{{\"n\":{values:?}}}"))).collect();
            let documents: Vec<(&str, &str)> = texts.iter().map(|(key, text)| (&key[..], &text[..])).collect();
            let from = bounds.0.min(bounds.1);
            let until = bounds.0.max(bounds.1);
            let index = on("n", range, true);
            let (query, wants): (_, Box<dyn Fn(i32) -> bool>) = match range {
                true => (Query::new(index, None, Some(&from.to_string()), Some(&until.to_string())), Box::new(|value| (from..until).contains(&value))),
                false => (Query::new(index, Some(&from.to_string()), None, None), Box::new(|value| value == from)),
            };
            let mut expected: Vec<(i32, String)> = Vec::new();
            for (key, values) in values.iter().enumerate() {
                expected.extend(values.iter().copied().filter(|value| wants(*value)).min().map(|first| (first, format!("k{key}"))));
            }
            expected.sort();
            let expected: Vec<String> = expected.into_iter().map(|(_, key)| key).collect();
            prop_assert_eq!(found(&query.unwrap(), &documents), expected);
        }

        #[test]
        fn any_bytes_are_an_entry_or_none(bytes in proptest::collection::vec(0u8..3, 0..12), key in proptest::collection::vec(any::<u8>(), 0..4)) {
            prop_assert_eq!(key_of(&entry(&bytes, &key)), Some(Bytes::from(key)));
            let _ = key_of(&Bytes::from(bytes));
        }
    }
}
