//! Follows `cluster/docs/runbooks.md` until the cluster is whole: "Lost quorum of voters", "Lost disk" and "Dead node".
//! Like an operator, it looks at the cluster, does what is due, and looks again.

use cluster::metadata::{Answer, Balance, Metadata};
use cluster::metadata::{Command, RejoinMode, Request};
use cluster::world::NodeId;

use super::{Drill, SECOND, Step, TIMEOUT};

/// How long the runbooks may take.
const PATIENCE_MICROS: u64 = 180 * SECOND;

impl Drill<'_> {
    pub(super) async fn follow_runbooks(&mut self) -> Step {
        self.nodes.clone().into_iter().for_each(|node| self.start(node));
        let began = self.simulator.now_micros();
        loop {
            self.wait(SECOND / 2).await?;
            // Until a node that has just started may recover too, the operator has no choice to get wrong.
            if self.round.is_quorum_lost
                && !self.round.has_recovered
                && self.simulator.now_micros() > began + 6 * SECOND
            {
                let node = self.any_node();
                self.recover(node).await;
            }
            for node in self.nodes.clone() {
                self.rejoin(node).await;
                if self.cluster.member(node).asks_to_accept_loss() {
                    self.accept_loss(node).await;
                }
            }
            let unfinished = match self.try_metadata().await {
                Some(metadata) => {
                    self.change_members(&metadata).await;
                    self.unfinished(&metadata).await
                }
                None => Some("there is no leader".to_string()),
            };
            let Some(unfinished) = unfinished else { return Ok(()) };
            if self.simulator.now_micros() > began + PATIENCE_MICROS {
                let nodes: Vec<String> =
                    self.nodes.iter().map(|node| self.cluster.member(*node).describe(*node)).collect();
                return Err(format!("the runbooks do not bring the cluster back: {unfinished} ({})", nodes.join(", ")));
            }
        }
    }

    pub(super) async fn recover(&mut self, node: NodeId) {
        let cluster = |drill: &Self| drill.status(node).map_or(0, |status| status.cluster);
        let before = cluster(self);
        let answer = self.ask(node, Request::Recover).await;
        // On a slow disk it takes effect after its timeout. The operator looks at the status before running it elsewhere.
        if !matches!(&answer, Some(Err(error)) if !error.is_unknown()) {
            let deadline = self.simulator.now_micros() + 5 * SECOND;
            while before != 0 && cluster(self) == before && self.simulator.now_micros() < deadline {
                self.simulator.sleep_micros(SECOND / 100).await;
            }
        }
        if before != 0 && cluster(self) != before {
            self.note(format!("recover at {node}"));
            self.lineage.push(cluster(self));
            self.round.has_recovered = true;
            // A node that has only just started may not have responded yet.
            let is_unheard = |node: &NodeId| self.status(*node).is_none() || self.has_just_started(*node);
            self.round.has_recovered_blindly =
                self.nodes.iter().filter(|node| !self.round.damaged.contains(node)).any(is_unheard);
        }
    }

    fn has_just_started(&self, node: NodeId) -> bool {
        self.round.started.get(&node).is_some_and(|micros| self.simulator.now_micros() < micros + 2 * SECOND)
    }

    /// Moves a node of an earlier cluster into the newest, after a dry run.
    async fn rejoin(&mut self, node: NodeId) {
        let Some(cluster) = self.lineage.last().copied() else { return };
        if self.status(node).is_none_or(|status| [0, cluster].contains(&status.cluster)) {
            return;
        }
        let listed = self.ask(node, Request::Rejoin { cluster, mode: RejoinMode::List }).await;
        let Some(Ok(Answer::Documents { documents, .. })) = listed else { return };
        let mode = if documents.is_empty() { RejoinMode::Refuse } else { RejoinMode::Discard };
        self.round.discarded.extend(documents.values().map(ToString::to_string));
        self.note(format!("rejoin at {node}: {mode:?}"));
        self.ask(node, Request::Rejoin { cluster, mode }).await;
    }

    /// Returns whether the loss was certainly accepted.
    pub(super) async fn accept_loss(&mut self, node: NodeId) -> bool {
        let Some(leader) = self.leader() else { return false };
        let answer = self.ask(leader.node, Request::Change(Command::AcceptLoss { node })).await;
        if !matches!(&answer, Some(Err(error)) if !error.is_unknown()) {
            self.note(format!("accept-loss {node}"));
            self.round.damaged.insert(node);
            self.round.has_accepted_loss = true;
        }
        matches!(answer, Some(Ok(_)))
    }

    /// Replaces or removes the dead nodes, and cancels other drains.
    async fn change_members(&mut self, metadata: &Metadata) {
        let members = metadata.members();
        if let Some((node, of)) = self.round.replacement {
            // As `cluster replace` does: the dead node is drained once the new one has joined.
            match members.get(&node) {
                None => {
                    self.command(Command::AddReplacement { node, of }).await;
                    return;
                }
                Some(member) if member.disk == 0 => return,
                Some(_) => self.round.replacement = None,
            }
        }
        if metadata.balance().is_paused {
            self.command(Command::Balance(Balance::default())).await;
        }
        for node in self.nodes.clone() {
            if members.get(&node).is_some_and(|member| member.is_draining) {
                self.command(Command::ResumeNode { node }).await;
            }
        }
        for node in self.begin_drains(metadata).await {
            self.command(Command::RemoveNode { node }).await;
        }
    }

    /// Follows "Without a spare machine" up to its last step, so the dead nodes stay members.
    pub(super) async fn drain_dead_nodes(&mut self) -> Step {
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        while self.simulator.now_micros() < deadline {
            self.wait(SECOND / 2).await?;
            let metadata = self.metadata().await?;
            let dead = self.begin_drains(&metadata).await;
            let is_drained = metadata.placement().is_some_and(|placement| {
                let holds_data = dead.iter().any(|node| placement.members().contains(node));
                !holds_data && !placement.is_moving() && placement.pending_sources().is_empty()
            });
            if is_drained && metadata.replication_changes().is_empty() {
                return Ok(());
            }
        }
        Err("the dead nodes are not drained".to_string())
    }

    /// Lowers the replication factors to the number of survivors, and gives up and drains the dead members. Returns those.
    async fn begin_drains(&mut self, metadata: &Metadata) -> Vec<NodeId> {
        let members = metadata.members();
        let dead: Vec<NodeId> = self.round.dead.iter().copied().filter(|node| members.contains_key(node)).collect();
        let keyspaces = metadata.keyspaces();
        let named = keyspaces.names().filter_map(|name| Some((name, keyspaces.get(name)?.replication)));
        let replication = self.nodes.len();
        for (name, now) in named.chain(metadata.plan().map(|plan| ("", plan.replication))) {
            let target = metadata.replication_changes().get(name).map_or(now, |(_, target)| *target);
            if target > replication {
                self.command(Command::SetReplication { keyspace: name.to_string(), replication }).await;
            }
        }
        for node in dead.iter().copied() {
            if !self.round.given_up.contains(&node) && self.accept_loss(node).await {
                self.round.given_up.insert(node);
            }
            if !members[&node].is_draining {
                self.command(Command::DrainNode { node }).await;
            }
        }
        dead
    }

    /// Why the cluster is not whole yet.
    async fn unfinished(&self, metadata: &Metadata) -> Option<String> {
        let placement = metadata.placement()?;
        let members = metadata.members();
        if !members.keys().eq(&self.nodes) || members.values().any(|member| member.is_draining) {
            return Some(format!(
                "the members are {:?}, and the placement has {:?}",
                Vec::from_iter(members.keys()),
                placement.members()
            ));
        }
        let leader = self.leader();
        for node in self.nodes.iter().copied() {
            let Some(serving) = self.cluster.member(node).serving() else {
                return Some(format!("{node} does not start"));
            };
            if let Some(Err(reason)) = self.cluster.unless_it_dies(serving.check_ready(TIMEOUT), TIMEOUT).await {
                return Some(format!("{node} is not ready: {reason}"));
            }
            if let Some(progress) = serving.filling() {
                return Some(format!("{node} is being rebuilt: {progress}"));
            }
            let is_current = self
                .status(node)
                .is_some_and(|own| (own.cluster, own.epoch) == (placement.cluster(), placement.epoch()));
            let is_in_group =
                leader.as_ref().is_some_and(|it| it.voters.contains(&node) || it.learners.contains(&node));
            if !is_current || !is_in_group {
                return Some(format!("{node} does not follow the leader"));
            }
        }
        let is_settled = !placement.is_moving() && placement.pending_sources().is_empty() && !metadata.balance().evenly;
        let voters = [1, 1, 3, 3].get(self.nodes.len() - 1).copied().unwrap_or(5);
        let has_voters = leader.is_some_and(|leader| leader.voters.len() >= voters);
        (!is_settled || !has_voters || !metadata.replication_changes().is_empty())
            .then(|| "data or votes are still moving".to_string())
    }
}
