//! The reference for migrations. A document is a record of fields, and a structure says where and in which form each is stored.
//!
//! ```text
//!   record {3: "ada byron"}     structure: field 3 at g.a, split     {"g": {"a": {"first": "ada", "last": "byron"}}}
//! ```
//!
//! A migration edits the structure and leaves the records alone, so the reference never converts a document.

use std::collections::BTreeMap;

use cluster::documents::Reshape;
use engine::world::Rng;
use serde_json::{Value, json};

use crate::fault::dice::one_of;

/// The fields that indexes cover, and migrations therefore never change: a number, a word and an array of numbers.
pub(super) const RANK: usize = 0;
pub(super) const WORD: usize = 1;
pub(super) const TAGS: usize = 2;

/// Fixed fields at the top: a text that no other write has, a number under the schema, and a number under the unique index.
pub(super) const SERIAL: usize = 3;
pub(super) const BALANCE: usize = 4;
pub(super) const EMAIL: usize = 5;

/// A number that can move. All later fields are text.
pub(super) const COUNTER: usize = 6;

/// The number of values that indexed fields take.
pub(super) const VALUES: u64 = 5;
const EMAILS: u64 = 7;

const ITEMS: &str = "items";

/// Few names, so that changes reuse them. A parent never has the name of a leaf.
const LEAVES: [&str; 4] = ["a", "b", "c", "d"];
const PARENTS: [&[&str]; 4] = [&[], &[], &["g"], &["g", "h"]];

type Fields = BTreeMap<usize, Value>;

/// The content of a document. Any field may be missing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) fields: Fields,
    /// The elements of an array, if it exists.
    pub(super) items: Option<Vec<Fields>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Plain,
    Wrapped,
    Split,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Place {
    path: Vec<&'static str>,
    form: Form,
}

/// One schema version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Structure {
    fields: Vec<Place>,
    /// The fields of each element of the array.
    items: Vec<Place>,
}

fn vacant(places: &[Place], rng: &mut Rng) -> Vec<&'static str> {
    loop {
        let path = [one_of(rng, &PARENTS), &[one_of(rng, &LEAVES)]].concat();
        if places.iter().all(|place| place.path != path) {
            return path;
        }
    }
}

impl Structure {
    pub(super) fn draw(rng: &mut Rng) -> Self {
        let parents: [&[&str]; 3] = [&[], &["s"], &["s", "t"]];
        let indexed = |name| Place { path: [one_of(rng, &parents), &[name]].concat(), form: Form::Plain };
        let (mut fields, mut items) = (["rank", "word", "tags"].map(indexed).to_vec(), Vec::new());
        fields.extend(["id", "n", "email"].map(|name| Place { path: vec![name], form: Form::Plain }));
        fields.push(Place { path: vacant(&fields, rng), form: Form::Plain });
        for (places, count) in [(&mut fields, rng.within(1..5)), (&mut items, rng.within(1..3))] {
            for _ in 0..count {
                let form = one_of(rng, &[Form::Plain, Form::Plain, Form::Wrapped, Form::Split]);
                places.push(Place { path: vacant(places, rng), form });
            }
        }
        Self { fields, items }
    }

    pub(super) fn path(&self, field: usize) -> String {
        self.fields[field].path.join(".")
    }

    /// Whether a field other than this one is at the path.
    pub(super) fn has_other_field_at(&self, path: &str, field: usize) -> bool {
        (0..self.fields.len()).any(|other| other != field && self.path(other) == path)
    }

    /// A record whose `EMAIL` no other group of keys has.
    pub(super) fn record(&self, group: u64, rng: &mut Rng) -> Record {
        let value = |field: usize, rng: &mut Rng| match field {
            RANK | COUNTER => json!(rng.below(VALUES)),
            BALANCE => json!(rng.below(VALUES) as i64 - 1),
            EMAIL => json!(group * EMAILS + rng.below(EMAILS)),
            WORD => json!(format!("w{}", rng.below(VALUES))),
            TAGS => (0..rng.below(4)).map(|_| rng.below(VALUES)).collect(),
            _ => json!(format!("v{} f{field}", rng.below(100))),
        };
        let fields = |range: std::ops::Range<usize>, first: usize, rng: &mut Rng| -> Fields {
            let present: Vec<usize> = range.filter(|_| rng.chance(4, 5)).collect();
            present.into_iter().map(|field| (field, value(first + field, rng))).collect()
        };
        let count = rng.chance(2, 3).then(|| rng.below(3));
        let items =
            count.map(|count| (0..count).map(|_| fields(0..self.items.len(), self.fields.len(), rng)).collect());
        Record { fields: fields(0..self.fields.len(), 0, rng), items }
    }

    pub(super) fn render(&self, record: &Record) -> Value {
        let mut document = object(&self.fields, &record.fields);
        if let Some(items) = &record.items {
            document[ITEMS] = items.iter().map(|item| object(&self.items, item)).collect();
        }
        document
    }

    /// A document that cannot be converted to `next`, because it has a member where one of its fields would go.
    pub(super) fn blocked(&self, next: &Self, record: &Record) -> Option<Value> {
        let is_vacant = |target: &&Place| self.fields.iter().all(|place| place.path != target.path);
        let target = record.fields.keys().map(|field| &next.fields[*field]).find(is_vacant)?;
        let mut document = self.render(record);
        *member(&mut document, &target.path) = json!(true);
        Some(document)
    }

    /// The next schema version, and the changes that lead to it.
    pub(super) fn migrated(&self, rng: &mut Rng) -> (Self, Vec<Reshape>) {
        let (mut next, mut changes) = (self.clone(), Vec::new());
        for _ in 0..rng.within(1..6) {
            match rng.chance(1, 4) {
                true => edit(&mut next.items, (0, 0), "items[].", rng, &mut changes),
                false => edit(&mut next.fields, (COUNTER, COUNTER + 1), "", rng, &mut changes),
            }
        }
        (next, changes)
    }
}

/// Moves, swaps or re-forms fields. Those from `movable` on can move, and those from `texts` on can change their form.
fn edit(
    places: &mut [Place],
    (movable, texts): (usize, usize),
    prefix: &str,
    rng: &mut Rng,
    changes: &mut Vec<Reshape>,
) {
    let [one, other] = [(); 2].map(|()| rng.within(movable as u64..places.len() as u64) as usize);
    let (text, spare) = (|path: &[&str]| format!("{prefix}{}", path.join(".")), vacant(places, rng));
    if one >= texts && rng.chance(1, 2) {
        let (at, by, parts) = (text(&places[one].path), " ".to_string(), vec!["first".to_string(), "last".to_string()]);
        let (form, change) = match places[one].form {
            Form::Plain if rng.chance(1, 2) => (Form::Wrapped, Reshape::Wrap { at }),
            Form::Plain => (Form::Split, Reshape::Split { at, by, into: parts }),
            Form::Wrapped => (Form::Plain, Reshape::Unwrap { at }),
            Form::Split => (Form::Plain, Reshape::Join { at, by, of: parts }),
        };
        places[one].form = form;
        return changes.push(change);
    }
    let swap = [(one, spare), (other, places[one].path.clone()), (one, places[other].path.clone())];
    let moves = if one == other { 1 } else { rng.within(1..4) as usize };
    for (field, to) in swap.into_iter().take(moves) {
        changes.push(Reshape::Move { from: text(&places[field].path), to: text(&to) });
        places[field].path = to;
    }
}

fn object(places: &[Place], fields: &Fields) -> Value {
    let mut object = json!({});
    for (field, value) in fields {
        let Place { path, form } = &places[*field];
        *member(&mut object, path) = match (form, value.as_str().and_then(|text| text.split_once(' '))) {
            (Form::Wrapped, _) => json!([value]),
            (Form::Split, Some((first, last))) => json!({ "first": first, "last": last }),
            _ => value.clone(),
        };
    }
    object
}

/// Creates the member and its parents.
fn member<'v>(object: &'v mut Value, path: &[&str]) -> &'v mut Value {
    path.iter().fold(object, |parent, name| &mut parent[name])
}

#[cfg(test)]
mod tests {
    use cluster::documents::Conversion;

    use super::*;

    #[test]
    fn the_database_converts_a_record_to_the_next_structure_unless_it_is_blocked() {
        let (mut rng, mut blocked) = (Rng::from_seed(1), 0);
        for serial in 0..1_000 {
            let old = Structure::draw(&mut rng);
            let ((new, changes), record) = (old.migrated(&mut rng), old.record(serial, &mut rng));
            let convert = |document: Value| {
                let converted = Conversion::new(&changes).apply(document.to_string().as_bytes())?;
                Ok::<_, String>(converted.map_or(document, |text| serde_json::from_slice(&text).unwrap()))
            };
            assert_eq!(convert(old.render(&record)), Ok(new.render(&record)), "{changes:?}");
            if let Some(document) = old.blocked(&new, &record) {
                assert!(convert(document.clone()).is_err(), "{document} {changes:?}");
                blocked += 1;
            }
        }
        assert!(blocked > 100);
    }
}
