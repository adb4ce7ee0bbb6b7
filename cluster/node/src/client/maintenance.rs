//! Starts a maintenance task on a node and polls until it ends.
//!
//! The task continues if the client goes away.

use std::time::Duration;

use engine::world::Clock;

use super::Client;
use crate::coordinator::{Failure, FailureKind};
use crate::maintenance::{MaintenanceReply, MaintenanceReport, MaintenanceRequest, MaintenanceTask};
use crate::outcome::ErrorCode;
use crate::world::ClusterWorld;

const POLL: Duration = Duration::from_millis(100);

impl<W: ClusterWorld> Client<W> {
    /// Runs a task on the node that this client asks. `timeout` applies to each poll.
    ///
    /// # Errors
    ///
    /// When the task fails, or the node stops answering or predates online maintenance.
    pub async fn maintain(&mut self, task: MaintenanceTask, timeout: Duration) -> Result<MaintenanceReport, Failure> {
        let id = self.world.rng(&format!("maintenance {}", self.last_request)).next_u64();
        loop {
            match self.call(MaintenanceRequest { maintenance: task, id }, timeout).await.result {
                Ok(MaintenanceReply::Working) => self.world.clock().sleep_until(self.world.clock().now() + POLL).await,
                Ok(MaintenanceReply::Done(report)) => return Ok(report),
                Ok(MaintenanceReply::Failed(reason)) => return Err(Failure::not_applied(FailureKind::Refused, reason)),
                Err(failure) if failure.kind == FailureKind::BadRequest && !failure.code().is_denial() => {
                    let reason = "the node does not support online maintenance; upgrade it";
                    return Err(Failure::bad_request(reason).with_code(ErrorCode::UpgradeRequired));
                }
                Err(failure) if failure.kind == FailureKind::Timeout => {
                    return Err(Failure::unknown(
                        failure.kind,
                        "the node stopped responding; the task may still be running",
                    ));
                }
                Err(failure) => return Err(failure),
            }
        }
    }
}
