//! The variants with named fields that the working fault enums share with the released ones. `action` explains the notation.
//!
//! The released enums are exhaustive, so this list never changes. A new fault belongs in `action`.

/// Calls the macro `$generate` with these variants and the given ones. `$Message` is the type that selects messages.
macro_rules! with_released_variants {
    ($generate:ident, $Message:ty, both { $($both:tt)* } open { $($open:tt)* } settled { $($settled:tt)* }) => {
        $generate! {
            both {
                /// Blocks frames between groups. A member that is in no group can reach all others.
                Partition {
                    /// At least two disjoint groups.
                    groups: Vec<Vec<Member>>,
                } = "partition"
                /// Blocks frames from `from` to `to`; the other direction works.
                PartitionOneWay {
                    /// Senders.
                    from: Vec<Member>,
                    /// Receivers, disjoint from `from`.
                    to: Vec<Member>,
                } = "partition_one_way"
                /// Partitions a node from all other nodes; its clients can still reach it.
                Isolate of node {} = "isolate"
                /// An intermittent partition.
                Flapping {
                    /// As for a partition.
                    groups: Vec<Vec<Member>>,
                    /// Duration of each partitioned phase, sampled each time.
                    cut: TimeRange,
                    /// Duration of each healed phase.
                    whole: TimeRange,
                } = "flapping"
                /// Overrides the latency of the links from `from` to `to`.
                SlowLink {
                    /// Senders.
                    from: Vec<Member>,
                    /// Receivers, disjoint from `from`.
                    to: Vec<Member>,
                    /// One-way latency.
                    latency: Latency,
                } = "slow_link"
                /// Changes network-wide settings. At least one field is set; the other settings are unchanged.
                Network {
                    /// One-way latency.
                    latency: Option<Latency>,
                    /// Frame loss rate, in parts per million.
                    loss_ppm: Option<u32>,
                    /// Frame duplication rate, in parts per million.
                    duplicate_ppm: Option<u32>,
                } = "network"
                /// Drops, delays, duplicates or corrupts matching messages.
                Messages {
                    /// The effect on matching messages.
                    verdict: MessageVerdict,
                    /// The message type; `None` matches every frame.
                    message: Option<$Message>,
                    /// Senders; empty matches any.
                    from: Vec<Member>,
                    /// Receivers; empty matches any.
                    to: Vec<Member>,
                    /// Which of the matching messages are affected.
                    hit: Hit,
                } = { network::of_messages(*verdict) }
                /// Throttles or blocks all frames from `from` to `to`.
                Way {
                    /// The effect on the frames.
                    verdict: WayVerdict,
                    /// Senders.
                    from: Vec<Member>,
                    /// Receivers, disjoint from `from`.
                    to: Vec<Member>,
                } = { network::of_way(*verdict) }
                /// Injects a [`DiskFault`] into matching disk operations of a node.
                Disk of node {
                    /// The fault, which also determines the operation.
                    fault: DiskFault,
                    /// The file type; `None` matches every file, and directories, which have no type.
                    file: Option<FileKind>,
                    /// Which of the matching operations are affected.
                    hit: Hit,
                } = { disks::of_calls(*fault) }
                /// Limits the free space on a node's disk, as if another process had filled it.
                FullDisk of node {
                    /// Free bytes when the fault starts.
                    room_bytes: u64,
                } = "full_disk"
                /// Limits the throughput of a node's disk.
                ThrottledDisk of node {
                    /// The limit for reads and appends.
                    bytes_per_second: u64,
                } = "throttled_disk"
                /// Every disk operation of a node takes longer.
                SlowDisk of node {
                    /// Slowdown factor; at least 2.
                    factor: u32,
                } = "slow_disk"
                /// No disk operation of a node completes until the fault ends.
                StalledDisk of node {} = "stalled_disk"
                /// Makes a node's disk read-only.
                ReadOnlyDisk of node {} = "read_only_disk"
                /// Permanently flips bits in a node's files on the storage medium.
                BitRot of node {
                    /// The file type; `None` for any engine file.
                    file: Option<FileKind>,
                    /// Number of bytes to corrupt, one bit in each.
                    bytes: u64,
                } = "bit_rot"
                /// Steps a node's wall clock permanently.
                ClockStep of node {
                    /// Nonzero step; negative moves the clock back.
                    by_micros: i64,
                } = "clock_step"
                /// Offsets a node's wall clock until the fault ends.
                ClockSkew of node {
                    /// Nonzero offset; negative puts the clock behind.
                    by_micros: i64,
                } = "clock_skew"
                /// A node's clocks run too fast or too slow.
                ClockDrift of node {
                    /// Parts per million; not 0.
                    by_ppm: i64,
                } = "clock_drift"
                /// A node's wall clock jumps back and forth.
                ClockStrobe of node {
                    /// Nonzero jump size; the sign gives the direction of the first jump.
                    by_micros: i64,
                    /// Interval between jumps.
                    every_micros: u64,
                } = "clock_strobe"
                /// Pauses a node's tasks, which resume when the fault ends.
                Pause of node {} = "pause"
                /// A node runs with an empty disk, as if its own were not mounted, until the fault ends.
                Unmount of node {} = "unmount"
                /// Stops a node's tasks and clocks, as in a suspended virtual machine.
                Freeze of node {} = "freeze"
                /// Slows a node's disk and its inbound and outbound traffic.
                SlowNode of node {
                    /// Slowdown factor; at least 2.
                    factor: u32,
                } = "slow_node"
                $($both)*
            }
            open {
                /// Partitions the other nodes into two halves that can both reach this node.
                Bridge {
                    /// The bridge node. The cluster must have at least three nodes.
                    node: NodeChoice,
                } = "bridge"
                /// A node loses power and its disk, and comes back with an empty one.
                Wipe {
                    /// The target. Skipped if it is already out of service.
                    node: NodeChoice,
                    /// Downtime.
                    down: TimeRange,
                } = "wipe"
                /// A node loses power and restarts with an earlier snapshot of its disk.
                RestoreBackup {
                    /// The target. Skipped if it is already out of service.
                    node: NodeChoice,
                    /// Time of the snapshot, which precedes the fault.
                    taken_micros: u64,
                    /// Downtime.
                    down: TimeRange,
                } = "restore_backup"
                /// Processes crash and restart.
                Crash {
                    /// The targets. Nodes that are already out of service are skipped.
                    victims: Victims,
                    /// Whether unsynced data can be lost.
                    power: Power,
                    /// Downtime of each node.
                    down: TimeRange,
                    /// Crashes after the restart.
                    again: Option<Again>,
                } = "crash"
                /// Every node is restarted, one after the other.
                RollingRestart {
                    /// Whether unsynced data can be lost.
                    power: Power,
                    /// Downtime of each node.
                    down: TimeRange,
                    /// Delay between restarting one node and stopping the next.
                    between: TimeRange,
                } = "rolling_restart"
                $($open)*
            }
            settled {
                /// Splits the other nodes into halves by blocking the directions in `ways`.
                Bridge { node: NodeId, ways: Vec<(Vec<Member>, Vec<Member>)> } = "bridge"
                /// Gives each node a different majority by blocking the directions in `ways`.
                MajoritiesRing { ways: Vec<(Vec<Member>, Vec<Member>)> } = "majorities_ring"
                /// Replaces the node's disk with an empty one, or with the snapshot from `taken_micros`.
                ReplaceDisk { node: NodeId, taken_micros: Option<u64>, down_micros: u64 } = "wipe"
                /// These nodes crash at once.
                Crash { power: Power, victims: Vec<Victim> } = "crash"
                /// These nodes crash, one after the other.
                RollingRestart { power: Power, turns: Vec<Turn> } = "rolling_restart"
                $($settled)*
            }
        }
    };
}

pub(super) use with_released_variants;
