//! The contents of files that are overwritten in place, and what a crash leaves of them.
//!
//! ```text
//!   durable ── write ── set_len ── sync ── write ── write ── sync      the changes since, each with its time
//!                                               ▲ a crash here: later changes never happened
//! ```
//!
//! At a power loss, each sector keeps its first few unsynced writes, and the next one may be torn. Bytes outside a write never change.
//! The length is one that the file had since the last sync, whatever became of the writes.

use std::collections::{BTreeMap, VecDeque};

use stormglass_world::Rng;

use super::content::SECTOR_BYTES;
use super::settings::{PowerLoss, Survival};

#[derive(Debug)]
pub(super) enum Change {
    Write { offset: usize, bytes: Vec<u8> },
    Length(usize),
    Sync,
}

impl Change {
    fn apply(&self, file: &mut Vec<u8>) {
        match self {
            Self::Write { offset, bytes } => write(file, *offset, bytes),
            Self::Length(length) => file.resize(*length, 0),
            Self::Sync => {}
        }
    }
}

fn write(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    file.resize(file.len().max(offset + bytes.len()), 0);
    file[offset..offset + bytes.len()].copy_from_slice(bytes);
}

/// One file.
#[derive(Debug, Default)]
pub(super) struct PositionalFile {
    /// What the process reads: the result of all changes.
    pub(super) cached: Vec<u8>,
    durable: Vec<u8>,
    /// A write counts from its start, and a sync from its end.
    changes: VecDeque<(u64, Change)>,
}

impl PositionalFile {
    pub(super) fn change(&mut self, now_micros: u64, at_micros: u64, change: Change) {
        change.apply(&mut self.cached);
        if matches!(change, Change::Sync) {
            self.apply_completed_syncs(now_micros);
        }
        self.changes.push_back((at_micros, change));
    }

    fn apply_completed_syncs(&mut self, now_micros: u64) {
        let last = self.changes.iter().rposition(|(at, change)| *at <= now_micros && matches!(change, Change::Sync));
        self.changes.drain(..last.map_or(0, |last| last + 1)).for_each(|(_, change)| change.apply(&mut self.durable));
    }

    fn process_died(&mut self, now_micros: u64) {
        self.apply_completed_syncs(now_micros);
        if self.changes.back().is_some_and(|(at, _)| *at > now_micros) {
            self.changes.retain(|(at, _)| *at <= now_micros);
            self.cached.clone_from(&self.durable);
            self.changes.iter().for_each(|(_, change)| change.apply(&mut self.cached));
        }
    }

    fn power_loss(&mut self, survival: Survival, rng: &mut Rng, report: &mut PowerLoss) {
        let changes: Vec<Change> = self.changes.drain(..).map(|(_, change)| change).collect();
        if changes.is_empty() {
            return;
        }
        report.files_unsynced += 1;
        match survival {
            Survival::Nothing => {}
            Survival::Everything => self.durable.clone_from(&self.cached),
            Survival::Random => survive(&mut self.durable, &changes, rng, report),
        }
        report.lengths_changed += u64::from(self.durable.len() != self.cached.len());
        self.cached.clone_from(&self.durable);
    }
}

/// Applies a random part of `changes`.
fn survive(file: &mut Vec<u8>, changes: &[Change], rng: &mut Rng, report: &mut PowerLoss) {
    let lengths_kept = match rng.below(3) {
        0 => 0,
        1 => changes.len(),
        _ => rng.below(changes.len() as u64 + 1) as usize,
    };
    // One probability per file, so that "all kept" and "all lost" also occur.
    let kept_in_eight = rng.pick(&[0, 2, 4, 7, 8, 8]).copied().unwrap_or_default();
    let (mut length, mut is_stopped) = (file.len(), BTreeMap::<usize, bool>::new());
    for (place, change) in changes.iter().enumerate() {
        match change {
            Change::Length(new) if place < lengths_kept => {
                file.resize(*new, 0);
                length = *new;
            }
            Change::Length(_) | Change::Sync => {}
            Change::Write { offset, bytes } => {
                let (mut start, end) = (*offset, offset + bytes.len());
                length = if place < lengths_kept { length.max(end) } else { length };
                while start < end {
                    let stop = end.min((start / SECTOR_BYTES + 1) * SECTOR_BYTES);
                    let is_stopped = is_stopped.entry(start / SECTOR_BYTES).or_default();
                    let kept = if *is_stopped {
                        start
                    } else if rng.below(8) < kept_in_eight {
                        report.sectors_kept += 1;
                        stop
                    } else if kept_in_eight > 0 && rng.chance(1, 4) {
                        report.sectors_torn += 1;
                        rng.within(start as u64..stop as u64) as usize
                    } else {
                        report.sectors_lost += 1;
                        start
                    };
                    *is_stopped = kept < stop;
                    write(file, start, &bytes[start - offset..kept - offset]);
                    start = stop;
                }
            }
        }
    }
    file.resize(length, 0);
}

/// A machine's positional files.
#[derive(Debug, Default)]
pub(crate) struct PositionalFiles {
    pub(super) files: BTreeMap<String, PositionalFile>,
    /// When the process's last blocking call returns.
    pub(crate) busy_until_micros: u64,
}

impl PositionalFiles {
    /// Undoes the calls that the process had not reached yet.
    pub(crate) fn process_died(&mut self, now_micros: u64) {
        self.busy_until_micros = 0;
        self.files.values_mut().for_each(|file| file.process_died(now_micros));
    }

    pub(crate) fn power_loss(&mut self, survival: Survival, rng: &mut Rng, report: &mut PowerLoss) {
        self.files.values_mut().for_each(|file| file.power_loss(survival, rng, report));
    }

    /// Removes all files, and returns their number.
    pub(super) fn wipe(&mut self) -> u64 {
        std::mem::take(&mut self.files).len() as u64
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Every state that 300 power losses at `crash_micros` leave. Change n happens at time n.
    fn states(changes: fn() -> Vec<Change>, crash_micros: u64) -> BTreeSet<Vec<u8>> {
        let state = |seed| {
            let mut file = PositionalFile::default();
            (1..).zip(changes()).for_each(|(at, change)| file.change(0, at, change));
            file.process_died(crash_micros);
            file.power_loss(Survival::Random, &mut Rng::from_seed(seed), &mut PowerLoss::default());
            file.cached
        };
        (0..300).map(state).collect()
    }

    fn put(offset: usize, bytes: &[u8]) -> Change {
        Change::Write { offset, bytes: bytes.to_vec() }
    }

    #[test]
    fn a_crash_falls_between_any_two_calls_and_spares_what_was_synced() {
        let changes = || vec![put(0, b"a"), Change::Sync, put(0, b"b"), Change::Sync];
        let of = |texts: &[&[u8]]| texts.iter().map(|text| text.to_vec()).collect::<BTreeSet<_>>();
        assert_eq!(states(changes, 1), of(&[b"", b"\0", b"a"]));
        assert_eq!(states(changes, 2), of(&[b"a"]));
        assert_eq!(states(changes, 3), of(&[b"a", b"b"]));
        assert_eq!(states(changes, 4), of(&[b"b"]));
    }

    #[test]
    fn a_length_and_a_later_write_survive_independently() {
        let changes = || vec![put(0, b"a"), Change::Sync, Change::Length(2), put(0, b"b")];
        assert_eq!(states(changes, 9), [&b"a"[..], b"a\0", b"b", b"b\0"].map(<[u8]>::to_vec).into());
    }

    #[test]
    fn writes_to_one_sector_survive_in_order_and_leave_its_other_bytes_alone() {
        let changes = || vec![put(0, b"..."), Change::Sync, put(0, b"a"), put(2, b"b")];
        assert_eq!(states(changes, 9), [b"...", b"a..", b"a.b"].map(|text| text.to_vec()).into());
    }
}
