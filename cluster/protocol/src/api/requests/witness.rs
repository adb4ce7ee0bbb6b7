//! A node tells another how far it has acknowledged writes, and learns how far that one has seen it come (`witness`).
//! Only nodes send it.

use super::payload::protobuf_payloads;
use crate::wire::Mark;

protobuf_payloads!(ExchangeMarks, MarksSeen);

#[derive(Clone, PartialEq, prost::Message)]
pub struct ExchangeMarks {
    #[prost(message, optional, tag = "1")]
    pub mark: Option<Mark>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct MarksSeen {
    /// The marks of the caller's recent runs.
    #[prost(message, repeated, tag = "1")]
    pub marks: Vec<Mark>,
    /// Whether they have yet to be stored, so that the caller must repeat its mark.
    #[prost(bool, tag = "2")]
    pub is_unsaved: bool,
    /// The responder's own mark.
    #[prost(message, optional, tag = "3")]
    pub own: Option<Mark>,
}
