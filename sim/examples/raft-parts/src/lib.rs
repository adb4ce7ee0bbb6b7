//! What a key-value store on a Raft library needs besides that library.
//!
//! The modules are a `journal` on disk, `requests` between nodes, and the `invariants` of Raft. This file has the state machine.
//! The guests of openraft 0.9 and 0.10 are two packages, because those interfaces have little in common. Both use this one.

mod invariants;
mod journal;
mod requests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Mutex, MutexGuard};

use serde::{Deserialize, Serialize};
use stormglass_harness::world::Rng;
use stormglass_harness::{Error, Host, Operation, Reply, Request};

pub use crate::invariants::Invariants;
pub use crate::journal::Journal;
pub use crate::requests::{Incoming, Requests};

/// The state machine.
pub type Registers = BTreeMap<u64, u64>;

/// Sets a register, if it has the expected value.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Change {
    key: u64,
    expected: Option<u64>,
    new: u64,
}

impl Change {
    /// `None` for a read.
    pub fn of(&Operation { key, request, .. }: &Operation) -> Option<Self> {
        match request {
            Request::Write(new) => Some(Self { key, expected: None, new }),
            Request::Cas { expected, new } => Some(Self { key, expected: Some(expected), new }),
            _ => None,
        }
    }

    /// Returns whether the register had the expected value.
    pub fn apply(&self, registers: &mut Registers) -> bool {
        let applies = self.expected.is_none() || self.expected == registers.get(&self.key).copied();
        registers.extend(applies.then_some((self.key, self.new)));
        applies
    }

    /// The client's answer, from the result of `apply`.
    pub fn reply(is_applied: bool) -> Result<Reply, Error> {
        if is_applied { Ok(Reply::Done) } else { Err(Error::not_applied("it has another value")) }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "k{} = {}", self.key, self.new)
    }
}

/// The ids of all nodes.
pub fn members(host: &Host) -> BTreeSet<u64> {
    host.nodes().iter().map(|node| u64::from(node.0)).collect()
}

/// A random set of at least three nodes.
pub fn draw_voters(host: &Host, rng: &mut Rng) -> BTreeSet<u64> {
    let mut nodes = Vec::from_iter(members(host));
    rng.shuffle(&mut nodes);
    let count = rng.within(nodes.len().min(3) as u64..nodes.len() as u64 + 1);
    nodes.into_iter().take(count as usize).collect()
}

pub fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a panic ends the run")
}
