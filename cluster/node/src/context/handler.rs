//! What executes a request.
//! A handler without state of its own implements [`Handler`] for `NodeContext`.

use std::time::Duration;

use super::Outcome;
use crate::access::{Caller, TraceId};
use crate::api::Rpc;
use crate::outcome::Error;
use crate::world::ClientId;

/// Who is calling, and how long the call may take.
#[derive(Debug, Clone)]
pub(crate) struct Call {
    pub(crate) caller: Caller,
    pub(crate) client: ClientId,
    pub(crate) request: u64,
    pub(crate) trace_id: TraceId,
    pub(crate) timeout: Duration,
    /// Whether another node received it first.
    pub(crate) is_forwarded: bool,
    /// The epoch of the node that has forwarded it; otherwise 0.
    pub(crate) sender_epoch: u64,
}

/// Executes one type of request. `Err` means that the request was rejected before any replica was contacted.
pub(crate) trait Handler<R: Rpc> {
    fn handle(&self, call: Call, request: R) -> impl Future<Output = Result<Outcome<R::Reply>, Error>> + Send;
}
