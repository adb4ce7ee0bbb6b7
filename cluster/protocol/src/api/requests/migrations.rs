//! The request for a keyspace's schema versions and unconverted documents.
//! The progress of the backfill is in `MigrationState`.

use serde::{Deserialize, Serialize};

use super::payload::json_payloads;

json_payloads!(MigrationReportRequest, MigrationReport);

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MigrationReportRequest {
    #[serde(rename = "migration_report")]
    pub keyspace: String,
}

/// A keyspace's schema versions, and what the backfill could not convert. Only the node that runs the backfill knows the latter.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MigrationReport {
    /// The version that reads return.
    pub schema_version: u32,
    /// The version that writers may also use while a migration is open.
    pub other_schema_version: Option<u32>,
    /// How many documents the last complete pass left unconverted.
    pub unconverted: u64,
    /// The first hundred of them.
    pub examples: Vec<Unconverted>,
}

/// A document that stays in its schema version, because converting it would lose information.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Unconverted {
    /// Its key.
    pub key: Vec<u8>,
    /// What would be lost.
    pub reason: String,
}

impl Unconverted {
    pub fn new(key: Vec<u8>, reason: String) -> Self {
        Self { key, reason }
    }
}
