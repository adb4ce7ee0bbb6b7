//! The released fault types, which are exhaustive and never change, and their conversions to and from the working types.
//!
//! ```text
//!   Action ◀─▶ Fault        Injection ◀─▶ ResolvedFault        FaultPlan ◀─▶ FaultEntry
//! ```
//!
//! A fault that was added after the release has no counterpart here, so `released` returns `None` for it.

mod times;

use stormglass_runtime::{DiskFault, FileKind, Hit, MessageClass, MessageKind};
use stormglass_world::NodeId;

pub use self::times::{Happening, Times, Trigger};
use super::action::{Fault, ResolvedFault};
use super::entry::FaultEntry;
use super::parts::{Again, MessageVerdict, MetadataFault, NodeChoice, Power, Turn, Victim, Victims, WayVerdict};
use super::variants::with_released_variants;
use crate::yaml::{Latency, Member, TimeRange};

/// Converts a field of a released type to and from that of the working type. Most are the same.
trait Convert<Working>: Sized {
    fn to_working(self) -> Working;

    /// `None` for a value that was added after the release.
    fn from_working(working: Working) -> Option<Self>;
}

impl<T> Convert<T> for T {
    fn to_working(self) -> T {
        self
    }

    fn from_working(working: T) -> Option<T> {
        Some(working)
    }
}

impl Convert<Option<MessageClass>> for Option<MessageKind> {
    fn to_working(self) -> Option<MessageClass> {
        self.map(MessageClass::Kind)
    }

    fn from_working(working: Option<MessageClass>) -> Option<Self> {
        match working {
            None => Some(None),
            Some(MessageClass::Kind(kind)) => Some(Some(kind)),
            Some(_) => None,
        }
    }
}

/// Generates both enums and their conversions. `of node` adds a field for the target node.
macro_rules! released {
    (
        both {$(
            $(#[$about:meta])*
            $Name:ident $(of $node:ident)? { $($(#[$field_about:meta])* $field:ident: $Type:ty),* $(,)? } = $kind:tt
        )*}
        open {$(
            $(#[$planned_about:meta])*
            $Planned:ident { $($(#[$planned_field_about:meta])* $planned_field:ident: $PlannedType:ty),* $(,)? } = $planned_kind:tt
        )*}
        settled {$(
            $(#[$resolved_about:meta])*
            $Resolved:ident { $($resolved_field:ident: $ResolvedType:ty),* } = $resolved_kind:tt
        )*}
    ) => {
        /// A fault as specified in a scenario.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Action {
            $($(#[$about])* $Name { $(/** Which, or any. */ $node: NodeChoice,)? $($(#[$field_about])* $field: $Type),* },)*
            $($(#[$planned_about])* $Planned { $($(#[$planned_field_about])* $planned_field: $PlannedType),* },)*
            /// Each node can reach a different majority. Requires at least four nodes.
            MajoritiesRing,
            /// A fault or operator action on the metadata Raft group.
            Metadata(MetadataFault),
        }

        /// An [`Action`] with all random choices resolved.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs)] // The fields are those of `Action`.
        pub enum Injection {
            $($(#[$about])* $Name { $($node: NodeId,)? $($(#[$field_about])* $field: $Type),* },)*
            $($(#[$resolved_about])* $Resolved { $($resolved_field: $ResolvedType),* },)*
            /// A fault or operator action on the metadata Raft group.
            Metadata(MetadataFault),
        }

        impl Action {
            fn working(&self) -> Fault {
                match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Fault::$Name { $($node,)? $($field: Convert::to_working($field)),* },)*
                    $(Self::$Planned { $($planned_field),* } => Fault::$Planned { $($planned_field),* },)*
                    Self::MajoritiesRing => Fault::MajoritiesRing,
                    Self::Metadata(fault) => Fault::Metadata(fault),
                }
            }

            /// The target node, if the fault has exactly one.
            pub fn node_mut(&mut self) -> Option<&mut NodeChoice> {
                match self {
                    $(Self::$Name { $($node,)? .. } => None$(.or(Some($node)))?,)*
                    Self::Bridge { node }
                    | Self::Wipe { node, .. }
                    | Self::RestoreBackup { node, .. }
                    | Self::Crash { victims: Victims::One(node), .. } => Some(node),
                    _ => None,
                }
            }
        }

        impl Injection {
            fn working(&self) -> ResolvedFault {
                match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => ResolvedFault::$Name { $($node,)? $($field: Convert::to_working($field)),* },)*
                    $(Self::$Resolved { $($resolved_field),* } => ResolvedFault::$Resolved { $($resolved_field),* },)*
                    Self::Metadata(fault) => ResolvedFault::Metadata(fault),
                }
            }
        }

        impl Fault {
            #[allow(unreachable_patterns)] // The last arm is for later faults.
            fn released(&self) -> Option<Action> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Action::$Name { $($node,)? $($field: Convert::from_working($field)?),* },)*
                    $(Self::$Planned { $($planned_field),* } => Action::$Planned { $($planned_field),* },)*
                    Self::MajoritiesRing => Action::MajoritiesRing,
                    Self::Metadata(fault) => Action::Metadata(fault),
                    _ => return None,
                })
            }
        }

        impl ResolvedFault {
            /// The released form, if there is one.
            #[allow(unreachable_patterns)] // The last arm is for later faults.
            pub fn released(&self) -> Option<Injection> {
                Some(match self.clone() {
                    $(Self::$Name { $($node,)? $($field),* } => Injection::$Name { $($node,)? $($field: Convert::from_working($field)?),* },)*
                    $(Self::$Resolved { $($resolved_field),* } => Injection::$Resolved { $($resolved_field),* },)*
                    Self::Metadata(fault) => Injection::Metadata(fault),
                    _ => return None,
                })
            }
        }
    };
}

with_released_variants! { released, MessageKind, both {} open {} settled {} }

impl Action {
    /// Whether a node comes back with an empty disk.
    pub fn loses_a_disk(&self) -> bool {
        self.working().loses_a_disk()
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
        let mut fault = self.working();
        let applies = fault.rename(renamed);
        *self = fault.released().expect("renaming keeps the type of a fault");
        applies
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.working().is_of_the_network()
    }
}

impl Injection {
    /// The target node, if the fault has exactly one.
    pub fn node(&self) -> Option<NodeId> {
        self.working().node()
    }

    /// Whether this is a network fault, which ends with a heal event.
    pub fn is_of_the_network(&self) -> bool {
        self.working().is_of_the_network()
    }

    /// Whether the fault is instantaneous.
    pub fn is_instant(&self) -> bool {
        self.working().is_instant()
    }

    /// The name and targets shown on a timeline.
    pub fn told(&self) -> (String, String) {
        self.working().label()
    }
}

impl std::fmt::Display for Injection {
    /// Formats as `crash n3 (power lost, back after 1.9s)`.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.working().fmt(formatter)
    }
}

/// One entry under `faults`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultPlan {
    /// When it begins.
    pub times: Times,
    /// Duration. With `None`, the fault lasts until the workload ends, unless the action sets its own duration.
    pub lasts: Option<TimeRange>,
    /// What it does.
    pub action: Action,
}

impl From<&FaultPlan> for FaultEntry {
    fn from(FaultPlan { times, lasts, action }: &FaultPlan) -> Self {
        Self { times: times.working(), lasts: *lasts, action: action.working(), is_on_leader: false }
    }
}

impl FaultEntry {
    /// The released form, if there is one.
    pub fn released(&self) -> Option<FaultPlan> {
        if self.is_on_leader {
            return None;
        }
        Some(FaultPlan { times: self.times.released()?, lasts: self.lasts, action: self.action.released()? })
    }
}

/// Serializes an entry under `faults` as one line of YAML.
pub fn fault_text(fault: &FaultPlan) -> String {
    FaultEntry::from(fault).to_yaml()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::all;

    #[test]
    fn every_example_round_trips_through_yaml_and_the_released_types() {
        let mut released_count = 0;
        for declared in all() {
            let entry = FaultEntry::from_yaml(&format!("{{ at: 2s, {}: {} }}", declared.key, declared.example));
            let entry = entry.unwrap_or_else(|| panic!("the example of `{}` is invalid", declared.key));
            assert_eq!(FaultEntry::from_yaml(&entry.to_yaml()).as_ref(), Some(&entry));
            if let Some(released) = entry.released() {
                assert_eq!(FaultEntry::from(&released), entry);
                released_count += 1;
            }
        }
        assert_eq!(released_count, 42);
    }
}
