//! Finds the received frames of which a process still holds a slice.
//!
//! `Bytes` drops a frame's owner with its last slice, so a weak reference to the owner tells.

use std::sync::{Arc, Weak};

use bytes::Bytes;

struct Owner(Arc<Bytes>);

impl AsRef<[u8]> for Owner {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// The frames that one process has received, each with the time, oldest first. Released ones are removed from time to time.
#[derive(Debug, Default)]
pub(super) struct Frames(Vec<(u64, Weak<Bytes>)>);

impl Frames {
    /// The frame as the process gets it.
    pub(super) fn track(&mut self, frame: Bytes, now_micros: u64) -> Bytes {
        if self.0.len() == self.0.capacity() {
            self.0.retain(|(_, frame)| frame.strong_count() > 0);
            self.0.reserve(self.0.len().max(64));
        }
        let owner = Arc::new(frame);
        self.0.push((now_micros, Arc::downgrade(&owner)));
        Bytes::from_owner(Owner(owner))
    }

    /// The oldest frame that arrived before `micros` and is still held.
    pub(super) fn held_since(&self, micros: u64) -> Option<(u64, Bytes)> {
        let mut old = self.0.iter().take_while(|(received, _)| *received < micros);
        old.find_map(|(received, frame)| Some((*received, Bytes::clone(&*frame.upgrade()?))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slice_holds_its_frame_and_a_copy_does_not() {
        let mut frames = Frames::default();
        let slice = frames.track(Bytes::from("key and value"), 5).slice(..3);
        let _copy = Bytes::copy_from_slice(&slice);
        assert_eq!((frames.held_since(5), frames.held_since(6)), (None, Some((5, Bytes::from("key and value")))));
        drop(slice);
        assert_eq!(frames.held_since(6), None);
    }
}
