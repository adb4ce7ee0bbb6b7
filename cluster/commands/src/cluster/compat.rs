//! Reads the status entries of released builds.
//! They lack `disk_state`, and tell the faults of a disk apart only by their text.

use super::condition::Facts;

pub(super) fn disk_state(facts: &Facts) -> &'static str {
    // A node names its own obstacles before those of other replicas.
    let is_full = facts.get("cannot_write_reason").is_some_and(|reasons| reasons.starts_with("the disk is full"));
    match facts.get("engine_state").filter(|state| *state != "healthy") {
        Some(fault) if fault.starts_with("the disk is hung") => "hung",
        Some(_) => "read_only",
        None if is_full || facts.contains_key("disk_full") => "full",
        None => "healthy",
    }
}
