//! Starts a maintenance task on a node and polls until it ends.
//!
//! The task continues if the client goes away.

use std::time::Duration;

use stormglass_model::outcome::{Error, ErrorCode, FailureKind};
use stormglass_protocol::api::maintenance::{MaintenanceReply, MaintenanceReport, MaintenanceRequest, MaintenanceTask};
use stormglass_protocol::rpc::new_origin;
use stormglass_world::any::BoxFuture;
use stormglass_world::{Clock, World};

use super::Requester;

const POLL: Duration = Duration::from_millis(100);

impl Requester {
    /// Runs a task on the node that this client asks. `timeout` applies to each poll.
    #[inline(never)]
    pub fn maintain(
        &mut self,
        task: MaintenanceTask,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<MaintenanceReport, Error>> {
        Box::pin(async move {
            // Clients share their world and its random streams, and a node answers a known id with the earlier report.
            let id = new_origin(&self.world).wrapping_add(self.last_request << 2 | task as u64);
            loop {
                match self.execute(MaintenanceRequest { maintenance: task, id }, timeout).await.result {
                    Ok(MaintenanceReply::Working) => {
                        self.world.clock().sleep_until(self.world.clock().now() + POLL).await
                    }
                    Ok(MaintenanceReply::Done(report)) => return Ok(report),
                    Ok(MaintenanceReply::Failed(reason)) => {
                        return Err(Error::not_applied(ErrorCode::Unavailable, reason));
                    }
                    Err(error) if error.kind == FailureKind::BadRequest && !error.code.is_denial() => {
                        let reason = "the node does not support online maintenance; upgrade it";
                        return Err(Error::invalid_request(reason).with_code(ErrorCode::UpgradeRequired));
                    }
                    Err(error) if error.kind == FailureKind::Timeout => {
                        return Err(Error::unknown(
                            ErrorCode::Timeout,
                            "the node stopped responding; the task may still be running",
                        ));
                    }
                    Err(error) => return Err(error),
                }
            }
        })
    }
}
