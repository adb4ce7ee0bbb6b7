//! An operator who runs any command at any node, before reading the runbook.
//!
//! One mistake is left out: `recover` while voters are down that will return. The runbook warns that it splits the cluster, and no
//! node can tell.

use std::collections::BTreeMap;

use cluster::metadata::{Command, RejoinMode, Request};
use cluster::metadata::{Founding, Member};
use cluster::world::NodeId;

use super::{Drill, SECOND, Step};

impl Drill<'_> {
    pub(super) async fn make_mistakes(&mut self) -> Step {
        for _ in 0..self.rng.below(7) {
            let node = self.any_node();
            match self.rng.below(9) {
                0 | 1 if self.round.is_quorum_lost && !self.round.has_recovered => {
                    self.wait(4 * SECOND).await?;
                    self.recover(node).await;
                }
                0..=2 => {
                    let cluster = self.rng.pick(&self.lineage).copied().unwrap_or(0);
                    self.note(format!("rejoin {cluster:016x} at {node}"));
                    self.ask(node, Request::Rejoin { cluster, mode: RejoinMode::Refuse }).await;
                }
                3 => _ = self.accept_loss(node).await,
                4 => self.init(node).await,
                5 => _ = self.command(Command::DrainNode { node }).await,
                6 => self.create_keyspace().await,
                7 if self.is_running(node)
                    && self.status(node).is_some_and(|status| status.cluster != 0)
                    && self.round.damaged.contains(&node) =>
                {
                    self.stop(node).await;
                    self.start(node);
                    self.wait(SECOND).await?;
                }
                7 => self.start(node),
                _ => self.write(4).await,
            }
            let pause = self.rng.below(SECOND);
            self.wait(pause).await?;
        }
        Ok(())
    }

    /// `cluster init` with this node alone.
    async fn init(&mut self, node: NodeId) {
        let Some(status) = self.status(node) else { return };
        let address = self.cluster.member(node).address();
        let member = Member { address, disk: status.disk, speaks: status.speaks, ..Member::default() };
        let members = BTreeMap::from([(node, member)]);
        self.note(format!("init at {node}"));
        self.ask(
            node,
            Request::Bootstrap(Founding { cluster: 1, members, replication: 1, partitions: 4, follows_nodes: false }),
        )
        .await;
    }
}
