//! A node tells another how far it has acknowledged writes, and learns how far that one has seen it come (`witness`).
//! Only nodes send it.

use super::{Call, Handler};
use crate::context::{NodeContext, Outcome};
use crate::outcome::Error;
use crate::wire::Mark;
use crate::world::{ClusterWorld, NodeId};

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ExchangeMarks {
    #[prost(message, optional, tag = "1")]
    pub(crate) mark: Option<Mark>,
}

/// The marks of the caller's recent runs.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct MarksSeen {
    #[prost(message, repeated, tag = "1")]
    pub(crate) marks: Vec<Mark>,
}

impl<W: ClusterWorld> Handler<ExchangeMarks, W> for NodeContext<W> {
    async fn handle(&self, call: Call, request: ExchangeMarks) -> Result<Outcome<MarksSeen, W>, Error> {
        let caller = u16::try_from(call.client.0).ok().filter(|_| call.is_forwarded).map(NodeId);
        let caller = caller.ok_or_else(|| Error::invalid_request("only a node exchanges marks"))?;
        let mut marks = self.witness.marks();
        request.mark.into_iter().for_each(|mark| marks.note(caller, mark));
        Ok(Outcome::of(Ok(MarksSeen { marks: marks.of(caller) })))
    }
}
