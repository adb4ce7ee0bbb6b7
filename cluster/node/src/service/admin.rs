//! Handles operator commands: metadata reads and changes, repair, compaction and scrubbing.
//! The long-running ones only start or poll a worker.

use std::sync::Arc;

use stormglass_world::{Clock, World};

use super::{WorkerStatus, names};
use crate::access::Need;
use crate::context::{Call, Handler, NodeContext, Outcome};
use crate::flow::SLOW_MIN;
use crate::kinds;
use crate::maintenance::{MaintenanceReply, MaintenanceRequest};
use crate::metadata::{Answer, Command, Request};
use crate::outcome::Error;
use crate::wire::{ClientRepair, RepairState};

pub(super) struct Admin {
    pub(super) context: Arc<NodeContext>,
    pub(super) workers: WorkerStatus,
}

impl Handler<Box<Request>> for Admin {
    async fn handle(&self, call: Call, request: Box<Request>) -> Result<Outcome<Answer>, Error> {
        let mut request = *request;
        let group = &self.context.group;
        if let Request::Change(command) = &request {
            kinds::check_command(command)?;
        }
        if let Request::Change(Command::DefineTable { name, table, .. }) = &request
            && table.id == 0
        {
            Box::pin(names::release((&self.context, group), &call, name)).await?;
        }
        let coordinator = self.context.coordinator();
        if let Request::Change(Command::AlterFamilies { at_micros: at_micros @ None, .. }) = &mut request {
            *at_micros = Some(coordinator.time_of_most().micros);
        }
        let mut executing = group.execute(request, (call.client.0, call.request), call.timeout);
        let mut answer = tokio::select! {
            biased;
            answer = &mut executing => answer,
            () = self.context.sleep(SLOW_MIN) => {
                // A slow leader must be found before the first requests have timed out.
                self.context.flow.slow_nodes.note_slow_metadata_request(self.context.world.clock().now());
                executing.await
            }
        };
        if let Ok(Answer::Documents { documents, .. }) = &mut answer {
            documents.retain(|name, _| call.caller.may(Need::of_record(name)));
        }
        Ok(Outcome::of(answer))
    }
}

impl Handler<ClientRepair> for Admin {
    async fn handle(&self, _: Call, request: ClientRepair) -> Result<Outcome<RepairState>, Error> {
        if request.begin {
            self.workers.repairs.request_pass();
        }
        Ok(Outcome::of(Ok(self.workers.repairs.report(&self.context.keyspaces()))))
    }
}

impl Handler<MaintenanceRequest> for Admin {
    async fn handle(&self, _: Call, request: MaintenanceRequest) -> Result<Outcome<MaintenanceReply>, Error> {
        Ok(Outcome::of(Ok(self.workers.maintenance.poll(request))))
    }
}
