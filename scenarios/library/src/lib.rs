//! The built-in scenario library: the text of every `.yaml` file in `files`, embedded so that `storm` can find a
//! scenario by name from any working directory.
//!
//! ```text
//!   hints-full-disk.yaml   the scenario `hints-full-disk`, whose first word is its topic
//! ```
//!
//! Of the modules, there is only `topics`, which describes the topics. Parsing is done by `stormglass_runner::scenario`.

mod topics;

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

/// Looks up a scenario by its name.
pub fn named(name: &str) -> Option<&'static Scenario> {
    LIBRARY.binary_search_by_key(&name, |scenario| scenario.name).ok().map(|place| &LIBRARY[place])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_resolves_to_its_scenario() {
        for scenario in LIBRARY {
            assert_eq!(named(scenario.name), Some(scenario));
        }
        assert_eq!(named("no-such-scenario"), None);
    }
}
