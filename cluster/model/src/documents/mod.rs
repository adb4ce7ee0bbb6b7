//! JSON documents that support partial updates, and otherwise keep their original text.
//!
//! ```text
//!   json     lazily parsed values                                             numbers  exact comparison in any notation
//!   pointer  /address/city (RFC 6901)                                         decimal  exact sums
//!   stored_index  an index as it is stored                                    shape    transformations for migrations
//!   index    index entries and queries                                        ordered  order-preserving encoding of values
//!   refine   filters and projection                                           summary  Bloom filters of large arrays
//!   compound indexes on several paths                                         conversion  lossless migration of one document
//!   patch    [{"op": "add", "path": "/tags/-", "value": "new"}] (RFC 6902)    merge    {"address": {"city": null}} (RFC 7396)
//! ```
//!
//! Parsing JSON into maps and floats loses member order, numeric precision and string escapes. Here, everything outside the path to a
//! change keeps its original text. These are pure functions; `coordinator/caspaxos/` stores the results.

mod compound;
mod conversion;
mod decimal;
mod index;
mod json;
mod merge;
mod modification;
mod numbers;
mod ordered;
mod patch;
mod pointer;
mod refine;
mod shape;
mod stored_index;
mod summary;
#[cfg(test)]
mod tests;

use bytes::Bytes;

pub use self::conversion::Conversion;
pub use self::conversion::{Inferred, Side, are_same};
pub use self::decimal::Decimal;
pub use self::index::IndexDefinition;
pub use self::index::{Query, ValueFormat, entry, key_of, write_entry};
pub use self::json::check;
use self::json::{Json, Work};
pub use self::json::{Nesting, text as json_text};
pub use self::modification::Modification;
pub use self::pointer::path_steps;
pub use self::refine::{Comparison, Refinement};
pub use self::shape::Reshape;
pub use self::shape::{Syntax, outside_arrays};
pub use self::stored_index::IndexOn;

/// The maximum size of a schema, in bytes.
pub const MAX_SCHEMA_BYTES: usize = 64 << 10;

/// A partial update of a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Patch {
    /// A JSON Patch (RFC 6902): a list of operations, applied atomically.
    Operations(Bytes),
    /// A JSON Merge Patch (RFC 7396), in which `null` removes a member.
    Merge(Bytes),
}

/// Why a document or patch is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    /// The input is invalid in itself, regardless of the target document.
    #[error("{0}")]
    Malformed(String),
    /// The patch does not apply to the current document.
    #[error("{0}")]
    Conflict(String),
    /// A size or work limit is exceeded.
    #[error("{0}")]
    TooLarge(String),
}

/// The start of a user's text, short enough for an error message.
fn excerpt(text: &str) -> String {
    text.char_indices().nth(80).map_or_else(|| text.to_string(), |(end, _)| format!("{}...", &text[..end]))
}

impl Patch {
    /// Validates the patch alone, so that a malformed one is rejected before any read.
    pub fn check(&self) -> Result<(), DocumentError> {
        match self {
            Self::Operations(text) => patch::check_operations(json::text(text)?),
            Self::Merge(text) => check(text),
        }
    }

    /// The length of its text.
    pub fn bytes(&self) -> usize {
        match self {
            Self::Operations(text) | Self::Merge(text) => text.len(),
        }
    }

    /// Applies the patch. A merge patch creates the document if it does not exist. Any input is safe: both are validated first, and
    /// depth, size, memory and work are bounded during the evaluation.
    pub fn apply(&self, document: Option<&[u8]>) -> Result<Bytes, DocumentError> {
        self.check()?;
        document.map_or(Ok(()), check)?;
        let mut work = Work::of_patch();
        let changed = match (self, document) {
            (Self::Operations(operations), Some(document)) => {
                let mut root = Json::of(json::text(document)?);
                patch::apply(&mut root, json::text(operations)?, &mut work)?;
                root.to_text(&mut work)?
            }
            (Self::Operations(_), None) => {
                return Err(DocumentError::Conflict("the document to patch does not exist".to_string()));
            }
            (Self::Merge(patch), document) => {
                let mut root = Json::of(json::text(document.unwrap_or(b"null"))?);
                merge::apply(&mut root, Json::of(json::text(patch)?), &mut work)?;
                root.to_text(&mut work)?
            }
        };
        Ok(Bytes::from(changed))
    }
}
