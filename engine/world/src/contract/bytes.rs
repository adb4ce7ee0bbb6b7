//! Conformance checks for file contents.
//!
//! ```text
//!   append     returns the offset of its first byte; chunks are written in order, without gaps
//!   read_at    sees completed appends through any handle; short only at end of file
//!   truncate   shortens the file; the next append starts at the new end
//! ```

use std::path::Path;

use ::bytes::Bytes;

use super::{content, file_with, folder, must, must_refuse};
use crate::{Access, Disk, DiskErrorKind, File};

/// Runs all checks of this module.
pub async fn conform<D: Disk>(disk: &D, root: &Path) {
    own_writes_are_read(disk, root).await;
    a_second_handle_reads_what_was_appended(disk, root).await;
    reads_are_short_only_at_the_end(disk, root).await;
    appends_land_at_the_end_in_chunk_order(disk, root).await;
    a_long_append_arrives_whole(disk, root).await;
    truncation_moves_the_end(disk, root).await;
    a_reopened_file_goes_on_at_its_end(disk, root).await;
    a_reading_handle_refuses_to_write(disk, root).await;
}

/// A read sees every completed append of the same handle, synced or not.
pub async fn own_writes_are_read<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "own-writes").await.join("file");
    let file = file_with(disk, &path, b"thunder").await;
    assert_eq!(&content(&file).await[..], b"thunder", "violated: a handle reads what it appended");
    must(file.sync().await, "a written file can be synced");
    assert_eq!(&content(&file).await[..], b"thunder", "violated: a sync changes no content");
    must(file.sync().await, "a file without new bytes can be synced");
}

/// A second handle sees appends, even those made after it was opened.
pub async fn a_second_handle_reads_what_was_appended<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "second-handle").await.join("file");
    let writer = file_with(disk, &path, b"one").await;
    let reader = must(disk.open(&path, Access::Read).await, "an existing file can be opened for reading");
    assert_eq!(
        &content(&reader).await[..],
        b"one",
        "violated: a second handle reads what was appended before it opened"
    );
    must(writer.append(vec![Bytes::from_static(b"two")]).await, "a file can be appended to while others read it");
    assert_eq!(
        &content(&reader).await[..],
        b"onetwo",
        "violated: a second handle reads what was appended after it opened"
    );
}

/// Reads are short at the end of the file and empty beyond it. No offset causes an error.
pub async fn reads_are_short_only_at_the_end<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "short-reads").await.join("file");
    let file = file_with(disk, &path, b"0123456789").await;
    let cases: [(u64, usize, &[u8]); 8] = [
        (0, 10, b"0123456789"),
        (3, 4, b"3456"),
        (8, 100, b"89"),
        (0, 0, b""),
        (10, 1, b""),
        (1_000, 5, b""),
        (u64::MAX, 1, b""),
        (2, usize::MAX, b"23456789"),
    ];
    for (offset, length, expected) in cases {
        let read = must(file.read_at(offset, length).await, "a read past the end is short, not an error");
        assert_eq!(
            read, expected,
            "violated: a read of {length} bytes at {offset} of a 10-byte file returns the available bytes"
        );
    }
}

/// An append returns the offset of its first byte. Empty chunks and empty appends write nothing.
pub async fn appends_land_at_the_end_in_chunk_order<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "appends").await.join("file");
    let file = must(disk.create(&path).await, "a file can be created under an unused name");
    let appends: [(&[&'static [u8]], u64); 5] =
        [(&[b"ab", b"c"], 0), (&[], 3), (&[b"", b"d", b""], 3), (&[b""], 4), (&[b"e", b"f", b"g"], 4)];
    for (chunks, expected_offset) in appends {
        let chunks = chunks.iter().map(|chunk| Bytes::from_static(chunk)).collect();
        let offset = must(file.append(chunks).await, "a file can be appended to");
        assert_eq!(offset, expected_offset, "violated: an append returns the offset of its first byte");
    }
    assert_eq!(&content(&file).await[..], b"abcdefg", "violated: chunks are appended contiguously and in order");
    let many: Vec<Bytes> = (0..3_000_u32).map(|number| Bytes::copy_from_slice(&number.to_le_bytes())).collect();
    let expected: Vec<u8> = many.iter().flat_map(|chunk| chunk.iter().copied()).collect();
    let offset = must(file.append(many).await, "thousands of chunks can be appended at once");
    let read = must(file.read_at(offset, expected.len()).await, "an open file can be read");
    assert_eq!(read, expected, "violated: thousands of chunks are appended contiguously and in order");
}

/// A 1 MiB append and a 1 MiB read each complete in one call.
pub async fn a_long_append_arrives_whole<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "long-append").await.join("file");
    let file = file_with(disk, &path, b"head").await;
    let long: Bytes = (0..1_048_576_u32).map(|index| (index.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
    let chunks = vec![long.slice(..700_001), long.slice(700_001..700_002), long.slice(700_002..)];
    let offset = must(file.append(chunks).await, "a megabyte can be appended at once");
    assert_eq!(offset, 4, "violated: an append returns the offset of its first byte");
    let read = must(file.read_at(4, long.len()).await, "a megabyte can be read at once");
    assert!(read == long, "violated: a read of a megabyte gives all of it");
    let tail = must(file.append(vec![Bytes::from_static(b"tail")]).await, "a file can be appended to");
    assert_eq!(tail, 4 + 1_048_576, "violated: an append starts where the previous one ended");
}

/// After a truncation the next append starts at the new end. Truncation cannot extend a file.
pub async fn truncation_moves_the_end<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "truncation").await.join("file");
    let file = file_with(disk, &path, b"keep and lose").await;
    must_refuse(file.truncate(14).await, DiskErrorKind::InputOutput, "a file cannot be truncated beyond its length");
    must(file.truncate(13).await, "a file can be truncated to its own length, even after a rejected truncation");
    must(file.truncate(4).await, "a file can be truncated");
    assert_eq!(
        must(file.len().await, "an open file has a length"),
        4,
        "violated: a truncated file has the requested length"
    );
    let offset = must(file.append(vec![Bytes::from_static(b"ing")]).await, "a truncated file can be appended to");
    assert_eq!(offset, 4, "violated: an append after a truncation starts at the new end");
    assert_eq!(&content(&file).await[..], b"keeping", "violated: truncated bytes are gone");
    must(file.truncate(0).await, "a file can be truncated to zero");
    assert_eq!(&content(&file).await[..], b"", "violated: a file truncated to zero is empty");
    must(file.sync().await, "a truncated file can be synced");
}

/// Appends to a reopened file start at its end.
pub async fn a_reopened_file_goes_on_at_its_end<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "reopened").await.join("file");
    drop(file_with(disk, &path, b"first").await);
    let file = must(disk.open(&path, Access::Append).await, "an existing file can be opened for appending");
    assert_eq!(must(file.len().await, "an open file has a length"), 5, "violated: a reopened file has its length");
    let offset = must(file.append(vec![Bytes::from_static(b"second")]).await, "a reopened file can be appended to");
    assert_eq!(offset, 5, "violated: a reopened file is appended to at its end");
    assert_eq!(&content(&file).await[..], b"firstsecond", "violated: reopening changes no content");
}

/// An `Access::Read` handle rejects appends, truncations and syncs, and leaves the file unchanged.
pub async fn a_reading_handle_refuses_to_write<D: Disk>(disk: &D, root: &Path) {
    let path = folder(disk, root, "read-only").await.join("file");
    drop(file_with(disk, &path, b"untouched").await);
    let reader = must(disk.open(&path, Access::Read).await, "an existing file can be opened for reading");
    let append = reader.append(vec![Bytes::from_static(b"!")]).await;
    must_refuse(append, DiskErrorKind::ReadOnly, "a handle opened for reading refuses to append");
    must_refuse(reader.truncate(0).await, DiskErrorKind::ReadOnly, "a handle opened for reading refuses to truncate");
    must_refuse(reader.sync().await, DiskErrorKind::ReadOnly, "a handle opened for reading refuses to sync");
    assert_eq!(&content(&reader).await[..], b"untouched", "violated: refused writes change nothing");
}
