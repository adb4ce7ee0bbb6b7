//! What the simulator knows about the frames of the system under test.
//!
//! It never needs to decode one. With a protocol, faults can select messages by kind, and diagrams can name them.

use bytes::Bytes;
use stormglass_world::Peer;

use super::predicate::{MessageClass, MessageKind};

/// Interprets frames. The default treats them as opaque.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Protocol {
    /// The kind of a frame, for rules and triggers.
    pub kind: fn(&Bytes) -> Option<MessageKind>,
    /// The class of a frame from this sender. Where it is `None`, `kind` decides.
    pub class: fn(&Bytes, Peer) -> Option<MessageClass>,
    /// The name of a frame in a diagram.
    pub name: fn(&Bytes) -> &'static str,
    /// What a newer build would append to every frame. A buggify site appends it.
    pub newer_suffix: &'static [u8],
}

impl Default for Protocol {
    fn default() -> Self {
        Self { kind: |_| None, class: |_, _| None, name: |_| "message", newer_suffix: &[] }
    }
}

impl Protocol {
    pub(super) fn classify(&self, frame: &Bytes, sender: Peer) -> Option<MessageClass> {
        (self.class)(frame, sender).or_else(|| (self.kind)(frame).map(MessageClass::Kind))
    }
}
