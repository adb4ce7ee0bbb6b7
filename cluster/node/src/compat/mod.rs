//! Released types and encodings, and their conversions to the working types. Each keeps its public path through a re-export.
//!
//! A released type is used directly until it needs a new field or variant. Then its shape moves here, and the working type is private or
//! `#[non_exhaustive]`. Where a released encoding carries one feature in the field of another, only this module knows.
//!
//! | file | released | working |
//! |---|---|---|
//! | `failure.rs`, `ending.rs` | `Failure`, `Completed`, codes as a suffix | `Error`, `Reported` |
//! | `causes.rs` | contention and overload, which only a message states | |
//! | `wire.rs`, `frames.rs` | `Body`, `ReplicaReply` | `Message` |
//! | `requests.rs`, `replies.rs` | several requests in one body, `ClientReply` | `api` |
//! | `metadata/`, `group.rs` | `Command`, `Request`, `Reply`, commands as a `Set` of `/command` | `metadata::command` |
//! | `index.rs` | `IndexOn`, paths joined by ` ~ ` | `IndexDefinition` |
//! | `client.rs` | `Client::expiry_of`, and the reads that need it | `Entry`, `Rows` |
//! | `tables.rs` | `TABLES` | `SYSTEM_TABLES` |

pub(crate) mod causes;
pub(crate) mod client;
mod ending;
pub(crate) mod failure;
pub(crate) mod frames;
mod group;
pub(crate) mod index;
pub(crate) mod metadata;
pub(crate) mod replies;
pub(crate) mod requests;
pub(crate) mod tables;
pub(crate) mod wire;
