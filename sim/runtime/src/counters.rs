//! Event counters, which show whether a passing run exercised anything.
//! Counters only increase; subtract two readings to measure part of a run.

/// Counts over the whole run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// Frames handed to the network.
    pub messages_sent: u64,
    /// Frames put into an inbox, duplicates included.
    pub messages_delivered: u64,
    /// Frames that the network sent a second time.
    pub messages_duplicated: u64,
    /// Frames lost by a link's loss.
    pub dropped_loss: u64,
    /// Frames dropped by a partition, at send time or at delivery time.
    pub dropped_partition: u64,
    /// Frames sent to a peer that was not running.
    pub dropped_down: u64,
    /// Frames in flight when either end died or the connection was reset.
    pub dropped_reset: u64,
    /// Frames dropped by a network rule.
    pub dropped_rule: u64,
    /// Frames whose checksum was wrong.
    pub dropped_corrupt: u64,
    /// Completed waits: sleeps and disk operations.
    pub waits_over: u64,
    /// Sleeps that ran to their deadline.
    pub timers_fired: u64,
    /// Disk operations started, on all machines.
    pub disk: DiskCounters,
    /// Processes started.
    pub starts: u64,
    /// Processes killed, their page cache surviving.
    pub kills: u64,
    /// Machines that lost power.
    pub power_losses: u64,
    /// Sectors whose unsynced bytes were lost in a power loss.
    pub sectors_lost: u64,
    /// Sectors torn by a power loss.
    pub sectors_torn: u64,
    /// Directory changes lost in a power loss.
    pub names_lost: u64,
    /// Tasks spawned.
    pub tasks_spawned: u64,
}

/// Disk operations, by kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DiskCounters {
    /// Reads.
    pub reads: u64,
    /// Appends.
    pub appends: u64,
    /// Bytes that appends added.
    pub bytes_appended: u64,
    /// File and directory syncs.
    pub syncs: u64,
    /// All other operations: directory operations, truncation, length, free space, locks.
    pub metadata: u64,
    /// Operations that failed by an injected fault.
    pub faults_injected: u64,
}

impl DiskCounters {
    /// Operations of every kind.
    pub fn operations(&self) -> u64 {
        self.reads + self.appends + self.syncs + self.metadata
    }
}

/// Counts of one node or client.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SeatCounters {
    /// Frames it sent.
    pub messages_sent: u64,
    /// Frames that reached its inbox.
    pub messages_delivered: u64,
    /// Its disk operations.
    pub disk: DiskCounters,
}
