//! What a user's system says about itself, without its types: cluster sizes, faults, settings and maintenance actions.
//!
//! The generator draws from it, and scenario files are validated against it.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use crate::system::{Setting, System, Workload};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Declared {
    pub(crate) nodes: RangeInclusive<u16>,
    pub(crate) faults: &'static [&'static str],
    pub(crate) settings: &'static [Setting],
    pub(crate) actions: &'static [&'static str],
    pub(crate) has_remote_clients: bool,
}

impl Declared {
    pub(crate) fn of<S: System, W: Workload<S>>() -> Self {
        Self {
            nodes: S::NODES,
            faults: S::FAULTS,
            settings: S::SETTINGS,
            actions: S::ACTIONS,
            has_remote_clients: W::REMOTE,
        }
    }

    /// A system that declares only its size.
    pub(crate) fn plain(nodes: RangeInclusive<u16>) -> Self {
        Self { nodes, faults: &[], settings: &[], actions: &[], has_remote_clients: false }
    }

    /// Whether a scenario file can name each setting and action.
    pub(crate) fn check_names(&self) -> Result<(), String> {
        if let Some(setting) = self.settings.iter().find(|setting| setting.values.is_empty()) {
            return Err(format!("System::SETTINGS: `{}` has no values", setting.name));
        }
        let settings: Vec<&str> = self.settings.iter().map(|setting| setting.name).collect();
        for (constant, names) in [("SETTINGS", &settings[..]), ("ACTIONS", self.actions)] {
            let mut seen = BTreeSet::new();
            let is_word = |name: &str| {
                name.starts_with(|it: char| it.is_ascii_lowercase())
                    && name.chars().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '_')
            };
            if let Some(name) = names.iter().find(|name| !is_word(name) || !seen.insert(**name)) {
                return Err(format!("System::{constant}: `{name}` must be unique, and in snake_case"));
            }
        }
        Ok(())
    }
}
