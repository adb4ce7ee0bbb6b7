//! Fault definitions. Each fault type has one declaration that covers everything from its YAML syntax to the damage it can do.
//! Scenario parsing, swarm testing, runs and the shrinker all use that declaration.
//!
//! ```text
//!   network  disks  machines  metadata      one table of declarations each
//!   stalled_disk  read_only_disk            one fault each, which injects itself at a `site`
//!   directory_error
//!     declaration                           the `Declaration` type
//!     given, write, dice                    parsing, serialization and random generation helpers
//!   action      a fault as planned and as injected                  parts   their shared field types
//!   entry       one entry under `faults`: start, duration, fault    trigger, conflicts
//!   manual      generates scenarios/FAULTS.md, the reference for scenario authors
//! ```
//!
//! # Adding a fault
//!
//! ```text
//!   1  NAME.rs, in this folder       its declaration and its injection, like `read_only_disk.rs`
//!   2  action.rs                     its variant, under `both`
//!   3  mod.rs                        its `mod` line, and `&[NAME::DECLARATION]` at the end of `DECLARED`
//!   4  scenarios/FAULTS.md           UPDATE_TESTDATA=1 cargo test -p stormglass-harness
//!   5  scenarios/NAME.yaml           a scenario that uses it, and that fails when you remove the engine's protection
//! ```
//!
//! The compiler and the tests name a missed step. `cargo test -p sim full_runs::faults` runs the declaration's example, and reports it
//! if the fault has no hits. Give its `draw` a random stream of its own, `Draw::By { stream: KEY, .. }`.
//!
//! A fault that needs the database is declared as `Injected::ByDatabase`, and gets an arm in `sim/runner/src/run/inject.rs`.

mod action;
mod conflicts;
mod declaration;
pub mod dice;
mod directory_error;
mod disks;
mod entry;
mod given;
mod machines;
mod manual;
mod metadata;
mod network;
mod parts;
mod read_only_disk;
mod site;
mod stalled_disk;
mod trigger;
pub(crate) mod write;

pub use action::{Fault, ResolvedFault};
pub(crate) use declaration::Injected;
pub use declaration::{Circumstances, Draw, Drawn, FIRST};
pub use declaration::{Damage, Declaration, Field, Form, Missing};
pub use entry::{FaultEntry, Start};
pub use manual::manual;
pub use parts::{
    Again, MessageVerdict, MetadataFault, NodeChoice, Power, Recrash, Turn, Victim, Victims, WayVerdict, after_crash,
};
pub(crate) use site::Site;
pub use trigger::Event;
pub use trigger::{Condition, Cue};

/// All declarations, in the order used by error messages and random generation.
const DECLARED: &[&[Declaration]] =
    &[network::DECLARED, disks::DECLARED, machines::DECLARED, metadata::DECLARED, &[directory_error::DECLARATION]];

/// All fault types.
pub fn all() -> impl Iterator<Item = &'static Declaration> {
    DECLARED.iter().copied().flatten()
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
    panic!("undeclared fault key: add its declaration to DECLARED in sim/harness/src/fault/mod.rs")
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
