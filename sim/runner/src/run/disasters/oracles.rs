//! What must hold through any disaster.
//!
//! ```text
//!   no node serves a cluster that no operator has recovered         no row appears in another keyspace
//!   a write is lost only if every disk that held it was damaged, and an operator has accepted the loss
//!   a keyspace is lost only if no surviving node knew it, or `rejoin --dry-run` listed it after a recovery without that node
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::metadata::Conflict;
use cluster::outcome::Reported;
use cluster::world::NodeId;
use engine::world::Rng;

use super::{Drill, Round, SECOND, Step, TIMEOUT};

/// The nodes that were last seen to hold something. Empty if it is newer than the disaster.
type Holders = BTreeSet<NodeId>;

#[derive(Debug)]
struct Write {
    keyspace: String,
    key: String,
    value: String,
    holders: Holders,
}

/// What was acknowledged, and has not been lost with an excuse.
#[derive(Debug, Default)]
pub(super) struct Obligations {
    keyspaces: BTreeMap<String, (Conflict, Holders)>,
    writes: Vec<Write>,
    names: u32,
}

impl Obligations {
    pub(super) fn next_name(&mut self, prefix: &str) -> String {
        self.names += 1;
        format!("{prefix}{}", self.names)
    }

    pub(super) fn add_keyspace(&mut self, name: String, conflict: Conflict) {
        self.keyspaces.insert(name, (conflict, Holders::new()));
    }

    pub(super) fn any_keyspace(&self, rng: &mut Rng) -> Option<(String, Conflict)> {
        rng.pick(&Vec::from_iter(&self.keyspaces)).map(|(name, (conflict, _))| (name.to_string(), *conflict))
    }

    pub(super) fn add_write(&mut self, keyspace: String, key: String, value: String) {
        self.writes.push(Write { keyspace, key, value, holders: Holders::new() });
    }
}

impl Round {
    fn has_destroyed(&self, holders: &Holders) -> bool {
        !holders.is_empty() && holders.is_subset(&self.damaged)
    }

    fn excuses_write(&self, holders: &Holders) -> bool {
        self.has_accepted_loss && self.has_destroyed(holders)
    }

    fn excuses_keyspace(&self, name: &str, holders: &Holders) -> bool {
        let was_listed = self.discarded.iter().any(|change| change.contains(&format!("\"{name}\"")));
        (self.has_recovered && self.has_destroyed(holders)) || (self.has_recovered_blindly && was_listed)
    }
}

impl Drill<'_> {
    pub(super) fn check_clusters(&self) -> Step {
        for node in &self.nodes {
            let serving = self.cluster.member(*node).serving();
            let cluster = serving.map_or(0, |serving| serving.group().placement().cluster());
            if cluster != 0 && !self.lineage.is_empty() && !self.lineage.contains(&cluster) {
                return Err(format!("{node} serves a second cluster"));
            }
        }
        Ok(())
    }

    /// Notes what a node holds, unless the disaster has struck already.
    pub(super) async fn survey(&mut self, node: NodeId) {
        let Some(serving) = self.cluster.member(node).serving().filter(|_| self.round.damaged.is_empty()) else {
            return;
        };
        for (name, (_, holders)) in &mut self.obligations.keyspaces {
            holders.extend(serving.keyspaces().get(name).map(|_| node));
        }
        for Write { keyspace, key, value, holders } in &mut self.obligations.writes {
            let row = self.cluster.unless_it_dies(serving.local_bytes(keyspace, key.as_bytes()), TIMEOUT).await;
            if matches!(row, Some(Ok(Some(row))) if row.windows(value.len()).any(|part| part == value.as_bytes())) {
                holders.insert(node);
            }
        }
    }

    /// Reads everything back from the whole cluster. Returns the number of writes checked.
    pub(super) async fn check_rows(&mut self) -> Step<u64> {
        let metadata = self.metadata().await?;
        let Obligations { mut keyspaces, mut writes, names } = std::mem::take(&mut self.obligations);
        for (name, (_, holders)) in &keyspaces {
            if metadata.keyspaces().get(name).is_none() && !self.round.excuses_keyspace(name, holders) {
                return Err(format!("keyspace {name} is gone, although {holders:?} knew it"));
            }
        }
        keyspaces.retain(|name, _| metadata.keyspaces().get(name).is_some());
        writes.retain(|write| keyspaces.contains_key(&write.keyspace));
        for name in keyspaces.keys() {
            let scan = async |client: &mut Requester| {
                client.read_range(Bytes::new(), Bytes::new(), 1_000, Some(Level::All), TIMEOUT).await
            };
            let rows = self.read(name, scan).await?.rows;
            if let Some(row) = rows.iter().find(|row| !row.key.starts_with(format!("{name}/").as_bytes())) {
                return Err(format!("keyspace {name} has the row {}", row.key.escape_ascii()));
            }
        }
        let checked = writes.len() as u64;
        let mut kept = Vec::new();
        for Write { keyspace, key, value, holders } in writes {
            let get = async |client: &mut Requester| client.read(key.clone().into(), Some(Level::All), TIMEOUT).await;
            let values = self.read(&keyspace, get).await?.values;
            if values.iter().any(|found| *found == value) {
                kept.push(Write { keyspace, key, value, holders: Holders::new() });
            } else if !self.round.excuses_write(&holders) {
                return Err(format!("{key} has lost {value} which {holders:?} held, and has {values:?}"));
            }
        }
        keyspaces.values_mut().for_each(|(_, holders)| holders.clear());
        self.obligations = Obligations { keyspaces, writes: kept, names };
        Ok(checked)
    }

    /// Retries, because frames are lost in a healthy cluster too.
    pub(super) async fn read<T>(
        &mut self,
        keyspace: &str,
        read: impl AsyncFn(&mut Requester) -> Reported<T>,
    ) -> Step<T> {
        let mut reason = String::new();
        for _ in 0..60 {
            let node = self.any_node();
            let mut client = self.client(node).ok_or_else(|| format!("{node} has stopped"))?.in_keyspace(keyspace);
            match self.cluster.unless_it_dies(read(&mut client), TIMEOUT).await.map(|read| read.result) {
                Some(Ok(value)) => return Ok(value),
                Some(Err(error)) => reason = error.message,
                None => reason = format!("{node} does not respond"),
            }
            self.wait(SECOND / 4).await?;
        }
        Err(format!("keyspace {keyspace} cannot be read after the runbooks: {reason}"))
    }
}
