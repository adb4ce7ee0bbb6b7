//! The two fault enums: [`Fault`] is a fault as planned, and [`ResolvedFault`] is the fully resolved fault that a run injects.
//!
//! ```text
//!   SlowDisk of node { factor: u32 } = "slow_disk"
//!     ├─▶ Fault::SlowDisk    { node: NodeChoice, factor: u32 }      node: any
//!     │     ╰── settled: the seed chooses the node ──╮
//!     ├─▶ ResolvedFault::SlowDisk { node: NodeId, factor: u32 }  ◀───────╯
//!     ╰─▶ both map to the declaration with that key; an undeclared key is a compile error
//! ```
//!
//! Most variants differ between the enums only in the type of their node, so the macro below generates them in both. Variants that
//! differ in more (which nodes crash, and when they restart) are listed separately for each enum, and `schedule` converts
//! them.
//!
//! Both may gain variants here. Those that they share with the released enums of `compat` are in `variants`.

use stormglass_world::NodeId;

use super::declaration::Declaration;
use super::parts::{Again, MessageVerdict, MetadataFault, NodeChoice, Power, Turn, Victim, Victims, WayVerdict};
use super::variants::with_released_variants;
use super::{declared, disks, network};
use crate::yaml::{Latency, Member, TimeRange};
use stormglass_runtime::{DiskFault, FileKind, Hit, MessageClass};

/// Resolves a variant's declaration, either from a key at compile time or from an expression over its fields.
macro_rules! declaration {
    ($key:literal) => {
        const { declared($key) }
    };
    ({ $found:expr }) => {
        $found
    };
}

/// Generates both enums and their per-variant methods. `of node` adds a field that is a [`NodeChoice`] in an action and a
/// [`NodeId`] in an injection.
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
        /// A fault as specified in a scenario.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[doc(hidden)]
        pub enum Fault {
            $($(#[$about])* $Name { $(/** Which, or any. */ $node: NodeChoice,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$open_about])* $Open $({ $($open)* })? $(( $($open_only)* ))?,)*
        }

        /// A [`Fault`] with all random choices resolved.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[doc(hidden)]
        pub enum ResolvedFault {
            $($(#[$about])* $Name { $($node: NodeId,)? $($(#[$says])* $field: $Type),* },)*
            $($(#[$settled_about])* $Settled $({ $($settled)* })? $(( $($settled_only)* ))?,)*
        }

        impl Fault {
            /// The declaration of this fault type.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Open { .. } => declaration!($open_kind),)*
                }
            }

            /// Resolves the node. Returns `None` if `choose` fails or the variant needs more than a node resolved.
            fn with_node(&self, mut choose: impl FnMut(NodeChoice) -> Option<NodeId>) -> Option<ResolvedFault> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => {
                        ResolvedFault::$Name { $($node: choose($node)?,)? $($field),* }
                    })*
                    $(Self::$Open { .. } => return None,)*
                })
            }

            /// The node of a variant shared by both enums.
            fn node_of_both(&mut self) -> Option<&mut NodeChoice> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some($node)))?,)*
                    $(Self::$Open { .. } => None,)*
                }
            }
        }

        impl ResolvedFault {
            /// The declaration of this fault type.
            #[allow(unused_variables)] // Few need their fields to know what they are.
            pub fn declaration(&self) -> &'static Declaration {
                match self {
                    $(Self::$Name { $($field,)* .. } => declaration!($kind),)*
                    $(Self::$Settled { .. } => declaration!($settled_kind),)*
                }
            }

            /// Aims a fault that has one node at another.
            pub fn redirect(&mut self, to: NodeId) {
                match self {
                    $(Self::$Name { $($node,)? .. } => { $(*$node = to;)? })*
                    Self::ReplaceDisk { node, .. } => *node = to,
                    Self::Crash { victims, .. } => victims.iter_mut().for_each(|victim| victim.node = to),
                    _ => {}
                }
            }

            /// The node of a variant shared by both enums.
            fn node_of_both(&self) -> Option<NodeId> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some(*$node)))?,)*
                    $(Self::$Settled { .. } => None,)*
                }
            }
        }
    };
}

with_released_variants! {
    faults, MessageClass,
    both {
        /// Fails a node's calls on directories and their entries.
        DirectoryError of node {
            /// The name of the call; `None` matches all of them.
            operation: Option<&'static str>,
            /// Which of the matching calls fail.
            hit: Hit,
        } = "directory_error"
    }
    open {
        /// Each node can reach a different majority. Requires at least four nodes.
        MajoritiesRing = "majorities_ring"
        /// A fault or operator action on the metadata Raft group.
        Metadata(MetadataFault) = "metadata"
    }
    settled {
        /// A fault or operator action on the metadata Raft group.
        Metadata(MetadataFault) = "metadata"
    }
}

impl Fault {
    /// The target node, if the fault has exactly one.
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
    pub fn replaces_a_disk(&self) -> bool {
        self.loses_a_disk() || matches!(self, Self::RestoreBackup { .. })
    }

    /// The target node, or all nodes if there is no single target.
    pub fn victims(&self) -> Victims {
        self.clone().node_mut().map_or(Victims::All, |node| Victims::One(*node))
    }

    /// The downtime, if the action takes a node down. It is also the duration of such an action.
    pub fn down_mut(&mut self) -> Option<&mut TimeRange> {
        match self {
            Self::Crash { down, .. }
            | Self::Wipe { down, .. }
            | Self::RestoreBackup { down, .. }
            | Self::RollingRestart { down, .. } => Some(down),
            _ => None,
        }
    }

    /// Renames or removes the members that the action refers to. Returns false if the action no longer applies.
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
                // An emptied list would match any member.
                before == named(from, to)
            }
            _ => true,
        }
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// Resolves the action to an injection. Returns `None` if no node can be chosen, and for actions that take nodes out of
    /// service on their own schedule.
    pub fn settled(
        &self,
        nodes: &[NodeId],
        mut choose: impl FnMut(NodeChoice) -> Option<NodeId>,
    ) -> Option<ResolvedFault> {
        Some(match self {
            Self::Bridge { node } => {
                let node = choose(*node)?;
                ResolvedFault::Bridge { node, ways: network::halves(nodes, node) }
            }
            Self::MajoritiesRing => ResolvedFault::MajoritiesRing { ways: network::ring(nodes) },
            Self::Metadata(what) => ResolvedFault::Metadata(*what),
            other => return other.with_node(choose),
        })
    }
}

impl ResolvedFault {
    /// The target node, if the fault has exactly one.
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

    /// The nodes that go down or are otherwise targeted.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Crash { victims, .. } => victims.iter().map(|victim| victim.node).collect(),
            Self::RollingRestart { turns, .. } => turns.iter().map(|turn| turn.node).collect(),
            other => other.node().into_iter().collect(),
        }
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.declaration().is_of_the_network()
    }

    /// Whether the fault is instantaneous.
    pub fn is_instant(&self) -> bool {
        self.declaration().is_instant()
    }

    /// The name and targets shown on a timeline.
    pub fn label(&self) -> (String, String) {
        let label = self.declaration().label(self);
        (label.name, label.targets)
    }
}

impl std::fmt::Display for ResolvedFault {
    /// Formats as `crash n3 (power lost, back after 1.9s)`.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let label = self.declaration().label(self);
        match label.phrase {
            Some(phrase) => formatter.write_str(&phrase),
            None => write!(formatter, "{} {}", label.name, label.targets),
        }
    }
}
