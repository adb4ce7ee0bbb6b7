//! Puts requests and replies on the wire, and generates the types of the table in `mod.rs`.
//!
//! A reply has the encoding of its request. A client sends the released encoding if there is one, because the node may be older.

use bytes::Bytes;
use stormglass_protocol::message::{Call, EncodedReply, EncodedRequest, Return};
use stormglass_protocol::outcome::{ConsistencyReport, Error, ErrorCode, Reported};

use super::compat::{replies, requests};
use super::{Kind, Reply, Request};

/// The bytes of a typed request or reply. Every protobuf message is one.
pub trait Payload: Sized {
    fn into_bytes(self) -> Bytes;

    /// `None` if the bytes are malformed.
    fn from_bytes(bytes: Bytes) -> Option<Self>;
}

impl<M: prost::Message + Default> Payload for M {
    fn into_bytes(self) -> Bytes {
        self.encode_to_vec().into()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Self::decode(bytes).ok()
    }
}

macro_rules! table {
    ($($name:ident: $request:ty => $reply:ty $(, tag $tag:literal)?;)*) => {
        /// Any request.
        pub enum Request {
            $($name($request),)*
        }

        /// The reply to the request of the same name.
        pub enum Reply {
            $($name($reply),)*
        }

        /// The type of a request.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Kind {
            $($name,)*
        }

        $(
            impl From<$request> for Request {
                fn from(request: $request) -> Self {
                    Self::$name(request)
                }
            }

            impl Rpc for $request {
                type Reply = $reply;

                const KIND: Kind = Kind::$name;

                fn into_reply(reply: $reply) -> Reply {
                    Reply::$name(reply)
                }

                fn from_reply(reply: Reply) -> Result<$reply, Error> {
                    if let Reply::$name(reply) = reply { Ok(reply) } else { Err(malformed()) }
                }
            }
        )*

        #[deny(unreachable_patterns, reason = "two requests with one tag")]
        impl Request {
            /// Its name in the table.
            pub(crate) fn type_name(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => stringify!($name),)*
                }
            }

            /// The probe that shows whether a simulation sends this type of request.
            pub fn probe_name(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => concat!("request: ", stringify!($name)),)*
                }
            }

            /// Its tag and payload; the request itself if it has no tag.
            fn into_payload(self) -> Result<(u32, bytes::Bytes), Box<Self>> {
                match self {
                    $($(Self::$name(request) => Ok(($tag, Payload::into_bytes(request))),)?)*
                    other => Err(Box::new(other)),
                }
            }

            /// `None` for an unknown tag, and `Some(None)` for a malformed payload.
            fn from_payload(tag: u32, payload: bytes::Bytes) -> Option<Option<Self>> {
                match tag {
                    $($($tag => Some(Payload::from_bytes(payload).map(Self::$name)),)?)*
                    _ => None,
                }
            }
        }

        impl Reply {
            fn into_payload(self) -> Option<bytes::Bytes> {
                match self {
                    $($(Self::$name(reply) if $tag > 0 => Some(Payload::into_bytes(reply)),)?)*
                    _ => None,
                }
            }

            fn from_payload(kind: Kind, payload: bytes::Bytes) -> Option<Self> {
                match kind {
                    $($(Kind::$name if $tag > 0 => Payload::from_bytes(payload).map(Self::$name),)?)*
                    _ => None,
                }
            }
        }
    };
}
pub(super) use table;

/// How a request and its reply are encoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    Typed,
    Released,
}

impl Encoding {
    /// The encoding that a request has.
    pub fn of(request: &EncodedRequest) -> Self {
        if matches!(request, EncodedRequest::Typed(_)) { Self::Typed } else { Self::Released }
    }
}

impl Request {
    /// Uses the other encoding if the request lacks the preferred one. Requests that have a timeout field of their own ignore
    /// `timeout_micros`.
    pub fn encode(self, preferred: Encoding, timeout_micros: u64) -> EncodedRequest {
        let typed = |request: Self| {
            let call = |(tag, payload)| EncodedRequest::Typed(Box::new(Call { tag, timeout_micros, payload }));
            request.into_payload().map(call)
        };
        let released = |request| requests::encode(request, timeout_micros).map(EncodedRequest::Released);
        let encoded = match preferred {
            Encoding::Typed => typed(self).or_else(|request| released(*request)),
            Encoding::Released => released(self).or_else(|request| typed(*request)),
        };
        encoded.ok().expect("a request without a released encoding has a tag")
    }

    /// Returns the request and the timeout that it asks for, in microseconds.
    pub fn decode(encoded: EncodedRequest) -> Result<(Self, u64), Error> {
        match encoded {
            EncodedRequest::Released(body) => requests::decode(body),
            EncodedRequest::Typed(call) => {
                let request = Self::from_payload(call.tag, call.payload).ok_or_else(unknown_request)?;
                Ok((request.ok_or_else(|| Error::invalid_request("malformed request"))?, call.timeout_micros))
            }
        }
    }
}

impl Reply {
    pub fn encode(reply: Reported<Self>, encoding: Encoding) -> EncodedReply {
        let report = reply.report.map(|report| report.to_wire());
        match encoding {
            Encoding::Released => EncodedReply::Released(replies::encode(reply.result, report)),
            Encoding::Typed => {
                let payload = reply.result.and_then(|reply| reply.into_payload().ok_or_else(malformed));
                EncodedReply::Typed(Box::new(Return::new(payload, report)))
            }
        }
    }

    /// Decodes the reply to a request of this kind, which was sent in this encoding.
    pub fn decode(kind: Kind, sent: Encoding, encoded: EncodedReply) -> Reported<Self> {
        let (report, result) = match encoded {
            EncodedReply::Released(mut reply) => (reply.report.take(), replies::decode(kind, reply)),
            EncodedReply::Typed(mut returned) => {
                let report = returned.report.take();
                let result =
                    returned.into_result().and_then(|payload| Reply::from_payload(kind, payload).ok_or_else(malformed));
                return Reported::new(result, report.as_ref().and_then(ConsistencyReport::from_wire));
            }
        };
        // Only a node that predates typed requests answers one in the released encoding.
        let is_unknown = |error: &Error| sent == Encoding::Typed && error.code == ErrorCode::InvalidRequest;
        let result = result.map_err(|error| if is_unknown(&error) { unknown_request() } else { error });
        Reported::new(result, report.as_ref().and_then(ConsistencyReport::from_wire))
    }
}

fn unknown_request() -> Error {
    Error::not_applied(ErrorCode::UpgradeRequired, "the node does not know this type of request; upgrade it")
}

/// The error for a reply that lacks the fields of its request type.
pub fn malformed() -> Error {
    Error::unknown(
        ErrorCode::Internal,
        "malformed reply from the node; check that the client and node versions are compatible",
    )
}

#[cfg(test)]
#[path = "codec_tests.rs"]
mod tests;
