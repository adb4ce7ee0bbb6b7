//! The contents of files that are overwritten in place, and what a crash leaves of them.
//!
//! ```text
//!   durable ── write ── set_len ── sync ── write ── write ── sync      the changes since, each with its time
//!                                               ▲ a crash here: later changes never happened
//! ```
//!
//! At a power loss, each sector keeps its first few unsynced writes, and the next one may be torn among the bytes that it changes. Bytes
//! outside a write never change. The length is one that the file had since the last sync, whatever became of the writes.

use std::collections::{BTreeMap, VecDeque};

use stormglass_world::Rng;

use super::content::SECTOR_BYTES;
use super::file_system::{FileSystem, Inode};
use super::settings::{PowerLoss, Survival};

#[derive(Debug)]
pub(super) enum Change {
    /// A failed sync drops a write: it stays in the page cache, and only its length reaches the medium.
    Write {
        offset: usize,
        bytes: Vec<u8>,
        is_dropped: bool,
    },
    Length(usize),
    Sync,
}

impl Change {
    fn apply(&self, file: &mut Vec<u8>) {
        match self {
            Self::Write { offset, bytes, .. } => write(file, *offset, bytes),
            Self::Length(length) => file.resize(*length, 0),
            Self::Sync => {}
        }
    }

    fn persist(&self, medium: &mut Vec<u8>) {
        match self {
            Self::Write { offset, bytes, is_dropped: true } => write(medium, offset + bytes.len(), &[]),
            _ => self.apply(medium),
        }
    }
}

fn write(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    file.resize(file.len().max(offset + bytes.len()), 0);
    file[offset..offset + bytes.len()].copy_from_slice(bytes);
}

/// The name of the positional contents of a file that has a directory entry. No file of a user has it.
pub(super) fn name_of(inode: Inode) -> String {
    format!("\0{}", inode.0)
}

/// The inverse of `name_of`.
pub(super) fn inode_of(name: &str) -> Option<Inode> {
    name.strip_prefix('\0')?.parse().ok().map(Inode)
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
        self.changes.drain(..last.map_or(0, |last| last + 1)).for_each(|(_, change)| change.persist(&mut self.durable));
    }

    /// A sync has failed.
    pub(super) fn drop_unsynced(&mut self) {
        for (_, change) in self.changes.iter_mut().rev().take_while(|(_, change)| !matches!(change, Change::Sync)) {
            if let Change::Write { is_dropped, .. } = change {
                *is_dropped = true;
            }
        }
    }

    fn process_died(&mut self, now_micros: u64) {
        self.apply_completed_syncs(now_micros);
        if self.changes.iter().any(|(at, _)| *at > now_micros) {
            self.changes.retain(|(at, _)| *at <= now_micros);
            self.cached.clone_from(&self.durable);
            self.changes.iter().for_each(|(_, change)| change.apply(&mut self.cached));
        }
    }

    fn power_loss(&mut self, survival: Survival, rng: &mut Rng, report: &mut PowerLoss) {
        let changes: Vec<Change> = self.changes.drain(..).map(|(_, change)| change).collect();
        if changes.is_empty() {
            // They differ after a failed sync.
            self.cached.clone_from(&self.durable);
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
            Change::Write { offset, bytes, is_dropped } => {
                let end = offset + bytes.len();
                let mut start = if *is_dropped { end } else { *offset };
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
                        start + tear(file.get(start..).unwrap_or_default(), &bytes[start - offset..stop - offset], rng)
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

/// How many bytes of `new` a torn write keeps. Where few differ from `old`, a tear at any byte would nearly always keep all or none.
fn tear(old: &[u8], new: &[u8], rng: &mut Rng) -> usize {
    let changed: Vec<usize> = (0..new.len()).filter(|at| old.get(*at).copied().unwrap_or(0) != new[*at]).collect();
    rng.pick(changed.get(1..).unwrap_or_default()).copied().unwrap_or(0)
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

    /// Frees the contents of the files that `names` no longer has.
    pub(super) fn free_deleted(&mut self, names: &FileSystem) {
        self.files.retain(|name, _| inode_of(name).is_none_or(|inode| names.things.contains_key(&inode)));
    }

    /// Flips one bit in each of `bytes` random stored bytes, and returns how many it flipped.
    pub(super) fn rot(&mut self, now_micros: u64, bytes: u64, rng: &mut Rng) -> u64 {
        self.files.values_mut().for_each(|file| file.apply_completed_syncs(now_micros));
        let whole: usize = self.files.values().map(|file| file.durable.len()).sum();
        let flips = if whole == 0 { 0 } else { bytes };
        for _ in 0..flips {
            let (mut offset, mask) = (rng.below(whole as u64) as usize, 1_u8 << rng.below(8));
            for file in self.files.values_mut() {
                if let Some(stored) = file.durable.get_mut(offset) {
                    // A byte that was overwritten since is still sound in the cache.
                    file.cached
                        .get_mut(offset)
                        .filter(|cached| **cached == *stored)
                        .into_iter()
                        .for_each(|it| *it ^= mask);
                    *stored ^= mask;
                    break;
                }
                offset -= file.durable.len();
            }
        }
        flips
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
        Change::Write { offset, bytes: bytes.to_vec(), is_dropped: false }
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
    fn a_write_is_torn_between_the_bytes_that_it_changes() {
        let changes = || vec![put(0, &[0; 512]), Change::Sync, put(0, &[&[0; 500][..], b"ab", &[0; 10]].concat())];
        let changed: BTreeSet<_> = states(changes, 9).iter().map(|state| state[500..502].to_vec()).collect();
        assert_eq!(changed, [b"\0\0", b"a\0", b"ab"].map(|text| text.to_vec()).into());
    }

    #[test]
    fn what_a_failed_sync_dropped_is_read_until_the_power_goes_although_a_later_sync_succeeds() {
        let mut file = PositionalFile::default();
        file.change(0, 1, put(0, b"a"));
        file.drop_unsynced();
        file.change(0, 2, put(1, b"b"));
        file.change(0, 3, Change::Sync);
        file.process_died(9);
        assert_eq!(file.cached, b"ab");
        file.power_loss(Survival::Random, &mut Rng::from_seed(1), &mut PowerLoss::default());
        assert_eq!(file.cached, b"\0b");
    }

    #[test]
    fn writes_to_one_sector_survive_in_order_and_leave_its_other_bytes_alone() {
        let changes = || vec![put(0, b"..."), Change::Sync, put(0, b"a"), put(2, b"b")];
        assert_eq!(states(changes, 9), [b"...", b"a..", b"a.b"].map(|text| text.to_vec()).into());
    }
}
