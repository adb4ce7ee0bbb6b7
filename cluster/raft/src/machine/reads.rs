//! Linearizable reads without a log write (read index): the leader confirms its leadership with a quorum (thesis,
//! section 6.4).
//!
//! ```text
//!   read 7 ─▶ commit index: 41 ─▶ heartbeats of a new round ─▶ a quorum responds ─▶ read 7 may be answered at 41
//! ```
//!
//! Reads that arrive during a round share the next one. Reads wait until the leader has committed an entry of its own term, because
//! its commit index may be stale before that.

use super::outputs::{Outputs, ReadReady};
use super::{Leadership, Machine, Refusal, Role};

/// A read awaiting confirmation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Waiting {
    read: u64,
    index: u64,
    /// The round that confirms it.
    round: u64,
}

/// A leader's pending reads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Reads {
    /// Reads waiting for the first commit of this term.
    early: Vec<u64>,
    waiting: Vec<Waiting>,
    /// The last round started.
    round: u64,
}

impl Reads {
    pub(super) fn round(&self) -> u64 {
        self.round
    }

    /// The ids of all pending reads.
    pub(super) fn numbers(&self) -> impl Iterator<Item = u64> {
        self.early.iter().copied().chain(self.waiting.iter().map(|waiting| waiting.read))
    }

    fn is_under_way(&self) -> bool {
        self.waiting.iter().any(|waiting| waiting.round == self.round)
    }
}

impl Machine {
    /// Requests the index at which a read sees every write acknowledged before this call. The result appears in the outputs of this
    /// call or a later one, under the id `read`.
    ///
    /// # Errors
    ///
    /// `NotLeader`, `Transferring`.
    pub fn read(&mut self, read: u64) -> Result<Outputs, Refusal> {
        self.check_leading()?;
        let is_settled = self.is_settled();
        if let Role::Leader(leadership) = &mut self.role {
            leadership.reads.early.push(read);
        }
        if is_settled {
            self.begin_waiting_reads();
        }
        Ok(self.finish())
    }

    /// Moves the reads that waited for a current commit index into the next round.
    pub(super) fn begin_waiting_reads(&mut self) {
        let index = self.committed;
        let Role::Leader(Leadership { reads, .. }) = &mut self.role else { return };
        let round = reads.round + 1;
        let early = std::mem::take(&mut reads.early);
        reads.waiting.extend(early.into_iter().map(|read| Waiting { read, index, round }));
        self.answer_reads();
    }

    /// Releases the reads whose round has a quorum, and starts the next round for later reads.
    pub(super) fn answer_reads(&mut self) {
        let id = self.id;
        let membership = self.log.membership().0.clone();
        loop {
            let Role::Leader(Leadership { reads, progress, .. }) = &mut self.role else { return };
            let has_answered = |round: u64| {
                membership.is_quorum(|node| node == id || progress.get(&node).is_some_and(|one| one.round >= round))
            };
            if reads.is_under_way() {
                if !has_answered(reads.round) {
                    return;
                }
                let (done, waiting) = reads.waiting.iter().partition(|waiting| waiting.round <= reads.round);
                reads.waiting = waiting;
                let done: Vec<Waiting> = done;
                let ready = done.into_iter().map(|Waiting { read, index, .. }| ReadReady { read, index: Some(index) });
                self.outputs.reads.extend(ready);
            } else if reads.waiting.is_empty() {
                return;
            } else {
                reads.round += 1;
                self.send_heartbeats();
            }
        }
    }
}
