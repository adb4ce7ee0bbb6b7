//! Finite machines, load beyond the steady rate, and the checks that compare a run with its twin. Any system can have them.
//!
//! ```text
//!   plan.rs ─▶ the run ─▶ record.rs ─┬─▶ checks.rs ◀─ the record of a twin: the same seed and arrivals, without the trouble
//!                                    ╰─▶ report.rs
//! ```

mod checks;
mod plan;
mod record;
mod report;

pub use self::checks::{LoadCheck, Subject, Twin};
pub use self::plan::{LoadPlan, MachinePlan, Spike};
pub use self::record::{Attempt, Ending, Episode, LoadRecord, Metering};
