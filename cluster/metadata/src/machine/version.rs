//! The cluster version, which determines how members apply commands. [`Feature`] says what the newest adds, and
//! `rules.rs` what the others did.
//!
//! ```text
//!   1   e59ae59
//!   2   161a69c
//!   3   ec931bdf
//!   4   ccebf750
//!   5   d0f6c74d
//!   6   this build
//! ```
//!
//! The version is set at bootstrap, or by an operator once every member supports it. The leader raises one below 5 by itself.

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::handover::HANDOVER;
use super::outcome::{Done, Refused};
use super::records::Member;
use super::rules::Rule;
use super::state::Metadata;
use super::stored_text;
use super::table::Table;
use crate::Feature;
use crate::ring::Handover;

/// The protocol version of this build.
pub const SPEAK_VERSION: u32 = 8;

/// The newest cluster version of this build.
pub const CLUSTER_VERSION: u32 = 6;

/// The oldest cluster version at which this build serves data.
pub const OLDEST_SERVED_VERSION: u32 = 5;

/// The cluster version that every build supports.
const BASE_VERSION: u32 = 2;

/// Each later cluster version, with the lowest protocol version of a build that supports it.
const PROTOCOL_VERSIONS: [(u32, u32); 4] = [(3, 5), (4, 6), (5, 7), (6, 8)];

/// The document that makes older builds refuse to open the metadata. Their clients do not read it.
pub(super) const FORMAT: &str = "format";

/// Builds before cluster version 4 do not know the document. Those of version 4 accept any number, but nothing else.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Format {
    Number(u32),
    Checked { cluster_version: u32 },
}

/// Refuses the metadata of a cluster version that this build lacks.
pub(super) fn check_format(document: &[u8]) -> Result<(), String> {
    let (Format::Number(version) | Format::Checked { cluster_version: version }) =
        serde_json::from_slice(document).map_err(|error| error.to_string())?;
    if version > CLUSTER_VERSION {
        return Err(format!("the cluster is at version {version}, but this build supports up to {CLUSTER_VERSION}"));
    }
    Ok(())
}

/// The lowest protocol version of a build that supports a cluster version.
fn protocol_version_for(cluster_version: u32) -> u32 {
    PROTOCOL_VERSIONS.iter().rfind(|(version, _)| *version <= cluster_version).map_or(0, |(_, needs)| *needs)
}

/// The highest protocol version of a build that supports nothing beyond a cluster version.
pub fn newest_protocol_version_of(cluster_version: u32) -> u32 {
    PROTOCOL_VERSIONS.iter().find(|(version, _)| *version > cluster_version).map_or(u32::MAX, |(_, needs)| needs - 1)
}

/// The newest cluster version that all these members support.
pub fn newest_supported<'a>(members: impl Iterator<Item = &'a Member>) -> u32 {
    let oldest = members.map(|member| member.speaks).min().unwrap_or(u32::MAX);
    PROTOCOL_VERSIONS.iter().rfind(|(_, needs)| *needs <= oldest).map_or(BASE_VERSION, |(version, _)| *version)
}

/// Stores a cluster version, and the documents that it adds.
pub(super) fn record_version(table: &mut Table, version: u32) {
    table.put("rules".to_string(), &version);
    if Rule::Handover.is_in(version) {
        let handover: Handover = table.get(HANDOVER).unwrap_or_default();
        table.put(HANDOVER.to_string(), &handover.at_version(version));
    }
    if Rule::CheckedFormat.is_in(version) {
        table.put(FORMAT.to_string(), &Format::Checked { cluster_version: version });
    } else if Rule::RecordedFormat.is_in(version) {
        table.put(FORMAT.to_string(), &Format::Number(version));
    }
}

impl Metadata {
    /// The cluster version.
    pub fn version(&self) -> u32 {
        self.table.get("rules").unwrap_or(1)
    }

    /// Whether the cluster version has a feature.
    pub fn supports(&self, feature: Feature) -> bool {
        feature.is_in(self.version())
    }

    pub(super) fn upgrade(&mut self, version: u32) -> Result<Done, Refused> {
        // While an older build is a member, this must return the same rejection as that build.
        let may_skip =
            self.version() >= BASE_VERSION && version > self.version() && Rule::RecordedFormat.is_in(version);
        if !(may_skip || version == self.version() + 1) || version > newest_supported(self.members().values()) {
            return Err(Refused::OtherRules { asked: version, rules: self.version() });
        }
        let had_revocations = self.supports(Feature::Revocations);
        record_version(&mut self.table, version);
        if !had_revocations {
            self.revoke_from_history();
        }
        if Rule::Handover.is_in(version) {
            self.next_epoch();
        }
        Ok(Done::Rules(version))
    }

    pub(super) fn upgrade_offline(&mut self) -> Result<Done, Refused> {
        if self.version() >= OLDEST_SERVED_VERSION {
            return Err(Refused::OtherRules { asked: OLDEST_SERVED_VERSION, rules: self.version() });
        }
        record_version(&mut self.table, OLDEST_SERVED_VERSION);
        self.next_epoch();
        Ok(Done::Rules(OLDEST_SERVED_VERSION))
    }

    /// Whether a build with this protocol version supports the cluster version.
    pub fn admits_build(&self, speaks: u32) -> bool {
        speaks >= protocol_version_for(self.version())
    }

    pub(super) fn check_build(&self, node: NodeId, speaks: u32) -> Result<(), Refused> {
        if self.admits_build(speaks) {
            return Ok(());
        }
        let version = self.version();
        Err(Refused::TooOld {
            gate: stored_text::version_gate(version),
            needs: protocol_version_for(version),
            node,
            speaks,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_build_refuses_the_format_of_a_later_version() {
        let format = |version| {
            let mut table = Table::default();
            record_version(&mut table, version);
            table.get::<serde_json::Value>(FORMAT).unwrap().to_string()
        };
        assert_eq!(format(4), "4");
        assert_eq!(format(5), r#"{"cluster_version":5}"#);
        assert!((4..=CLUSTER_VERSION).all(|version| check_format(format(version).as_bytes()).is_ok()));
        assert!(check_format(format(CLUSTER_VERSION + 1).as_bytes()).is_err());
    }
}
