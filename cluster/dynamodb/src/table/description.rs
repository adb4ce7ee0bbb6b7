//! The stored description of a table. Its serde names are a format: add fields with a default, and rename none.
//!
//! Throughput, the billing mode and the table class are stored and reported, and limit nothing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_model::items::keys::KeySchema;
use stormglass_node::tables::KeyAttribute;

use super::Stream;

#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Throughput {
    pub(crate) read: i64,
    pub(crate) write: i64,
    pub(crate) decreases: u32,
    pub(crate) increased_seconds: Option<u64>,
    pub(crate) decreased_seconds: Option<u64>,
}

/// The most read and write units.
pub(crate) type OnDemand = [Option<i64>; 2];

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Index {
    pub(crate) name: String,
    pub(crate) is_local: bool,
    pub(crate) key: KeySchema,
    /// The attributes that it has besides all keys; `None` for all.
    pub(crate) included: Option<Vec<String>>,
    pub(crate) throughput: Throughput,
    pub(crate) on_demand: OnDemand,
    /// Only echoed.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) warm: Warm,
}

/// The read and write units of `WarmThroughput`.
pub(crate) type Warm = [Option<i64>; 2];

/// The settings that the local mode stores and reports, without any effect.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Echoed {
    /// The ARN of the KMS key.
    pub(crate) encryption_key: Option<String>,
    /// The period of point-in-time recovery.
    pub(crate) recovery_days: Option<i64>,
    pub(crate) policy: Option<String>,
    pub(crate) warm: Warm,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Description {
    pub(crate) created_micros: u64,
    pub(crate) key: KeySchema,
    /// The names of the key attributes, in the order in which they were defined.
    pub(crate) defined: Vec<String>,
    pub(crate) indexes: Vec<Index>,
    /// `None` for `PAY_PER_REQUEST`.
    pub(crate) throughput: Option<Throughput>,
    pub(crate) on_demand: OnDemand,
    pub(crate) class: Option<String>,
    pub(crate) is_protected: bool,
    /// The latest one.
    pub(crate) stream: Option<Stream>,
    /// The attribute with the time of expiry.
    pub(crate) time_to_live: Option<String>,
    pub(crate) tags: BTreeMap<String, String>,
    /// The disabled streams before the latest, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier_streams: Vec<Stream>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) class_changed_seconds: Option<u64>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) echoed: Echoed,
    /// Whether the table is to be dropped as soon as its stream has ended.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) is_deleting: bool,
    /// In an archive, the name of the deleted table.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) former_name: Option<String>,
}

impl Description {
    /// The key attribute of this name, of the table or of any index.
    pub(crate) fn attribute(&self, name: &str) -> Option<&KeyAttribute> {
        let of_indexes = self.indexes.iter().flat_map(|index| index.key.attributes());
        self.key.attributes().chain(of_indexes).find(|attribute| attribute.name == name)
    }
}
