//! The node's side of the pacing of moves: it reports its overload, and reads the metric.
//! `move_pacing.rs` decides.

use std::time::Duration;

use stormglass_world::{Clock, World};

use super::Group;

/// The disk is the bottleneck if a commit has waited this long when a request is refused.
const SATURATED_COMMIT: Duration = Duration::from_millis(20);

impl Group {
    /// This node has refused a client's request with this timeout. `commit_age` is that of the write in progress on its data disk.
    pub fn note_refusal(&self, timeout: Duration, commit_age: Duration) {
        self.shared.move_pacing.note_overload(self.shared.world.clock().now(), timeout, commit_age >= SATURATED_COMMIT);
    }

    /// A client's request was slow, while frames were queued for several of this node's links.
    pub fn note_full_links(&self) {
        self.shared.move_pacing.note_overload(self.shared.world.clock().now(), Duration::ZERO, false);
    }

    /// How many epochs of a move this node has deferred as the leader.
    pub fn moves_deferred(&self) -> u64 {
        self.shared.move_pacing.deferrals()
    }
}
