//! The client API as typed request-reply pairs, on top of the released wire messages.
//!
//! ```text
//!   Client::call(request) ─▶ Rpc::into_body ─▶ Request::decode ─▶ Handler::handle ─▶ Rpc::encode ─▶ ClientReply ─▶ Rpc::decode
//! ```
//!
//! `data.rs` has the requests for keys, and `admin.rs` those for operators. [`Body`] is a released, exhaustive type, so a new request is
//! a [`JsonRpc`].

mod admin;
mod batch;
mod data;
mod migrations;
mod put;
mod register;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub(crate) use self::admin::*;
pub(crate) use self::batch::*;
pub(crate) use self::data::*;
pub(crate) use self::migrations::MigrationReportRequest;
pub use self::migrations::{MigrationReport, Unconverted};
pub(crate) use self::put::*;
pub(crate) use self::register::*;
use crate::outcome::{ConsistencyReport, Error, ErrorCode, Reported};
use crate::wire::{Body, ClientMetadata, ClientReply};

/// A client request and the type of its reply.
pub(crate) trait Rpc: Send {
    /// What a successful call returns.
    type Reply: Send;

    /// The message for the node. Requests that have a timeout field of their own ignore `timeout_micros`.
    fn into_body(self, timeout_micros: u64) -> Body;

    /// Converts a reply to the wire format.
    fn encode(reply: Self::Reply) -> ClientReply;

    /// Converts a successful reply from the wire format.
    fn decode(reply: ClientReply) -> Result<Self::Reply, Error>;
}

/// A request that travels as JSON in [`ClientMetadata`]. A node that predates it answers `invalid_request` at once.
///
/// The node recognizes it by its fields, so it needs a field name that no other request has.
pub(crate) trait JsonRpc: Serialize + DeserializeOwned + Send {
    /// What a successful call returns.
    type Reply: Serialize + DeserializeOwned + Send;
}

impl<R: JsonRpc> Rpc for R {
    type Reply = R::Reply;

    fn into_body(self, timeout_micros: u64) -> Body {
        json_body(&self, timeout_micros)
    }

    fn encode(reply: Self::Reply) -> ClientReply {
        json_reply(&reply)
    }

    fn decode(reply: ClientReply) -> Result<Self::Reply, Error> {
        serde_json::from_slice(&reply.metadata).map_err(|_| malformed())
    }
}

fn json_body(request: &impl Serialize, timeout_micros: u64) -> Body {
    let request = serde_json::to_vec(request).expect("a request serializes to JSON").into();
    Body::ClientMetadata(ClientMetadata { request, timeout_micros })
}

fn json_reply(reply: &impl Serialize) -> ClientReply {
    ClientReply {
        metadata: serde_json::to_vec(reply).expect("a reply serializes to JSON").into(),
        ..Default::default()
    }
}

/// Converts any reply from the wire format.
pub(crate) fn completed<R: Rpc>(mut reply: ClientReply) -> Reported<R::Reply> {
    let report = reply.report.as_ref().and_then(ConsistencyReport::from_wire);
    let result = match reply.failure.take() {
        Some(failure) => Err(Error::from_wire(failure)),
        None => R::decode(reply),
    };
    Reported { result, report }
}

/// The failure for a reply that lacks the fields of its request type.
pub(crate) fn malformed() -> Error {
    Error::unknown(
        ErrorCode::Internal,
        "malformed reply from the node; check that the client and node versions are compatible",
    )
}
