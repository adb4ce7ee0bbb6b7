//! A linearizability check for a single-writer register. It costs two atomic loads per read, so it barely slows the threads down.
//!
//! ```text
//!   begun   ──1────2────────3──▶  incremented before a write is sent
//!   known   ────1──────2──────▶   raised when a write is acknowledged or read
//!   a read  from known = 1 to begun = 3 may return 1, 2 or 3; no later read may return less
//! ```
//!
//! Changes are numbered, so linearizability only requires that a read returns a number between these two bounds.
//! Every eighth change is a deletion.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

/// Changes whose number is a multiple of this are deletions.
pub(super) const DELETED_ONE_IN: u64 = 8;

/// Whether a change deletes.
pub(super) fn is_deletion(change: u64) -> bool {
    change.is_multiple_of(DELETED_ONE_IN)
}

/// The bounds on a register's current change number. The register is empty before change 1.
#[derive(Debug, Default)]
pub(super) struct Register {
    begun: AtomicU64,
    known: AtomicU64,
}

impl Register {
    /// Returns the number of the next change. Call it before sending the write.
    pub(super) fn begin(&self) -> u64 {
        self.begun.fetch_add(1, SeqCst) + 1
    }

    /// Records that a change was acknowledged.
    pub(super) fn acknowledge(&self, change: u64) {
        self.known.fetch_max(change, SeqCst);
    }

    /// The lowest change that a read starting now may return.
    pub(super) fn least(&self) -> u64 {
        self.known.load(SeqCst)
    }

    /// Checks the result of a read that has just completed, and raises the lower bound.
    pub(super) fn judge(&self, least: u64, found: Option<u64>) -> Result<(), String> {
        let most = self.begun.load(SeqCst);
        let change = match found {
            Some(change) if is_deletion(change) => {
                return Err(format!("change {change} was a deletion, but has a value"));
            }
            Some(change) => change,
            None if least == 0 => return Ok(()),
            // Assume the earliest deletion that the read can have observed.
            None => least.next_multiple_of(DELETED_ONE_IN),
        };
        let told = if found.is_some() { format!("change {change}") } else { "nothing".to_string() };
        if change < least {
            return Err(format!("a read returned {told}, although {least} was acknowledged or read before it began"));
        }
        if change > most {
            return Err(format!("a read returned {told} after change {least}, but only {most} have begun"));
        }
        self.known.fetch_max(change, SeqCst);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_are_monotonic_and_never_older_than_what_is_known() {
        let register = Register::default();
        assert_eq!(register.judge(register.least(), None), Ok(()));
        assert!(register.judge(0, Some(1)).is_err_and(|told| told.contains("only 0 have begun")));
        let (first, second) = (register.begin(), register.begin());
        register.acknowledge(first);
        let least = register.least();
        assert!(register.judge(least, None).is_err(), "an acknowledged value is missing");
        assert_eq!(register.judge(least, Some(second)), Ok(()));
        assert_eq!(register.judge(least, Some(first)), Ok(()), "a read that began before may still find the older one");
        assert!(register.judge(register.least(), Some(first)).is_err(), "a newer one was read");
    }

    #[test]
    fn nothing_is_found_only_after_a_deletion() {
        let register = Register::default();
        for _ in 0..9 {
            register.begin();
        }
        register.acknowledge(7);
        assert_eq!(register.judge(7, None), Ok(()), "change 8 may have been made");
        assert!(register.judge(9, None).is_err(), "the next deletion has not begun");
        assert!(register.judge(7, Some(8)).is_err(), "a deletion has no value");
    }
}
