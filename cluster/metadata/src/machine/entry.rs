//! The payload of a log entry, as JSON.
//!
//! ```text
//!   {"client":1,"sequence":2,"since":3,"at_micros":4,"change":{"truncate":{"keyspace":"users"}}}
//! ```
//!
//! A log from below cluster version 4 has `command` instead of `change`, and the commands of version 3 inside a setting:
//! `{"set":{"name":"/command","value":"{\"truncate\":...}"}}`. A node of 0.1.5 also forwards them in that form.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_model::access::Principal;
use stormglass_model::cells::Family;
use stormglass_world::NodeId;

use super::command::{Command, Proposal};
use super::handover::SetSources;
use super::records::Keyspace;
use super::rules::Rule;

/// The invalid setting name that carries a command.
const CARRIER: &str = "/command";

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    client: u64,
    sequence: u64,
    since: u64,
    at_micros: u64,
    #[serde(default, skip_serializing)]
    command: Option<Command>,
    #[serde(default)]
    change: Option<Command>,
}

impl Proposal {
    /// Its log entry.
    pub fn encode(self) -> Bytes {
        let Self { client, sequence, since, at_micros, command } = self;
        let entry = Entry { client, sequence, since, at_micros, command: None, change: Some(command) };
        serde_json::to_vec(&entry).expect("an entry serializes to JSON").into()
    }

    /// Reads a log entry that is applied at this cluster version.
    pub fn decode(json: &[u8], cluster_version: u32) -> serde_json::Result<Self> {
        let Entry { client, sequence, since, at_micros, command, change } = serde_json::from_slice(json)?;
        let command = match (command, change) {
            (Some(command), None) if Rule::Handover.is_in(cluster_version) => command.unwrap_carried(),
            (Some(command), None) | (None, Some(command)) => command,
            _ => return Err(serde::de::Error::custom("expected one command")),
        };
        Ok(Self { client, sequence, since, at_micros, command })
    }
}

/// A command that a setting can carry.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Carried {
    DiskFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    PartitionsFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    CaughtUp { node: NodeId, epoch: u64, read: Vec<SetSources> },
    SetReplication { keyspace: String, replication: usize },
    Resize { after_epoch: u64 },
    Truncate { keyspace: String },
    ReleaseName { keyspace: String, id: u32 },
    CreateKeyspace { name: String, keyspace: Keyspace, model: String },
    AlterFamilies { keyspace: String, families: BTreeMap<String, Family>, at_micros: u64 },
    SetPrincipal { name: String, principal: Option<Principal>, index: u64 },
}

impl Command {
    /// The command that this one carries in a setting, or else itself.
    pub fn unwrap_carried(self) -> Self {
        match self {
            // A malformed one is rejected for its name, even if the metadata is full.
            Self::Set { name, value: Some(json), expected } if name == CARRIER => {
                serde_json::from_str::<Carried>(&json).map_or(Self::Set { name, value: None, expected }, Self::from)
            }
            other => other,
        }
    }
}

impl From<Carried> for Command {
    fn from(carried: Carried) -> Self {
        match carried {
            Carried::DiskFilled { node, disk, epoch, unread } => Self::DiskFilled { node, disk, epoch, unread },
            Carried::PartitionsFilled { node, disk, epoch, unread } => {
                Self::PartitionsFilled { node, disk, epoch, unread }
            }
            Carried::CaughtUp { node, epoch, read } => Self::CaughtUp { node, epoch, read },
            Carried::SetReplication { keyspace, replication } => Self::SetReplication { keyspace, replication },
            Carried::Resize { after_epoch } => Self::Resize { after_epoch },
            Carried::Truncate { keyspace } => Self::Truncate { keyspace },
            Carried::ReleaseName { keyspace, id } => Self::ReleaseName { keyspace, id },
            Carried::CreateKeyspace { name, keyspace, model } => Self::CreateKeyspaceOfModel { name, keyspace, model },
            Carried::AlterFamilies { keyspace, families, at_micros } => {
                Self::AlterFamilies { keyspace, families, at_micros: Some(at_micros) }
            }
            Carried::SetPrincipal { name, principal, index } => Self::SetPrincipal { name, principal, index },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const TRUNCATE_IN_A_SETTING: &str =
        r#"{"set":{"name":"/command","value":"{\"truncate\":{\"keyspace\":\"users\"}}","expected":null}}"#;

    fn logged(command: &str, cluster_version: u32) -> Command {
        let entry = format!(r#"{{"client":1,"sequence":2,"since":3,"at_micros":4,"command":{command}}}"#);
        Proposal::decode(entry.as_bytes(), cluster_version).unwrap().command
    }

    #[test]
    fn an_entry_keeps_its_format() {
        let command = Command::Truncate { keyspace: "users".to_string() };
        let proposal = Proposal { client: 1, sequence: 2, since: 3, at_micros: 4, command };
        let golden = r#"{"client":1,"sequence":2,"since":3,"at_micros":4,"change":{"truncate":{"keyspace":"users"}}}"#;
        assert_eq!(proposal.clone().encode(), golden);
        assert_eq!(Proposal::decode(golden.as_bytes(), 5).unwrap(), proposal);
    }

    #[test]
    fn a_setting_carries_a_command_from_cluster_version_3_on() {
        assert_eq!(logged(TRUNCATE_IN_A_SETTING, 3), Command::Truncate { keyspace: "users".to_string() });
        assert_matches!(logged(TRUNCATE_IN_A_SETTING, 2), Command::Set { name, value: Some(_), .. } if name == CARRIER);
    }

    #[test]
    fn the_fields_that_an_old_entry_lacks_have_defaults() {
        let node = NodeId(2);
        let filled = logged(r#"{"disk_filled":{"node":"n2","disk":7,"epoch":9}}"#, 2);
        assert_eq!(filled, Command::DiskFilled { node, disk: 7, epoch: 9, unread: Vec::new() });
        let moved = logged(r#"{"partitions_filled":{"node":"n2","disk":7,"epoch":9}}"#, 2);
        assert_eq!(moved, Command::PartitionsFilled { node, disk: 7, epoch: 9, unread: Vec::new() });
        let started = logged(r#"{"disk_started":{"node":"n2","disk":7,"starts":3,"by":1}}"#, 1);
        assert_eq!(started, Command::DiskStarted { node, disk: 7, starts: 3, by: 1, speaks: 0 });
        let altered = logged(r#"{"alter_families":{"keyspace":"w","families":{}}}"#, 2);
        assert_matches!(altered, Command::AlterFamilies { at_micros: None, .. });
    }
}
