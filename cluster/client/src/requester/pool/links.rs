//! What a pool knows about each node: its requests in flight, and whether it answers.
//!
//! ```text
//!   up ─▶ requests wait, and nothing arrives for one check ─▶ probed ─▶ nothing for another ─▶ down ─▶ probed at every check ─▶ up
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_protocol::message::Return;
use stormglass_protocol::rpc::DUPLICATES_WINDOW;
use tokio::sync::oneshot;

use super::window::{SMALL_BYTES_MAX, Window};

/// A node that has been down for this many checks is probed only at every that many.
const SLOW_PROBING: u32 = 10;

/// A probe cannot overtake a frame that is being written. The node gets one more check for this much of its largest request.
const BYTES_PER_CHECK: usize = 64 << 10;

/// One node.
#[derive(Debug, Default)]
pub(super) struct Link {
    in_flight: BTreeMap<u64, InFlight>,
    /// The large requests among them, with their sizes.
    large: BTreeMap<u64, usize>,
    pub(super) window: Arc<Window>,
    /// Checks since the last frame, not counting those at which nothing was expected.
    silent_checks: u32,
    /// As the network counted them at the last check.
    partial_reads: u64,
    /// False until a node that was not a seed has answered: its address may be private to the cluster.
    pub(super) is_up: bool,
}

#[derive(Debug)]
struct InFlight {
    reply: oneshot::Sender<Return>,
    /// Whether to give it up when the node is down, because another node can run it.
    is_repeatable: bool,
}

impl Link {
    pub(super) fn of_seed() -> Self {
        Self { is_up: true, ..Self::default() }
    }

    /// Whether a request with this number may be sent. Small frames overtake large ones, and a node takes a request that is too far
    /// behind for a duplicate.
    pub(super) fn has_space(&self, number: u64) -> bool {
        self.large.keys().next().is_none_or(|oldest| number - oldest < DUPLICATES_WINDOW)
    }

    pub(super) fn begin(&mut self, number: u64, is_repeatable: bool, bytes: usize) -> oneshot::Receiver<Return> {
        let (reply, replied) = oneshot::channel();
        self.in_flight.insert(number, InFlight { reply, is_repeatable });
        if bytes > SMALL_BYTES_MAX {
            self.large.insert(number, bytes);
        }
        replied
    }

    /// The caller no longer waits. Returns whether that may have made space.
    pub(super) fn end(&mut self, number: u64) -> bool {
        self.in_flight.remove(&number);
        self.large.remove(&number).is_some()
    }

    /// A reply has arrived. Returns where it goes, if anyone still waits.
    pub(super) fn hear(&mut self, number: u64) -> Option<oneshot::Sender<Return>> {
        self.silent_checks = 0;
        self.is_up = true;
        self.in_flight.remove(&number).map(|request| request.reply)
    }

    /// Gives up the requests that another node can run.
    pub(super) fn mark_down(&mut self) {
        self.is_up = false;
        self.in_flight.retain(|_, request| !request.is_repeatable);
    }

    /// A node whose reply is still arriving is not silent.
    pub(super) fn note_partial_reads(&mut self, count: u64) {
        if count != self.partial_reads {
            self.partial_reads = count;
            self.silent_checks = 0;
        }
    }

    /// Called at regular intervals. Returns whether to probe the node.
    pub(super) fn check(&mut self) -> bool {
        if self.is_up && self.in_flight.is_empty() && self.silent_checks < 2 {
            self.silent_checks = 0;
            return false;
        }
        self.silent_checks += 1;
        let upload_checks = self.large.values().max().map_or(0, |bytes| bytes / BYTES_PER_CHECK) as u32;
        // The first check may come right after a request was sent.
        if self.silent_checks >= 3 + upload_checks {
            self.mark_down();
        }
        let is_long_down = self.silent_checks > SLOW_PROBING && !self.silent_checks.is_multiple_of(SLOW_PROBING);
        (!self.is_up || self.silent_checks == 2) && !is_long_down
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silent_node_is_probed_and_then_down_which_ends_its_reads_but_not_its_writes() {
        let mut link = Link::of_seed();
        assert!((0..5).all(|_| !link.check()), "an idle node is left alone");
        let mut read = link.begin(1, true, 100);
        let mut written = link.begin(2, false, 100);
        assert_eq!([0; 3].map(|_| (link.check(), link.is_up)), [(false, true), (true, true), (true, false)]);
        assert_eq!(read.try_recv(), Err(oneshot::error::TryRecvError::Closed));
        assert_eq!(written.try_recv(), Err(oneshot::error::TryRecvError::Empty));
        assert!(link.hear(2).is_some() && link.is_up);
    }

    #[test]
    fn a_node_is_not_down_while_a_large_frame_is_in_transit() {
        let mut uploading = Link::of_seed();
        let _write = uploading.begin(1, true, 10 * BYTES_PER_CHECK);
        let mut downloading = Link::of_seed();
        let _read = downloading.begin(1, true, 100);
        for check in 1..=13 {
            assert!(uploading.is_up && downloading.is_up, "at check {check}");
            uploading.check();
            downloading.note_partial_reads(check.min(11));
            downloading.check();
        }
        assert!(!uploading.is_up && !downloading.is_up);
    }

    #[test]
    fn small_requests_stay_within_the_window_of_an_unanswered_large_one() {
        let mut link = Link::of_seed();
        let _reply = link.begin(7, false, 1 << 20);
        assert!(link.has_space(6 + DUPLICATES_WINDOW) && !link.has_space(7 + DUPLICATES_WINDOW));
        assert!(link.end(7) && link.has_space(7 + DUPLICATES_WINDOW));
    }
}
