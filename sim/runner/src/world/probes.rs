//! The probes of the engine and the node (`engine::world::probe`), and how rare each is.
//!
//! The shares are measured once and kept in `probes.yaml`, so that a seed's replays do not depend on the rest of its campaign.
//! `tests/buggify.rs` compares the names with the sources.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;

const TEXT: &str = include_str!("probes.yaml");

/// What is known about a probe.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum Reach {
    /// How many of 10,000 generated seeds hit it.
    Share(u64),
    /// Why a campaign cannot be expected to hit it.
    Never(String),
}

/// Every probe, by name.
pub static PROBES: LazyLock<BTreeMap<String, Reach>> =
    LazyLock::new(|| serde_yaml::from_str::<Option<_>>(TEXT).expect("probes.yaml is valid").unwrap_or_default());

/// The text of `probes.yaml` with these entries.
pub fn probes_text(probes: &BTreeMap<String, Reach>) -> String {
    let header = TEXT.lines().take_while(|line| line.starts_with('#')).map(String::from);
    let quoted = |text: &str| serde_json::Value::from(text);
    let entries = probes.iter().map(|(name, reach)| match reach {
        Reach::Share(share) => format!("{}: {share}", quoted(name)),
        Reach::Never(reason) => format!("{}: {}", quoted(name), quoted(reason)),
    });
    header.chain(entries).map(|line| line + "\n").collect()
}
