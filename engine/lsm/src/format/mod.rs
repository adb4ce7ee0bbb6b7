//! On-disk encodings. Pure and synchronous: no I/O and no policy.
//!
//! ```text
//!   operation   sequence numbers, write operations, batch payloads
//!   record      the 32-byte header of every log record
//!   segment     a log file's preamble, and the record that links it to its predecessor
//!   entry       key versions and range tombstones
//!   block       prefix-compressed data blocks;  seal: block compression and checksums
//!   filter      Bloom filters;  index: block indexes;  partition: both in one block
//!   properties  table metadata;  table: the footer;  tombstones: the range tombstone block
//!   marker      the file that identifies a Stormglass data directory
//!   checksum    masked CRC32, seeded with the file number and offset
//!   varint      variable-length integers
//!   fault       decoding errors
//! ```
//!
//! Decoders accept untrusted input: they return a [`Fault`] instead of panicking, and never allocate based on an unchecked
//! length.

pub(crate) mod block;
pub(crate) mod checksum;
pub(crate) mod entry;
pub(crate) mod fault;
pub(crate) mod filter;
pub(crate) mod index;
pub(crate) mod marker;
pub(crate) mod operation;
pub(crate) mod partition;
pub(crate) mod properties;
pub(crate) mod record;
pub(crate) mod seal;
pub(crate) mod segment;
pub(crate) mod table;
pub(crate) mod tombstones;
pub(crate) mod varint;

pub use fault::Fault;
pub use operation::Sequence;
pub use seal::Compression;
