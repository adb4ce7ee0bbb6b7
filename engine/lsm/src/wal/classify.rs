//! Classifies unreadable WAL bytes as a torn tail or as corruption. A pure function, and the critical decision in recovery.
//!
//! ```text
//!   X: the first unreadable byte                           a valid record whose synced offset is past X,
//!        │                                                 or a later segment: X had reached the disk
//!        ▼                                                        │
//!   ─────X━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━▼──────    corruption: fail, modify nothing
//!   ─────X━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━┤    no evidence that these bytes were ever
//!                                                                             synced: torn tail, truncate
//! ```
//!
//! Mistaking corruption for a torn tail silently loses acknowledged writes (see RocksDB's history, and ALICE). Mistaking a torn tail
//! for corruption keeps a healthy database from opening. A record after X that does *not* prove X synced changes nothing: the disk may
//! reorder writes, and recovery keeps only a contiguous prefix of the log.

use crate::format::Fault;
use crate::format::segment::{BEGINNING_BYTES, PREALLOCATION_UNIT_BYTES};

/// What the reader found at and after the first unreadable position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Evidence {
    /// Where the valid part ends.
    pub(crate) offset: u64,
    /// Where the file ends.
    pub(crate) file_bytes: u64,
    /// What is wrong there.
    pub(crate) fault: Fault,
    /// Whether a later segment exists, which implies that this one was fully synced.
    pub(crate) has_successor: bool,
    /// Whether a later valid record has a synced offset greater than `offset`.
    pub(crate) proven_by_record: bool,
    /// The offset of the first valid record after `offset`.
    pub(crate) next_record: Option<u64>,
    /// Whether all bytes from `offset` on are zero. Covers the whole file if its start record is incomplete.
    pub(crate) zeros: bool,
}

impl Evidence {
    /// Whether the rest of the segment is preallocated space. Whole records that a crash has lost there leave no trace.
    pub(crate) fn is_unwritten(&self) -> bool {
        let is_preallocated = !self.has_successor && self.file_bytes.is_multiple_of(PREALLOCATION_UNIT_BYTES);
        is_preallocated && self.zeros && self.offset >= BEGINNING_BYTES
    }
}

/// How a segment ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The segment ends after a valid record.
    Whole {
        /// Whether that record is a seal, which marks a clean end.
        sealed: bool,
    },
    /// The segment ends in unreadable bytes that are not known to have been synced.
    Torn {
        /// The end of the valid part; 0 if the start record is incomplete.
        offset: u64,
        /// The length of the torn tail.
        length: u64,
        /// Whether they are all zero, so that there is nothing to keep.
        zeros: bool,
        /// What is wrong with them.
        fault: Fault,
    },
    /// The segment contains damage that a torn write cannot explain.
    Corrupt(Damage),
}

/// A damaged range of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Damage {
    /// The segment it is in.
    pub(crate) number: u32,
    /// Where it begins.
    pub(crate) offset: u64,
    /// Bytes up to the next valid record, or the end of the file.
    pub(crate) length: u64,
    /// What is wrong.
    pub(crate) fault: Fault,
}

/// The remedy shown for a corrupt WAL.
pub(crate) const ADVICE: &str = "nothing was changed; restore this file from a backup, or move the data directory \
                                 away and rebuild it from the other replicas (`stormglass inspect wal` shows what \
                                 is readable)";

/// Decides how segment `number` ends.
pub(crate) fn judge(number: u32, evidence: Evidence) -> Ending {
    let Evidence { offset, file_bytes, fault, has_successor, proven_by_record, next_record, zeros } = evidence;
    assert!(offset <= file_bytes, "the offset must be within the segment");
    if has_successor || proven_by_record || !fault.may_be_a_torn_write() {
        let end = next_record.unwrap_or(file_bytes);
        return Ending::Corrupt(Damage { number, offset, length: end - offset, fault });
    }
    // A segment without a complete start record has nothing worth keeping.
    let offset = if offset < BEGINNING_BYTES { 0 } else { offset };
    Ending::Torn { offset, length: file_bytes - offset, zeros, fault }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn evidence() -> Evidence {
        Evidence {
            offset: 100,
            file_bytes: 180,
            fault: Fault::BadChecksum { stored: 1, computed: 2 },
            has_successor: false,
            proven_by_record: false,
            next_record: None,
            zeros: false,
        }
    }

    #[test]
    fn damage_that_nothing_proves_synced_is_a_torn_tail() {
        let torn = Ending::Torn { offset: 100, length: 80, zeros: false, fault: evidence().fault };
        assert_eq!(judge(1, evidence()), torn);
        // A valid later record proves nothing: the disk may have reordered the writes.
        assert_eq!(judge(1, Evidence { next_record: Some(140), ..evidence() }), torn);
    }

    #[test]
    fn a_segment_that_tore_before_it_had_begun_is_torn_from_its_first_byte() {
        let ending = judge(1, Evidence { offset: 16, file_bytes: 59, ..evidence() });
        assert_eq!(ending, Ending::Torn { offset: 0, length: 59, zeros: false, fault: evidence().fault });
    }

    #[test]
    fn a_later_record_or_segment_or_a_valid_checksum_makes_it_corruption() {
        let damage = |length, fault| Ending::Corrupt(Damage { number: 1, offset: 100, length, fault });
        let fault = evidence().fault;
        let by_record = Evidence { proven_by_record: true, next_record: Some(140), ..evidence() };
        assert_eq!(judge(1, by_record), damage(40, fault.clone()));
        assert_eq!(judge(1, Evidence { has_successor: true, ..evidence() }), damage(80, fault));
        let nonsense = Evidence { fault: Fault::MalformedPayload, ..evidence() };
        assert_eq!(judge(1, nonsense), damage(80, Fault::MalformedPayload));
    }
}
