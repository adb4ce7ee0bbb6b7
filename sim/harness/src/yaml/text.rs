//! Unparsed scenario values: scalar text with its path, and the alternative forms that a field can take.
//!
//! Scalars stay text until validation, so deserialization does not stop at the first invalid value.

use std::fmt;

use serde::de::{self, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::path::FieldPath;

/// A scalar as written, with its path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    pub text: String,
    pub path: FieldPath,
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct TextAndPath;
        impl<'de> Visitor<'de> for TextAndPath {
            type Value = Text;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a single value")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Text, A::Error> {
                let missing = || de::Error::custom("a scalar is deserialized with its path");
                let text: String = access.next_element()?.ok_or_else(missing)?;
                let path: String = access.next_element()?.ok_or_else(missing)?;
                Ok(Text { text: text.trim().to_string(), path: FieldPath::from_text(path) })
            }
        }
        deserializer.deserialize_tuple_struct("Text", 2, TextAndPath)
    }
}

/// A value in short form (a scalar) or long form (a map).
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TextOrMap<T> {
    Text(Text),
    Map(T),
}

/// One name, or several.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TextOrList {
    Text(Text),
    List(Vec<Text>),
}

/// One expectation or a list of them.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MapOrList<T> {
    Map(T),
    List(Vec<T>),
}

/// One expectation, in short or long form, or a list of them.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TextMapOrList<T> {
    Text(Text),
    Map(T),
    List(Vec<T>),
}

/// The long form of a [`Latency`](super::Latency).
#[derive(Debug, Clone, Default, Deserialize)]
pub struct LatencyText {
    pub median: Option<Text>,
    pub p99: Option<Text>,
}
