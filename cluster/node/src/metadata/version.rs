//! The cluster version, which determines how members apply commands, and the commands that version 3 adds.
//!
//! ```text
//!   1   e59ae59
//!   2   161a69c; the leader upgrades to it automatically
//!   3   hand-over, replication changes, truncation; set at bootstrap, or by an operator once every member supports it
//! ```
//!
//! [`Command`] is a released, exhaustive type, so a newer command is logged as a `Set` with an invalid setting name. Below version 3
//! every build rejects that entry in the same way, so members cannot diverge.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::handover::{HANDOVER, SetSources};
use super::outcome::{Done, Refused};
use super::records::{Command, Keyspace, Member};
use super::state::Metadata;
use super::stored_text;
use super::table::Table;
use crate::Feature;
use crate::access::Principal;
use crate::cells::Family;
use crate::ring::Handover;
use crate::world::NodeId;

/// The newest cluster version of this build.
pub const CLUSTER_VERSION: u32 = 3;

/// The cluster version that every build supports.
const BASE_VERSION: u32 = 2;

/// Each later cluster version, with the lowest protocol version of a build that supports it.
const PROTOCOL_VERSIONS: [(u32, u32); 1] = [(3, 5)];

/// The lowest protocol version of a build that supports a cluster version.
pub(crate) fn protocol_version_for(cluster_version: u32) -> u32 {
    PROTOCOL_VERSIONS.iter().rfind(|(version, _)| *version <= cluster_version).map_or(0, |(_, needs)| *needs)
}

/// The newest cluster version that all these members support.
pub(super) fn newest_supported<'a>(members: impl Iterator<Item = &'a Member>) -> u32 {
    let oldest = members.map(|member| member.speaks).min().unwrap_or(u32::MAX);
    PROTOCOL_VERSIONS.iter().rfind(|(_, needs)| *needs <= oldest).map_or(BASE_VERSION, |(version, _)| *version)
}

/// Stores a cluster version, and the documents that it adds.
pub(super) fn record_version(table: &mut Table, version: u32) {
    table.put("rules".to_string(), &version);
    if Feature::Handover.is_in(version) {
        table.put(HANDOVER.to_string(), &Handover::default());
    }
}

/// The reserved setting name that carries an [`Extension`].
pub(super) const EXTENSION: &str = "/command";

/// A command of cluster version 3.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Extension {
    /// [`Command::DiskFilled`], with the sources that were not read.
    DiskFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    /// [`Command::PartitionsFilled`], likewise.
    PartitionsFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    /// A member has read pending sources, and holds their rows durably.
    CaughtUp { node: NodeId, epoch: u64, read: Vec<SetSources> },
    /// See [`Command::set_replication`].
    SetReplication { keyspace: String, replication: usize },
    /// Begins the step that takes keyspaces to their target replication factors.
    Resize { after_epoch: u64 },
    /// See [`Command::truncate_keyspace`].
    Truncate { keyspace: String },
    /// See [`Command::release_keyspace_name`].
    ReleaseName { keyspace: String, id: u32 },
    /// See [`Command::create_keyspace_of_model`].
    CreateKeyspace { name: String, keyspace: Keyspace, model: String },
    /// [`Command::AlterFamilies`], with the time until which raised limits still apply.
    AlterFamilies { keyspace: String, families: BTreeMap<String, Family>, at_micros: u64 },
    /// See [`Command::set_principal`].
    SetPrincipal { name: String, principal: Option<Principal>, index: u64 },
}

impl From<Extension> for Command {
    fn from(extension: Extension) -> Self {
        let value = serde_json::to_string(&extension).expect("a command serializes to JSON");
        Self::Set { name: EXTENSION.to_string(), value: Some(value), expected: None }
    }
}

impl Command {
    /// Changes a replication factor online; `keyspace` is empty for the default one. Data moves afterwards. Needs cluster version 3.
    pub fn set_replication(keyspace: &str, replication: usize) -> Self {
        Extension::SetReplication { keyspace: keyspace.to_string(), replication }.into()
    }

    /// Deletes all rows of a keyspace and keeps its settings. A node serves the old rows, and accepts writes that vanish with them, until
    /// it has applied this entry: wait for all members. Needs cluster version 3.
    pub fn truncate_keyspace(keyspace: &str) -> Self {
        Extension::Truncate { keyspace: keyspace.to_string() }.into()
    }

    /// Frees the name of the dropped keyspace `id`. All members must have applied the drop. Needs cluster version 3.
    pub fn release_keyspace_name(keyspace: &str, id: u32) -> Self {
        Extension::ReleaseName { keyspace: keyspace.to_string(), id }.into()
    }

    /// Creates a keyspace with one of the [registered data models](crate::node::registered_models). Needs cluster version 3.
    pub fn create_keyspace_of_model(name: &str, keyspace: Keyspace, model: &str) -> Self {
        Extension::CreateKeyspace { name: name.to_string(), keyspace, model: model.to_string() }.into()
    }

    /// Adds the time to a command that depends on it. Needs cluster version 3.
    pub(crate) fn at(self, at_micros: u64) -> Self {
        match self {
            Self::AlterFamilies { keyspace, families } => {
                Extension::AlterFamilies { keyspace, families, at_micros }.into()
            }
            other => other,
        }
    }

    /// The data model that a [`Command::create_keyspace_of_model`] names.
    pub(crate) fn registered_model(&self) -> Option<String> {
        match self.extension()? {
            Extension::CreateKeyspace { model, .. } => Some(model),
            _ => None,
        }
    }

    /// The newer command that this one carries.
    pub(crate) fn extension(&self) -> Option<Extension> {
        let Self::Set { value: Some(encoded), .. } = self else { return None };
        self.is_extension().then(|| serde_json::from_str(encoded).ok())?
    }

    /// Whether the command does more than change a setting or compare state hashes.
    pub(super) fn changes_cluster(&self) -> bool {
        self.is_extension() || !matches!(self, Self::Set { .. } | Self::Compare { .. })
    }

    pub(super) fn is_extension(&self) -> bool {
        matches!(self, Self::Set { name, .. } if name == EXTENSION)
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
        if version != self.version() + 1 || version > newest_supported(self.members().values()) {
            return Err(Refused::OtherRules { asked: version, rules: self.version() });
        }
        record_version(&mut self.table, version);
        if Feature::Handover.is_in(version) {
            self.next_epoch();
        }
        Ok(Done::Rules(version))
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

    pub(super) fn apply_extension(&mut self, index: u64, encoded: &str) -> Result<Done, Refused> {
        let done = match serde_json::from_str(encoded).map_err(|_| Refused::BadName)? {
            Extension::DiskFilled { node, disk, epoch, unread } => self.disk_filled(node, disk, epoch, &unread),
            Extension::PartitionsFilled { node, disk, epoch, unread } => {
                self.partitions_filled(node, disk, epoch, unread)
            }
            Extension::CaughtUp { node, epoch, read } => self.caught_up(node, epoch, &read),
            Extension::SetReplication { keyspace, replication } => self.set_replication(&keyspace, replication),
            Extension::AlterFamilies { keyspace, families, at_micros } => {
                self.alter_families_at(&keyspace, &families, at_micros)
            }
            Extension::SetPrincipal { name, principal, index: expected } => {
                self.set_principal(index, &name, principal, expected)
            }
            Extension::Resize { after_epoch } => self.begin_resize(after_epoch),
            Extension::Truncate { keyspace } => self.truncate_keyspace(&keyspace),
            Extension::ReleaseName { keyspace, id } => self.release_name(&keyspace, id),
            Extension::CreateKeyspace { name, keyspace, model } => {
                self.create_keyspace_of_model(index, &name, &keyspace, &model)
            }
        }?;
        self.look_again();
        Ok(done)
    }
}
