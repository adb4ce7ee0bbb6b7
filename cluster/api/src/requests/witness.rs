//! A node tells another how far it has acknowledged writes, and learns how far that one has seen it come (`witness`).
//! Only nodes send it.

use stormglass_protocol::wire::Mark;

use super::payload::protobuf_payloads;

protobuf_payloads!(ExchangeMarks, MarksSeen);

#[derive(Clone, PartialEq, prost::Message)]
pub struct ExchangeMarks {
    #[prost(message, optional, tag = "1")]
    pub mark: Option<Mark>,
}

/// The marks of the caller's recent runs.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MarksSeen {
    #[prost(message, repeated, tag = "1")]
    pub marks: Vec<Mark>,
}
