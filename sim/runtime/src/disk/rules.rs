//! Targeted disk faults. A rule is a predicate (which files, how often) plus the fault to inject.
//!
//! ```text
//!   read     error │ short read │ bytes from another offset
//!   append   error after any prefix │ lost: Ok, but leaves zeros │ misdirected: lost, and overwrites another file
//!   sync     error: the page is marked clean and never written │ lies: Ok, but nothing is durable
//!            │ stale block: Ok, but one block reverts to its older version at a power loss
//!   sync_dir lies
//!   any call that takes a path    error, and no effect
//! ```
//!
//! A lost append models a disk that acknowledges a write and drops it. Later reads return stale data, which in an append-only
//! file is zeros. Each rule has its own random stream, so it does not perturb other random choices. If several rules match a
//! call, the first that fires applies.

use std::path::{Path, PathBuf};

use stormglass_world::{DiskErrorKind, Rng};

use super::file_system::{FileSystem, Inode};
use crate::predicate::{Aim, FileKind, FileOperation, Hit};

/// The granularity of `StaleBlock` faults.
const BLOCK_BYTES: usize = 4096;

/// Identifies a rule. Never reused on a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DiskRuleId(u64);

/// Selects disk calls and the fault to inject into them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskRule {
    /// The fault, which also determines the operation to match.
    pub fault: DiskFault,
    /// The kind of file to match; `None` matches every file.
    pub file: Option<FileKind>,
    /// Which matching calls are affected.
    pub hit: Hit,
}

/// A fault injected into a disk call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskFault {
    /// A read fails.
    ReadError,
    /// A read returns fewer bytes than are available.
    ShortRead,
    /// A read returns bytes from another offset of the file.
    MisdirectedRead,
    /// An append fails after writing a random prefix.
    AppendError,
    /// An append reports success but writes zeros.
    LostWrite,
    /// An append reports success but overwrites another file of the same kind, leaving zeros at the intended location.
    MisdirectedWrite,
    /// A sync fails, and its data is marked clean.
    SyncError,
    /// A sync reports success and does nothing.
    LyingSync,
    /// A sync reports success but skips one 4 KiB block. Writes to that block stay in the disk's cache and are readable until a power
    /// loss, when the block reverts while later blocks survive.
    StaleBlock,
    /// A directory sync reports success and does nothing.
    LyingSyncDir,
}

impl DiskFault {
    /// The operation that this fault applies to.
    pub fn operation(self) -> FileOperation {
        match self {
            Self::ReadError | Self::ShortRead | Self::MisdirectedRead => FileOperation::Read,
            Self::AppendError | Self::LostWrite | Self::MisdirectedWrite => FileOperation::Append,
            Self::SyncError | Self::LyingSync | Self::StaleBlock => FileOperation::Sync,
            Self::LyingSyncDir => FileOperation::SyncDir,
        }
    }

    /// Whether the call reports success, and data that it was given may be lost.
    fn is_silent(self) -> bool {
        matches!(
            self,
            Self::LostWrite | Self::MisdirectedWrite | Self::LyingSync | Self::StaleBlock | Self::LyingSyncDir
        )
    }
}

/// The active rules.
#[derive(Debug, Default)]
pub(super) struct Rules {
    in_force: Vec<(DiskRuleId, DiskRule, Aim)>,
    /// The names of calls that fail.
    failing_calls: Vec<(DiskRuleId, Vec<&'static str>, Aim)>,
    /// The folder that never loses synced data silently.
    protected: Option<PathBuf>,
    next: u64,
}

impl Rules {
    fn next_id(&mut self) -> DiskRuleId {
        self.next += 1;
        DiskRuleId(self.next - 1)
    }
}

/// Removes a rule, and returns its hit count.
fn take<T>(rules: &mut Vec<(DiskRuleId, T, Aim)>, id: DiskRuleId) -> Option<u64> {
    let place = rules.iter().position(|(other, ..)| *other == id)?;
    Some(rules.remove(place).2.struck)
}

/// A fault that fired, with a random number for its details, such as offset or length.
pub(super) struct Struck {
    pub(super) fault: DiskFault,
    pub(super) draw: u64,
}

impl Struck {
    /// A number below `bound`, or 0 if `bound` is 0.
    pub(super) fn below(&self, bound: u64) -> u64 {
        self.draw.checked_rem(bound).unwrap_or(0)
    }
}

/// Where the bytes of an append land.
pub(super) enum Landing {
    /// At the end of the intended file.
    Here,
    /// Nowhere.
    Nowhere,
    /// Over another file, at this offset.
    Over(Inode, u64),
}

/// The actual effect of a file sync.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Synced {
    /// Succeeds.
    All,
    /// Fails, and its data is never written.
    Failed,
    /// Reports success and does nothing.
    Nothing,
}

impl FileSystem {
    /// Installs a rule for subsequent calls.
    pub(crate) fn put_up(&mut self, rule: DiskRule, rng: Rng) -> DiskRuleId {
        let rules = &mut self.faults.rules;
        let id = rules.next_id();
        rules.in_force.push((id, rule, Aim::new(rule.hit, rng)));
        id
    }

    /// See `DiskControl`.
    pub(crate) fn fail_calls(&mut self, names: Vec<&'static str>, hit: Hit, rng: Rng) -> DiskRuleId {
        let rules = &mut self.faults.rules;
        let id = rules.next_id();
        rules.failing_calls.push((id, names, Aim::new(hit, rng)));
        id
    }

    /// Removes a rule and returns its hit count.
    pub(crate) fn take_down(&mut self, id: DiskRuleId) -> u64 {
        let Rules { in_force, failing_calls, .. } = &mut self.faults.rules;
        take(in_force, id).or_else(|| take(failing_calls, id)).unwrap_or(0)
    }

    /// See `DiskControl`.
    pub(crate) fn protect(&mut self, folder: PathBuf) {
        self.faults.rules.protected = Some(folder);
    }

    fn is_protected(&self, inode: Inode) -> bool {
        let protected = self.faults.rules.protected.as_ref();
        protected.is_some_and(|folder| Path::new(&self.path_of(inode, false)).starts_with(folder))
    }

    /// Fails if a rule strikes this call.
    pub(super) fn admit(&mut self, call: &str) -> Result<(), DiskErrorKind> {
        let mut rules = self.faults.rules.failing_calls.iter_mut();
        let fails = rules.any(|(_, names, aim)| names.contains(&call) && aim.strikes());
        self.faults.injected += u64::from(fails);
        if fails { Err(DiskErrorKind::InputOutput) } else { Ok(()) }
    }

    /// The fault, if any, that the rules inject into this call.
    pub(super) fn struck(&mut self, operation: FileOperation, inode: Inode) -> Option<Struck> {
        if self.faults.rules.in_force.is_empty() {
            return None;
        }
        let kind = self.kind_of(inode);
        let is_protected = self.is_protected(inode);
        let (fault, draw) = self.faults.rules.in_force.iter_mut().find_map(|(_, rule, aim)| {
            let is_about = rule.fault.operation() == operation && rule.file.is_none_or(|file| Some(file) == kind);
            let is_spared = is_protected && rule.fault.is_silent();
            (is_about && !is_spared && aim.strikes()).then(|| (rule.fault, aim.stream().next_u64()))
        })?;
        if fault.is_silent() {
            self.ghosts.note_damage();
        }
        self.faults.injected += 1;
        Some(Struck { fault, draw })
    }

    /// The one of `faults`, if any, that the rules inject into a call on a positional file.
    pub(super) fn struck_positional(&mut self, faults: &[DiskFault]) -> Option<Struck> {
        self.faults.rules.in_force.iter_mut().find_map(|(_, rule, aim)| {
            let is_struck = faults.contains(&rule.fault) && rule.file.is_none() && aim.strikes();
            is_struck.then(|| Struck { fault: rule.fault, draw: aim.stream().next_u64() })
        })
    }

    /// Applies the rules to a file sync that is about to start.
    pub(super) fn sync_under_rules(&mut self, inode: Inode) -> Synced {
        match self.struck(FileOperation::Sync, inode) {
            None => Synced::All,
            Some(Struck { fault: DiskFault::SyncError, .. }) => Synced::Failed,
            Some(struck) if struck.fault == DiskFault::StaleBlock => {
                self.leave_out_a_block(inode, &struck);
                Synced::All
            }
            Some(_) => Synced::Nothing,
        }
    }

    /// Dooms one random block of the unsynced range.
    fn leave_out_a_block(&mut self, inode: Inode, struck: &Struck) {
        let Ok(content) = self.content_mut(inode) else { return };
        let unsynced = content.unsynced();
        if let Some(last) = unsynced.end.checked_sub(1).filter(|last| unsynced.contains(last)) {
            let (first, last) = (unsynced.start / BLOCK_BYTES, last / BLOCK_BYTES);
            let block = first + struck.below((last - first + 1) as u64) as usize;
            content.doom(unsynced.start.max(block * BLOCK_BYTES)..(block + 1) * BLOCK_BYTES);
        }
    }

    fn kind_of(&self, inode: Inode) -> Option<FileKind> {
        self.path_of(inode, false).rsplit('/').next().and_then(FileKind::of_name)
    }

    /// A random offset in another non-empty file of the same kind, if there is one.
    pub(super) fn elsewhere(&self, inode: Inode, struck: &Struck) -> Option<(Inode, u64)> {
        let kind = self.kind_of(inode);
        let others: Vec<(Inode, u64)> = self
            .files_of(kind)
            .into_iter()
            .filter(|(other, length_bytes)| *other != inode && *length_bytes > 0 && !self.is_protected(*other))
            .collect();
        let (victim, length_bytes) = *others.get(struck.below(others.len() as u64) as usize)?;
        Some((victim, (struck.draw >> 32) % length_bytes))
    }

    /// Every file of a kind with its length, in inode order.
    pub(super) fn files_of(&self, kind: Option<FileKind>) -> Vec<(Inode, u64)> {
        let mut files: Vec<(Inode, u64)> = self
            .things
            .keys()
            .filter_map(|inode| Some((*inode, self.content(*inode).ok()?.bytes().len() as u64)))
            .filter(|(inode, _)| self.kind_of(*inode) == kind)
            .collect();
        files.sort_unstable();
        files
    }

    /// Flips one bit in each of `bytes` random bytes in files of the given kind (`None`: any engine file). Returns the number
    /// of bits flipped.
    pub(crate) fn rot_kind(&mut self, kind: Option<FileKind>, bytes: u64, rng: &mut Rng) -> u64 {
        let kinds: Vec<FileKind> = kind.map_or(FileKind::ALL.to_vec(), |kind| vec![kind]);
        let mut files: Vec<(Inode, u64)> = kinds.into_iter().flat_map(|kind| self.files_of(Some(kind))).collect();
        // A corrupt end of a WAL reads as a torn write, and so is lost silently.
        let is_spared = |inode| self.kind_of(inode) == Some(FileKind::Wal) && self.is_protected(inode);
        files.retain(|(inode, length_bytes)| *length_bytes > 0 && !is_spared(*inode));
        let whole: u64 = files.iter().map(|(_, length_bytes)| length_bytes).sum();
        let mut flipped = 0;
        for _ in 0..if whole == 0 { 0 } else { bytes } {
            // Uniform over all bytes of all matching files.
            let mut offset = rng.below(whole);
            let mask = 1_u8 << rng.below(8);
            for (inode, length_bytes) in &files {
                if offset < *length_bytes {
                    let change = |_: usize, byte: u8| byte ^ mask;
                    flipped += self.content_mut(*inode).map_or(0, |content| content.change(offset, 1, change)) as u64;
                    break;
                }
                offset -= length_bytes;
            }
        }
        self.ghosts.note_damage();
        self.faults.injected += flipped;
        flipped
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::disk::settings::{DiskSettings, Survival};

    #[test]
    fn a_stale_block_is_read_until_the_power_goes_and_is_then_what_it_was_before_while_later_ones_are_kept() {
        let mut files = FileSystem::new(DiskSettings::default(), Rng::from_seed(1));
        let inode = files.create(Path::new("log")).expect("the file does not exist yet");
        let write = |files: &mut FileSystem, byte: u8, length: usize| {
            files.append(inode, &[vec![byte; length].into()]).expect("the write succeeds");
            let sync = files.begin_sync(inode).expect("the disk reports success");
            assert!(files.complete_sync(sync));
        };
        write(&mut files, 1, 1_000);
        let rule = DiskRule { fault: DiskFault::StaleBlock, file: None, hit: Hit::First { count: 1 } };
        let id = files.put_up(rule, Rng::from_seed(1));
        write(&mut files, 2, 1_000);
        write(&mut files, 3, 6_000);
        assert_eq!(files.take_down(id), 1);

        let written = [vec![1; 1_000], vec![2; 1_000], vec![3; 6_000]].concat();
        assert_eq!(files.content(inode).expect("the file exists").bytes(), written);
        files.power_loss(Survival::Nothing);
        let left = [vec![1; 1_000], vec![0; BLOCK_BYTES - 1_000], vec![3; 8_000 - BLOCK_BYTES]].concat();
        assert_eq!(files.content(inode).expect("the file exists").bytes(), left);
    }
}
