//! What a principal is granted, and what a request needs.
//!
//! ```text
//!   cluster_admin ─▶ everything      admin KEYSPACE ─▶ read and write KEYSPACE      read, write and monitor imply nothing else
//! ```

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

/// Stands for every keyspace in a grant, including the default keyspace and future ones.
pub const ALL_KEYSPACES: &str = "*";

/// A principal's permissions. Keyspaces are named; the default keyspace has the empty name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Grants {
    /// Get, scan and query.
    pub read: BTreeSet<String>,
    /// Put and delete, unconditionally.
    pub write: BTreeSet<String>,
    /// Create, alter, truncate and drop the keyspace, and manage its indexes, schema and migrations.
    pub admin: BTreeSet<String>,
    /// Status, metrics and system tables, without keys or values.
    pub monitor: bool,
    /// Everything, including membership, backups and access control.
    pub cluster_admin: bool,
}

/// The permission that a request needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Need<'k> {
    /// Any valid credential.
    Authentication,
    /// Any grant on the keyspace, or monitoring: enough to see its definition.
    Describe(&'k str),
    /// See [`Grants::read`].
    Read(&'k str),
    /// See [`Grants::write`].
    Write(&'k str),
    /// Both, for a write whose outcome or reply reveals the current value.
    ReadWrite(&'k str),
    /// See [`Grants::admin`].
    Admin(&'k str),
    /// See [`Grants::monitor`].
    Monitor,
    /// See [`Grants::cluster_admin`].
    ClusterAdmin,
}

impl<'k> Need<'k> {
    /// The keyspace that it concerns, or the empty string.
    pub fn keyspace(self) -> &'k str {
        match self {
            Self::Describe(name) | Self::Read(name) | Self::Write(name) | Self::ReadWrite(name) | Self::Admin(name) => {
                name
            }
            Self::Authentication | Self::Monitor | Self::ClusterAdmin => "",
        }
    }
}

impl fmt::Display for Need<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let grant = match self {
            Self::Authentication => return formatter.write_str("a credential"),
            Self::Monitor => return formatter.write_str("the monitor grant"),
            Self::ClusterAdmin => return formatter.write_str("the cluster-admin grant"),
            Self::Describe(_) => "a grant",
            Self::Read(_) => "the read grant",
            Self::Write(_) => "the write grant",
            Self::ReadWrite(_) => "the read and write grants",
            Self::Admin(_) => "the admin grant",
        };
        match self.keyspace() {
            "" => write!(formatter, "{grant} on the default keyspace"),
            name => write!(formatter, "{grant} on keyspace `{name:.255}`"),
        }
    }
}

impl Grants {
    /// Whether they satisfy `need`.
    pub fn allow(&self, need: Need<'_>) -> bool {
        let keyspace = need.keyspace();
        let has = |names: &BTreeSet<String>| names.contains(keyspace) || names.contains(ALL_KEYSPACES);
        let (reads, writes) = (|| has(&self.read) || has(&self.admin), || has(&self.write) || has(&self.admin));
        self.cluster_admin
            || match need {
                Need::Authentication => true,
                Need::Describe(_) => self.monitor || reads() || writes(),
                Need::Read(_) => reads(),
                Need::Write(_) => writes(),
                Need::ReadWrite(_) => reads() && writes(),
                Need::Admin(_) => has(&self.admin),
                Need::Monitor => self.monitor,
                Need::ClusterAdmin => false,
            }
    }

    /// Adds `other`.
    pub fn add(&mut self, other: &Self) {
        for (own, names) in
            [(&mut self.read, &other.read), (&mut self.write, &other.write), (&mut self.admin, &other.admin)]
        {
            own.extend(names.iter().cloned());
        }
        self.monitor |= other.monitor;
        self.cluster_admin |= other.cluster_admin;
    }

    /// Removes `other`. Returns the part of it that was not held under that very name.
    pub fn remove(&mut self, other: &Self) -> Self {
        let take = |own: &mut BTreeSet<String>, names: &BTreeSet<String>| {
            names.iter().filter(|name| !own.remove(*name)).cloned().collect()
        };
        Self {
            read: take(&mut self.read, &other.read),
            write: take(&mut self.write, &other.write),
            admin: take(&mut self.admin, &other.admin),
            monitor: other.monitor && !std::mem::take(&mut self.monitor),
            cluster_admin: other.cluster_admin && !std::mem::take(&mut self.cluster_admin),
        }
    }
}

impl fmt::Display for Grants {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::new();
        for (grant, names) in [("read", &self.read), ("write", &self.write), ("admin", &self.admin)] {
            let names: Vec<&str> = names.iter().map(|name| if name.is_empty() { "''" } else { name }).collect();
            parts.extend((!names.is_empty()).then(|| format!("{grant} {}", names.join(", "))));
        }
        parts.extend(self.monitor.then(|| "monitor".to_string()));
        parts.extend(self.cluster_admin.then(|| "cluster-admin".to_string()));
        formatter.write_str(&if parts.is_empty() { "no grants".to_string() } else { parts.join("; ") })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grants(json: &str) -> Grants {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn a_grant_implies_only_what_the_diagram_says() {
        use Need::{Admin, ClusterAdmin, Describe, Monitor, Read, ReadWrite, Write};
        let needs = [Describe("a"), Read("a"), Write("a"), ReadWrite("a"), Admin("a"), Read(""), Monitor, ClusterAdmin];
        for (granted, expected) in [
            ("{}", "--------"),
            (r#"{"read": ["a"]}"#, "xx------"),
            (r#"{"write": ["a"]}"#, "x-x-----"),
            (r#"{"read": ["*"], "write": ["a"]}"#, "xxxx-x--"),
            (r#"{"admin": ["a"]}"#, "xxxxx---"),
            (r#"{"admin": ["ab", ""]}"#, "-----x--"),
            (r#"{"monitor": true}"#, "x-----x-"),
            (r#"{"cluster_admin": true}"#, "xxxxxxxx"),
        ] {
            let allowed: String =
                needs.iter().map(|need| if grants(granted).allow(*need) { 'x' } else { '-' }).collect();
            assert_eq!(allowed, expected, "{granted}");
        }
    }

    #[test]
    fn one_keyspace_cannot_be_taken_out_of_a_wildcard() {
        let mut held = grants(r#"{"read": ["*"], "monitor": true}"#);
        let missing = held.remove(&grants(r#"{"read": ["a"], "monitor": true}"#));
        assert_eq!((held.to_string(), missing.to_string()), ("read *".into(), "read a".into()));
    }
}
