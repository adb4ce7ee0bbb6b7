//! The built-in scenario library: the text of every `.yaml` file in `files`, embedded so that `storm` can find a
//! scenario by name from any working directory.
//!
//! ```text
//!   hints-full-disk.yaml   the scenario `hints-full-disk`, whose first word is its topic
//!   aliases.txt            former names, which still work
//! ```
//!
//! The modules `aliases` and `topics` resolve former names and topics. Parsing is done by `stormglass_runner::scenario`.

#![warn(missing_docs, unreachable_pub)]

mod aliases;
mod topics;

pub use aliases::renamed;
pub use topics::{TOPICS, Topic, topic};

/// One file of the library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scenario {
    /// The file name without its extension: `network-minority-partition`.
    pub name: &'static str,
    /// The YAML source.
    pub text: &'static str,
}

/// All scenarios, sorted by name.
pub static LIBRARY: &[Scenario] = include!(concat!(env!("OUT_DIR"), "/library.rs"));

/// Looks up a scenario by its current name or a former one.
pub fn named(name: &str) -> Option<&'static Scenario> {
    let name = renamed(name).unwrap_or(name);
    LIBRARY.binary_search_by_key(&name, |scenario| scenario.name).ok().map(|place| &LIBRARY[place])
}
