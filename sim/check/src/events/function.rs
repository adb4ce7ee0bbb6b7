//! The object models and the functions that each supports.
//!
//! ```text
//!   register   read write delete            set       read add remove          lock      acquire release
//!   kv         read write append delete     counter   read add                 queue     enqueue dequeue
//! ```

use std::fmt;

/// The object types whose histories can be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModelName {
    /// One value: read, write, delete.
    Register,
    /// A register with compare-and-set.
    CasRegister,
    /// A string: read, write, append, delete.
    Kv,
    /// A set: add, remove, read all elements.
    Set,
    /// A counter: add, read.
    Counter,
    /// First in, first out: enqueue, dequeue.
    Queue,
    /// Held by one process at a time: acquire, release.
    Lock,
}

impl ModelName {
    /// All models, in the order shown in the help.
    pub const ALL: [Self; 7] =
        [Self::Register, Self::CasRegister, Self::Kv, Self::Set, Self::Counter, Self::Queue, Self::Lock];

    /// The name used on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::CasRegister => "cas-register",
            Self::Kv => "kv",
            Self::Set => "set",
            Self::Counter => "counter",
            Self::Queue => "queue",
            Self::Lock => "lock",
        }
    }

    /// The functions that the model supports.
    pub const fn functions(self) -> &'static [Function] {
        use Function::{Acquire, Add, Append, Cas, Delete, Dequeue, Enqueue, Read, Release, Remove, Write};
        match self {
            Self::Register => &[Read, Write, Delete],
            Self::CasRegister => &[Read, Write, Delete, Cas],
            Self::Kv => &[Read, Write, Append, Delete],
            Self::Set => &[Read, Add, Remove],
            Self::Counter => &[Read, Add],
            Self::Queue => &[Enqueue, Dequeue],
            Self::Lock => &[Acquire, Release],
        }
    }
}

impl fmt::Display for ModelName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// The function of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Function {
    /// Returns the object's value. Aliases: `get`, `r`.
    Read,
    /// Sets the value. Aliases: `put`, `set`, `w`.
    Write,
    /// Deletes the value.
    Delete,
    /// Compare-and-set: `[old new]` sets the value to `new` if it is `old`.
    Cas,
    /// Appends a string.
    Append,
    /// Adds an element to a set, or an amount to a counter. Aliases: `increment`, `inc`; `decrement` and `dec` subtract.
    Add,
    /// Removes an element from a set.
    Remove,
    /// Appends a value to a queue. Alias: `push`.
    Enqueue,
    /// Removes the head of a queue, or returns nil if it is empty. Alias: `pop`.
    Dequeue,
    /// Acquires a lock. Alias: `lock`.
    Acquire,
    /// Releases a lock. Alias: `unlock`.
    Release,
}

impl Function {
    /// The canonical name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Delete => "delete",
            Self::Cas => "cas",
            Self::Append => "append",
            Self::Add => "add",
            Self::Remove => "remove",
            Self::Enqueue => "enqueue",
            Self::Dequeue => "dequeue",
            Self::Acquire => "acquire",
            Self::Release => "release",
        }
    }

    /// Whether the value is in the completion rather than the invocation.
    pub(crate) const fn returns(self) -> bool {
        matches!(self, Self::Read | Self::Dequeue)
    }
}

impl fmt::Display for Function {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}
