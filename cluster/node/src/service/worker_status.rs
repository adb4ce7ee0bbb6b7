//! What the background workers tell the request service.
//! It reports their progress, and starts the tasks that an operator asks for.

use std::sync::Arc;

use crate::context::NodeContext;
use crate::healing::Maintenance;
use crate::hints::Hints;
use crate::repair::Repairs;
use crate::wire::Fact;
use crate::workers::{Builds, Status, StreamingStatus};

/// The state that workers share with the request service.
#[derive(Clone)]
pub(crate) struct WorkerStatus {
    pub(crate) streaming: Arc<StreamingStatus>,
    pub(crate) hints: Arc<Hints>,
    pub(crate) repairs: Arc<Repairs>,
    pub(crate) maintenance: Arc<Maintenance>,
    pub(crate) builds: Arc<Builds>,
}

impl WorkerStatus {
    pub(crate) fn new(context: &Arc<NodeContext>) -> Self {
        let hints = Arc::<Hints>::default();
        let maintenance = Arc::new(Maintenance::new(context.clone(), hints.clone()));
        Self { streaming: Arc::default(), hints, repairs: Arc::default(), maintenance, builds: Arc::default() }
    }

    /// The status entries of all workers.
    pub(crate) fn facts(&self) -> Vec<Fact> {
        let all: [&dyn Status; 4] = [&*self.streaming, &*self.hints, &*self.repairs, &*self.maintenance];
        let entries = all.into_iter().flat_map(Status::entries);
        entries.filter_map(|(name, value)| Some(Fact { name: name.to_string(), value: value? })).collect()
    }
}
