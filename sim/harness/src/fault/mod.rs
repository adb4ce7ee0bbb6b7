//! Fault definitions. Each fault type has one declaration that covers everything from its YAML syntax to the damage it can do.
//! Scenario parsing, swarm testing, runs and the shrinker all use that declaration.
//!
//! ```text
//!   network  disks  machines  metadata      one table of declarations each           ◀── add a new fault here
//!     declaration                           the `Declaration` type
//!     given, write, dice                    parsing, serialization and random generation helpers
//!   action      a fault as planned and as injected                  parts   their shared field types
//!   entry       one entry under `faults`: start, duration, fault    trigger, conflicts
//!   compat      the released `Action`, `Injection` and `FaultPlan`
//!   manual      generates scenarios/FAULTS.md, the reference for scenario authors
//! ```
//!
//! # Adding a fault
//!
//! To add a disk fault, follow these steps. The check on the right catches a missed step.
//!
//! ```text
//!   1  sim/runtime/src/disk/rules.rs add a `DiskFault` variant, the operation it affects      the compiler
//!                                    and its effect on that operation
//!   2  disks.rs, in this folder      declare it in `DECLARED`, add its key to `of_calls`      the compiler
//!   3  scenarios/FAULTS.md           UPDATE_TESTDATA=1 cargo test -p stormglass-harness       fault::manual
//!   4  scenarios/<a sentence>.yaml   add a scenario that uses it and that fails when you      scenario::tests
//!                                    remove the engine's protection
//! ```
//!
//! `cargo test -p sim full_runs::faults` then runs the declaration's example and reports it if the fault has no hits.
//!
//! Give its `draw` a separate random stream, so that recorded seeds that do not select the new fault keep their scenarios.
//!
//! A fault that does not target a disk operation needs a variant in `action` instead of a `DiskFault`, and is injected in
//! `inject`. Faults that take nodes out of service are resolved by `schedule`.

mod action;
mod compat;
mod conflicts;
mod declaration;
#[doc(hidden)]
pub mod dice;
mod disks;
mod entry;
mod given;
mod machines;
mod manual;
mod metadata;
mod network;
mod parts;
mod trigger;
pub(crate) mod write;

#[doc(hidden)]
pub use action::{Fault, ResolvedFault};
pub use compat::{Action, FaultPlan, Injection, fault_text};
#[doc(hidden)]
pub use declaration::{Circumstances, Draw, Drawn, FIRST};
pub use declaration::{Damage, Declaration, Field, Form, Missing};
#[doc(hidden)]
pub use entry::FaultEntry;
pub use entry::Times;
pub use manual::manual;
pub use parts::{
    Again, MessageVerdict, MetadataFault, NodeChoice, Power, Recrash, Turn, Victim, Victims, WayVerdict, after_crash,
};
pub use trigger::{Event, Happening, Trigger};

/// All declarations, in the order used by error messages and random generation.
const DECLARED: [&[Declaration]; 4] = [network::DECLARED, disks::DECLARED, machines::DECLARED, metadata::DECLARED];

/// All fault types.
pub fn all() -> impl Iterator<Item = &'static Declaration> {
    DECLARED.into_iter().flatten()
}

/// Looks up a declaration by key. Called in const context, so an undeclared fault is a compile error.
const fn declared(key: &str) -> &'static Declaration {
    let mut group = 0;
    while group < DECLARED.len() {
        let mut place = 0;
        while place < DECLARED[group].len() {
            if is_same(DECLARED[group][place].key, key) {
                return &DECLARED[group][place];
            }
            place += 1;
        }
        group += 1;
    }
    panic!("undeclared fault key: add it to DECLARED in its group's file in sim/harness/src/fault")
}

/// String equality for const context, where `==` is unavailable.
const fn is_same(one: &str, other: &str) -> bool {
    let (one, other) = (one.as_bytes(), other.as_bytes());
    let mut place = 0;
    while place < one.len() && place < other.len() && one[place] == other[place] {
        place += 1;
    }
    place == one.len() && place == other.len()
}
