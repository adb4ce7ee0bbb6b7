//! The summary sentences of the amplification report: where bytes are written, and why.
//!
//! ```text
//!   ways ─▶ "36% of the bytes are written by merges of level 4 into level 5: each byte that moves down is merged with 5.6 ..."
//!   budget ─▶ "Reading and writing for this takes 336 MB a second of the disk's 400 MB: 84%. ..."
//! ```

use super::{AmplificationFacts, BudgetFact, WayFact};
use crate::numbers::{bytes, count};

/// A time in the unit that suits it.
pub(super) fn time(seconds: f64) -> String {
    match seconds {
        _ if seconds < 1.0 => format!("{:.0} ms", seconds * 1_000.0),
        _ if seconds < 120.0 => format!("{seconds:.0} s"),
        _ if seconds < 7_200.0 => format!("{:.0} min", seconds / 60.0),
        _ if seconds < 172_800.0 => format!("{:.1} h", seconds / 3_600.0),
        _ => format!("{:.1} days", seconds / 86_400.0),
    }
}

/// The label of a level pair: `memory to level 0`.
pub(super) fn way(way: &WayFact) -> String {
    match way.from {
        None => format!("flush to level {}", way.to),
        Some(from) if from == way.to => format!("within level {from}"),
        Some(from) => format!("level {from} to level {}", way.to),
    }
}

/// Explains a level pair's write cost.
pub(super) fn cause(way: &WayFact) -> String {
    let along = way.bytes_read.saturating_sub(way.bytes_moved) as f64 / way.bytes_moved.max(1) as f64;
    match way.from {
        None => "a flush writes the newest value of each key once".to_string(),
        Some(_) if along < 0.05 => "whole runs are merged into a new one, without rewriting lower levels".to_string(),
        Some(_) => format!("each byte moved down is merged with {along:.1} bytes already there"),
    }
}

/// Splits write amplification into flushes and compactions.
pub(super) fn sum(facts: &AmplificationFacts) -> String {
    let merges: u64 = facts.ways.iter().filter(|way| way.from.is_some()).map(|way| way.bytes_written).sum();
    let a_byte = |bytes: u64| bytes as f64 / facts.user_bytes.max(1) as f64;
    format!(
        "Total write amplification is {:.2}: {:.2} from flushes and {:.2} from compactions.",
        facts.write(),
        a_byte(facts.written() - merges),
        a_byte(merges)
    )
}

/// Names the largest source of writes.
pub(super) fn headline(facts: &AmplificationFacts) -> String {
    let Some(largest) = facts.ways.iter().max_by_key(|way| way.bytes_written) else {
        return "Nothing was written to tables.".to_string();
    };
    let share = largest.bytes_written as f64 / facts.written().max(1) as f64 * 100.0;
    let what = match largest.from {
        None => "flushes".to_string(),
        Some(from) if from == largest.to => format!("compactions within level {from}"),
        Some(from) => format!("compactions of level {from} into level {}", largest.to),
    };
    format!("{share:.0}% of the bytes are written by {what}: {}.", cause(largest))
}

/// Whether the disk keeps up, and until when.
pub(super) fn budget(budget: &BudgetFact) -> String {
    let BudgetFact { given_bytes_per_second: given, needed_bytes_per_second: needed, .. } = budget;
    let part = budget.part(*needed);
    let use_of_disk = format!(
        "Reads and writes use {} per second of the disk's {}: {}%.",
        bytes(*needed as f64),
        bytes(*given as f64),
        count((part * 100.0).round() as u64)
    );
    let outcome = match budget.first_held_back_seconds {
        None => "Writes never stall.".to_string(),
        Some(first) => format!(
            "{}Writes stall for {} in total, first after {}.",
            if part > 1.0 { "Compaction never catches up. " } else { "" },
            time(budget.held_back_seconds),
            time(first)
        ),
    };
    format!("{use_of_disk} {outcome}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_the_unit_that_suits_them() {
        assert_eq!(
            [0.2, 90.0, 600.0, 9_000.0, 864_000.0].map(time),
            ["200 ms", "90 s", "10 min", "2.5 h", "10.0 days"]
        );
    }
}
