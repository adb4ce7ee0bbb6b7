//! The service's one message type, and its codec. A codec of its own spares the guest a protobuf compiler.
//!
//! Padding makes messages span frames and flow-control windows, and shows damage.

use bytes::{Buf as _, BufMut as _};
use stormglass_harness::always;
use tokio_stream::{Stream, StreamExt as _};
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

use crate::settings::{optional, optional_time};

/// A stream has this many messages, numbered by `part`.
pub const PARTS: u64 = 3;

/// In a request, `new` is 0 for a read, and `expected` is 0 for any value. In a response, `new` is the value that was found.
#[derive(Debug, Clone, Copy, Default)]
pub struct Message {
    pub key: u64,
    pub expected: u64,
    pub new: u64,
    pub part: u64,
    pub padding: u64,
}

impl Message {
    /// Its encoded length.
    pub fn bytes(self) -> usize {
        40 + self.padding as usize
    }

    pub fn parts(self) -> Vec<Self> {
        (0..PARTS).map(|part| Self { part, ..self }).collect()
    }
}

/// With the setting `part_ms`, a stream lasts long enough for a fault or a cancellation to cut it.
pub fn paced<T: Send>(items: Vec<T>) -> impl Stream<Item = T> + Send {
    tokio_stream::iter(items).then(|item| async {
        if let Some(delay) = optional_time("part_ms") {
            tokio::time::sleep(delay).await;
        }
        item
    })
}

/// Reads a stream. One that ends without an error must be whole and in order.
pub async fn last_part(mut stream: tonic::Streaming<Message>) -> Result<Message, Status> {
    let mut parts = Vec::new();
    while let Some(message) = stream.message().await? {
        always("a stream keeps its order", message.part == parts.len() as u64);
        parts.push(message);
    }
    parts.last().copied().filter(|last| last.part + 1 == PARTS).ok_or(Status::data_loss(CUT_SHORT))
}

pub const CUT_SHORT: &str = "the stream ended early, without an error";

fn buffer_settings() -> BufferSettings {
    optional("codec_buffer_bytes").map(|bytes| BufferSettings::new(bytes as usize, bytes as usize)).unwrap_or_default()
}

pub struct Plain;

impl Codec for Plain {
    type Encode = Message;
    type Decode = Message;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Plain {
    type Item = Message;
    type Error = Status;

    fn encode(&mut self, message: Message, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        let Message { key, expected, new, part, padding } = message;
        [key, expected, new, part, padding].into_iter().for_each(|word| buffer.put_u64(word));
        buffer.put_bytes((new + part) as u8, padding as usize);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        buffer_settings()
    }
}

impl Decoder for Plain {
    type Item = Message;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Message>, Status> {
        let [key, expected, new, part, padding] = [(); 5].map(|()| buffer.get_u64());
        let rest = buffer.copy_to_bytes(buffer.remaining());
        always("a message arrives unchanged", rest == vec![(new + part) as u8; padding as usize]);
        Ok(Some(Message { key, expected, new, part, padding }))
    }

    fn buffer_settings(&self) -> BufferSettings {
        buffer_settings()
    }
}
