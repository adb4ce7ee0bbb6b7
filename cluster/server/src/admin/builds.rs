//! Change feeds and unique indexes: their settings, and how far their builds have come.
//! Both are in force for new writes at once. The build covers the rows from before.

use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use stormglass_node::client::BuildProgress;
use stormglass_node::documents::IndexDefinition;
use stormglass_node::limits::MAX_UNIQUE_INDEXES;
use stormglass_node::metadata::Command;
use stormglass_node::metadata::{Conflict, Feed, Index, Uniqueness};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::IndexState;

use super::Admin;
use crate::Error;
use crate::parse::SizeLimit;
use crate::render::{index_json, object_of_key};

/// An enabled change feed.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FeedStatus {
    /// How long changes are kept at least.
    pub retention: Duration,
    /// The size above which they go earlier.
    pub max_bytes: Option<u64>,
    /// Whether it covers the rows from before it.
    pub is_built: bool,
    /// Empty once it is built.
    pub progress: BuildProgress,
}

/// A unique index.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct UniqueStatus {
    /// Whether it covers the documents from before it.
    pub is_built: bool,
    /// Empty once it is built.
    pub progress: BuildProgress,
}

impl Admin {
    /// Enables a feed, or with `None` disables it. Returns the Raft log index.
    pub async fn set_feed(&mut self, keyspace: &str, retention: Option<Duration>) -> Result<u64, Error> {
        let retention_micros = retention.map(|retention| retention.as_micros() as u64);
        self.commit(Command::SetFeed { keyspace: keyspace.to_string(), retention_micros }).await
    }

    /// Like `set_feed`. Without a retention, a feed keeps its own, and a new one gets the default.
    pub async fn enable_feed(&mut self, keyspace: &str, retention: Option<Duration>) -> Result<u64, Error> {
        let own = self.record::<Feed>(&format!("feed/{keyspace}")).await?.and_then(|feed| feed.retention());
        self.set_feed(keyspace, Some(retention.or(own).unwrap_or(Feed::RETENTION_DEFAULT))).await
    }

    /// Like `enable_feed`, and also sets the size limit if one is given.
    pub async fn enable_limited_feed(
        &mut self,
        keyspace: &str,
        retention: Option<Duration>,
        limit: Option<SizeLimit>,
    ) -> Result<u64, Error> {
        let Some(SizeLimit { max_bytes }) = limit else { return self.enable_feed(keyspace, retention).await };
        self.enable_feed(keyspace, retention).await?;
        self.commit(Command::LimitFeed { keyspace: keyspace.to_string(), max_bytes }).await.map_err(|error| {
            Error::Incomplete(format!("the feed is enabled, but may lack its size limit: {error}; repeat the request"))
        })
    }

    /// Fails if the keyspace has none.
    pub async fn feed(&mut self, keyspace: &str) -> Result<FeedStatus, Error> {
        self.keyspace(keyspace).await?;
        let feed = self.record::<Feed>(&format!("feed/{keyspace}")).await?.unwrap_or_default();
        let none = || Error::Refused(ErrorCode::NotFound, format!("keyspace `{keyspace}` has no change feed"));
        let retention = feed.retention().ok_or_else(none)?;
        Ok(FeedStatus {
            retention,
            max_bytes: feed.max_bytes,
            is_built: feed.is_built,
            progress: self.progress(feed.is_built, keyspace, None).await?,
        })
    }

    /// Creates a unique index, or makes an equal one unique. Returns the Raft log index.
    pub async fn create_unique_index(&mut self, keyspace: &str, name: &str, on: IndexDefinition) -> Result<u64, Error> {
        let refused = |reason: &str| Err(Error::Refused(ErrorCode::UnsupportedOperation, reason.to_string()));
        if on.each {
            return refused("a unique index cannot index each element of an array");
        }
        if self.keyspace(keyspace).await?.settings.conflict != Conflict::Linearizable {
            return refused("a unique index needs a linearizable keyspace");
        }
        let existing = self.record::<Index>(&format!("index/{keyspace}/{name}")).await?;
        let others = self.records::<Uniqueness>(&format!("unique/{keyspace}/")).await?;
        if others.len() >= MAX_UNIQUE_INDEXES && !others.contains_key(name) {
            return Err(Error::Invalid(format!(
                "the keyspace has reached the limit of {MAX_UNIQUE_INDEXES} unique indexes"
            )));
        }
        let is_upgrade = existing.is_some_and(|index| index.on.definition() == on) && !others.contains_key(name);
        let (keyspace, name) = (keyspace.to_string(), name.to_string());
        let unique = Command::MakeUnique { keyspace: keyspace.clone(), name: name.clone() };
        if is_upgrade {
            return self.commit(unique).await;
        }
        self.commit(Command::CreateIndex { keyspace, name, on }).await?;
        self.commit(unique).await.map_err(|error| {
            Error::Incomplete(format!("the index was created, but may not be unique: {error}; repeat the request"))
        })
    }

    /// `None` if the index is not unique.
    pub async fn uniqueness(&mut self, keyspace: &str, index: &str) -> Result<Option<UniqueStatus>, Error> {
        let record = self.record::<Uniqueness>(&format!("unique/{keyspace}/{index}")).await?;
        let Some(Uniqueness { is_built, .. }) = record else { return Ok(None) };
        Ok(Some(UniqueStatus { is_built, progress: self.progress(is_built, keyspace, Some(index)).await? }))
    }

    async fn progress(&mut self, is_built: bool, keyspace: &str, index: Option<&str>) -> Result<BuildProgress, Error> {
        if is_built {
            return Ok(BuildProgress::default());
        }
        Ok(self.client.admin().build_progress(keyspace, index).await?)
    }
}

/// The settings and the state of a feed.
pub fn feed_json(feed: &FeedStatus) -> Value {
    let micros = feed.retention.as_micros();
    let units = [("d", 86_400_000_000), ("h", 3_600_000_000), ("m", 60_000_000), ("s", 1_000_000), ("ms", 1_000)];
    let (unit, size) = units.into_iter().find(|(_, size)| micros.is_multiple_of(*size)).unwrap_or(("us", 1));
    let retention = format!("{}{unit}", micros / size);
    let progress = &feed.progress;
    json!({
        "retention": retention,
        "max_bytes": feed.max_bytes,
        "is_built": feed.is_built,
        "rows_seen": progress.rows_seen,
        "obstacle": progress.obstacle,
    })
}

/// Like [`index_json`], for an index that may be unique.
pub fn unique_index_json(state: &IndexState, unique: Option<&UniqueStatus>) -> Value {
    let mut fields = index_json(state);
    fields["unique"] = unique.is_some().into();
    if let Some(UniqueStatus { progress, .. }) = unique.filter(|unique| !unique.is_built) {
        let pair = |(first, second): &(Bytes, Bytes)| json!([object_of_key(first), object_of_key(second)]);
        fields["is_built"] = false.into();
        fields["documents_duplicate"] = progress.duplicates.into();
        fields["duplicates"] = progress.examples.iter().map(pair).collect();
        fields["obstacle"] = progress.obstacle.clone().into();
    }
    fields
}
