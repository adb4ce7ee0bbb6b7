//! Commands that move many rows at once: `batch`, `import` and `export`.
//!
//! ```text
//!   import   file ─▶ format (rows, with their lines) ─▶ lanes (batches, by key) ─▶ nodes        checkpoint: rows done
//!   export   nodes ─▶ pages of a scan ─▶ format ─▶ file                                         checkpoint: next key, bytes written
//! ```
//!
//! `format` needs no node. `keyspace.rs` finds out what a keyspace holds, and `nodes.rs` chooses nodes and paces retries.

pub(crate) mod batch;
mod checkpoint;
pub(crate) mod export;
mod format;
pub(crate) mod import;
mod keyspace;
mod nodes;
mod pages;
mod progress;
