//! A keyspace with a unique index and a change feed, whose promises must outlast any disaster and any accepted loss.
//!
//! ```text
//!   an index that is reported as built has no duplicate       a copy from the feed equals the keyspace, or its cursor expires
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::client::{Start, Watch};
use cluster::coordinator::Level;
use cluster::documents::IndexDefinition;
use cluster::metadata::Command;
use cluster::metadata::{Conflict, Feed, Keyspace, Kind};
use cluster::outcome::{ErrorCode, Reported};

use super::{Drill, SECOND, Step, TIMEOUT};
use crate::fault::dice::one_of;

const KEYSPACE: &str = "constraints";
const INDEX: &str = "by-email";
const EMAILS: usize = 6;
const LATER_WRITES: usize = 32;

/// The pages after which a copy must have caught up.
const PAGES_MAX: usize = 120;

/// The rows that a reader of the feed has.
pub(super) struct FeedCopy {
    watch: Watch,
    rows: BTreeMap<Bytes, Bytes>,
}

impl FeedCopy {
    fn new() -> Self {
        Self { watch: Watch::new(Start::AllRows), rows: BTreeMap::new() }
    }
}

impl Drill<'_> {
    pub(super) async fn create_constraints(&mut self) -> Step<FeedCopy> {
        if self.rng.chance(3, 4) {
            let name = || KEYSPACE.to_string();
            let replication = one_of(&mut self.rng, &[1, 1, 2, 3]);
            let keyspace = Keyspace { replication, conflict: Conflict::Linearizable, ..Keyspace::default() };
            let on = IndexDefinition::new(&["email"], false, false).expect("the path is valid");
            for command in [
                Command::CreateKeyspaceOfKind { name: name(), keyspace, kind: Kind::Document },
                Command::CreateIndex { keyspace: name(), name: INDEX.to_string(), on },
                Command::MakeUnique { keyspace: name(), name: INDEX.to_string() },
                Command::SetFeed { keyspace: name(), retention_micros: Some(Feed::RETENTION_MAX.as_micros() as u64) },
            ] {
                self.command(command).await;
            }
        }
        let mut copy = FeedCopy::new();
        self.check_constraints(&mut copy).await?;
        Ok(copy)
    }

    pub(super) async fn check_constraints(&mut self, copy: &mut FeedCopy) -> Step {
        if self.metadata().await?.keyspaces().get(KEYSPACE).is_none() {
            return Ok(());
        }
        // Builds end, and every node learns of them.
        self.wait(2 * SECOND).await?;
        let catalog = self.catalog().await?;
        let mut documents: Vec<String> = (0..EMAILS).map(|email| format!(r#"{{"email":{email}}}"#)).collect();
        if self.round.has_accepted_loss {
            // A shard that has lost changes grows past the reader's cursor again.
            let name = self.obligations.next_name("name");
            documents.extend((0..LATER_WRITES).map(|number| format!(r#"{{"{name}":{number}}}"#)));
        }
        for document in documents {
            let node = self.any_node();
            let Some(mut client) = self.client(node).map(|client| client.in_keyspace(KEYSPACE)) else { continue };
            let key = self.obligations.next_name("user");
            // The judge sees the result, which for an email is mostly a refusal.
            let writing = client.put(key.into(), document.into(), Some(Level::Quorum), TIMEOUT);
            self.cluster.unless_it_dies(writing, TIMEOUT).await;
        }
        let rows = self.constrained_rows().await?;
        let is_built = catalog.uniqueness(KEYSPACE, INDEX).is_some_and(|index| index.is_built);
        if is_built && rows.values().collect::<BTreeSet<_>>().len() < rows.len() {
            return Err(format!("a built unique index has duplicates: {rows:?}"));
        }
        if catalog.feed(KEYSPACE).is_some() {
            self.catch_up(copy).await?;
        }
        Ok(())
    }

    /// The leader's own catalog. A client's topology lacks feeds and indexes.
    async fn catalog(&self) -> Step<std::sync::Arc<cluster::metadata::Keyspaces>> {
        loop {
            self.metadata().await?;
            if let Some(leader) = self.leader().and_then(|leader| self.cluster.member(leader.node).serving()) {
                return Ok(leader.keyspaces());
            }
        }
    }

    async fn constrained_rows(&mut self) -> Step<BTreeMap<Bytes, Bytes>> {
        let mut rows = BTreeMap::new();
        let mut next = Some(Bytes::new());
        while let Some(from) = next {
            let scan = async move |client: &mut Requester| {
                client.read_range(from.clone(), Bytes::new(), 100, Some(Level::All), TIMEOUT).await
            };
            let page = self.read(KEYSPACE, scan).await?;
            rows.extend(page.rows.into_iter().map(|row| (row.key, row.value)));
            next = page.next;
        }
        Ok(rows)
    }

    async fn catch_up(&mut self, copy: &mut FeedCopy) -> Step {
        for _ in 0..PAGES_MAX {
            let before = copy.watch.clone();
            let read_page = async move |client: &mut Requester| {
                let mut watch = before.clone();
                let page = match client.watch(&mut watch, 100, TIMEOUT).await {
                    Err(error) if error.code == ErrorCode::CursorExpired => Ok(None),
                    page => page.map(|page| Some((page, watch))),
                };
                Reported::new(page, None)
            };
            let Some((page, watch)) = self.read(KEYSPACE, read_page).await? else {
                if !self.round.has_accepted_loss && !self.round.has_recovered {
                    return Err("a cursor has expired without a loss or a recovery".to_string());
                }
                *copy = FeedCopy::new();
                continue;
            };
            copy.watch = watch;
            copy.rows.extend(page.rows.into_iter().map(|row| (row.key, row.value)));
            copy.rows.extend(page.changes.into_iter().filter_map(|change| Some((change.key, change.value?))));
            if page.is_at_end && copy.rows == self.constrained_rows().await? {
                return Ok(());
            }
        }
        Err(format!(
            "the copy from the feed has {:?}, and the keyspace {:?}",
            copy.rows,
            self.constrained_rows().await?
        ))
    }
}
