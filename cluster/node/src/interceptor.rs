//! Lets a simulator see every request of a node with its reply, and disable a request or a worker. Not a stable API.
//! A node in production has no interceptor.

use std::time::Duration;

use crate::api::{Reply, Request};
use crate::outcome::Error;
use crate::world::ClientId;

/// Installed with `Node::intercept`.
pub trait Interceptor: Send + Sync {
    /// Called for each decoded request. `client` is `None` if another node has sent it.
    fn begin(&self, request: &Request, client: Option<ClientId>, timeout: Duration) -> Box<dyn InterceptedRequest>;

    /// Whether the node starts this worker.
    fn starts(&self, worker: WorkerKind) -> bool;
}

/// A request in progress. It is dropped without a reply if the process ends.
pub trait InterceptedRequest: Send {
    /// The reply to give instead of executing the request, if any.
    fn substitute(&mut self) -> Option<Result<Reply, Error>>;

    /// Called just before the reply is sent.
    fn end(self: Box<Self>, reply: Result<&Reply, &Error>);
}

macro_rules! workers {
    ($($kind:ident: $name:literal,)*) => {
        /// A background worker of a node.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum WorkerKind {
            $($kind,)*
        }

        impl WorkerKind {
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            /// The name of its task.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }
        }
    };
}

workers! {
    Agenda: "agenda",
    AntiEntropy: "anti-entropy",
    Backfill: "backfill",
    Builder: "builds",
    CellReclaimer: "reclaiming cells",
    ClockComparison: "clock comparison",
    DiskCheck: "disk check",
    DroppedKeyspaces: "dropped keyspaces",
    EpochKeeper: "stored epochs",
    FailureDetector: "failure detector",
    FeedLimits: "feed limits",
    GcClockWriter: "GC clock",
    HintReplay: "replaying hints",
    HintWriter: "storing hints",
    IndexBuilder: "indexes",
    MarkExchange: "mark exchange",
    MarkWriter: "stored marks",
    PrincipalCheck: "principal check",
    Publisher: "feed publisher",
    Scrubber: "scrubbing",
    SelfHealing: "healing",
    SlowNodeDetector: "slow nodes",
    SpaceReclaimer: "reclaiming space",
    StampBoundScan: "stamp bound",
    Streaming: "streaming",
    TimeWriter: "time record",
}
