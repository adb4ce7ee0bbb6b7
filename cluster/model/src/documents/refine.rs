//! Filters and projection: what a query does with the documents that an index has found.
//!
//! ```text
//!   {"name": "Ada", "age": 36, "pets": [{"kind": "cat", "age": 2}]}
//!   filter age >= 18, filter pets.kind = "cat" ─▶ kept        field name, field pets.kind ─▶ {"name":"Ada","pets":[{"kind":"cat"}]}
//! ```
//!
//! Values compare as in an index (`ordered`), and a path leads through every element of an array.

use bytes::Bytes;

use super::index::{IndexDefinition, query_value};
use super::json::{self, DEPTH_MAX, Json, Work};
use super::ordered::kind;
use super::pointer::Pointer;
use super::{DocumentError, ValueFormat, check};

/// The most filters, and the most fields, of one query.
const PARTS_MAX: usize = 64;

/// How a filter compares the value at a path with its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Comparison {
    /// Some value at the path is equal.
    Equal,
    /// No value at the path is equal. This includes documents without the path.
    NotEqual,
    /// Some value of the same type is less.
    Less,
    /// Some value of the same type is less or equal.
    AtMost,
    /// Some value of the same type is greater.
    Greater,
    /// Some value of the same type is greater or equal.
    AtLeast,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Filter {
    path: String,
    comparison: Comparison,
    value: Vec<u8>,
}

/// The filters and fields of a query. The default keeps every document whole.
///
/// ```
/// use stormglass_model::documents::{Comparison, Refinement};
///
/// let adults = Refinement::default().filter("age", Comparison::AtLeast, "18")?.field("name")?;
/// assert!(adults.matches(br#"{"name": "Ada", "age": 36}"#));
/// assert_eq!(adults.project(r#"{"name": "Ada", "age": 36}"#.into())?, r#"{"name":"Ada"}"#);
/// # Ok::<(), stormglass_model::documents::DocumentError>(())
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Refinement {
    filters: Vec<Filter>,
    fields: Vec<Pointer>,
}

impl Refinement {
    /// Adds a condition that every document must meet. `value` is a JSON string, number, boolean or null.
    pub fn filter(mut self, path: &str, comparison: Comparison, value: &str) -> Result<Self, DocumentError> {
        pointer(path, self.filters.len())?;
        self.filters.push(Filter { path: path.to_string(), comparison, value: query_value(value)? });
        Ok(self)
    }

    /// Adds a path of member names to return. With at least one, everything else is left out.
    pub fn field(mut self, path: &str) -> Result<Self, DocumentError> {
        self.fields.push(pointer(path, self.fields.len())?);
        Ok(self)
    }

    pub fn has_filters(&self) -> bool {
        !self.filters.is_empty()
    }

    /// Whether a document meets all conditions.
    pub fn matches(&self, document: &[u8]) -> bool {
        self.filters.is_empty()
            || (check(document).is_ok() && self.filters.iter().all(|filter| filter.matches(document)))
    }

    /// The fields of a document, in their original order and notation. `{}` if it has none of them.
    pub fn project(&self, document: Bytes) -> Result<Bytes, DocumentError> {
        if self.fields.is_empty() {
            return Ok(document);
        }
        check(&document)?;
        let paths = Vec::from_iter(self.fields.iter().map(Pointer::steps));
        let mut work = Work::default();
        let kept = keep(Json::of(json::text(&document)?), &paths, &mut work)?;
        Ok(kept.unwrap_or(Json::Text("{}")).to_text(&mut work)?.into())
    }
}

fn pointer(path: &str, earlier: usize) -> Result<Pointer, DocumentError> {
    let pointer = Pointer::of_input(path)?;
    if earlier >= PARTS_MAX || pointer.steps().len() > DEPTH_MAX {
        let why =
            format!("a query takes up to {PARTS_MAX} filters and {PARTS_MAX} fields, of up to {DEPTH_MAX} levels");
        return Err(DocumentError::TooLarge(why));
    }
    Ok(pointer)
}

impl Filter {
    fn matches(&self, document: &[u8]) -> bool {
        // Only without `each` can a step be a position in an array.
        let values = |each| {
            IndexDefinition { paths: vec![self.path.clone()], range: true, each }.values(ValueFormat::Json, document)
        };
        let values = [false, true].into_iter().flat_map(values);
        let mut orders = values.filter(|value| kind(value) == kind(&self.value)).map(|value| value.cmp(&self.value));
        match self.comparison {
            Comparison::Equal => orders.any(|order| order.is_eq()),
            Comparison::NotEqual => orders.all(|order| order.is_ne()),
            Comparison::Less => orders.any(|order| order.is_lt()),
            Comparison::AtMost => orders.any(|order| order.is_le()),
            Comparison::Greater => orders.any(|order| order.is_gt()),
            Comparison::AtLeast => orders.any(|order| order.is_ge()),
        }
    }
}

/// The parts of a value that the paths lead to; `None` if there are none.
fn keep<'a>(mut value: Json<'a>, paths: &[&[String]], work: &mut Work) -> Result<Option<Json<'a>>, DocumentError> {
    if paths.is_empty() || paths.iter().any(|path| path.is_empty()) {
        return Ok((!paths.is_empty()).then_some(value));
    }
    value.open(work)?;
    Ok(match value {
        Json::Text(_) => None,
        Json::Array(elements) => {
            let kept = elements.into_iter().filter_map(|element| keep(element, paths, work).transpose());
            Some(kept.collect::<Result<Vec<_>, _>>()?).filter(|kept| !kept.is_empty()).map(Json::Array)
        }
        Json::Object(members) => {
            let mut kept = Vec::new();
            for (name, member) in members {
                let read = name.read();
                let below = Vec::from_iter(paths.iter().filter(|path| path[0] == read).map(|path| &path[1..]));
                kept.extend(keep(member, &below, work)?.map(|member| (name, member)));
            }
            (!kept.is_empty()).then_some(Json::Object(kept))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::Comparison::*;
    use super::*;

    const ADA: &str = r#"{"name": "Ada", "age": 3.60e1, "tags": ["a", "c"], "pets": [{"kind": "cat", "age": 2}, 7]}"#;

    #[test]
    fn a_filter_compares_values_of_one_type_through_arrays() {
        for (path, comparison, value, wanted) in [
            ("age", Equal, "36", true),
            ("age", Equal, "\"36\"", false),
            ("age", Less, "36", false),
            ("age", AtMost, "36", true),
            ("age", Greater, "36", false),
            ("age", AtLeast, "36", true),
            ("name", Greater, "0", false),
            ("tags", Equal, "\"c\"", true),
            ("tags", NotEqual, "\"c\"", false),
            ("tags.0", Equal, "\"c\"", false),
            ("/tags/1", Equal, "\"c\"", true),
            ("pets.age", Less, "3", true),
            ("fax", NotEqual, "null", true),
            ("fax", Equal, "null", false),
        ] {
            let refinement = Refinement::default().filter(path, comparison, value).unwrap();
            assert_eq!(refinement.matches(ADA.as_bytes()), wanted, "{path} {comparison:?} {value}");
        }
        assert!(Refinement::default().filter("tags", Equal, "[]").is_err());
    }

    #[test]
    fn a_projection_keeps_the_structure_and_the_text_of_its_fields() {
        for (fields, wanted) in [
            (&["age", "name"][..], r#"{"name":"Ada","age":3.60e1}"#),
            (&["pets.kind", "tags", "tags.x"], r#"{"tags":["a", "c"],"pets":[{"kind":"cat"}]}"#),
            (&["name.first", "pets.fax"], "{}"),
            (&[], ADA),
        ] {
            let refinement = fields.iter().try_fold(Refinement::default(), |all, field| all.field(field)).unwrap();
            assert_eq!(refinement.project(ADA.into()).unwrap(), wanted);
        }
    }
}
