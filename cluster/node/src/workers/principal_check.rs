//! Confirms with the metadata leader that this node has applied every change to the principals.
//!
//! ```text
//!   at t, a linearizable read returns index 41 ─▶ this node applies 41 ─▶ it has every revocation from before t
//! ```

use std::sync::Arc;
use std::time::Duration;

use stormglass_group::Group;
use stormglass_world::{Clock, World};

use super::{Next, Worker};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::metadata::{Answer, Request};

const INTERVAL_MAX: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(20);

pub(crate) struct PrincipalCheck {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) group: Group,
}

impl Worker for PrincipalCheck {
    const KIND: WorkerKind = WorkerKind::PrincipalCheck;

    async fn step(&mut self) -> Next {
        let context = &self.context;
        let clock = self.context.world.clock();
        let Some(security) = context.access.security.get() else { return Next::Stop };
        let began = clock.now();
        let read = Request::Read { prefix: "rules".to_string(), after: String::new(), stale: false };
        let Ok(Answer::Documents { applied, .. }) = self.group.execute(read, (0, 0), TIMEOUT).await else {
            return Next::Sleep(5 * POLL);
        };
        while self.group.view().status.applied < applied {
            if clock.now().saturating_since(began) > 2 * TIMEOUT {
                return Next::Continue;
            }
            context.sleep(POLL).await;
        }
        context.access.confirm(began, applied);
        Next::Sleep((security.policy.revocation_timeout / 8).min(INTERVAL_MAX))
    }
}
