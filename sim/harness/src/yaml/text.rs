//! Unparsed scenario values: scalar text with its path, and the alternative forms that a field can take.
//!
//! Scalars stay text until validation, so deserialization does not stop at the first invalid value.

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
        #[derive(Deserialize)]
        struct TextAndPath(String, String);

        let TextAndPath(text, path) = TextAndPath::deserialize(deserializer)?;
        Ok(Self { text: text.trim().to_string(), path: FieldPath::from_text(path) })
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
