//! A test node for the Raft state machine, with an in-memory disk that keeps only synced data.
//!
//! ```text
//!   machine ─▶ outputs: immediate messages │ state to persist, replies ─▶ waiting ── sync ──▶ disk, then the replies
//!                                                                            ╰──── crash ────▶ lost
//! ```

use std::collections::VecDeque;

use bytes::Bytes;
use cluster::raft::{Machine, Message, Outputs, Persist, ReadReady, Settings, Stored};
use cluster::world::NodeId;

/// A node: its state machine (`None` while crashed) and its disk.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) machine: Option<Machine>,
    pub(super) disk: Stored,
    /// Outputs waiting for a sync.
    pub(super) waiting: VecDeque<Outputs>,
}

/// The externally visible effects of a sync.
#[derive(Debug, Default)]
pub(super) struct Effects {
    pub(super) messages: Vec<Message>,
    pub(super) persisted: Vec<Persist>,
    pub(super) committed: Option<u64>,
    pub(super) reads: Vec<ReadReady>,
}

impl Node {
    pub(super) fn new(id: NodeId, settings: Settings, disk: Stored) -> Self {
        Self { id, machine: Some(Machine::new(id, settings, disk.clone())), disk, waiting: VecDeque::new() }
    }

    /// Handles a call's outputs: returns the messages and queues the rest until the next sync.
    pub(super) fn take(&mut self, mut outputs: Outputs) -> Vec<Message> {
        let messages = std::mem::take(&mut outputs.messages);
        if !outputs.is_empty() {
            self.waiting.push_back(outputs);
        }
        messages
    }

    /// Persists all queued state and releases the outputs that were waiting for it.
    pub(super) fn sync(&mut self) -> Effects {
        let mut told = Effects::default();
        while let Some(outputs) = self.waiting.pop_front() {
            let mut marked = Outputs::default();
            if let Some((persist, mark)) = outputs.persist {
                write(&mut self.disk, &persist);
                told.persisted.push(persist);
                marked = self.machine.as_mut().expect("only a running node has work to do").persisted(mark);
            }
            told.messages.extend(outputs.replies);
            told.messages.extend(self.take(marked));
            told.committed = outputs.committed.or(told.committed);
            told.reads.extend(outputs.reads);
        }
        told
    }

    /// Crashes the process, losing unsynced state.
    pub(super) fn crash(&mut self) {
        self.machine = None;
        self.waiting.clear();
    }

    /// Restarts the node from its disk.
    pub(super) fn restart(&mut self, settings: Settings) {
        assert!(self.machine.is_none() && self.waiting.is_empty());
        self.machine = Some(Machine::new(self.id, settings, self.disk.clone()));
    }

    /// Replaces the committed part of the log with a snapshot, whose data is `label` and the last index.
    pub(super) fn compact(&mut self, label: &str) {
        let machine = self.machine.as_mut().expect("only a running node compacts its log");
        let index = machine.status().committed;
        self.disk.snapshot = machine.compact(index, Bytes::from(format!("{label} {index}"))).clone();
        self.disk.entries.retain(|entry| entry.index > index);
    }
}

/// Applies a persist request to a disk.
fn write(disk: &mut Stored, persist: &Persist) {
    disk.hard_state = persist.hard_state;
    if let Some(snapshot) = &persist.snapshot {
        disk.snapshot = snapshot.clone();
        disk.entries.clear();
    }
    if let Some((after, entries)) = &persist.entries {
        disk.entries.retain(|entry| entry.index <= *after);
        disk.entries.extend(entries.iter().cloned());
    }
}
