//! An election that the node starts while the leader is alive.
//! It is only a request, which a busy member may miss.

use stormglass_world::NodeId;

use super::{Event, Group};

impl Group {
    /// Starts an election although `leader` is alive, unless another node leads by now.
    pub fn depose(&self, leader: NodeId) {
        let _ = self.shared.inbox.try_send(Event::Depose(leader));
    }
}
