//! Log replication: sending entries, appending them on followers, and advancing the commit index.
//!
//! ```text
//!   leader    1 1 2 4 4 4          append after (4, t4): 4 4
//!   follower  1 1 2 3 3            has no (4, t4) ─▶ conflict, (3, t2) may match
//!                                  append after (3, t2): 4 4 4 ─▶ 3 3 is truncated ─▶ appended 6, once durable
//! ```

use stormglass_world::{Limit, NodeId, probe};

use super::{Leadership, Machine, Role};
use crate::log::Entry;
use crate::message::{Message, MessageBody};
use crate::progress::{Mode, Progress};

/// Size limit for the entries of one message. A single entry may exceed it.
const BYTES_A_MESSAGE: Limit<usize> = Limit::new("bytes in a Raft append", 1 << 20, 1);

impl Machine {
    /// Updates the tracked followers to match the current membership.
    pub(super) fn meet_members(&mut self) {
        let (members, next) = (self.log.membership().0.nodes(), self.log.last_index() + 1);
        let id = self.id;
        let Role::Leader(Leadership { progress, .. }) = &mut self.role else { return };
        progress.retain(|node, _| members.contains(node));
        for node in members.into_iter().filter(|node| *node != id) {
            progress.entry(node).or_insert_with(|| Progress::unknown(next));
        }
    }

    fn followers(&self) -> Vec<NodeId> {
        match &self.role {
            Role::Leader(leadership) => leadership.progress.keys().copied().collect(),
            _ => Vec::new(),
        }
    }

    pub(super) fn progress(&mut self, node: NodeId) -> Option<&mut Progress> {
        match &mut self.role {
            Role::Leader(leadership) => leadership.progress.get_mut(&node),
            _ => None,
        }
    }

    /// Sends every follower its missing entries, within the in-flight limit.
    pub(super) fn send_to_all(&mut self) {
        self.followers().into_iter().for_each(|node| self.send_entries(node, false));
    }

    /// Sends a follower its missing entries. With `is_asking`, sends an empty append if there are none, to learn its position.
    pub(super) fn send_entries(&mut self, to: NodeId, mut is_asking: bool) {
        let settings = self.settings;
        loop {
            let (start, last) = (self.log.start_index(), self.log.last_index());
            let Some(next) = self.progress(to).map(|progress| progress.next) else { return };
            let count = match next > start {
                true => self.log.from_within(next, settings.entries_a_message, BYTES_A_MESSAGE.get()).len(),
                false => 0,
            };
            let Some(progress) = self.progress(to) else { return };
            match &mut progress.mode {
                _ if next <= start => return self.send_snapshot(to),
                Mode::Snapshot { .. } | Mode::Probe { is_waiting: true } => return,
                Mode::Probe { is_waiting } => *is_waiting = true,
                // An empty append takes no place in the window, and may carry a commit that the follower waits for.
                Mode::Stream(sent) if sent.len() >= settings.messages_in_flight && next <= last => {
                    probe("raft: the window of appends is full");
                    return;
                }
                Mode::Stream(_) if next > last && !is_asking => return,
                Mode::Stream(sent) => {
                    let until = next + count as u64 - 1;
                    if until >= next {
                        sent.push_back(until);
                    }
                    progress.next = until + 1;
                }
            }
            let (is_stream, entries) = (matches!(progress.mode, Mode::Stream(_)), self.log.from(next, count).to_vec());
            let previous_term = self.log.term_at(next - 1).expect("entries after the snapshot are in the log");
            let committed = self.committed;
            self.send(to, MessageBody::Append { previous_index: next - 1, previous_term, entries, committed });
            is_asking = false;
            if !is_stream {
                return;
            }
        }
    }

    pub(super) fn send_heartbeats(&mut self) {
        let (committed, Role::Leader(leadership)) = (self.committed, &self.role) else { return };
        let round = leadership.reads.round();
        // A follower must not commit beyond its match index.
        let heartbeats: Vec<_> =
            leadership.progress.iter().map(|(node, one)| (*node, committed.min(one.held))).collect();
        for (node, committed) in heartbeats {
            self.send(node, MessageBody::Heartbeat { committed, round });
        }
    }

    /// Whether `message` proves that this node has lost entries that it acknowledged: a heartbeat commits no further than that.
    pub fn is_rolled_back(&self, message: &Message) -> bool {
        matches!(message.body, MessageBody::Heartbeat { committed, .. } if committed > self.log.last_index())
            && message.term >= self.hard_state.term
    }

    /// The first entry up to `applied` that a current leader's `message` would replace. Raft rules that out unless a disk lost entries.
    pub fn first_contradiction(&self, message: &Message, applied: u64) -> Option<u64> {
        let MessageBody::Append { previous_index, previous_term, entries, .. } = &message.body else { return None };
        let index = if self.log.term_at(*previous_index).is_some_and(|own| own != *previous_term) {
            *previous_index
        } else {
            // Compare whole entries: a rolled-back voter can elect a second leader in the same term.
            entries.iter().find(|entry| self.log.entry(entry.index).is_some_and(|own| own != *entry))?.index
        };
        (index <= applied && message.term >= self.hard_state.term).then_some(index)
    }

    pub(super) fn on_append(
        &mut self,
        from: NodeId,
        previous_index: u64,
        previous_term: u64,
        entries: Vec<Entry>,
        committed: u64,
    ) {
        if previous_index < self.committed {
            // A stale message. The committed prefix is known to match the leader's log.
            return self.reply(from, MessageBody::Appended { index: self.committed });
        }
        if self.log.term_at(previous_index) != Some(previous_term) {
            let (index, term) = self.log.last_within(previous_index, previous_term);
            probe("raft: a follower rejects an append");
            return self.reply(from, MessageBody::Conflict { previous_index, index, term });
        }
        let last = previous_index + entries.len() as u64;
        let is_known = |entry: &Entry| self.log.term_at(entry.index) == Some(entry.term);
        let new: Vec<Entry> = entries.into_iter().skip_while(is_known).collect();
        if let Some(first) = new.first() {
            let after = first.index - 1;
            if after < self.committed {
                // Some disk lost acknowledged entries. Ignoring the message keeps this node correct, and it shows up as lagging.
                return;
            }
            if after < self.log.last_index() {
                probe("raft: a follower truncates conflicting entries");
            }
            self.log.truncate_after(after);
            new.into_iter().for_each(|entry| self.log.push(entry));
            self.log_changed(after);
        }
        self.commit(committed.min(last));
        self.reply(from, MessageBody::Appended { index: last });
    }

    pub(super) fn on_appended(&mut self, from: NodeId, index: u64) {
        let last = self.log.last_index();
        let Some(progress) = self.progress(from) else { return };
        progress.is_active = true;
        if index > last {
            // The follower is ahead of the leader, so one of their disks was rolled back.
            return;
        }
        progress.holds(index);
        self.advance();
        self.hand_over_if_ready();
        self.send_entries(from, false);
    }

    pub(super) fn on_conflict(&mut self, from: NodeId, previous_index: u64, index: u64, term: u64) {
        let next = self.log.last_within(index, term).0 + 1;
        let Some(progress) = self.progress(from) else { return };
        progress.is_active = true;
        let is_present = match progress.mode {
            Mode::Stream(_) => previous_index > progress.held,
            Mode::Probe { .. } => previous_index + 1 == progress.next,
            Mode::Snapshot { .. } => false,
        };
        if is_present {
            let before = (progress.next, matches!(progress.mode, Mode::Probe { .. }));
            probe("raft: a leader backs up after a conflict");
            progress.probe(next.min(previous_index));
            if before == (progress.next, true) || !progress.may_ask_at_once() {
                // The follower rejects entries that it acknowledged, so its disk was rolled back. An immediate retry would fail the
                // same way; wait for the next heartbeat.
                progress.mode = Mode::Probe { is_waiting: true };
                return;
            }
            self.send_entries(from, true);
        }
    }

    pub(super) fn on_alive(&mut self, from: NodeId, round: u64) {
        let last = self.log.last_index();
        let Some(progress) = self.progress(from) else { return };
        progress.is_active = true;
        progress.round = progress.round.max(round);
        progress.denials = 0;
        let is_behind = progress.held < last;
        match &mut progress.mode {
            Mode::Probe { is_waiting } => *is_waiting = false,
            // The oldest message in flight has had a heartbeat interval to arrive, or is lost.
            Mode::Stream(sent) => drop(sent.pop_front()),
            Mode::Snapshot { .. } => {}
        }
        match progress.mode {
            Mode::Snapshot { .. } => self.send_snapshot(from),
            _ if is_behind => self.send_entries(from, true),
            _ => self.hand_over_if_ready(),
        }
        self.answer_reads();
    }

    /// Commits the highest index that is durable on a quorum, if its entry is from this term. An entry from an older term can still
    /// be overwritten, however many nodes have it (figure 8 of the paper).
    pub(super) fn advance(&mut self) {
        let Role::Leader(leadership) = &self.role else { return };
        let (id, persisted) = (self.id, self.persisted);
        let held = |node| if node == id { persisted } else { leadership.progress.get(&node).map_or(0, |one| one.held) };
        let index = self.log.membership().0.held_by_quorum(held);
        if index <= self.committed || self.log.term_at(index) != Some(self.hard_state.term) {
            return;
        }
        self.commit(index);
        self.settle_members();
        if self.is_leader() {
            self.begin_waiting_reads();
            self.send_commit();
        }
    }

    /// Sends the new commit index to followers that have been sent every entry.
    fn send_commit(&mut self) {
        for node in self.followers() {
            let last = self.log.last_index();
            let has_all = |progress: &mut Progress| matches!(progress.mode, Mode::Stream(_)) && progress.next > last;
            if self.progress(node).is_some_and(has_all) {
                self.send_entries(node, true);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Body, HardState, Membership, Outputs, Settings, Stored};

    /// Persists and delivers everything that follows from `outputs` of n1, except the messages of `mute`.
    fn settle(machines: &mut [Machine], outputs: Outputs, mute: Option<NodeId>) {
        let mut pending = vec![(0, outputs)];
        while let Some((place, outputs)) = pending.pop() {
            if let Some((_, mark)) = outputs.persist {
                pending.push((place, machines[place].persisted(mark)));
            }
            for message in outputs.messages.into_iter().chain(outputs.replies) {
                if Some(message.from) != mute {
                    let to = usize::from(message.to.0) - 1;
                    pending.insert(0, (to, machines[to].receive(message)));
                }
            }
        }
    }

    #[test]
    fn a_follower_with_a_full_window_learns_of_a_commit_without_a_heartbeat() {
        let nodes = [1, 2, 3].map(NodeId);
        let settings = Settings { messages_in_flight: 1, ..Settings::default() };
        let mut machines =
            nodes.map(|node| Machine::new(node, settings, Stored::founding(Membership::settled(nodes, []))));
        let election = machines[0].time_out();
        settle(&mut machines, election, None);

        let (index, outputs) = machines[0].propose(vec!["command".into()]).unwrap();
        settle(&mut machines, outputs, Some(NodeId(3)));
        assert_eq!(machines.map(|machine| machine.committed), [index; 3]);
    }

    #[test]
    fn only_a_current_leader_that_replaces_an_applied_entry_is_a_contradiction() {
        let entry = |index, term| Entry { index, term, body: Body::Empty };
        let (hard_state, entries) = (HardState { term: 3, vote: None }, vec![entry(1, 1), entry(2, 3)]);
        let machine = Machine::new(NodeId(1), Settings::default(), Stored { hard_state, entries, ..Stored::default() });
        let found = |term, applied| {
            let entries = vec![entry(2, term)];
            let body = MessageBody::Append { previous_index: 1, previous_term: 1, entries, committed: 1 };
            machine.first_contradiction(&Message { from: NodeId(2), to: NodeId(1), term, body }, applied)
        };
        assert_eq!([found(4, 2), found(4, 1), found(3, 2), found(2, 2)], [Some(2), None, None, None]);
        let entries = vec![Entry { body: Body::Command("other".into()), ..entry(2, 3) }];
        let body = MessageBody::Append { previous_index: 1, previous_term: 1, entries, committed: 1 };
        assert_eq!(machine.first_contradiction(&Message { from: NodeId(2), to: NodeId(1), term: 3, body }, 2), Some(2));
    }
}
