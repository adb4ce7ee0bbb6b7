//! Shared support for reading and writing scenario files: YAML with field paths, values with units, and validation errors.
//!
//! ```text
//!   text ──load──▶ Node ──tree──▶ Text, with its FieldPath ──checker, units──▶ 1_500_000 microseconds, node n2, ...
//!                                                                 ╰──▶ Flaw: the error and a suggested fix
//!          ◀─────────────────────────────write──────────────────────────────────────────────────────╯
//! ```
//!
//! `scenario` and `fault` both depend on this module. It depends on neither, and does not define their keys.

mod checker;
mod contradiction;
mod flaw;
mod link;
pub mod load;
mod path;
mod text;
mod tree;
pub mod units;
mod write;

pub use checker::{Checker, member_name, node_name, positive_time, word};
pub use contradiction::Contradiction;
pub use flaw::Flaw;
pub use flaw::nearest;
pub use link::{Latency, Member};
pub use load::PlacedFlaw;
pub use path::FieldPath;
pub use text::{LatencyText, MapOrList, Text, TextMapOrList, TextOrList, TextOrMap};
pub use tree::{Node, Note, entries, value};
pub use units::decimal_text;
pub use units::{TIME_MICROS_MAX, TimeRange, WHOLE_PPM, share_text, time_signed_text, time_text};
pub use write::{field, list, map};
