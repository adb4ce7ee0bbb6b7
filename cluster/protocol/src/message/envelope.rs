//! What surrounds the message in a frame, as protobuf. Tags are never reused, and every build ignores those that it does not know.
//!
//! ```text
//!   1..7 the prefix │ 20..55 the message, by the table in `frame.rs` │ 100.. the suffix: more header, and parts of some messages
//! ```

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::encoding::{DecodeContext, WireType, message};
use prost::{DecodeError, Message as _};
use stormglass_model::versioning::digests::Elision;

use super::{Digests, Header, KeyRange, SenderState};
use crate::wire::{Acknowledgement, LogPosition, Mark, PeerState, SPEAK_VERSION, StateHash};

/// The first tag of the suffix.
const SUFFIX_START: u32 = 100;

#[derive(Default)]
pub(super) struct Envelope {
    pub(super) prefix: Prefix,
    pub(super) suffix: Suffix,
}

#[derive(prost::Message)]
pub(super) struct Prefix {
    /// [`SPEAK_VERSION`] of the sender.
    #[prost(uint32, tag = "1")]
    pub(super) version: u32,
    #[prost(fixed64, tag = "2")]
    pub(super) request: u64,
    #[prost(uint64, tag = "3")]
    pub(super) epoch: u64,
    #[prost(fixed64, tag = "4")]
    pub(super) cluster: u64,
    #[prost(uint32, tag = "5")]
    pub(super) keyspace: u32,
    #[prost(uint32, tag = "6")]
    pub(super) replication: u32,
    /// The minimum protocol version needed to understand the message; 0 for any.
    #[prost(uint32, tag = "7")]
    pub(super) needs: u32,
}

#[derive(prost::Message)]
pub(super) struct Suffix {
    #[prost(fixed64, tag = "100")]
    pub(super) responds_to_disk: u64,
    #[prost(string, tag = "101")]
    pub(super) responder_address: String,
    #[prost(btree_map = "uint32, string", tag = "102")]
    pub(super) responder_peers: BTreeMap<u32, String>,
    #[prost(fixed64, tag = "103")]
    pub(super) acknowledged_cluster: u64,
    #[prost(message, repeated, tag = "104")]
    pub(super) acknowledged_disks: Vec<Acknowledgement>,
    #[prost(message, optional, tag = "105")]
    pub(super) leader_state: Option<StateHash>,
    #[prost(message, optional, tag = "106")]
    pub(super) sender_state: Option<StateHash>,
    #[prost(bool, tag = "107")]
    pub(super) is_sender_detached: bool,
    #[prost(message, repeated, tag = "108")]
    pub(super) snapshot_history: Vec<StateHash>,
    #[prost(message, optional, tag = "109")]
    pub(super) responder_state: Option<PeerState>,
    #[prost(message, optional, tag = "110")]
    pub(super) recovered_from: Option<LogPosition>,
    #[prost(message, optional, tag = "111")]
    pub(super) mark: Option<Mark>,
    #[prost(bool, tag = "112")]
    pub(super) is_descending: bool,
    /// Of the refusal in a replica's reply.
    #[prost(uint32, tag = "113")]
    pub(super) cause: u32,
    #[prost(uint32, tag = "114")]
    pub(super) timeout_millis: u32,
    #[prost(uint32, tag = "115")]
    pub(super) reply_bytes_max: u32,
    #[prost(uint32, tag = "116")]
    pub(super) needed_bytes: u32,
    #[prost(bool, tag = "117")]
    pub(super) is_working: bool,
    #[prost(uint32, tag = "118")]
    pub(super) disk_micros: u32,
    #[prost(message, optional, boxed, tag = "119")]
    pub(super) digests: Option<Box<Digests>>,
    #[prost(message, repeated, tag = "120")]
    pub(super) elisions: Vec<Elision>,
    #[prost(bool, tag = "121")]
    pub(super) lacks_value: bool,
    /// Of an index scan.
    #[prost(message, optional, boxed, tag = "122")]
    pub(super) keys: Option<Box<KeyRange>>,
    #[prost(bytes = "bytes", optional, tag = "123")]
    pub(super) skipped_from: Option<Bytes>,
    #[prost(fixed64, optional, tag = "124")]
    pub(super) skipped_digest: Option<u64>,
    #[prost(bool, tag = "125")]
    pub(super) has_known_row: bool,
    #[prost(bool, tag = "126")]
    pub(super) omits_values: bool,
    #[prost(uint32, tag = "127")]
    pub(super) sync_micros: u32,
    #[prost(fixed64, optional, tag = "128")]
    pub(super) stamp_bound: Option<u64>,
}

impl Envelope {
    pub(super) fn new(header: Header) -> Self {
        let Header { request, cluster, epoch, keyspace, sender, mark, timeout_millis, reply_bytes_max } = header;
        let (keyspace, replication) = keyspace.unwrap_or_default();
        let replication = replication as u32;
        let prefix = Prefix { version: SPEAK_VERSION, request, epoch, cluster, keyspace, replication, needs: 0 };
        let suffix = Suffix {
            sender_state: sender.map(|sender| sender.state),
            is_sender_detached: sender.is_some_and(|sender| sender.is_detached),
            mark,
            timeout_millis,
            reply_bytes_max,
            ..Suffix::default()
        };
        Self { prefix, suffix }
    }

    pub(super) fn header(&self) -> Header {
        let Self { prefix, suffix } = self;
        Header {
            request: prefix.request,
            cluster: prefix.cluster,
            epoch: prefix.epoch,
            keyspace: (prefix.keyspace != 0).then_some((prefix.keyspace, prefix.replication as usize)),
            sender: suffix.sender_state.map(|state| SenderState { state, is_detached: suffix.is_sender_detached }),
            mark: suffix.mark,
            timeout_millis: suffix.timeout_millis,
            reply_bytes_max: suffix.reply_bytes_max,
        }
    }

    /// The frame that has `payload` in the field `tag`.
    pub(super) fn around(&self, tag: u32, payload: &impl prost::Message) -> Bytes {
        self.around_all(tag, std::slice::from_ref(payload))
    }

    /// The frame that repeats the field `tag` for each payload.
    pub(super) fn around_all(&self, tag: u32, payloads: &[impl prost::Message]) -> Bytes {
        let mut frame = self.begin(message::encoded_len_repeated(tag, payloads));
        message::encode_repeated(tag, payloads, &mut frame);
        self.end(frame)
    }

    fn begin(&self, message_bytes: usize) -> Vec<u8> {
        let mut frame = Vec::with_capacity(self.prefix.encoded_len() + message_bytes + self.suffix.encoded_len());
        self.prefix.encode_raw(&mut frame);
        frame
    }

    fn end(&self, mut frame: Vec<u8>) -> Bytes {
        self.suffix.encode_raw(&mut frame);
        frame.into()
    }

    /// Reads a field that is not a message. It skips one with an unknown tag.
    pub(super) fn read_field(&mut self, tag: u32, wire_type: WireType, frame: &mut Bytes) -> Result<(), DecodeError> {
        if tag < SUFFIX_START {
            self.prefix.merge_field(tag, wire_type, frame, DecodeContext::default())
        } else {
            self.suffix.merge_field(tag, wire_type, frame, DecodeContext::default())
        }
    }
}
