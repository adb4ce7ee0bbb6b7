//! The released types for when a fault begins. They lack probes and delays.
//!
//! Each converts to its working type, and back if it can.

use std::fmt;

use stormglass_runtime::{FileKind, FileOperation, MessageKind};
use stormglass_world::NodeId;

use super::Convert;
use crate::fault::{Condition, Cue, Event, Start};
use crate::yaml::{Member, TimeRange};

/// When a fault begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Times {
    /// Once.
    At {
        /// Start time, before the workload ends.
        micros: u64,
    },
    /// Repeatedly: first at `from` + `every`, then at intervals of `every`.
    Every {
        /// The interval, sampled each time; at least 1 ms.
        every: TimeRange,
        /// Start of the window.
        from_micros: u64,
        /// Latest start time; no later than the end of the workload.
        until_micros: u64,
    },
    /// Once, at the moment a trigger fires.
    When(Trigger),
}

/// A condition that starts a fault on the nth occurrence of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Trigger {
    /// What is counted.
    pub what: Happening,
    /// The occurrence that fires the trigger, from 1.
    pub count: u64,
    /// Counting starts after this event.
    pub after: Option<Event>,
    /// Nothing is counted before this time.
    pub from_micros: u64,
}

/// What a trigger counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Happening {
    /// A disk operation.
    Operation {
        /// The node; `None` matches any.
        node: Option<NodeId>,
        /// The operation type.
        operation: FileOperation,
        /// The file type; `None` matches every file and directory.
        file: Option<FileKind>,
    },
    /// A message.
    Message {
        /// Which kind; `None` for any.
        message: Option<MessageKind>,
        /// The sender; `None` matches any.
        from: Option<Member>,
        /// The receiver; `None` matches any.
        to: Option<Member>,
    },
    /// An event caused by another fault.
    Event(Event),
}

impl Times {
    /// A lower bound on the start time.
    pub fn from_micros(&self) -> u64 {
        self.working().from_micros()
    }

    pub(super) fn working(self) -> Start {
        match self {
            Self::At { micros } => Start::At { micros },
            Self::Every { every, from_micros, until_micros } => Start::Every { every, from_micros, until_micros },
            Self::When(trigger) => Start::When(trigger.working()),
        }
    }
}

impl Start {
    pub(super) fn released(self) -> Option<Times> {
        Some(match self {
            Self::At { micros } => Times::At { micros },
            Self::Every { every, from_micros, until_micros } => Times::Every { every, from_micros, until_micros },
            Self::When(condition) => Times::When(condition.released()?),
        })
    }
}

impl Trigger {
    /// Renames the nodes and clients that it names. Returns false if one of them has no new name.
    pub fn rename(&mut self, renamed: &dyn Fn(Member) -> Option<Member>) -> bool {
        let mut condition = self.working();
        let is_renamed = condition.rename(renamed);
        *self = condition.released().expect("renaming adds no probe or delay");
        is_renamed
    }

    fn working(self) -> Condition {
        let what = match self.what {
            Happening::Operation { node, operation, file } => Cue::Operation { node, operation, file },
            Happening::Message { message, from, to } => Cue::Message { message: message.to_working(), from, to },
            Happening::Event(event) => Cue::Event(event),
        };
        Condition { what, count: self.count, after: self.after, from_micros: self.from_micros, delay_micros: 0 }
    }
}

impl Condition {
    /// The released form, if there is one.
    pub fn released(self) -> Option<Trigger> {
        let what = match self.what {
            Cue::Operation { node, operation, file } => Happening::Operation { node, operation, file },
            Cue::Message { message, from, to } => {
                Happening::Message { message: Convert::from_working(message)?, from, to }
            }
            Cue::Event(event) => Happening::Event(event),
            Cue::Probe { .. } => return None,
        };
        let Self { count, after, from_micros, delay_micros, .. } = self;
        (delay_micros == 0).then_some(Trigger { what, count, after, from_micros })
    }
}

impl fmt::Display for Trigger {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.working().fmt(formatter)
    }
}
