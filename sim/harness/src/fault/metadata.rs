//! Faults and operator actions on the metadata Raft group: one key, whose value selects the action.
//!
//! The leader is looked up at injection time. Only some clusters have a metadata group, so `swarm::agreement` generates these
//! faults separately from the others.

use super::action::{Fault, ResolvedFault};
use super::declaration::{Declaration, Draw, Effects, Form, HARMLESS, Injected, Label, own};
use super::parts::MetadataFault;
use crate::yaml::{Contradiction, Text, word};

pub(super) const DECLARED: &[Declaration] = &[Declaration {
    key: "metadata",
    about: "Crashes, isolates, pauses or strands (isolates and pauses) the metadata Raft leader; or requests a \
        leadership transfer, a new epoch, a drain that is later cancelled, or a rebalance that moves a node's data \
        away and back.",
    form: Form::Value(
        "one of crash_leader, isolate_leader, pause_leader, strand_leader, transfer_leader, new_epoch, drain, \
         rebalance",
    ),
    example: "crash_leader",
    read: |given| {
        if !given.checker.has_metadata {
            given.refuse(Contradiction::NoMetadataGroup);
        }
        let text: Option<Text> = given.whole();
        let words = MetadataFault::ALL.map(|(name, fault, _)| (name, fault));
        given.checker.optional(&text, |text| word(text, &words)).map(Fault::Metadata)
    },
    write: own!(Fault::Metadata(what) => what.name().to_string()),
    label: own!(ResolvedFault::Metadata(what) => Label::of(what.words(), "metadata group")),
    draw: Draw::Elsewhere,
    effects: Effects {
        takes_power: |action| matches!(action, Fault::Metadata(MetadataFault::CrashLeader)),
        injected: Injected::ByDatabase,
        ..HARMLESS
    },
}];
