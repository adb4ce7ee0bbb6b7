//! The nodes' write stalls and peak memory.
//!
//! Stalls are the engines' own counts, and `run::memory` samples the memory.

use super::super::memory::Memory;
use super::super::nodes::EngineWrites;
use super::{Measurement, Observed, Value};
use crate::scenario::{share_text, time_text};

pub(super) fn writes_held_back(observed: &Observed) -> Measurement {
    let EngineWrites { committed, held_back } = observed.writes;
    let whole = committed.max(1);
    let ppm = (u128::from(held_back) * 1_000_000 / u128::from(whole)) as u32;
    Measurement {
        value: Value::Share { part: held_back, whole },
        text: format!("{} ({held_back} of {committed})", share_text(ppm / 100 * 100)),
        ..Measurement::of_number(held_back, committed)
    }
}

pub(super) fn memory(observed: &Observed) -> Measurement {
    let Memory { looks, most_bytes, most_of } = observed.memory;
    let peak = most_of.map(|(node, micros)| format!(" ({node} at {})", time_text(micros / 1_000 * 1_000)));
    let text = format!("{}{}", engine::quantity::format_bytes(most_bytes), peak.unwrap_or_default());
    Measurement { text, ..Measurement::of_number(most_bytes, looks) }
}
