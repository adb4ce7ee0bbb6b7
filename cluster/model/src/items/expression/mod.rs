//! Conditions, updates and projections, parsed from expressions or built from the legacy parameters.
//!
//! ```text
//!   text ─▶ tokens ─▶ a tree in which the placeholders are replaced ─▶ evaluated on an item
//! ```
//!
//! An expression has at most 4 KiB, 300 operators and 300 levels of parentheses. Nothing here does I/O.

mod condition;
mod key_condition;
pub mod legacy;
mod parser;
mod path;
mod projection;
mod scope;
mod update;

pub use self::condition::{Comparator, Condition, Operand, TYPE_NAMES};
pub use self::key_condition::{KeyCondition, KeyTest};
pub use self::path::{Path, Step};
pub use self::projection::Projection;
pub use self::scope::Scope;
pub use self::update::{Action, Term, Update};
