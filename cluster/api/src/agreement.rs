//! How a client and a node agree on an encoding, without a round trip of its own.
//!
//! ```text
//!   the first request, in both encodings ─┬─▶ a typed reply ───────────────▶ typed requests
//!                                         └─▶ a reply of an older build ───▶ released requests
//! ```
//!
//! The connection's handshake cannot carry the offer, because older builds accept only their own. Every reply renews the agreement, so
//! it follows a node that comes back as another build. A typed request that reaches an older build meanwhile is refused before it
//! starts, and the client sends it again in the released encoding.

use stormglass_protocol::message::{EncodedReply, EncodedRequest, Header};
use stormglass_protocol::outcome::ErrorCode;
use stormglass_protocol::wire::Body;
use stormglass_world::Limit;

use crate::codec::Encoding;
use crate::compat;
use crate::requests::Request;

/// The first protocol version in which every request has a tag.
const TYPED_SINCE: u32 = 7;

/// A simulation lowers it, so that its clients send what older ones do.
const CLIENT_VERSION: Limit<u32> = Limit::new("the protocol version of clients", TYPED_SINCE, 1);

/// A larger request is never sent in both encodings at once.
const OFFER_BYTES_MAX: usize = 2 << 10;

/// The encoding that a client uses with one node.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Agreement {
    /// The node has not chosen yet.
    #[default]
    Pending,
    Typed,
    Released,
}

impl Agreement {
    /// The agreement with the node that sent this reply.
    pub fn of_reply(header: &Header, reply: &EncodedReply) -> Self {
        match reply {
            _ if header.protocol_version < TYPED_SINCE => Self::Released,
            EncodedReply::Typed(_) => Self::Typed,
            EncodedReply::Released(..) => Self::Pending,
        }
    }

    /// A typed request in the form in which it is sent to this node.
    pub fn adapt(self, request: &EncodedRequest) -> EncodedRequest {
        let agreement = if CLIENT_VERSION.get() < TYPED_SINCE { Self::Released } else { self };
        let adapted = match (agreement, request) {
            (Self::Released, _) => released_form(request).map(EncodedRequest::Released),
            (Self::Pending, EncodedRequest::Typed(call)) if call.payload.len() <= OFFER_BYTES_MAX => {
                released_form(request).map(|body| EncodedRequest::Both(call.clone(), body))
            }
            _ => None,
        };
        adapted.unwrap_or_else(|| request.clone())
    }

    /// What to send instead, under a new request number, if the node has refused a typed request only for its encoding. `self` is the agreement
    /// after `reply`.
    pub fn fall_back(self, request: &EncodedRequest, sent: Encoding, reply: &EncodedReply) -> Option<EncodedRequest> {
        if self == Self::Typed || sent != Encoding::Typed {
            return None;
        }
        // A build that knows no tag at all sees an empty request.
        let unknown_tag = match reply {
            EncodedReply::Typed(_) => ErrorCode::UpgradeRequired,
            EncodedReply::Released(..) => ErrorCode::InvalidRequest,
        };
        let error = reply.error()?;
        if error.code != unknown_tag || error.is_unknown() {
            return None;
        }
        released_form(request).map(EncodedRequest::Released)
    }
}

fn released_form(request: &EncodedRequest) -> Option<Body> {
    let (request, timeout_micros) = Request::decode(request.clone()).ok()?;
    compat::requests::encode(request, timeout_micros).ok()
}

#[cfg(test)]
mod tests {
    use stormglass_protocol::message::Message;
    use stormglass_protocol::outcome::{Error, Reported};
    use stormglass_protocol::wire::{self, ClientPut, SPEAK_VERSION};

    use super::*;
    use crate::requests::{Put, ReadFeed, Reply};

    fn put(bytes: usize, encoding: Encoding) -> EncodedRequest {
        let message = ClientPut { value: vec![1; bytes].into(), timeout_micros: 9, ..ClientPut::default() };
        Request::from(Put { message, options: Default::default() }).encode(encoding, 9)
    }

    fn failed(error: Error, encoding: Encoding) -> EncodedReply {
        Reply::encode(Reported::new(Err(error), None), encoding)
    }

    #[test]
    fn each_build_reads_the_first_request_in_its_own_encoding() {
        let typed = put(1, Encoding::Typed);
        let frame = Message::Request(Agreement::Pending.adapt(&typed)).encode(Header::default());
        assert_eq!(Message::decode(frame.clone()).unwrap().1, Message::Request(typed));
        assert_eq!(EncodedRequest::Released(wire::decode(frame).unwrap().body), put(1, Encoding::Released));
    }

    #[test]
    fn a_large_request_has_one_encoding() {
        let typed = put(OFFER_BYTES_MAX, Encoding::Typed);
        assert_eq!(Agreement::Pending.adapt(&typed), typed);
        assert_eq!(Agreement::Released.adapt(&typed), put(OFFER_BYTES_MAX, Encoding::Released));
    }

    #[test]
    fn the_agreement_follows_the_build_that_replies() {
        let after = |protocol_version, encoding| {
            let header = Header { protocol_version, ..Header::default() };
            Agreement::of_reply(&header, &failed(Error::invalid_request("why"), encoding))
        };
        assert_eq!(after(SPEAK_VERSION, Encoding::Typed), Agreement::Typed);
        assert_eq!(after(6, Encoding::Typed), Agreement::Released);
        assert_eq!(after(6, Encoding::Released), Agreement::Released);
        assert_eq!(after(SPEAK_VERSION, Encoding::Released), Agreement::Pending);
    }

    #[test]
    fn only_a_request_that_an_older_build_has_not_understood_is_sent_again() {
        let typed = put(1, Encoding::Typed);
        let unknown_tag = failed(Error::not_applied(ErrorCode::UpgradeRequired, "why"), Encoding::Typed);
        let invalid = failed(Error::invalid_request("why"), Encoding::Released);
        for refusal in [&unknown_tag, &invalid] {
            assert_eq!(
                Agreement::Released.fall_back(&typed, Encoding::Typed, refusal),
                Some(put(1, Encoding::Released))
            );
        }
        assert_eq!(Agreement::Typed.fall_back(&typed, Encoding::Typed, &unknown_tag), None);
        assert_eq!(
            Agreement::Released.fall_back(&typed, Encoding::of(&Agreement::Pending.adapt(&typed)), &invalid),
            None
        );
        for error in [Error::unknown(ErrorCode::UpgradeRequired, "why"), Error::invalid_request("why")] {
            assert_eq!(Agreement::Released.fall_back(&typed, Encoding::Typed, &failed(error, Encoding::Typed)), None);
        }
        let only_typed = Request::from(ReadFeed::default()).encode(Encoding::Typed, 9);
        assert_eq!(Agreement::Released.fall_back(&only_typed, Encoding::Typed, &invalid), None);
    }
}
