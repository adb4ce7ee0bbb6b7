//! Puts requests and replies on the wire: typed, or in the released encoding for an older peer.
//! A reply has the encoding of its request.

use stormglass_protocol::Feature;
use stormglass_protocol::message::{Call, EncodedReply, EncodedRequest, Return};
use stormglass_protocol::outcome::{ConsistencyReport, Error, ErrorCode, Reported};
use stormglass_protocol::ring::Placement;

use crate::compat::{replies, requests};
use crate::requests::{Kind, Reply, Request, unknown_request};

/// How a request and its reply are encoded.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    Typed,
    Released,
}

impl Encoding {
    /// The encoding in which the oldest build that can read the request reads it.
    pub fn of(request: &EncodedRequest) -> Self {
        if matches!(request, EncodedRequest::Typed(_)) { Self::Typed } else { Self::Released }
    }

    /// The encoding that every member of a cluster with this placement can read.
    pub fn between_nodes(kind: Kind, placement: &Placement) -> Self {
        // Of the requests that have both encodings, only this one had a tag in cluster version 4.
        let feature = if kind == Kind::Register { Feature::TypedRequests } else { Feature::TypedProtocol };
        if placement.supports(feature) { Self::Typed } else { Self::Released }
    }
}

impl Request {
    /// A request that has no released encoding is always typed. In the released one, a request with a timeout field of its own ignores
    /// `timeout_micros`.
    pub fn encode(self, preferred: Encoding, timeout_micros: u64) -> EncodedRequest {
        let (tag, payload) = match preferred {
            Encoding::Typed => self.into_payload(),
            Encoding::Released => match requests::encode(self, timeout_micros) {
                Ok(body) => return EncodedRequest::Released(body),
                Err(request) => request.into_payload(),
            },
        };
        EncodedRequest::Typed(Call { tag, timeout_micros, payload })
    }

    /// Returns the request and the timeout that it asks for, in microseconds.
    pub fn decode(encoded: EncodedRequest) -> Result<(Self, u64), Error> {
        match encoded {
            EncodedRequest::Released(body) => requests::decode(body),
            EncodedRequest::Typed(call) | EncodedRequest::Both(call, _) => {
                Ok((Self::from_payload(call.tag, call.payload)?, call.timeout_micros))
            }
        }
    }
}

impl Reply {
    pub fn encode(reply: Reported<Self>, encoding: Encoding) -> EncodedReply {
        let report = reply.report.map(|report| report.to_wire());
        match encoding {
            Encoding::Typed => EncodedReply::Typed(Return::new(reply.result.map(Self::into_payload), report)),
            Encoding::Released => {
                let cause = reply.result.as_ref().err().and_then(|error| error.cause);
                EncodedReply::Released(replies::encode(reply.result, report), cause)
            }
        }
    }

    /// Decodes the reply to a request of this kind, which was sent in this encoding.
    pub fn decode(kind: Kind, sent: Encoding, encoded: EncodedReply) -> Reported<Self> {
        let (report, result) = match encoded {
            EncodedReply::Typed(mut returned) => {
                let report = returned.report.take();
                (report, returned.into_result().and_then(|payload| Self::from_payload(kind, payload)))
            }
            EncodedReply::Released(mut reply, cause) => {
                let report = reply.report.take();
                let result = replies::decode(kind, reply).map_err(|error| {
                    // Only a node that predates typed requests answers one in the released encoding.
                    let is_unknown = sent == Encoding::Typed && error.code == ErrorCode::InvalidRequest;
                    if is_unknown { unknown_request() } else { error.with_cause(cause) }
                });
                (report, result)
            }
        };
        Reported::new(result, report.as_ref().and_then(ConsistencyReport::from_wire))
    }
}

#[cfg(test)]
mod golden_tests;
#[cfg(test)]
mod round_trip_tests;
