//! The two enums of faults: [`Action`] as a plan has it, and [`Injection`] with nothing left open, as a run carries it out.
//!
//! ```text
//!   SlowDisk of node { factor: u32 } = "slow_disk"
//!     ├─▶ Action::SlowDisk    { node: NodeChoice, factor: u32 }      node: any
//!     │     ╰── settled: the seed chooses the node ──╮
//!     ├─▶ Injection::SlowDisk { node: NodeId, factor: u32 }  ◀───────╯
//!     ╰─▶ both belong to the declaration of that key; a key that nothing declares does not compile
//! ```
//!
//! Most faults differ between the two only in their node, so the macro below writes such a variant into both enums. Those that
//! differ in more (who crashes, and when everybody is back) stand in one enum each, and `scenario::schedule` leads from one to
//! the other.
//!
//! A fault of a disk's calls needs no variant of its own: it is a [`DiskFault`], and [`Action::Disk`] carries it.

use cluster::world::NodeId;

use super::declaration::Declaration;
use super::parts::{Again, MessageVerdict, MetadataFault, NodeChoice, Power, Turn, Victim, Victims, WayVerdict};
use super::{declared, disks, network};
use crate::world::{DiskFault, FileKind, Hit, MessageKind};
use crate::yaml::{Latency, Member, TimeRange};

/// The declaration of a variant: that of a key, found while compiling, or what an expression finds among its fields.
macro_rules! declaration {
    ($key:literal) => {
        const { declared($key) }
    };
    ({ $found:expr }) => {
        $found
    };
}

/// Writes both enums, and what follows from their variants alone. `of node` stands for a field that is a [`NodeChoice`] in an
/// action and a [`NodeId`] in an injection.
macro_rules! faults {
    (
        both {$(
            $(#[$about:meta])*
            $Name:ident $(of $node:ident)? { $($(#[$says:meta])* $field:ident: $Type:ty),* $(,)? } = $kind:tt
        )*}
        open {$(
            $(#[$open_about:meta])*
            $Open:ident $({ $($open:tt)* })? $(( $($open_only:tt)* ))? = $open_kind:tt
        )*}
        settled {$(
            $(#[$settled_about:meta])*
            $Settled:ident $({ $($settled:tt)* })? $(( $($settled_only:tt)* ))? = $settled_kind:tt
        )*}
    ) => {
        /// What goes wrong.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Action {
            $($(#[$about])* $Name { $(/** Which, or any. */ $node: NodeChoice,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$open_about])* $Open $({ $($open)* })? $(( $($open_only)* ))?,)*
        }

        /// An [`Action`] with nothing left open.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs)] // The fields are those of `Action`.
        pub enum Injection {
            $($(#[$about])* $Name { $($node: NodeId,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$settled_about])* $Settled $({ $($settled)* })? $(( $($settled_only)* ))?,)*
        }

        impl Action {
            /// What is declared of its kind.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub(crate) fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Open { .. } => declaration!($open_kind),)*
                }
            }

            /// The same with its node chosen; `None` where that fails, and for the variants that are open in more.
            fn with_node(&self, mut choose: impl FnMut(NodeChoice) -> Option<NodeId>) -> Option<Injection> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => {
                        Injection::$Name { $($node: choose($node)?,)? $($field),* }
                    })*
                    $(Self::$Open { .. } => return None,)*
                })
            }

            /// The node of a variant that stands in both enums.
            fn node_of_both(&mut self) -> Option<&mut NodeChoice> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some($node)))?,)*
                    $(Self::$Open { .. } => None,)*
                }
            }
        }

        impl Injection {
            /// What is declared of its kind.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub(crate) fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Settled { .. } => declaration!($settled_kind),)*
                }
            }

            /// The node of a variant that stands in both enums.
            fn node_of_both(&self) -> Option<NodeId> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some(*$node)))?,)*
                    $(Self::$Settled { .. } => None,)*
                }
            }
        }
    };
}

faults! {
    both {
        /// No frame passes between different groups. Whoever is in no group reaches everybody.
        Partition {
            /// At least two; nobody is in two.
            groups: Vec<Vec<Member>>,
        } = "partition"
        /// No frame passes from the ones to the others; the other direction works.
        PartitionOneWay {
            /// Who is not heard.
            from: Vec<Member>,
            /// Who does not hear; none of `from`.
            to: Vec<Member>,
        } = "partition_one_way"
        /// A node and all other nodes hear nothing of each other; its clients still reach it.
        Isolate of node {} = "isolate"
        /// A partition that comes and goes.
        Flapping {
            /// As for a partition.
            groups: Vec<Vec<Member>>,
            /// How long it is there; drawn anew each time.
            cut: TimeRange,
            /// How long it is gone.
            whole: TimeRange,
        } = "flapping"
        /// Frames from each of the ones to each of the others take this long instead.
        SlowLink {
            /// Senders.
            from: Vec<Member>,
            /// Receivers; none of the senders.
            to: Vec<Member>,
            /// One way.
            latency: Latency,
        } = "slow_link"
        /// The whole network changes; at least one field is given, the others stay as they were.
        Network {
            /// One way.
            latency: Option<Latency>,
            /// Frames lost, of a million.
            loss_ppm: Option<u32>,
            /// Frames that arrive twice, of a million.
            duplicate_ppm: Option<u32>,
        } = "network"
        /// Certain frames fare as said.
        Messages {
            /// What becomes of them.
            verdict: MessageVerdict,
            /// Which messages; `None` for every frame.
            message: Option<MessageKind>,
            /// Their senders; empty for anyone.
            from: Vec<Member>,
            /// Their receivers; empty for anyone.
            to: Vec<Member>,
            /// How many of them.
            hit: Hit,
        } = { network::of_messages(*verdict) }
        /// Frames from the ones to the others are held up, or held back.
        Way {
            /// How.
            verdict: WayVerdict,
            /// Senders.
            from: Vec<Member>,
            /// Receivers; none of the senders.
            to: Vec<Member>,
        } = { network::of_way(*verdict) }
        /// Certain calls of a node's disk go wrong: see [`DiskFault`].
        Disk of node {
            /// What becomes of them, and so which call they are.
            fault: DiskFault,
            /// Only of files of this kind; `None` for every file (and for folders, which have no kind).
            file: Option<FileKind>,
            /// How many of them.
            hit: Hit,
        } = { disks::of_calls(*fault) }
        /// A node's disk has little room left, as if something else had filled it.
        FullDisk of node {
            /// Bytes that still fit when it begins.
            room_bytes: u64,
        } = "full_disk"
        /// A node's disk transfers so many bytes a second.
        ThrottledDisk of node {
            /// Of reads, and of appends.
            bytes_per_second: u64,
        } = "throttled_disk"
        /// Every disk operation of a node takes longer.
        SlowDisk of node {
            /// How many times as long; at least 2.
            factor: u32,
        } = "slow_disk"
        /// A node's disk reports nothing until it is over.
        StalledDisk of node {} = "stalled_disk"
        /// A node's disk is mounted for reading only.
        ReadOnlyDisk of node {} = "read_only_disk"
        /// Bits flip in a node's files, on the medium: nothing undoes it.
        BitRot of node {
            /// In files of this kind; `None` for any of the engine's.
            file: Option<FileKind>,
            /// In so many bytes, one bit each.
            bytes: u64,
        } = "bit_rot"
        /// A node's wall clock jumps, and nothing puts it back.
        ClockStep of node {
            /// Forward, or (negative) back; not 0.
            by_micros: i64,
        } = "clock_step"
        /// A node's wall clock is off, and is put right at the end.
        ClockSkew of node {
            /// Ahead, or (negative) behind; not 0.
            by_micros: i64,
        } = "clock_skew"
        /// A node's clocks run too fast or too slow.
        ClockDrift of node {
            /// Parts per million; not 0.
            by_ppm: i64,
        } = "clock_drift"
        /// A node's wall clock jumps to and fro.
        ClockStrobe of node {
            /// How far, first this way; not 0.
            by_micros: i64,
            /// How often it jumps.
            every_micros: u64,
        } = "clock_strobe"
        /// A node's tasks stand still, and go on afterwards as if nothing had been.
        Pause of node {} = "pause"
        /// A node runs without its disk, which was not mounted, and gets it back at the end.
        Unmount of node {} = "unmount"
        /// A node's tasks and clocks stand still, as those of a virtual machine that is suspended.
        Freeze of node {} = "freeze"
        /// Everything about a node is slow: its disk, and whatever it hears and says.
        SlowNode of node {
            /// How many times as slow; at least 2.
            factor: u32,
        } = "slow_node"
    }
    open {
        /// The nodes fall into two halves that both reach this node, and not each other.
        Bridge {
            /// Which; there are at least three nodes.
            node: NodeChoice,
        } = "bridge"
        /// Each node reaches a majority of its own, none the same as another's; there are at least four.
        MajoritiesRing = "majorities_ring"
        /// A node loses power and its disk, and comes back with an empty one.
        Wipe {
            /// Which. One that is already out of service is left alone.
            node: NodeChoice,
            /// How long it is gone.
            down: TimeRange,
        } = "wipe"
        /// A node loses power and its disk, and comes back with a copy of it that was taken earlier.
        RestoreBackup {
            /// Which. One that is already out of service is left alone.
            node: NodeChoice,
            /// When the copy was taken; before the fault.
            taken_micros: u64,
            /// How long it is gone.
            down: TimeRange,
        } = "restore_backup"
        /// Processes die and come back.
        Crash {
            /// Whose. One that is already out of service at that time is left alone.
            victims: Victims,
            /// What becomes of unsynced data.
            power: Power,
            /// How long each is gone.
            down: TimeRange,
            /// Crashes after the restart.
            again: Option<Again>,
        } = "crash"
        /// Every node is restarted, one after the other.
        RollingRestart {
            /// What becomes of unsynced data.
            power: Power,
            /// How long each is gone.
            down: TimeRange,
            /// How long after the restart of one the next one goes.
            between: TimeRange,
        } = "rolling_restart"
        /// Something befalls the metadata group.
        Metadata(MetadataFault) = "metadata"
    }
    settled {
        /// The others fall into halves: no frame passes in these directions.
        Bridge { node: NodeId, ways: Vec<(Vec<Member>, Vec<Member>)> } = "bridge"
        /// Everybody has another majority: no frame passes in these directions.
        MajoritiesRing { ways: Vec<(Vec<Member>, Vec<Member>)> } = "majorities_ring"
        /// This node loses its disk and gets an empty one, or the copy that was taken then.
        ReplaceDisk { node: NodeId, taken_micros: Option<u64>, down_micros: u64 } = "wipe"
        /// These nodes crash at once.
        Crash { power: Power, victims: Vec<Victim> } = "crash"
        /// These nodes crash, one after the other.
        RollingRestart { power: Power, turns: Vec<Turn> } = "rolling_restart"
        /// This befalls the metadata group.
        Metadata(MetadataFault) = "metadata"
    }
}

impl Action {
    /// The one node that it is about, if it is about one.
    pub fn node_mut(&mut self) -> Option<&mut NodeChoice> {
        match self {
            Self::Bridge { node }
            | Self::Wipe { node, .. }
            | Self::RestoreBackup { node, .. }
            | Self::Crash { victims: Victims::One(node), .. } => Some(node),
            other => other.node_of_both(),
        }
    }

    /// Whether a node comes back with an empty disk.
    pub fn loses_a_disk(&self) -> bool {
        matches!(self, Self::Wipe { .. } | Self::Unmount { .. })
    }

    /// Whether a node comes back with an empty disk, or with an old copy.
    pub(crate) fn replaces_a_disk(&self) -> bool {
        self.loses_a_disk() || matches!(self, Self::RestoreBackup { .. })
    }

    /// Those whom it is about: one, or everybody.
    pub(crate) fn victims(&self) -> Victims {
        self.clone().node_mut().map_or(Victims::All, |node| Victims::One(*node))
    }

    /// How long a node is gone, of an action that takes one away; such an action lasts as long as that says.
    pub fn down_mut(&mut self) -> Option<&mut TimeRange> {
        match self {
            Self::Crash { down, .. }
            | Self::Wipe { down, .. }
            | Self::RestoreBackup { down, .. }
            | Self::RollingRestart { down, .. } => Some(down),
            _ => None,
        }
    }

    /// Renames whomever it speaks of, or leaves them out; false when nothing is left of it.
    pub fn rename(&mut self, renamed: &dyn Fn(Member) -> Option<Member>) -> bool {
        let group = |members: &mut Vec<Member>| *members = members.iter().copied().filter_map(renamed).collect();
        if let Some(node) = self.node_mut() {
            let NodeChoice::Named(known) = node else { return true };
            let Some(Member::Node(new)) = renamed(Member::Node(*known)) else { return false };
            *known = new;
            return true;
        }
        match self {
            Self::Partition { groups } | Self::Flapping { groups, .. } => {
                groups.iter_mut().for_each(group);
                groups.retain(|group| !group.is_empty());
                groups.len() >= 2
            }
            Self::PartitionOneWay { from, to } | Self::SlowLink { from, to, .. } | Self::Way { from, to, .. } => {
                group(from);
                group(to);
                !from.is_empty() && !to.is_empty()
            }
            Self::Messages { from, to, .. } => {
                let named = |one: &Vec<Member>, other: &Vec<Member>| (one.is_empty(), other.is_empty());
                let before = named(from, to);
                group(from);
                group(to);
                // Nobody left of those named would be anyone.
                before == named(from, to)
            }
            _ => true,
        }
    }

    /// Whether it is the network that is faulty: its end is a heal.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// With nothing left open, once the node is chosen; `None` where no node can be, and for those that take nodes out of
    /// service for times of their own.
    pub(crate) fn settled(
        &self,
        nodes: &[NodeId],
        mut choose: impl FnMut(NodeChoice) -> Option<NodeId>,
    ) -> Option<Injection> {
        Some(match self {
            Self::Bridge { node } => {
                let node = choose(*node)?;
                Injection::Bridge { node, ways: network::halves(nodes, node) }
            }
            Self::MajoritiesRing => Injection::MajoritiesRing { ways: network::ring(nodes) },
            Self::Metadata(what) => Injection::Metadata(*what),
            other => return other.with_node(choose),
        })
    }
}

impl Injection {
    /// The one node that it is about, if it is about one.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Bridge { node, .. } | Self::ReplaceDisk { node, .. } => Some(*node),
            Self::Crash { victims, .. } => match &victims[..] {
                [victim] => Some(victim.node),
                _ => None,
            },
            other => other.node_of_both(),
        }
    }

    /// Everybody who is gone for a while, or whose disk or clock it is about.
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Crash { victims, .. } => victims.iter().map(|victim| victim.node).collect(),
            Self::RollingRestart { turns, .. } => turns.iter().map(|turn| turn.node).collect(),
            other => other.node().into_iter().collect(),
        }
    }

    /// Whether it is the network that is faulty: its end is a heal.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// Whether it is over as soon as it has begun.
    pub fn is_instant(&self) -> bool {
        self.declaration().is_instant()
    }

    /// Name and targets, as a timeline tells them.
    pub fn told(&self) -> (String, String) {
        let told = self.declaration().told(self);
        (told.name, told.targets)
    }
}

impl std::fmt::Display for Injection {
    /// A short phrase for people: `crash n3 (power lost, back after 1.9s)`.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let told = self.declaration().told(self);
        match told.phrase {
            Some(phrase) => formatter.write_str(&phrase),
            None => write!(formatter, "{} {}", told.name, told.targets),
        }
    }
}
