//! The cluster version with which a run starts, and the upgrades during it.
//!
//! All nodes run this build. Only the version in the metadata changes, and with it the features that they use.

/// The keys `cluster.version` and `cluster.upgrades`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionPlan {
    /// The version at bootstrap.
    pub start: u32,
    /// Ordered by time and by version.
    pub upgrades: Vec<Upgrade>,
}

/// An operator's request for a later cluster version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Upgrade {
    pub at_micros: u64,
    pub to: u32,
}

impl VersionPlan {
    /// The version after all upgrades.
    pub(crate) fn end(&self) -> u32 {
        self.upgrades.last().map_or(self.start, |upgrade| upgrade.to)
    }
}

#[cfg(test)]
mod tests {
    use cluster::metadata::CLUSTER_VERSION;

    use super::super::Scenario;
    use super::super::tests::{accepted, refused};
    use super::*;

    #[test]
    fn the_keys_are_read_and_written() {
        let scenario = accepted("cluster: { version: 5, upgrades: [{ at: 2s }] }");
        let upgrades = vec![Upgrade { at_micros: 2_000_000, to: CLUSTER_VERSION }];
        assert_eq!(scenario.version, Some(VersionPlan { start: 5, upgrades }));
        assert_eq!(Scenario::parse("x.yaml", &scenario.to_yaml(&[])).unwrap(), scenario);
        assert_eq!(accepted("cluster: { metadata: true }").version, None);
    }

    #[test]
    fn impossible_versions_and_upgrades_are_refused() {
        for (keys, reason) in [
            ("version: 4", "set `version: 5`"),
            ("metadata: false", "remove `metadata: false`"),
            ("version: 99", "cluster.version"),
            ("upgrades: [{ at: 1s }]", "set `version`"),
            ("version: 5, upgrades: [{ at: 1s, to: 5 }]", "later version"),
            ("version: 5, upgrades: [{ at: 1s }, { at: 2s }]", "later version"),
            ("version: 5, upgrades: [{ at: 1s, to: 99 }]", "upgrades[0].to"),
            ("version: 5, upgrades: [{ to: 6 }]", "'at' is missing"),
            ("version: 5, upgrades: [{ at: 2s }, { at: 1s }]", "order of time"),
            ("version: 5, upgrades: [{ at: 10s }]", "the workload ends at 10s"),
        ] {
            refused(&format!("cluster: {{ {keys} }}"), reason);
        }
    }
}
