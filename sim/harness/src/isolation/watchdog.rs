//! Decides whether a process hangs: it makes no progress, and either sleeps or uses up its CPU time or memory.
//!
//! Waiting for a processor counts as neither, so a busy machine causes no finding. Without `/proc`, real time stands for CPU time.

use std::fs;
use std::path::Path;
use std::time::Duration;

/// The time between two observations.
pub(super) const PERIOD: Duration = Duration::from_millis(20);

/// Linux reports CPU time in this unit.
const TICK: Duration = Duration::from_millis(10);

/// What one poll may allocate: 4 GiB in pages of 4 KiB.
const GROWTH_PAGES_MAX: u64 = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hang {
    Blocked,
    Busy,
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usage {
    cpu: Duration,
    resident_pages: u64,
    is_asleep: bool,
}

/// The fields of a `stat` file, from the state on.
fn stat(folder: &Path) -> Option<Vec<String>> {
    let text = fs::read_to_string(folder.join("stat")).ok()?;
    Some(text.rsplit_once(')')?.1.split_whitespace().map(str::to_string).collect())
}

/// A thread whose log waits for a pager or a terminal is not.
fn is_asleep(thread: &Path) -> bool {
    let is_writing = |function: String| function.contains("pipe_write") || function == "wait_woken";
    stat(thread).is_some_and(|fields| fields[0] == "S")
        && !fs::read_to_string(thread.join("wchan")).is_ok_and(is_writing)
}

impl Usage {
    pub(super) fn of(process: libc::pid_t) -> Option<Self> {
        let folder = Path::new("/proc").join(process.to_string());
        let fields = stat(&folder)?;
        let number = |place: usize| fields.get(place)?.parse::<u32>().ok();
        let is_asleep = fs::read_dir(folder.join("task")).ok()?.flatten().all(|thread| is_asleep(&thread.path()));
        Some(Self { cpu: TICK * (number(11)? + number(12)?), resident_pages: number(21)?.into(), is_asleep })
    }
}

pub(super) struct Watchdog {
    cpu_max: Duration,
    blocked_max: Duration,
    elapsed: Duration,
    blocked: Duration,
    beat: Option<u64>,
    /// When the beat last changed.
    since: Usage,
}

impl Watchdog {
    pub(super) fn new(cpu_max: Duration, blocked_max: Duration) -> Self {
        Self {
            cpu_max,
            blocked_max,
            elapsed: Duration::ZERO,
            blocked: Duration::ZERO,
            beat: None,
            since: Usage::default(),
        }
    }

    /// A process without a `beat` may compute, but not sleep.
    pub(super) fn observe(&mut self, beat: Option<u64>, usage: Option<Usage>) -> Option<Hang> {
        self.elapsed += PERIOD;
        let usage = usage.unwrap_or(Usage { cpu: self.elapsed, ..Usage::default() });
        let has_advanced = std::mem::replace(&mut self.beat, beat) != beat;
        self.blocked = if usage.is_asleep && !has_advanced { self.blocked + PERIOD } else { Duration::ZERO };
        if has_advanced || beat.is_none() {
            self.since = usage;
        }
        if self.blocked >= self.blocked_max {
            return Some(Hang::Blocked);
        }
        let has_grown = usage.resident_pages > self.since.resident_pages + GROWTH_PAGES_MAX;
        (has_grown || usage.cpu.saturating_sub(self.since.cpu) > self.cpu_max).then_some(Hang::Busy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(beat: fn(u32) -> Option<u64>, usage: fn(u32) -> Usage) -> Option<Hang> {
        let mut watchdog = Watchdog::new(50 * PERIOD, 10 * PERIOD);
        (0..100).find_map(|round| watchdog.observe(beat(round), Some(usage(round))))
    }

    #[test]
    fn only_a_process_that_could_advance_and_does_not_hangs() {
        let busy = |round| Usage { cpu: round * PERIOD, ..Usage::default() };
        let growing = |round| Usage { resident_pages: u64::from(round) << 16, ..Usage::default() };
        assert_eq!(verdict(|_| Some(1), busy), Some(Hang::Busy));
        assert_eq!(verdict(|_| Some(1), growing), Some(Hang::Busy));
        assert_eq!(verdict(|_| Some(1), |_| Usage { is_asleep: true, ..Usage::default() }), Some(Hang::Blocked));
        assert_eq!(verdict(|_| Some(1), |_| Usage::default()), None, "it waits for a processor");
        assert_eq!(verdict(|round| Some((round / 40).into()), busy), None);
        assert_eq!(verdict(|_| None, busy), None);
    }
}
