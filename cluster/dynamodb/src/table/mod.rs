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

pub(crate) use stormglass_model::items::keys::{KeySchema, Refusal, mismatch};
use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables::KeyAttribute;

pub use self::cut::Cut;
pub(crate) use self::cut::Entry;
pub(crate) use self::description::{Description, Index, OnDemand, Throughput, Warm};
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
        let attributes = |key: &KeySchema| key.attributes().cloned().collect::<Vec<_>>();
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

    /// What remains of it after its deletion.
    pub(crate) fn archive(self) -> Self {
        let Description { key, stream, earlier_streams, .. } = self.description;
        let former_name = Some(self.name.clone());
        let description = Description { key, stream, earlier_streams, former_name, ..Description::default() };
        Self { description, ..self }
    }

    /// `None` unless this is the archive of a deleted table.
    pub(crate) fn former_name(&self) -> Option<&str> {
        // The metadata chooses an archive's name, but the client that deletes a table sets the description.
        let is_own = |former: &&str| self.name.starts_with(&TableDefinition::archive_prefix(former));
        self.description.former_name.as_deref().filter(is_own)
    }

    /// Its name in responses.
    pub(crate) fn public_name(&self) -> &str {
        self.former_name().unwrap_or(&self.name)
    }

    pub(crate) fn arn(&self) -> String {
        format!("arn:aws:dynamodb:{REGION}:{ACCOUNT}:table/{}", self.public_name())
    }

    pub(crate) fn stream_arn(&self, stream: &Stream) -> String {
        format!("{}/stream/{}", self.arn(), stream.label)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_has_the_name_only_of_the_table_that_it_came_from() {
        let archive = |name: &str, keyspace: String| {
            let table = Table { name: name.to_string(), revision: 0, feed: None, description: Description::default() };
            Table::of(&keyspace, &table.archive().definition()).unwrap()
        };
        let long = "n".repeat(255);
        assert_eq!(archive(&long, TableDefinition::archive_prefix(&long) + "7").public_name(), long);
        assert_eq!(archive("orders", "others#deleted-7".to_string()).former_name(), None);
    }
}
