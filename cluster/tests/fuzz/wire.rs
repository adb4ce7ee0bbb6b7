//! The targets for wire messages and typed payloads:
//! random protobuf fields with plausible tags, so that every message type is reached without a list.

use bytes::Bytes;
use cluster::cells::Resume;
use stormglass_protocol::api::{Kind, Reply, Request};
use stormglass_protocol::message::{Call, Message, Return};

use super::inputs::Inputs;

fn varint(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn nested(tag: usize, content: &[u8]) -> Vec<u8> {
    let mut field = Vec::new();
    varint(tag as u64 * 8 + 2, &mut field);
    varint(content.len() as u64, &mut field);
    [&field, content].concat()
}

fn field(inputs: &mut Inputs, depth: usize) -> Vec<u8> {
    let (tag, mut field) = (1 + inputs.below(9), Vec::new());
    let number = inputs.pick(&[0, 1, 2, 3, 300, 70_000, u64::from(u32::MAX), 1 << 63, u64::MAX]);
    match inputs.below(if depth == 0 { 4 } else { 6 }) {
        0 | 1 => [tag as u64 * 8, number].into_iter().for_each(|number| varint(number, &mut field)),
        2 => field = [&[tag as u8 * 8 + 1][..], &number.to_le_bytes()].concat(),
        3 => field = nested(tag, inputs.pick(&[&b""[..], b"k", b"r\0f\0q\0\x01", b"{}", b"\xff\0"])),
        _ => field = nested(tag, &inputs.several::<_, Vec<_>>(3, |inputs| self::field(inputs, depth - 1)).concat()),
    }
    field
}

pub(crate) fn messages(inputs: &mut Inputs) {
    // A field of the wrong type spoils a message, so most of those are left out.
    let (tag, mut content) = (8 + inputs.below(56), Vec::new());
    for _ in 0..inputs.below(12) {
        let longer = [&content[..], &field(inputs, 2)].concat();
        if Message::decode(nested(tag, &longer).into()).is_ok() || inputs.one_in(30) {
            content = longer;
        }
    }
    let frame = nested(tag, &content);
    let frame = Bytes::from(if inputs.one_in(3) { inputs.mutated(frame) } else { inputs.shown(frame) });
    let _ = Resume::of_bytes(&content);
    let Ok((header, message)) = Message::decode(frame) else { return };
    if let Message::Request(request) = &message {
        check_request(request.clone());
    }
    let again = message.encode(header);
    let (header, message) = Message::decode(again.clone()).unwrap();
    assert_eq!(message.encode(header), again);
}

/// Starting points for the payloads that are JSON.
const DOCUMENTS: [&str; 7] = [
    r#"{"change":{"rules":{"version":5}}}"#,
    r#"{"read":{"prefix":"a","after":"","stale":true}}"#,
    r#"{"backup_checkpoint":{"manifest":{"id":1}}}"#,
    r#"{"maintenance":"scrub","id":1}"#,
    r#"{"migration_report":"s"}"#,
    r#"{"changed":{"index":1}}"#,
    r#"["levels",[{}]]"#,
];

/// A JSON document, or protobuf fields that mostly keep the payload valid.
fn payload(inputs: &mut Inputs, is_valid: impl Fn(Bytes) -> bool) -> Bytes {
    let mut content = Vec::new();
    for _ in 0..inputs.below(12) {
        let next =
            if inputs.one_in(4) { inputs.pick(&DOCUMENTS).into() } else { [&content[..], &field(inputs, 2)].concat() };
        if is_valid(next.clone().into()) || inputs.one_in(30) {
            content = next;
        }
    }
    Bytes::from(if inputs.one_in(3) { inputs.mutated(content) } else { inputs.shown(content) })
}

/// Whatever decodes has a typed form that survives another round.
fn check_request(encoded: Call) {
    let typed = |encoded| Request::decode(encoded).map(|(request, micros)| request.encode(micros));
    let Ok(first) = typed(encoded) else { return };
    assert_eq!(typed(first.clone()), Ok(first));
}

pub(crate) fn typed_payloads(inputs: &mut Inputs) {
    let tag = inputs.below(Kind::ALL.len() + 2) as u32;
    let request = |payload| Call { tag, timeout_micros: 1, payload };
    check_request(request(payload(inputs, |bytes| Request::decode(request(bytes)).is_ok())));

    let kind = inputs.pick(Kind::ALL);
    let decode = |encoded| Reply::decode(kind, encoded);
    let reply = |payload| decode(Return::new(Ok(payload), None));
    let first = Reply::encode(reply(payload(inputs, |bytes| reply(bytes).result.is_ok())));
    assert_eq!(Reply::encode(decode(first.clone())), first);
}
