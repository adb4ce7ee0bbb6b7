//! Validates a metadata table read from disk or the network. Each document must parse as the type that its name implies;
//! otherwise a later lookup would panic in the middle of a request.

use std::collections::BTreeMap;

use stormglass_world::NodeId;

use super::disks::{Started, node_of};
use super::handover::HANDOVER;
use super::internal::{Feed, Uniqueness};
use super::kinds::{Index, KeyspaceSchema, Kind};
use super::migrations::{Migration, MigrationOrigin};
use super::outcome::StoredChange;
use super::rebalance::{BALANCE, OWNERS, STEP, Step, arrangement};
use super::records::{Balance, Keyspace, Member, Plan, Setting};
use super::replication::TARGETS;
use super::state::{Remembered, placement};
use super::succession::Cluster;
use super::table::{Table, Unreadable};
use super::version::{FORMAT, check_format};
use super::zones::ZONES;
use crate::replica_set::NewDisk;
use crate::ring::Handover;

pub(super) fn check(table: &Table) -> Result<(), Unreadable> {
    fn is<T: serde::de::DeserializeOwned>(document: &[u8]) -> Result<(), String> {
        serde_json::from_slice::<T>(document).map(drop).map_err(|error| error.to_string())
    }
    for (name, document) in table.scan("", "") {
        let checked = match name.split('/').next().unwrap_or_default() {
            "cluster" => is::<Cluster>(document),
            "rules" | "weight" => is::<u32>(document),
            FORMAT => check_format(document),
            "member" => is::<Member>(document),
            "placement" => is::<Plan>(document).and_then(|()| {
                let plan: Plan = serde_json::from_slice(document).map_err(|error| error.to_string())?;
                placement(&plan, arrangement(table)).map(drop).map_err(|error| error.to_string())
            }),
            "placement-disk" if node_of(name).is_some() => is::<NewDisk>(document),
            OWNERS => is::<Vec<NodeId>>(document),
            HANDOVER => is::<Handover>(document),
            TARGETS => is::<BTreeMap<u32, usize>>(document),
            STEP => is::<Step>(document),
            ZONES => is::<BTreeMap<NodeId, String>>(document),
            BALANCE => is::<Balance>(document),
            "start" => is::<Started>(document),
            "keyspace" | "internal" => is::<Keyspace>(document),
            "feed" => is::<Feed>(document),
            "unique" => is::<Uniqueness>(document),
            "removed" => is::<u32>(document),
            "kind" => is::<Kind>(document),
            "retention" => is::<Vec<stormglass_model::cells::Former>>(document),
            "model" => is::<String>(document),
            "index" => is::<Index>(document),
            "migration" => is::<Migration>(document),
            "origin" => is::<MigrationOrigin>(document),
            "schema" => is::<KeyspaceSchema>(document),
            "table" => is::<super::tables::TableDefinition>(document),
            "setting" => is::<Setting>(document),
            "principal" => is::<stormglass_model::access::Principal>(document),
            "gate" | "revoked" => is::<u64>(document),
            "client" => is::<Remembered>(document),
            "change" => is::<StoredChange>(document),
            _ => Err("unknown record type".to_string()),
        };
        checked.map_err(|reason| Unreadable { name: name.to_string(), reason })?;
    }
    Ok(())
}
