//! The keys `cluster.version` and `cluster.upgrades`.
//! A cluster can start at any version that a node serves.

use cluster::metadata::{CLUSTER_VERSION, OLDEST_SERVED_VERSION};

use super::super::raw;
use super::super::version::{Upgrade, VersionPlan};
use super::Validator;
use crate::yaml::{Contradiction, FieldPath, Flaw, units};

impl Validator {
    pub(super) fn version(&mut self, raw: &raw::Cluster) -> Option<VersionPlan> {
        let path = FieldPath::root().key("cluster");
        if raw.version.is_none() && raw.upgrades.is_some() {
            let reason = "the cluster starts at the latest version; set `version` to an earlier one";
            self.refuse(path.key("upgrades"), Contradiction::MeansNothing { key: "upgrades", reason });
        }
        let start = self.optional(&raw.version, version_number)?;
        if start < OLDEST_SERVED_VERSION {
            let flaw = Contradiction::VersionTooOld { version: start, oldest: OLDEST_SERVED_VERSION };
            self.refuse(path.key("version"), flaw);
        }
        let mut upgrades = Vec::new();
        let mut previous = Upgrade { at_micros: 0, to: start };
        for (position, raw) in raw.upgrades.iter().flatten().enumerate() {
            previous = self.upgrade(raw, previous, path.key("upgrades").index(position));
            upgrades.push(previous);
        }
        Some(VersionPlan { start, upgrades })
    }

    fn upgrade(&mut self, raw: &raw::Upgrade, previous: Upgrade, path: FieldPath) -> Upgrade {
        self.refuse_if_missing(&raw.at, &path, "at", "the time of the upgrade");
        let at_micros = self.value(&raw.at, previous.at_micros, units::time);
        let to = self.value(&raw.to, CLUSTER_VERSION, version_number);
        if at_micros >= self.duration_micros {
            let end = units::time_text(self.duration_micros);
            self.refuse(path.key("at"), Contradiction::AfterTheEnd { end });
        }
        if at_micros < previous.at_micros {
            let text = units::time_text(at_micros);
            self.refuse(path.key("at"), Flaw::NotUnderstood { text, expected: "upgrades in order of time" });
        }
        if to <= previous.to {
            let text = to.to_string();
            self.refuse(path, Flaw::NotUnderstood { text, expected: "a later version than the cluster has by then" });
        }
        Upgrade { at_micros, to }
    }
}

fn version_number(text: &str) -> Result<u32, Flaw> {
    let version = units::whole_number(text, 1, u32::MAX.into())? as u32;
    // An earlier version gets an error with the remedy.
    if version >= OLDEST_SERVED_VERSION {
        units::whole_number(text, OLDEST_SERVED_VERSION.into(), CLUSTER_VERSION.into())?;
    }
    Ok(version)
}
