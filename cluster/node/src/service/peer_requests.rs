//! The handlers of requests that only nodes send.
//! They have no state of their own.

use crate::api::{AwaitTransaction, ExchangeMarks, MarksSeen, PhaseReply};
use crate::context::{Call, Handler, NodeContext, Outcome};
use crate::outcome::Error;
use crate::world::NodeId;

impl Handler<AwaitTransaction> for NodeContext {
    async fn handle(&self, call: Call, request: AwaitTransaction) -> Result<Outcome<PhaseReply>, Error> {
        if !call.is_forwarded {
            return Err(Error::invalid_request("only a node may send this request"));
        }
        Ok(Outcome::of(Ok(self.await_transaction(request).await)))
    }
}

impl Handler<ExchangeMarks> for NodeContext {
    async fn handle(&self, call: Call, request: ExchangeMarks) -> Result<Outcome<MarksSeen>, Error> {
        let caller = u16::try_from(call.client.0).ok().filter(|_| call.is_forwarded).map(NodeId);
        let caller = caller.ok_or_else(|| Error::invalid_request("only a node exchanges marks"))?;
        if let Some(mark) = request.mark {
            self.witness.note(caller, mark);
        }
        let own = self.coordinator().replica().mark();
        let marks = self.witness.marks();
        Ok(Outcome::of(Ok(MarksSeen { marks: marks.of(caller), is_unsaved: marks.unsaved().contains(&caller), own })))
    }
}
