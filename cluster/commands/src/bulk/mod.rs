//! Commands that move many rows at once: `batch`, `import` and `export`.
//!
//! ```text
//!   import   file ─▶ format (rows, with their lines) ─▶ lanes (batches, by key) ─▶ nodes        checkpoint: rows done
//!   export   nodes ─▶ pages of a scan ─▶ format ─▶ file                                         checkpoint: next key, bytes written
//! ```
//!
//! The formats are in `stormglass_server::formats`. `keyspace.rs` finds out what a keyspace holds, and `nodes.rs` chooses nodes and paces retries.

pub(crate) mod batch;
mod checkpoint;
pub(crate) mod export;
pub(crate) mod import;
mod input;
mod keyspace;
mod nodes;
mod pages;
mod progress;
