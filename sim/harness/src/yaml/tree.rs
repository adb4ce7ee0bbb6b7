//! The file as a tree of maps, lists and scalars, and a serde deserializer over it that collects errors.
//!
//! serde stops at the first error, but an author wants all errors with their locations. Types are therefore deserialized from this
//! tree instead of the YAML text. An unknown key is recorded and skipped, and a value of the wrong type is recorded and read as
//! empty. Deserialization always finishes, and the caller must check the recorded errors before using the result.
//!
//! ```text
//!   requested type           what the tree provides
//!   struct                   a map; the struct's fields are the valid keys
//!   Option                   absent where the value is missing or null
//!   enum                     the variant named after the shape: `text`, `map` or `list` (so `latency: 1ms` and
//!                            `latency: { median: 1ms, p99: 5ms }` are one type)
//!   tuple struct of two      a scalar's text and path (this is how values get their location)
//! ```
//!
//! Units, names and semantics are checked later, by validation.

use std::cell::RefCell;

use serde::Deserialize;
use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{self, EnumAccess, IntoDeserializer, MapAccess, SeqAccess, Visitor};

use super::flaw::{Flaw, nearest};
use super::path::FieldPath;

/// One value of the file.
#[derive(Debug, Clone, PartialEq)]
pub enum Node {
    /// `~`, `null`, or nothing after the colon.
    Null,
    /// A string, number or boolean, as text.
    Scalar(String),
    /// In order.
    List(Vec<Node>),
    /// In order; no key twice.
    Map(Vec<(String, Node)>),
}

/// Captures a subtree for later parsing by the code that knows its keys.
impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: de::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(AnyNode)
    }
}

struct AnyNode;

impl<'de> Visitor<'de> for AnyNode {
    type Value = Node;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Node, E> {
        Ok(Node::Null)
    }

    fn visit_str<E>(self, text: &str) -> Result<Node, E> {
        Ok(Node::Scalar(text.to_string()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Node, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = access.next_element()? {
            items.push(item);
        }
        Ok(Node::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Node, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = access.next_entry()? {
            entries.push(entry);
        }
        Ok(Node::Map(entries))
    }
}

/// An error and its location.
pub type Note = (FieldPath, Flaw);

/// Deserializes a `T` from the node at `path`. A node of the wrong type is recorded as an error and read as empty.
pub fn value<'de, T: Deserialize<'de>>(node: &Node, path: &FieldPath, notes: &mut Vec<Note>) -> Option<T> {
    let taken = RefCell::new(Vec::new());
    let read = T::deserialize(Reader { node, path: path.clone(), notes: &taken });
    notes.append(&mut taken.into_inner());
    match read {
        Ok(value) => Some(value),
        Err(ShapeError(message)) => {
            notes.push((path.clone(), Flaw::Unshaped { message }));
            None
        }
    }
}

/// The entries of a map whose valid keys come from a table instead of a struct. Records errors for unknown keys or a non-map.
pub fn entries<'n>(
    node: &'n Node,
    path: &FieldPath,
    known: &[&'static str],
    notes: &mut Vec<Note>,
) -> Vec<&'n (String, Node)> {
    let taken = RefCell::new(Vec::new());
    let reader = Reader { node, path: path.clone(), notes: &taken };
    let found = reader.known_entries(node, known);
    notes.append(&mut taken.into_inner());
    found
}

/// A serde error raised when a type rejects a value from the tree.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct ShapeError(String);

impl de::Error for ShapeError {
    fn custom<T: std::fmt::Display>(message: T) -> Self {
        Self(message.to_string())
    }
}

/// A deserializer for one node of the tree.
struct Reader<'a> {
    node: &'a Node,
    path: FieldPath,
    notes: &'a RefCell<Vec<Note>>,
}

impl<'a> Reader<'a> {
    fn note(&self, path: FieldPath, flaw: Flaw) {
        self.notes.borrow_mut().push((path, flaw));
    }

    fn note_shape(&self, expected: &str) {
        self.note(self.path.clone(), Flaw::WrongShape { expected: expected.to_string(), found: self.node.described() });
    }

    fn at(&self, node: &'a Node, path: FieldPath) -> Reader<'a> {
        Reader { node, path, notes: self.notes }
    }

    fn map<'de>(&self, entries: impl Iterator<Item = &'a (String, Node)>) -> impl MapAccess<'de, Error = ShapeError> {
        MapDeserializer::new(entries.map(|(key, node)| (key.as_str(), self.at(node, self.path.key(key)))))
    }

    /// Reads the node as the content of this variant.
    fn variant<'de>(self, name: &'static str) -> impl EnumAccess<'de, Error = ShapeError> {
        MapAccessDeserializer::new(MapDeserializer::new(std::iter::once((name, self))))
    }

    /// Returns the entries whose keys are in `fields`, and records errors for the others, or for a node that is no map.
    fn known_entries<'e>(&self, node: &'e Node, fields: &[&'static str]) -> Vec<&'e (String, Node)> {
        let Node::Map(entries) = node else {
            self.note_shape(&format!("a map with the keys {}", fields.join(", ")));
            return Vec::new();
        };
        let (known, unknown): (Vec<_>, Vec<_>) = entries.iter().partition(|(key, _)| fields.contains(&key.as_str()));
        for (key, _) in unknown {
            let flaw = Flaw::UnknownKey {
                key: key.clone(),
                place: if self.path.is_root() { "the scenario".to_string() } else { self.path.to_string() },
                nearest: nearest(key, fields.iter().copied()),
                valid: fields.iter().map(ToString::to_string).collect(),
            };
            self.note(self.path.key(key), flaw);
        }
        known
    }
}

impl Node {
    /// The shape as the name of an enum's variant.
    fn shape(&self) -> &'static str {
        match self {
            Self::Null | Self::Scalar(_) => "text",
            Self::List(_) => "list",
            Self::Map(_) => "map",
        }
    }

    fn described(&self) -> &'static str {
        match self {
            Self::Null => "nothing",
            _ => shape_described(self.shape()),
        }
    }
}

fn shape_described(shape: &str) -> &'static str {
    match shape {
        "text" => "a single value",
        "list" => "a list",
        _ => "a map",
    }
}

impl<'de> de::Deserializer<'de> for Reader<'_> {
    type Error = ShapeError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.node {
            Node::Null => visitor.visit_unit(),
            Node::Scalar(text) => visitor.visit_str(text),
            Node::List(_) => self.deserialize_seq(visitor),
            Node::Map(entries) => visitor.visit_map(self.map(entries.iter())),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ShapeError> {
        visitor.visit_map(self.map(self.known_entries(self.node, fields).into_iter()))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.node {
            Node::List(items) => {
                let items = items.iter().enumerate().map(|(index, node)| self.at(node, self.path.index(index)));
                visitor.visit_seq(SeqDeserializer::new(items))
            }
            _ => {
                self.note_shape("a list");
                visitor.visit_seq(SeqDeserializer::new(std::iter::empty::<&str>()))
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.node {
            Node::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _len: usize,
        visitor: V,
    ) -> Result<V::Value, ShapeError> {
        let text = match self.node {
            Node::Scalar(text) => text.clone(),
            _ => {
                self.note_shape("a single value");
                String::new()
            }
        };
        visitor.visit_seq(SeqDeserializer::new([text, self.path.to_string()].into_iter()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ShapeError> {
        let shape = self.node.shape();
        let variant = match variants.iter().find(|variant| **variant == shape) {
            Some(variant) => variant,
            // Report all accepted shapes here, and discard the less helpful error from the first variant.
            None => {
                let expected: Vec<_> = variants.iter().map(|variant| shape_described(variant)).collect();
                self.note_shape(&expected.join(" or "));
                let empty = match variants.first() {
                    Some(&"text") => &Node::Scalar(String::new()),
                    Some(&"list") => &Node::List(Vec::new()),
                    _ => &Node::Map(Vec::new()),
                };
                let unnoted = RefCell::new(Vec::new());
                let reader = Reader { node: empty, path: self.path, notes: &unnoted };
                return visitor.visit_enum(reader.variant(variants.first().unwrap_or(&"map")));
            }
        };
        visitor.visit_enum(self.variant(variant))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct
        newtype_struct tuple map identifier ignored_any
    }
}

impl IntoDeserializer<'_, ShapeError> for Reader<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}
