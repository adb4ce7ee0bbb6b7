//! Feature gates: features that become usable only once every node supports them.
//!
//! ```text
//!   keyspace create carts --conflict siblings ─▶ all nodes support protocol 2 ─▶ gate/siblings opens permanently
//!                                                n1 supports only 1 ─▶ rejected: upgrade it first
//! ```

use super::outcome::{Done, Refused};
use super::state::Metadata;

/// Each gate and the protocol version that every node must support.
const GATES: [(&str, u32); 4] = [("siblings", 2), ("linearizable", 3), ("documents", 4), ("wide", 4)];

impl Metadata {
    /// Opens a gate if every node supports the feature.
    pub(super) fn open_gate(&mut self, index: u64, name: &str) -> Result<Done, Refused> {
        let (_, needs) =
            GATES.iter().find(|(gate, _)| *gate == name).ok_or_else(|| Refused::NoSuchGate(name.to_string()))?;
        for (node, member) in self.members() {
            if member.speaks < *needs {
                let gate = name.to_string();
                return Err(Refused::TooOld { gate, needs: *needs, node, speaks: member.speaks });
            }
        }
        self.table.put(format!("gate/{name}"), &index);
        Ok(Done::GateOpen(name.to_string()))
    }

    /// Opens a gate unless it is already open.
    pub(super) fn pass_gate(&mut self, index: u64, name: &str) -> Result<(), Refused> {
        if self.table.has(&format!("gate/{name}")) { Ok(()) } else { self.open_gate(index, name).map(drop) }
    }
}

pub(super) fn gate_names() -> String {
    GATES.map(|(gate, _)| gate).join(", ")
}
