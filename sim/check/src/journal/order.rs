//! Detects whether a file's events are in real-time order.
//!
//! ```text
//!   client 0   ├─50──60─┤                    the file:  50 60 10 20 70 80        each client's events, one client after the other
//!   client 1  ├10─20┤       ├70─80┤          by time:   10 20 50 60 70 80
//! ```
//!
//! Per-client logs are often concatenated, in which case only the timestamps give the order. Otherwise the file order is
//! authoritative, as in Jepsen, whose timestamps may lag its log slightly. A file counts as concatenated if a call's end time
//! precedes the start time of a call that completed earlier in the file, or if each process's events are contiguous and the
//! timestamps go backwards.

use super::{Call, NEVER};
use crate::events::{Fault, Unit};

/// A call, by its line and the time at which it began.
type Begun = (u64, u32);

/// What is known of a file's order so far.
#[derive(Debug, Default)]
pub(crate) struct Order {
    /// By process: the latest call that had completed, in the file, before the one in flight was invoked.
    before: Vec<Begun>,
    /// The latest-starting call that has completed so far.
    latest: Begun,
    last_time: u64,
    last_process: Option<u32>,
    /// Number of runs of consecutive events from one process.
    runs: usize,
    events: u64,
    events_with_time: u64,
    goes_back: bool,
    is_shared_clock: bool,
    has_whole_seconds: bool,
    has_fractions: bool,
    /// The lines of two calls of which the second ended before the first began.
    contradiction: Option<(u32, u32)>,
}

/// The source of the event order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum By {
    /// File position, with or without timestamps.
    File { has_times: bool },
    /// Timestamps.
    Time,
}

impl Order {
    /// Records an event of the process with this id.
    pub(crate) fn event(&mut self, process: u32, time: Option<u64>, unit: Unit) {
        self.events += 1;
        if self.last_process != Some(process) {
            self.last_process = Some(process);
            self.runs += 1;
        }
        let Some(time) = time else { return };
        self.events_with_time += 1;
        self.is_shared_clock |= unit == Unit::Microseconds;
        self.has_fractions |= unit == Unit::Seconds;
        self.has_whole_seconds |= unit == Unit::Nanoseconds;
        self.goes_back |= time < self.last_time;
        self.last_time = time;
    }

    /// Records an invocation.
    pub(crate) fn invoked(&mut self, process: u32) {
        let at = process as usize;
        if at >= self.before.len() {
            self.before.resize(at + 1, (0, 0));
        }
        self.before[at] = self.latest;
    }

    /// Records the completion of a call that was invoked at time `begun` on `line`.
    pub(crate) fn completed(&mut self, process: u32, begun: Option<u64>, line: u32, ended: Option<u64>) {
        let (Some(begun), Some(ended)) = (begun, ended) else { return };
        let before = self.before.get(process as usize).copied().unwrap_or_default();
        if ended < before.0 {
            self.contradiction.get_or_insert((before.1, line));
        }
        self.latest = self.latest.max((begun, line));
    }

    /// Whether the file mixes integer and fractional seconds.
    pub(crate) fn mixes_seconds(&self) -> bool {
        self.has_fractions && self.has_whole_seconds
    }

    /// Chooses the event order for a history with this many processes.
    ///
    /// # Errors
    ///
    /// The line of an event whose timestamp contradicts its position, if some events have no timestamp.
    pub(crate) fn decide(&self, processes: usize) -> Result<By, (u32, Fault)> {
        let has_times = self.events_with_time == self.events;
        if has_times && self.is_shared_clock {
            return Ok(By::Time);
        }
        let stand_together = processes > 1 && self.runs == processes && self.goes_back;
        match self.contradiction {
            Some((line, other)) if !has_times => Err((other, Fault::NotInOrder { line })),
            Some(_) => Ok(By::Time),
            None if has_times && stand_together => Ok(By::Time),
            None => Ok(By::File { has_times }),
        }
    }
}

/// Converts integer seconds to nanoseconds, in a file that also has fractional seconds.
pub(crate) fn as_seconds(time: u64) -> u64 {
    if time < 1 << 40 { time * 1_000_000_000 } else { time }
}

/// Assigns event positions from the calls' start and end times. Calls that touch at one instant count as concurrent, so
/// invocations sort first.
pub(crate) fn place(calls: &mut [Call], moments: impl Fn(usize, &Call) -> (u64, u64)) {
    let mut events: Vec<(u64, bool, u32)> = Vec::with_capacity(2 * calls.len());
    for (number, call) in calls.iter().enumerate() {
        let (invoked, completed) = moments(number, call);
        events.push((invoked, false, number as u32));
        if call.completed != NEVER {
            events.push((completed.max(invoked), true, number as u32));
        }
    }
    events.sort_unstable();
    for (place, (_, completes, number)) in events.into_iter().enumerate() {
        let call = &mut calls[number as usize];
        let end = if completes { &mut call.completed } else { &mut call.invoked };
        *end = place as u32;
    }
}
