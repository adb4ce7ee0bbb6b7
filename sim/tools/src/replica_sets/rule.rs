//! The safety rules of a replica set. Each can be disabled, and the model checker must then find a violation.
//! `cluster::replica_set` describes them in full.

use std::fmt;

/// A rule of a replica set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// A quorum counts responses from a single epoch.
    OneEpochAQuorum,
    /// A member rejects requests from epochs older than its stored epoch.
    NothingOlder,
    /// Epochs are persisted across restarts.
    EpochsAreStored,
    /// A wiped disk is a new member.
    AnEmptyDiskIsNew,
    /// During a change, a write needs its quorum in the old set.
    QuorumOfTheOldSet,
    /// During a change, a write also needs its quorum in the new set.
    QuorumOfTheNewSet,
    /// A read that found no row still needs confirmation.
    NothingIsConfirmed,
    /// A read whose responses agree still needs confirmation in both sets.
    AgreementIsConfirmed,
    /// A rebuilding member reads enough sources to cover every acknowledged write.
    FilledByEnough,
    /// A rebuild source persists the epoch before it is read.
    SourcesStoreTheEpoch,
    /// Rebuild progress from an older epoch does not count.
    FilledInOneEpoch,
}

impl Rule {
    /// All rules.
    pub const ALL: [Self; 11] = [
        Self::OneEpochAQuorum,
        Self::NothingOlder,
        Self::EpochsAreStored,
        Self::AnEmptyDiskIsNew,
        Self::QuorumOfTheOldSet,
        Self::QuorumOfTheNewSet,
        Self::NothingIsConfirmed,
        Self::AgreementIsConfirmed,
        Self::FilledByEnough,
        Self::SourcesStoreTheEpoch,
        Self::FilledInOneEpoch,
    ];
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::OneEpochAQuorum => "a quorum counts responses from a single epoch",
            Self::NothingOlder => "a member rejects epochs older than its stored epoch",
            Self::EpochsAreStored => "the epoch survives a restart",
            Self::AnEmptyDiskIsNew => "a wiped disk is a new member",
            Self::QuorumOfTheOldSet => "a write needs its quorum in the old set",
            Self::QuorumOfTheNewSet => "a write needs its quorum in the new set",
            Self::NothingIsConfirmed => "a read that found nothing is confirmed",
            Self::AgreementIsConfirmed => "a read whose responses agree is confirmed",
            Self::FilledByEnough => "a rebuilding member reads from enough other members",
            Self::SourcesStoreTheEpoch => "a rebuild source stores the epoch before it is read",
            Self::FilledInOneEpoch => "rebuild reads from an older epoch do not count",
        })
    }
}
