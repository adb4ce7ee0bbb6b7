//! Performs what the Raft machine and the jobs have asked for, in the order that Raft requires: send, write, reply, apply.
//! A reply is sent only once the state that it promises is durable, and an entry is applied only once it is durable locally.
//! Applied state is persisted later, unless it removes a keyspace.

use std::sync::Arc;

use stormglass_metadata::Command;
use stormglass_metadata::Proposal;
use stormglass_metadata::{Diverged, Rejection};
use stormglass_protocol::message::{Header, Message};
use stormglass_protocol::wire::{GroupMessage, StateHash};
use stormglass_raft::{self as raft, Body, Persist};
use stormglass_world::{ClusterWorld, Delivery, Lane, Network, Peer, World, probe};

use super::writer::Promised;
use super::{Participant, Stopped};
use crate::store::{Identity, StoredHashes, Write};

/// The result of an applied command, with the index and the term of its entry.
type Applied = ((u64, u64), Result<u64, Rejection>);

impl Participant {
    /// Performs all work that results from the processed events. If `is_due`, applied state is persisted now instead of with the next
    /// write.
    pub(crate) async fn carry_out(&mut self, is_due: bool) -> Result<(), Stopped> {
        if let Some(index) = self.forks.differs_at() {
            probe("metadata: a member stops because its state diverged");
            return Err(Diverged::State { index }.into());
        }
        self.bootstrap().await?;
        if let Some(listened) = self.addresses.take_unsaved(&self.local, self.restored.is_some()) {
            self.writer.store.keep_addresses(listened).await?;
        }
        self.recover().await?;
        self.rejoin().await?;
        self.restart_restored().await?;
        self.reset_disk().await?;
        if !self.awaiting_persistence.is_empty() {
            self.persist_applied().await?;
            // A caller may have stopped waiting.
            self.awaiting_persistence.drain(..).for_each(|done| _ = done.send(()));
        }
        self.requests.propose(&mut self.local);
        self.advance(is_due).await?;
        if self.writer.is_urgent {
            self.write_next(is_due)?;
        }
        self.requests.answer_reads(&mut self.local);
        self.contacts.note_election(&self.local);
        if !self.local.machine.is_leader() {
            self.requests.abandon_changes();
        }
        Ok(())
    }

    /// Sends, writes and applies. The removal of a keyspace is durable before anyone learns of it: a node that restarted without it
    /// would serve the former keyspace, whose rows it has deleted, and acknowledge writes that vanish.
    async fn advance(&mut self, is_due: bool) -> Result<(), Stopped> {
        loop {
            let messages = std::mem::take(&mut self.local.outputs.messages);
            self.send(messages);
            let before = self.local.metadata.keyspaces().clone();
            self.write_next(is_due)?;
            let applied = self.apply_all()?;
            let after = self.local.metadata.keyspaces();
            let has_removed = !Arc::ptr_eq(&before, after) && after.removed().count() > before.removed().count();
            if has_removed {
                self.forks.lineage.fall_behind();
                self.persist_applied().await?;
            }
            for (entry, result) in applied {
                self.requests.answer_change(entry, result, self.local.now());
            }
            // The write that was in flight has ended meanwhile, which may have left more work.
            if !has_removed {
                return Ok(());
            }
        }
    }

    fn send(&self, messages: Vec<raft::Message>) {
        let local = &self.local;
        let Identity { cluster, disk } = local.identity;
        for message in messages {
            self.writer.store.check_promise(&message);
            let mut body = GroupMessage::new(cluster, disk, 0, &message);
            let to_disk = match body.is_answer() {
                true => self.contacts.disk_of(message.to),
                false => local.members.get(&message.to).map(|member| member.disk),
            };
            // A member that was never contacted has no disk id to address.
            let Some(to_disk) = to_disk.filter(|disk| *disk != 0) else { continue };
            body.to_disk = to_disk;
            body.follows = local.metadata.follows();
            if !body.is_answer() {
                body.address = self.addresses.announced(local);
            }
            let acknowledgements =
                self.forks.add_hashes(local, &message, self.rollbacks.to_send(local, &message, to_disk));
            let header = Header::default().with_sender(self.forks.sender_state(&message));
            local.world.network().send_with(
                Peer::Node(message.to),
                Message::Raft(Box::new(body), acknowledgements).encode(header),
                Delivery::new(Lane::Control),
            );
        }
    }

    /// Starts the next write, unless one is in flight. Pending changes then wait for a later call.
    fn write_next(&mut self, is_due: bool) -> Result<(), Stopped> {
        if self.writer.should_compact(&self.local, &self.contacts) {
            let history = self.unsaved_history();
            self.writer.begin_compaction(&mut self.local, history);
        }
        if self.writer.is_busy() {
            return Ok(());
        }
        let (persist, mark) = self.local.outputs.persist.take().unzip();
        if let Some(Persist { snapshot: Some(snapshot), .. }) = &persist {
            probe("metadata: a snapshot replaces the state");
            // Install the leader's snapshot.
            self.local.metadata.replace(&snapshot.data)?;
            self.local.applied = snapshot.index;
            // The node has rejoined a cluster.
            self.restored = None;
            self.local.is_identity_unsaved |= std::mem::take(&mut self.successors.is_joining);
            self.reload_members();
        }
        let local = &mut self.local;
        let is_due = std::mem::take(&mut self.writer.is_urgent) || is_due || persist.is_some();
        let documents =
            (is_due && local.metadata.has_changed()).then(|| (local.metadata.take_changed(), local.applied));
        let replies = std::mem::take(&mut local.outputs.replies);
        let acknowledged = is_due.then(|| self.rollbacks.acknowledged.take_unsaved()).flatten();
        if persist.is_none() && documents.is_none() && acknowledged.is_none() {
            self.send(replies);
            return Ok(());
        }
        let identity = (persist.is_some() && std::mem::take(&mut local.is_identity_unsaved)).then_some(local.identity);
        let write = Write { identity, persist, documents, acknowledged, history: self.unsaved_history() };
        self.writer.begin(write, Promised { mark, replies }, self.local.now());
        Ok(())
    }

    /// Waits for the next batch of the write in flight; never completes if there is none. Cancel safe.
    pub(crate) async fn written(&mut self) -> Result<(), engine::Error> {
        let Some(Promised { mark, replies }) = self.writer.advanced(self.local.world.clock()).await? else {
            return Ok(());
        };
        self.send(replies);
        // A member that rejoins keeps its former log on disk until it has the leader's snapshot.
        if self.local.outputs.persist.is_none() && !self.local.is_identity_unsaved && !self.successors.is_joining {
            self.writer.store.check_reload(&self.local.machine, &self.local.metadata);
        }
        if let Some(mark) = mark {
            let outputs = self.local.machine.persisted(mark);
            self.local.outputs.and_then(outputs);
        }
        Ok(())
    }

    pub(super) async fn finish_write(&mut self) -> Result<(), engine::Error> {
        while self.writer.is_busy() {
            self.written().await?;
        }
        Ok(())
    }

    fn unsaved_history(&self) -> StoredHashes {
        self.forks.take_unsaved(&self.local, self.is_provisional())
    }

    /// Persists a new member's initial state before it sends any message.
    pub(crate) async fn persist_identity(&mut self) -> Result<(), engine::Error> {
        let local = &mut self.local;
        if !std::mem::take(&mut local.is_identity_unsaved) {
            return Ok(());
        }
        let (hard_state, snapshot) = local.machine.stored();
        let persist =
            (local.identity.cluster != 0).then_some(Persist { hard_state, snapshot: Some(snapshot), entries: None });
        let identity = Some(local.identity);
        let documents = Some((local.metadata.take_changed(), local.applied));
        let write = Write { identity, persist, documents, acknowledged: None, history: self.unsaved_history() };
        self.writer.store.write(write).await
    }

    async fn persist_applied(&mut self) -> Result<(), engine::Error> {
        self.finish_write().await?;
        let local = &mut self.local;
        let documents = local.metadata.has_changed().then(|| (local.metadata.take_changed(), local.applied));
        let acknowledged = self.rollbacks.acknowledged.take_unsaved();
        if documents.is_some() || acknowledged.is_some() {
            let write = Write { documents, acknowledged, history: self.unsaved_history(), ..Write::default() };
            self.writer.store.write(write).await?;
        }
        Ok(())
    }

    /// Persists all state and closes the store.
    pub(crate) async fn close(&mut self) -> Result<(), engine::Error> {
        self.persist_applied().await?;
        self.writer.store.close().await
    }

    /// Applies the entries that are committed and locally durable.
    fn apply_all(&mut self) -> Result<Vec<Applied>, Stopped> {
        let mut applied = Vec::new();
        while self.local.applied < self.local.machine.applicable() {
            let index = self.local.applied + 1;
            let entry =
                self.local.machine.log().entry(index).expect("a committed entry is in the log or the snapshot").clone();
            if let Body::Command(command) = entry.body {
                let proposal = Proposal::decode(&command, self.local.metadata.version())
                    .map_err(|error| Diverged::Unreadable { index, reason: error.to_string() })?;
                if let Command::Compare { index, hash } = proposal.command
                    && self.forks.contradicts(&self.local, StateHash { index, hash })
                {
                    return Err(Diverged::State { index }.into());
                }
                let result = self.local.metadata.apply_entry(index, &proposal);
                applied.push(((index, entry.term), result));
                if proposal.command.changes_cluster() {
                    self.writer.is_urgent = true;
                    self.reload_members();
                }
            }
            self.local.metadata.sweep(index);
            self.local.applied = index;
            let is_provisional = self.is_provisional();
            self.forks.applied(&self.local, is_provisional);
        }
        Ok(applied)
    }
}
