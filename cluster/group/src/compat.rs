//! The released methods of [`Group`].
//! They take and return released types.

use std::time::Duration;

use stormglass_metadata::{Answer, Request};
use stormglass_protocol::outcome::Failure;
use stormglass_world::ClusterWorld;

use crate::group::Group;

impl<W: ClusterWorld> Group<W> {
    /// Executes a client request, forwarding it to the leader if needed. `number` is the client id and sequence number.
    pub async fn request(&self, request: Request, number: (u64, u64), timeout: Duration) -> Result<Answer, Failure> {
        Ok(self.execute(request.into(), number, timeout).await?)
    }
}
