//! A table as the operations see it.
//!
//! ```text
//!   description   what CreateTable and UpdateTable have said; it is stored in the cluster's metadata
//!   stream        which part of the change feed each stream is          cut      where it begins and ends
//!   keys          checks keys and items against it          ranges   turns a key condition into a range of keys
//! ```

mod cut;
mod description;
mod keys;
mod ranges;
mod stream;

use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables::KeyAttribute;

pub use self::cut::Cut;
pub(crate) use self::cut::Entry;
pub(crate) use self::description::{Description, Index, KeySchema, OnDemand, Throughput, Warm};
pub(crate) use self::keys::{Refusal, mismatch};
pub(crate) use self::ranges::{Bounds, View};
pub(crate) use self::stream::Stream;
use crate::error::{Error, Result};

/// All tables are in this region and account.
pub(crate) const REGION: &str = "us-east-1";
pub(crate) const ACCOUNT: &str = "000000000000";

#[derive(Debug, Clone)]
pub(crate) struct Table {
    pub(crate) name: String,
    /// Changes with every change of the description.
    pub(crate) revision: u64,
    /// The change feed that holds its stream.
    pub(crate) feed: Option<u32>,
    pub(crate) description: Description,
}

impl Table {
    pub(crate) fn of(name: &str, definition: &TableDefinition) -> Result<Self> {
        let description =
            serde_json::from_str(&definition.description).map_err(|_| Error::corrupt("the table's description"))?;
        Ok(Self { name: name.to_string(), revision: definition.id, feed: None, description })
    }

    pub(crate) fn with_feed(mut self, feed: Option<u32>) -> Self {
        if let Some(stream) = self.description.stream.as_mut().filter(|stream| stream.is_enabled) {
            stream.follow(feed);
        }
        Self { feed, ..self }
    }

    /// A restored copy under another name has another.
    pub(crate) fn id(&self) -> String {
        let random = xxhash_rust::xxh3::xxh3_128_with_seed(self.name.as_bytes(), self.description.created_micros);
        uuid::Builder::from_random_bytes(random.to_be_bytes()).into_uuid().to_string()
    }

    /// What the node must know to store and index the items.
    pub(crate) fn definition(&self) -> TableDefinition {
        let description = &self.description;
        let attributes = |key: &KeySchema| Vec::from_iter(key.attributes().cloned());
        let indexes = description.indexes.iter().map(|index| attributes(&index.key));
        TableDefinition {
            id: self.revision,
            key: attributes(&description.key),
            indexes: indexes.chain(self.expiry_key().map(|attribute| vec![attribute])).collect(),
            description: serde_json::to_string(description).expect("a description serializes to JSON"),
        }
    }

    /// The key of the hidden index in which expired items are found.
    pub(crate) fn expiry_key(&self) -> Option<KeyAttribute> {
        self.description.time_to_live.clone().map(|name| KeyAttribute { name, kind: 'N' })
    }

    pub(crate) fn arn(&self) -> String {
        format!("arn:aws:dynamodb:{REGION}:{ACCOUNT}:table/{}", self.name)
    }

    pub(crate) fn stream_arn(&self, stream: &Stream) -> String {
        format!("{}/stream/{}", self.arn(), stream.label)
    }
}
