//! Reads what a released report (`RunFacts`) holds only as text.
//!
//! That type cannot gain a field, and a signature must also be computable from the JSON that another process printed.

use reports::facts::ExpectationFact;

use crate::panics::PANICKED_AT;

/// The location of a panic, such as `wal/mod.rs:120`, from the note of a verdict line.
pub(super) fn panic_location(note: &str) -> Option<&str> {
    let (_, rest) = note.split_once(PANICKED_AT)?;
    Some(rest.split(": ").next().unwrap_or(rest))
}

/// Whether a verdict line demands a minimum number of anomalies.
pub(super) fn is_lower_bound(expectation: &ExpectationFact) -> bool {
    expectation.demanded.starts_with('>') && !expectation.name.starts_with("availability")
}
