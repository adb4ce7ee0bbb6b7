//! What the simulator knows about the frames of the system under test.
//!
//! It never needs to decode one. With a protocol, faults can select messages by kind, and diagrams can name them.

use bytes::Bytes;

use super::predicate::MessageKind;

/// Interprets frames. The default treats them as opaque.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Protocol {
    /// The kind of a frame, for rules and triggers.
    pub kind: fn(&Bytes) -> Option<MessageKind>,
    /// The name of a frame in a diagram.
    pub name: fn(&Bytes) -> &'static str,
    /// What a newer build would append to every frame. A buggify site appends it.
    pub newer_suffix: &'static [u8],
}

impl Default for Protocol {
    fn default() -> Self {
        Self { kind: |_| None, name: |_| "message", newer_suffix: &[] }
    }
}
