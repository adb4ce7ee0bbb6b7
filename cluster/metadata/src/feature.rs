//! The features of the newest cluster version, which a cluster gets once all its members run this build.
//!
//! Code asks `supports(Feature::StampBounds)` of the metadata or of a placement, and never compares a version with a number. Every
//! cluster that serves has the features of all earlier versions.

use std::fmt;

/// A message, a rule or a format that nodes use only from some cluster version on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Feature {
    /// A replica reports a bound of all its stamps, so that concurrent writes share one question.
    StampBounds,
    /// A keyspace can order its writes by the coordinators' clocks at every level.
    WriteOrders,
    /// A replication factor that was never set rises with the nodes.
    FollowingFactors,
    /// Nodes without a zone that have one host share a zone.
    HostZones,
    /// The state machine refuses to erase a protected table. Below this version only the leader does.
    DeletionProtection,
    /// The certificates of removed nodes and dropped principals stay revoked.
    Revocations,
}

impl Feature {
    /// The first cluster version that has this feature.
    pub const fn since(self) -> u32 {
        6
    }

    /// Whether a cluster at this version has the feature.
    pub const fn is_in(self, cluster_version: u32) -> bool {
        cluster_version >= self.since()
    }

    /// The message for a request that needs the feature, in a cluster that lacks it.
    pub fn needs_upgrade(self) -> String {
        format!("{self} needs cluster version {}: see `stormglass cluster upgrade --help`", self.since())
    }
}

impl fmt::Display for Feature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::StampBounds => "asking for a bound of all timestamps",
            Self::WriteOrders => "ordering writes by clocks",
            Self::FollowingFactors => "a replication factor that follows the nodes",
            Self::HostZones => "zones by host",
            Self::DeletionProtection => "enforcing deletion protection",
            Self::Revocations => "revoking certificates",
        })
    }
}
