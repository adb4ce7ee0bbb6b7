//! The keyspaces and the clients of a drill. Every key starts with the name of its keyspace, and every value is unique.
//! Locks and carts reuse their keys, so that a replica that has forgotten one grants it twice, or erases its siblings.

use std::sync::Arc;

use bytes::Bytes;
use cluster::client::Condition;
use cluster::client::requester::Changed;
use cluster::coordinator::Level;
use cluster::metadata::Command;
use cluster::metadata::{Conflict, Keyspace, Metadata};
use cluster::node::Node;

use super::{Drill, SECOND, Step, TIMEOUT};
use crate::fault::dice::one_of;

const CONFLICTS: [Conflict; 3] = [Conflict::Lww, Conflict::Siblings, Conflict::Linearizable];

impl Drill<'_> {
    /// Drops the workload's keyspaces, whose consistency levels may rule out a lower replication factor, and creates the drill's.
    pub(super) async fn replace_keyspaces(&mut self, metadata: &Metadata) -> Step {
        for name in metadata.keyspaces().names() {
            while self.metadata().await?.keyspaces().get(name).is_some() {
                self.command(Command::DropKeyspace { name: name.to_string() }).await;
            }
        }
        for (conflict, replication) in CONFLICTS.map(|conflict| (conflict, 3)).into_iter().chain([(Conflict::Lww, 1)]) {
            self.create(conflict, replication).await;
        }
        self.wait(SECOND).await
    }

    pub(super) async fn create_keyspace(&mut self) {
        let conflict = one_of(&mut self.rng, &CONFLICTS);
        let replication = one_of(&mut self.rng, &[1, 3, 3, 5]);
        self.create(conflict, replication).await;
    }

    async fn create(&mut self, conflict: Conflict, replication: usize) {
        let name = self.obligations.next_name("space");
        let Some(placement) = self.try_metadata().await.and_then(|metadata| metadata.placement()) else { return };
        let keyspace =
            Keyspace { replication: replication.min(placement.members().len()), conflict, ..Keyspace::default() };
        self.command(Command::CreateKeyspace { name: name.clone(), keyspace }).await;
        if self.try_metadata().await.is_some_and(|metadata| metadata.keyspaces().get(&name).is_some()) {
            self.obligations.add_keyspace(name, conflict);
        }
    }

    /// Tries writes through random nodes.
    pub(super) async fn write(&mut self, count: usize) {
        for _ in 0..count {
            let node = self.any_node();
            self.write_through(self.cluster.member(node).serving(), 1).await;
        }
    }

    pub(super) async fn write_through(&mut self, node: Option<Arc<Node>>, count: usize) {
        let Some(node) = node else { return };
        for _ in 0..count {
            let Some((keyspace, conflict)) = self.obligations.any_keyspace(&mut self.rng) else { return };
            let value = self.obligations.next_name("value") + ";";
            let key = match conflict {
                Conflict::Lww => format!("{keyspace}/{value}"),
                Conflict::Siblings => format!("{keyspace}/{}", self.rng.below(2)),
                Conflict::Linearizable => format!("{keyspace}/{}", self.rng.below(12)),
            };
            let mut client = node.requester().in_keyspace(&keyspace).without_session();
            let bytes = |text: &str| Bytes::from(text.to_string());
            let writing = async {
                if conflict != Conflict::Linearizable {
                    return client
                        .put(bytes(&key), bytes(&value), Some(Level::Quorum), TIMEOUT / 4)
                        .await
                        .result
                        .is_ok();
                }
                let done = client
                    .put_or_delete_if(
                        bytes(&key),
                        Some(bytes(&value)),
                        Some(Condition::Absent),
                        Some(Level::Quorum),
                        TIMEOUT / 4,
                    )
                    .await;
                matches!(done.result, Ok(Changed::Made(_)))
            };
            if self.cluster.unless_it_dies(writing, TIMEOUT).await == Some(true) {
                self.obligations.add_write(keyspace, key, value);
            }
        }
    }
}
