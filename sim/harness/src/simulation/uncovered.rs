//! What a verdict says nothing about: faults that the system has not asked for, checks that are off, and what escaped the simulation.
//!
//! Each phrase continues "not covered: …".

use std::collections::BTreeSet;

use stormglass_runtime::escapes;

use super::execute::Executed;
use crate::scenario::Scenario;
use crate::system::{System, Workload};

/// The most escapes that a run or a campaign lists.
pub(super) const LISTED_MAX: usize = 20;

pub(super) fn of<S: System, W: Workload<S>>(scenario: &Scenario, executed: &Executed) -> BTreeSet<String> {
    let Executed { record, sealed, .. } = executed;
    let injected = scenario.faults.iter().map(|fault| fault.action.declaration().key);
    let keys: Vec<&str> = injected.chain(S::FAULTS.iter().copied()).collect();
    let lacks = |wanted: &[&str]| !wanted.iter().any(|key| keys.contains(key));
    let has_network_faults = crate::fault::all().any(|fault| fault.is_of_the_network() && keys.contains(&fault.key));
    let gaps = [
        (lacks(&["crash", "rolling_restart"]), "crashes; add `crash` to System::FAULTS"),
        (lacks(&["pause"]), "pauses; add `pause` to System::FAULTS"),
        (sealed.counters.messages_sent > 0 && !has_network_faults, "network faults; add `partition` to System::FAULTS"),
        (sealed.counters.disk.appends > 0 && lacks(&["disk_error"]), "I/O errors; add `disk_error` to System::FAULTS"),
        (
            record.has_read_wall_clock && lacks(&["clock_skew", "clock_step", "clock_strobe"]),
            "wrong clocks, although `SystemTime` was read; add `clock_skew` to System::FAULTS",
        ),
        (!W::LINEARIZABLE, "the replies, because Workload::LINEARIZABLE is false"),
        (record.has_no_states && scenario.nodes > 1, "whether the nodes converge; implement `state`"),
        (!escapes::ARE_NOTICED, "real files, sockets and threads; the feature `interpose` refuses them on Linux"),
        (true, "races between two awaits; statics that a restart would reset"),
    ];
    let gaps = gaps.into_iter().filter(|(is_open, _)| *is_open).map(|(_, phrase)| phrase.to_string());
    gaps.chain(record.escapes.iter().cloned()).collect()
}

/// The lines of a report.
pub(super) fn text(phrases: &BTreeSet<String>) -> String {
    phrases.iter().map(|phrase| reports::wrapped(&format!("not covered: {phrase}")) + "\n").collect()
}
