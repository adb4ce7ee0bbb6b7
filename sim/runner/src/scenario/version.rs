//! The cluster version with which a run starts, and the upgrades during it.
//!
//! All nodes run this build. Only the version in the metadata changes, and with it the features that they use.

use cluster::Feature;

use super::background::OperatorPlan;

/// A cluster at an earlier version upgrades itself to this one.
pub(crate) const OLDEST_CLUSTER_VERSION: u32 = Feature::ResultCodes.since();

/// The keys `cluster.version` and `cluster.upgrades`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[doc(hidden)]
pub struct VersionPlan {
    /// The version at bootstrap.
    pub start: u32,
    /// Ordered by time and by version.
    pub upgrades: Vec<Upgrade>,
}

/// An operator's request for a later cluster version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[doc(hidden)]
pub struct Upgrade {
    pub at_micros: u64,
    pub to: u32,
}

impl VersionPlan {
    /// The version after all upgrades.
    pub(crate) fn end(&self) -> u32 {
        self.upgrades.last().map_or(self.start, |upgrade| upgrade.to)
    }

    /// Starts at a later version, without the upgrades that this makes unnecessary.
    pub fn start_at(&mut self, version: u32) {
        self.start = self.start.max(version);
        self.upgrades.retain(|upgrade| upgrade.to > version);
    }
}

/// The keys in use that need a feature from the start of the run, each with that feature.
pub(super) fn required_features(operator: OperatorPlan, has_models: bool) -> Vec<(&'static str, Feature)> {
    let keys = [
        (has_models, "models", Feature::Expiry),
        (operator.access, "operator.access", Feature::Principals),
        (operator.clone, "operator.clone", Feature::AddressSwaps),
        (operator.swaps_addresses, "operator.swap_addresses", Feature::AddressSwaps),
    ];
    keys.into_iter().filter(|(is_used, ..)| *is_used).map(|(_, key, feature)| (key, feature)).collect()
}

#[cfg(test)]
mod tests {
    use cluster::metadata::CLUSTER_VERSION;

    use super::super::Scenario;
    use super::super::tests::{accepted, refused};
    use super::*;

    #[test]
    fn the_keys_are_read_and_written() {
        let scenario = accepted("cluster: { metadata: true, version: 2, upgrades: [{ at: 1s, to: 3 }, { at: 2s }] }");
        let upgrades =
            vec![Upgrade { at_micros: 1_000_000, to: 3 }, Upgrade { at_micros: 2_000_000, to: CLUSTER_VERSION }];
        assert_eq!(scenario.version, Some(VersionPlan { start: 2, upgrades }));
        assert_eq!(Scenario::parse("x.yaml", &scenario.to_yaml(&[])).unwrap(), scenario);
        assert_eq!(accepted("cluster: { metadata: true }").version, None);
    }

    #[test]
    fn impossible_versions_and_upgrades_are_refused() {
        for (keys, rest, reason) in [
            ("version: 1", "", "cluster.version"),
            ("version: 99", "", "cluster.version"),
            ("upgrades: [{ at: 1s }]", "", "set `version`"),
            ("version: 3, upgrades: [{ at: 1s, to: 3 }]", "", "later version"),
            ("version: 3, upgrades: [{ at: 1s }, { at: 2s }]", "", "later version"),
            ("version: 3, upgrades: [{ at: 1s, to: 99 }]", "", "upgrades[0].to"),
            ("version: 3, upgrades: [{ to: 4 }]", "", "'at' is missing"),
            ("version: 2, upgrades: [{ at: 2s, to: 3 }, { at: 1s }]", "", "order of time"),
            ("version: 2, upgrades: [{ at: 10s }]", "", "the workload ends at 10s"),
            ("version: 2", "models: [keys]", "later cluster version"),
            ("version: 2, upgrades: [{ at: 1s }]", "operator: { access: true }", "`operator.access`"),
        ] {
            refused(&format!("cluster: {{ metadata: true, {keys} }}\n{rest}"), reason);
        }
        refused("cluster: { metadata: false, version: 3 }", "metadata group");
    }
}
