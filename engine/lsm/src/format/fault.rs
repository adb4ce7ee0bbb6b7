//! Decoding errors for logs and tables, with messages written for operators.
//!
//! ```text
//!   unreadable   the bytes do not form a record. In a log this is a torn write or corruption, and `wal` decides which.
//!                A table is synced before it is referenced, so there it is always corruption
//!   impossible   the checksum is valid, so the bytes are as written, but they contradict the format, the preceding log or
//!                the rest of the table
//! ```
//!
//! A fault only describes what is wrong. Determining the cause and the remedy needs the surrounding evidence.

use super::operation::Sequence;

/// A defect in the bytes of a log or a table.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The file is shorter than its preamble.
    #[error("truncated preamble: {available} of {needed} bytes")]
    ShortPreamble {
        /// Bytes in the file.
        available: u64,
        /// The size of a preamble.
        needed: u64,
    },
    /// The file does not start with the expected magic number.
    #[error("invalid log preamble")]
    WrongMagic,
    /// The file ends inside a record header.
    #[error("truncated record header: {available} of {needed} bytes")]
    ShortHeader {
        /// Bytes remaining.
        available: u64,
        /// The size of a header.
        needed: u64,
    },
    /// A header of zeros: space that was allocated and never written.
    #[error("the record header is all zeros")]
    ZeroHeader,
    /// The payload length extends past the end of the file or exceeds the maximum record size.
    #[error("invalid length: the header declares {length} bytes of payload, but {available} remain")]
    ImpossibleLength {
        /// The payload length in the header.
        length: u32,
        /// Bytes remaining after the header.
        available: u64,
    },
    /// The checksum does not match.
    #[error("bad checksum: stored {stored:#010x}, computed {computed:#010x}")]
    BadChecksum {
        /// The checksum in the header.
        stored: u32,
        /// The checksum of the bytes.
        computed: u32,
    },
    /// The checksum is valid, but the record type is unknown.
    #[error("unknown record type {kind}")]
    UnknownType {
        /// The type byte.
        kind: u8,
    },
    /// The checksum is valid, but header fields contradict each other or the file.
    #[error("inconsistent record header: {what}")]
    ImpossibleHeader {
        /// Which field.
        what: &'static str,
    },
    /// The checksum is valid, but the payload cannot be decoded.
    #[error("malformed payload")]
    MalformedPayload,
    /// The record's sequence number does not continue the preceding log.
    #[error("the record starts at sequence {found}, expected {expected}")]
    SequenceBreak {
        /// The expected sequence.
        expected: Sequence,
        /// The record's sequence.
        found: Sequence,
    },
    /// A segment is missing, although a later segment or the manifest refers to it.
    #[error("the segment is missing (expected {length_bytes} bytes)")]
    SegmentMissing {
        /// Its length, as recorded by its successor.
        length_bytes: u64,
    },
    /// The segment's length differs from the length that its successor records.
    #[error("the segment ends at {found_bytes}, but the next segment records its length as {expected_bytes} bytes")]
    SegmentLength {
        /// The recorded length.
        expected_bytes: u64,
        /// The actual length.
        found_bytes: u64,
    },
    /// A referenced file is missing.
    #[error("the file is missing")]
    FileMissing,
    /// The manifest and a table contradict each other.
    #[error("the table does not match the manifest: {what}")]
    NotTheTable {
        /// What differs.
        what: &'static str,
    },
    /// A table block or footer extends past the end of the file.
    #[error("truncated block: {available} of {needed} bytes")]
    ShortBlock {
        /// Bytes available.
        available: u64,
        /// The size of the block.
        needed: u64,
    },
    /// The file does not end with a table footer.
    #[error("invalid table footer")]
    WrongFooter,
    /// The footer is valid but belongs to another table.
    #[error("the footer belongs to table {found}, expected table {expected}")]
    WrongTable {
        /// The number in the footer.
        found: u64,
        /// The number in the file name.
        expected: u64,
    },
    /// The checksum is valid, but the compression type is unknown.
    #[error("unknown block compression {kind}")]
    UnknownCompression {
        /// The compression byte.
        kind: u8,
    },
    /// The checksum is valid, but the uncompressed length exceeds the maximum block size.
    #[error("invalid uncompressed block length: {length} bytes")]
    ImpossibleBlock {
        /// The declared length.
        length: u64,
    },
    /// The checksum is valid, but the block cannot be decoded.
    #[error("malformed block: {what}")]
    MalformedBlock {
        /// Which part of it.
        what: &'static str,
    },
    /// A required table property is missing.
    #[error("missing table property: {what}")]
    MissingProperty {
        /// The missing property.
        what: &'static str,
    },
    /// The table's contents are inconsistent with its metadata.
    #[error("inconsistent table: {what}")]
    TableContradiction {
        /// The inconsistent part.
        what: &'static str,
    },
}

impl Fault {
    /// True if the bytes are unreadable, which a torn write could explain. A crash cannot explain the other faults, in which
    /// intact bytes are inconsistent.
    pub(crate) fn may_be_a_torn_write(&self) -> bool {
        match self {
            Self::ShortPreamble { .. }
            | Self::WrongMagic
            | Self::ShortHeader { .. }
            | Self::ZeroHeader
            | Self::ImpossibleLength { .. }
            | Self::BadChecksum { .. }
            | Self::ShortBlock { .. }
            | Self::WrongFooter => true,
            Self::UnknownType { .. }
            | Self::ImpossibleHeader { .. }
            | Self::MalformedPayload
            | Self::SequenceBreak { .. }
            | Self::SegmentMissing { .. }
            | Self::SegmentLength { .. }
            | Self::FileMissing
            | Self::NotTheTable { .. }
            | Self::WrongTable { .. }
            | Self::UnknownCompression { .. }
            | Self::ImpossibleBlock { .. }
            | Self::MalformedBlock { .. }
            | Self::MissingProperty { .. }
            | Self::TableContradiction { .. } => false,
        }
    }
}
