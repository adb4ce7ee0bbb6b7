//! Which metadata records and diagnostic rows a caller may see.
//!
//! A record of an unknown type is for cluster administrators only.

use serde_json::Value;

use super::{Caller, Need};

/// Replaces text that the caller may not read.
const HIDDEN: &str = "(hidden)";

impl<'k> Need<'k> {
    /// What it takes to read the metadata record with this name.
    pub fn of_record(name: &'k str) -> Self {
        let mut segments = name.split('/');
        match segments.next().unwrap_or_default() {
            "cluster" | "rules" | "member" | "weight" | "balance" | "gate" | "start" | "replication-targets" => {
                Self::Authentication
            }
            folder if folder.starts_with("place") => Self::Authentication,
            "keyspace" | "kind" | "model" | "retention" | "index" | "schema" | "migration" | "origin" | "removed"
            | "feed" | "unique" | "table" => Self::Describe(segments.next().unwrap_or_default()),
            _ => Self::ClusterAdmin,
        }
    }

    /// What it takes to list the records with this prefix. A listing omits the records that the caller may not read.
    pub fn of_prefix(prefix: &'k str) -> Self {
        match Self::of_record(prefix) {
            Self::Describe("") => Self::Authentication,
            need => need,
        }
    }

    /// What it takes to read a system table. `keyspace` is the argument of a table about one key.
    pub fn of_table(table: &str, keyspace: &'k str) -> Self {
        if table == "explain" { Self::Read(keyspace) } else { Self::Monitor }
    }
}

impl Caller {
    /// Hides the keys and values in the rows of a system table that this caller may not read.
    pub fn redact(&self, table: &str, rows: &mut [Value]) {
        for row in rows.iter_mut().filter_map(Value::as_object_mut) {
            // A key without its keyspace may be of any.
            let need = row.get("keyspace").and_then(Value::as_str).map_or(Need::ClusterAdmin, Need::Read);
            if (row.contains_key("key") || row.contains_key("key_base64")) && table != "explain" && !self.may(need) {
                row.remove("key_base64");
                row.insert("key".to_string(), HIDDEN.into());
                // The reason of a failure may quote the key or the value.
                row.get_mut("failure").filter(|it| !it.is_null()).into_iter().for_each(|it| *it = HIDDEN.into());
            }
            if table == "history" && row.contains_key("restricted") && !self.may(Need::ClusterAdmin) {
                row.insert("what".to_string(), HIDDEN.into());
            }
        }
    }

    /// Hides a key of this keyspace unless the caller may read it.
    pub fn redact_key(&self, keyspace: &str, key: &mut bytes::Bytes) {
        if !self.may(Need::Read(keyspace)) {
            *key = HIDDEN.into();
        }
    }
}
