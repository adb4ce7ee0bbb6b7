//! The node's side of the pacing of moves; see `move_pacing.rs`.

use std::time::Duration;

use stormglass_world::{Clock, World};

use super::Group;

impl Group {
    /// This node has refused a client's request with this timeout, while its disk was saturated.
    #[doc(hidden)]
    pub fn note_overload(&self, timeout: Duration) {
        self.shared.move_pacing.note_overload(self.shared.world.clock().now(), timeout);
    }

    /// How many epochs of a move this node has deferred as the leader.
    #[doc(hidden)]
    pub fn moves_deferred(&self) -> u64 {
        self.shared.move_pacing.deferrals()
    }
}
