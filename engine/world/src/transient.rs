//! Small buffers that live no longer than a request, cut from a chunk that belongs to the thread.
//!
//! A `Bytes` of its own costs one allocation, and another at its first clone. These share theirs. Each keeps its whole chunk in memory,
//! so whatever outlives a request must be copied.

use std::cell::Cell;

use bytes::{Bytes, BytesMut};

/// The memory that a node charges for each request is no less.
const CHUNK_BYTES: usize = 4 << 10;
const SHARING_BYTES_MAX: usize = CHUNK_BYTES / 8;

thread_local! {
    static REST_OF_CHUNK: Cell<Option<BytesMut>> = const { Cell::new(None) };
}

/// The bytes that `write` appends, of which there are about `length`.
pub fn build(length: usize, write: impl FnOnce(&mut BytesMut)) -> Bytes {
    let mut buffer = take(length);
    write(&mut buffer);
    finish(buffer, length)
}

/// A copy of `bytes`.
pub fn copy(bytes: &[u8]) -> Bytes {
    build(bytes.len(), |buffer| buffer.extend_from_slice(bytes))
}

fn take(length: usize) -> BytesMut {
    if length > SHARING_BYTES_MAX {
        return BytesMut::with_capacity(length);
    }
    let mut rest = REST_OF_CHUNK.try_with(Cell::take).ok().flatten().unwrap_or_default();
    if rest.try_reclaim(length) { rest } else { BytesMut::with_capacity(CHUNK_BYTES) }
}

fn finish(mut buffer: BytesMut, length: usize) -> Bytes {
    if length > SHARING_BYTES_MAX {
        return buffer.freeze();
    }
    let bytes = buffer.split().freeze();
    // A thread that is ending keeps nothing.
    let _ = REST_OF_CHUNK.try_with(|rest| rest.set(Some(buffer)));
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_keep_their_contents_while_later_ones_are_built() {
        let content = |number: usize| vec![number as u8; number * 7 % 700];
        let kept: Vec<Bytes> = (0..300).map(|number| copy(&content(number))).collect();
        let nested = build(2, |outer| outer.extend_from_slice(&copy(b"ab")));
        assert_eq!(nested, &b"ab"[..]);
        assert!(kept.iter().enumerate().all(|(number, bytes)| *bytes == content(number)));
    }

    #[test]
    fn small_buffers_are_adjacent() {
        let [first, second] = [copy(b"abc"), copy(b"def")];
        assert_eq!(first.as_ptr_range().end, second.as_ptr());
    }
}
