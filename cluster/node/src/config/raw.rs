//! `node.yaml` as written, before validation, and the environment variables that override its keys.
//!
//! ```text
//!   STORMGLASS_SERVE_MEMORY_BYTES=1GiB ─▶ memory_bytes: "1GiB"       STORMGLASS_SERVE_SECURITY_MODE ─▶ security: { mode: ... }
//! ```

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::security::{self, RawSecurity};

/// The prefix of the environment variables that override keys.
pub const VARIABLE_PREFIX: &str = "STORMGLASS_SERVE_";

const KEYS: [&str; 30] = [
    "node",
    "data",
    "cluster",
    "listen",
    "advertise",
    "nodes",
    "replication",
    "partitions",
    "durability",
    "wal_segment_bytes",
    "memory_bytes",
    "memory_limit",
    "memtable_bytes",
    "compaction",
    "max_clock_offset",
    "request_timeout",
    "http",
    "http_origins",
    "dynamodb",
    "dynamodb_key",
    "backups",
    "backup_interval",
    "backup_keep",
    "backup_store",
    "hints",
    "end_with_input",
    "json",
    "log_level",
    "insecure",
    "security",
];

/// The keys whose variables hold YAML. The others hold plain text.
const STRUCTURED: [&str; 6] = ["nodes", "http_origins", "end_with_input", "json", "insecure", "admin_certificates"];

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawConfig {
    pub(super) node: Option<String>,
    pub(super) data: Option<PathBuf>,
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) cluster: Option<String>,
    pub(super) listen: Option<String>,
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) advertise: Option<String>,
    pub(super) nodes: Option<Members>,
    pub(super) replication: Option<Size>,
    pub(super) partitions: Option<Size>,
    pub(super) durability: Option<String>,
    pub(super) wal_segment_bytes: Option<Size>,
    pub(super) memory_bytes: Option<Size>,
    pub(super) memory_limit: Option<Size>,
    pub(super) memtable_bytes: Option<Size>,
    pub(super) compaction: Option<serde_yaml::Value>,
    pub(super) max_clock_offset: Option<String>,
    pub(super) request_timeout: Option<String>,
    pub(super) http: Option<String>,
    pub(super) http_origins: Option<Vec<String>>,
    pub(super) dynamodb: Option<String>,
    pub(super) dynamodb_key: Option<PathBuf>,
    pub(super) backups: Option<PathBuf>,
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) backup_interval: Option<String>,
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) backup_keep: Option<String>,
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) backup_store: Option<String>,
    pub(super) hints: Option<Size>,
    pub(super) end_with_input: Option<bool>,
    pub(super) json: Option<bool>,
    pub(super) log_level: Option<String>,
    pub(super) insecure: Option<bool>,
    /// An empty section must not leave a node open.
    #[serde(default, deserialize_with = "even_if_empty")]
    pub(super) security: Option<RawSecurity>,
}

/// Copies the listed fields that are set.
macro_rules! overlay {
    ($onto:expr, $from:expr, $($field:ident)+) => {
        $(if $from.$field.is_some() { $onto.$field = $from.$field; })+
    };
}

impl RawConfig {
    /// Applies one variable, named without its prefix. Returns the key that it sets.
    pub(super) fn set(&mut self, variable: &str, value: &str) -> Result<&'static str, String> {
        let name = variable.to_ascii_lowercase();
        let nested = name.strip_prefix("security_");
        let (name, keys) = nested.map_or((&*name, &KEYS[..KEYS.len() - 1]), |name| (name, &security::KEYS[..]));
        if name == "security" {
            return Err("set each key by itself, as in STORMGLASS_SERVE_SECURITY_CERTS".to_string());
        }
        let Some(key) = keys.iter().copied().find(|key| *key == name) else {
            return Err(format!("no configuration key has this name; did you mean `{}`?", nearest(name, keys)));
        };
        if value.trim().is_empty() {
            return Err("the value is empty".to_string());
        }
        let value = if STRUCTURED.contains(&key) { value.to_string() } else { serde_json::json!(value).to_string() };
        let text = format!("{}{key}: {value}", if nested.is_some() { "security:\n  " } else { "" });
        crate::text::check_yaml(&text)?;
        let other: Self = serde_yaml::from_str(&text).map_err(|error| crate::text::yaml_fault(&text, &error).1)?;
        overlay!(self, other, node data cluster listen advertise nodes replication partitions durability wal_segment_bytes);
        overlay!(self, other, backup_interval backup_keep backup_store insecure);
        overlay!(self, other, memory_bytes memory_limit memtable_bytes compaction max_clock_offset request_timeout);
        overlay!(self, other, http http_origins dynamodb dynamodb_key backups hints end_with_input json log_level);
        if let Some(other) = other.security {
            let own = self.security.get_or_insert_default();
            overlay!(own, other, certs ca certificate key mode admin_certificates revocation_timeout audit_log);
        }
        Ok(key)
    }
}

/// Reads a key without a value, as an unset template variable leaves it, as empty instead of as absent.
fn even_if_empty<'d, D: Deserializer<'d>, T: Deserialize<'d> + Default>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    Ok(Some(Option::deserialize(deserializer)?.unwrap_or_default()))
}

/// A number or a quantity string: `3`, `"3"`, `64MiB`.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(super) struct Size(#[serde(deserialize_with = "engine::quantity::deserialize_bytes")] pub(super) u64);

impl Size {
    pub(super) fn in_memory(self) -> usize {
        usize::try_from(self.0).unwrap_or(usize::MAX)
    }
}

/// Node names and addresses. Deserialization rejects duplicate names.
#[derive(Debug)]
pub(super) struct Members(pub(super) BTreeMap<String, String>);

impl<'d> Deserialize<'d> for Members {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        struct Entries;
        impl<'d> Visitor<'d> for Entries {
            type Value = Members;

            fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                formatter.write_str("a map of node names to addresses, such as n1: 127.0.0.1:7101")
            }

            fn visit_map<A: MapAccess<'d>>(self, mut entries: A) -> Result<Members, A::Error> {
                let mut members = BTreeMap::new();
                while let Some((name, address)) = entries.next_entry::<String, String>()? {
                    if members.contains_key(&name) {
                        return Err(A::Error::custom(format!("duplicate node {name}: each node has one address")));
                    }
                    members.insert(name, address);
                }
                Ok(Members(members))
            }
        }
        deserializer.deserialize_map(Entries)
    }
}

fn nearest(unknown: &str, keys: &[&'static str]) -> &'static str {
    let likeness = |key: &str| strsim::jaro_winkler(key, unknown);
    keys.iter().copied().max_by(|left, right| likeness(left).total_cmp(&likeness(right))).unwrap_or_default()
}

/// Adds the nearest valid key to serde's message about an unknown one.
pub(super) fn with_nearest_key(message: &str) -> String {
    // The whole file is one string. It may be a key or a token, so it is not quoted.
    if message.starts_with("invalid type: string") {
        return "this is not a node's configuration: expected keys such as `node: n1`".to_string();
    }
    let nested = message.strip_prefix("security: ");
    let (rest, keys) = nested.map_or((message, &KEYS[..]), |rest| (rest, &security::KEYS[..]));
    let Some(unknown) = rest.strip_prefix("unknown field `").and_then(|rest| rest.split('`').next()) else {
        return message.to_string();
    };
    if nested.is_none() && security::KEYS.contains(&unknown) {
        return format!("unknown key `{unknown}`; indent it under `security:`");
    }
    format!("unknown key `{unknown}`; did you mean `{}`? Valid keys: {}", nearest(unknown, keys), keys.join(", "))
}
