//! Describes a running cluster's workload from two readings of its system tables.
//!
//! ```text
//!   operations   the rate and the mix of one keyspace      engine, levels   the size of a write; the number of keys
//!   keyspaces    its replication, levels and kind          cluster status   the nodes and their zones
//!   scan         the sizes of its first rows, because the engine counts all keyspaces together
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use serde_json::Value;

use super::{KEY_BYTES_DEFAULT, Profile, ROW_OVERHEAD_BYTES};

/// The rows of `stormglass system TABLE --all --json`.
#[derive(Debug, Clone, Default)]
pub struct Reading {
    pub operations: Vec<Value>,
    pub engine: Vec<Value>,
}

#[derive(Debug, Clone, Default)]
pub struct Statistics {
    pub before: Reading,
    pub after: Reading,
    pub seconds: f64,
    pub levels: Vec<Value>,
    pub keyspaces: Vec<Value>,
    /// The output of `stormglass cluster status --json`.
    pub status: Value,
    pub sample: Sample,
}

/// The first rows of the keyspace.
#[derive(Debug, Clone, Default)]
pub struct Sample {
    rows: u64,
    key_bytes: u64,
    value_bytes: u64,
    /// Whether the keyspace has no others.
    is_complete: bool,
    /// Why there are no rows.
    failure: Option<String>,
}

/// A first scan finds how many rows fit in the bytes of a sample.
const SAMPLE_ROWS: RangeInclusive<u64> = 4..=1_000;
const SAMPLE_BYTES: u64 = 4_000_000;

impl Sample {
    /// `scan` returns the rows of `stormglass scan --json`, up to a limit.
    pub fn take(scan: impl Fn(u64) -> Result<Vec<Value>, String>) -> Self {
        let take = |limit: u64| scan(limit).map(|rows| Self::of(&rows, limit));
        let sample = take(*SAMPLE_ROWS.start()).and_then(|first| {
            let limit = (SAMPLE_BYTES * first.rows / first.value_bytes.max(1)).min(*SAMPLE_ROWS.end());
            if first.is_complete || limit <= first.rows { Ok(first) } else { take(limit) }
        });
        sample.unwrap_or_else(|why| Self { failure: Some(why), ..Self::default() })
    }

    fn of(rows: &[Value], limit: u64) -> Self {
        let length = |row: &Value, field: &str| match row[format!("{field}_base64")].as_str() {
            Some(encoded) => encoded.trim_end_matches('=').len() * 3 / 4,
            None => row[field].as_str().map_or(0, str::len),
        };
        let [key_bytes, value_bytes] =
            ["key", "value"].map(|field| rows.iter().map(|row| length(row, field) as u64).sum());
        let rows = rows.len() as u64;
        Self { rows, key_bytes, value_bytes, is_complete: rows < limit, failure: None }
    }
}

const READS: [&str; 2] = ["get", "get_cells"];
const WRITES: [&str; 4] = ["put", "conditional_put", "patch", "increment"];
const DELETES: [&str; 2] = ["delete", "conditional_delete"];

/// Requests that are no part of a workload. The items of a batch are counted by themselves.
const OVERHEAD: [&str; 6] = ["metadata", "system_table", "status", "node_status", "get_batch", "put_batch"];

fn number(row: &Value, field: &str) -> u64 {
    row[field].as_u64().unwrap_or(0)
}

fn sum(rows: &[Value], field: &str) -> u64 {
    rows.iter().map(|row| number(row, field)).sum()
}

impl Statistics {
    /// A workload file for a keyspace; the default one has the empty name.
    pub fn to_yaml(&self, keyspace: &str) -> Result<String, String> {
        let settings = self.keyspaces.iter().find(|row| row["keyspace"] == keyspace);
        let settings = settings.ok_or(format!("the cluster has no keyspace `{keyspace}`"))?;
        let members = self.status["members"].as_object().ok_or("the cluster's status names no members")?;
        let replication = number(settings, "replication").max(1);
        let mut text = format!("cluster:\n  nodes: {}\n  replication: {replication}\n", members.len());
        // A scenario numbers its nodes without gaps.
        let zones: Vec<String> = (1..)
            .zip(members.values())
            .filter(|(_, member)| member["zone"].as_str().is_some_and(|zone| !zone.is_empty()))
            .map(|(node, member)| format!("n{node}: {}", member["zone"]))
            .collect();
        if !zones.is_empty() {
            text += &format!("  zones: {{ {} }}\n", zones.join(", "));
        }
        text += &self.profile(settings, members.len())?.to_yaml();
        if !keyspace.is_empty() {
            text += &format!("  keyspace: {}\n", settings["keyspace"]);
        }
        let target = if settings["kind"] == "kv" { &settings["conflict"] } else { &settings["kind"] };
        Ok(text
            + &format!(
                "  target: {target}\n  consistency: {{ read: {}, write: {} }}\n",
                settings["read"], settings["write"]
            ))
    }

    fn profile(&self, settings: &Value, nodes: usize) -> Result<Profile, String> {
        let keyspace = settings["keyspace"].as_str().unwrap_or_default();
        let replication = number(settings, "replication").max(1);
        if self.before.engine.len() != nodes || self.after.engine.len() != nodes {
            return Err(
                "a node did not answer, so its requests cannot be counted; try again when all are up".to_string()
            );
        }
        let mut requests = self.requests(keyspace)?;
        let mut take = |names: &[&str]| names.iter().filter_map(|name| requests.remove(*name)).sum::<u64>() as f64;
        let mix = [take(&READS), take(&WRITES), take(&DELETES)];
        let others: Vec<String> = requests.iter().map(|(name, count)| format!("{count} {name}")).collect();
        let others = others.join(", ");
        if mix == [0.0; 3] {
            let cause = if others.is_empty() {
                "measure for longer, or name another with --keyspace".to_string()
            } else {
                format!("the reports do not model its requests: {others}")
            };
            return Err(format!(
                "the keyspace had no reads or writes of single keys in {:.0} s; {cause}",
                self.seconds
            ));
        }
        let mut profile = Profile {
            rate: Some((mix.iter().sum::<f64>() / self.seconds).round().max(1.0) as u64),
            keys: self.sample.rows.max(1),
            key_bytes: self.sample.key_bytes.checked_div(self.sample.rows),
            ..Profile::default()
        };
        profile.notes.push(format!(
            "Measured for {:.0} s; the rate includes failed requests. Statistics show no skew, compressibility, compaction strategy \
             or limits of the machines. The levels are the keyspace's defaults, which clients may override.",
            self.seconds
        ));
        if !self.sample.is_complete {
            profile.keys = profile.keys.max(self.rows() / replication);
            profile
                .notes
                .push("The number of keys is a rough estimate over all keyspaces; set it if you know it.".to_string());
        }
        if !others.is_empty() {
            profile.notes.push(format!("These requests are left out: {others}."));
        }
        let elsewhere = self.requests_elsewhere(keyspace)?;
        if elsewhere > 0 {
            profile
                .notes
                .push(format!("Other keyspaces load the same machines. Their {elsewhere} requests are left out."));
        }
        let is_plain = settings["conflict"] == "lww" && number(settings, "indexes") == 0;
        if !is_plain {
            profile.notes.push("The writes of indexes and change feeds are left out.".to_string());
        }
        self.with_sizes(profile.with_mix(mix), settings)
    }

    /// The sample goes first, because the engine also counts the small rows that a node writes for itself.
    fn with_sizes(&self, mut profile: Profile, settings: &Value) -> Result<Profile, String> {
        let [_, writes, deletes] = profile.mix.map(|share| share as f64);
        let other_bytes = profile.key_bytes.unwrap_or(KEY_BYTES_DEFAULT) + ROW_OVERHEAD_BYTES;
        let value_bytes = |row_bytes: f64| (row_bytes - other_bytes as f64).max(0.0);
        let written = self.written_row_bytes(settings)?.filter(|_| writes > 0.0);
        // A delete stores a row without a value.
        let written = written.map(|bytes| value_bytes(bytes) * (writes + deletes) / writes);
        let sample = &self.sample;
        if sample.rows > 0 {
            profile.notes.push(format!("The size of values is the mean of the first {} rows.", sample.rows));
            return profile.with_value_bytes(sample.value_bytes as f64 / sample.rows as f64);
        }
        let Some(bytes) = written.or(self.stored_row_bytes().map(value_bytes)) else { return Ok(profile) };
        profile.notes.push(format!(
            "The size of values is a mean over all keyspaces, because a scan gave no sample: {}.",
            sample.failure.as_deref().unwrap_or("the keyspace is empty")
        ));
        profile.with_value_bytes(bytes)
    }

    fn requests_elsewhere(&self, keyspace: &str) -> Result<u64, String> {
        let names: BTreeSet<&str> = self.after.operations.iter().filter_map(|row| row["keyspace"].as_str()).collect();
        let others = names.into_iter().filter(|name| *name != keyspace);
        others.map(|name| Ok(self.requests(name)?.values().sum::<u64>())).sum()
    }

    /// The mean size of the rows that were written between the readings.
    fn written_row_bytes(&self, settings: &Value) -> Result<Option<f64>, String> {
        let risen = |field: &str| sum(&self.after.engine, field).saturating_sub(sum(&self.before.engine, field));
        let mut rows = risen("operations_committed");
        // Consensus also writes promises, which have no value.
        if settings["conflict"] == "linearizable" {
            let mut copies = 0;
            for other in &self.keyspaces {
                let requests = self.requests(other["keyspace"].as_str().unwrap_or_default())?;
                let writes: u64 = WRITES.iter().chain(&DELETES).filter_map(|name| requests.get(*name)).sum();
                copies += writes * number(other, "replication");
            }
            rows = rows.min(copies);
        }
        Ok((rows > 0).then(|| risen("user_bytes_written") as f64 / rows as f64))
    }

    /// The mean size of the rows in tables, which are compressed, and in memtables.
    fn stored_row_bytes(&self) -> Option<f64> {
        let bytes = sum(&self.levels, "bytes") + sum(&self.after.engine, "memtable_bytes");
        let rows = sum(&self.levels, "entries") + sum(&self.after.engine, "memtable_entries");
        (rows > 0).then(|| bytes as f64 / rows as f64)
    }

    /// The requests between the readings, by operation.
    fn requests(&self, keyspace: &str) -> Result<BTreeMap<String, u64>, String> {
        let totals = |reading: &Reading| {
            let mut totals = BTreeMap::<String, u64>::new();
            for row in reading.operations.iter().filter(|row| row["keyspace"] == keyspace) {
                let total = totals.entry(row["operation"].as_str().unwrap_or_default().to_string()).or_default();
                *total += number(row, "ok") + number(row, "not_applied") + number(row, "unknown");
            }
            totals
        };
        let mut requests = totals(&self.after);
        for (operation, before) in totals(&self.before) {
            let count = requests.entry(operation).or_default();
            *count = count.checked_sub(before).ok_or("a node restarted during the measurement; try again")?;
        }
        requests.retain(|name, count| *count > 0 && !OVERHEAD.contains(&name.as_str()));
        Ok(requests)
    }

    /// The rows of all nodes. A node has at least those of its largest sorted run, or of its memtables.
    fn rows(&self) -> u64 {
        let of_node = |engine: &Value| {
            let levels = self.levels.iter().filter(|level| level["node"] == engine["node"]);
            let runs = levels.map(|level| {
                number(level, "entries").saturating_sub(number(level, "tombstones")) / number(level, "runs").max(1)
            });
            runs.fold(number(engine, "memtable_keys"), u64::max)
        };
        self.after.engine.iter().map(of_node).sum()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::file::WorkloadFile;

    fn reading(gets: u64, puts: u64) -> Reading {
        let row = |operation: &str, ok: u64| json!({ "keyspace": "orders", "operation": operation, "ok": ok });
        let row_bytes = 500 + KEY_BYTES_DEFAULT + ROW_OVERHEAD_BYTES;
        let engine =
            |node: &str| json!({ "node": node, "operations_committed": puts, "user_bytes_written": puts * row_bytes });
        Reading {
            operations: vec![row("get", gets), row("put", puts), row("scan", puts / 100)],
            engine: vec![engine("n1"), engine("n4")],
        }
    }

    fn statistics() -> Statistics {
        let level = |node: &str| json!({ "node": node, "entries": 9_000, "tombstones": 1_000, "runs": 1, "bytes": 9_000 * 8_038 });
        let settings = json!({ "keyspace": "orders", "kind": "kv", "conflict": "lww", "replication": 2, "read": "one", "write": "all" });
        Statistics {
            before: reading(100, 100),
            after: reading(3_100, 1_100),
            seconds: 10.0,
            levels: vec![level("n1"), level("n4")],
            keyspaces: vec![settings],
            sample: Sample::default(),
            status: json!({ "members": { "n1": { "zone": "eu/a" }, "n4": { "zone": "eu/b" } } }),
        }
    }

    #[test]
    fn two_readings_give_a_valid_workload_file() {
        let text = statistics().to_yaml("orders").unwrap();
        let file = WorkloadFile::parse("x.yaml", &text).unwrap();
        assert_eq!((file.rate, file.keys, file.value_bytes(), file.shares()), (400.0, 8_000, 500.0, [0.75, 0.25, 0.0]));
        assert_eq!((file.keyspace.as_str(), file.scenario.zones.len()), ("orders", 2));
        assert!(text.contains("left out: 10 scan"), "{text}");
    }

    #[test]
    fn values_are_measured_without_writes_and_without_promises() {
        let value_bytes = |statistics: Statistics| {
            WorkloadFile::parse("x.yaml", &statistics.to_yaml("orders").unwrap()).unwrap().value_bytes()
        };
        assert_eq!(value_bytes(Statistics { after: reading(3_100, 100), ..statistics() }), 8_000.0);
        let mut linearizable = statistics();
        linearizable.keyspaces[0]["conflict"] = json!("linearizable");
        linearizable.after.engine[0]["operations_committed"] = json!(2_100);
        assert_eq!(value_bytes(linearizable), 500.0);
    }

    #[test]
    fn the_sizes_come_from_a_sample_alone_and_beside_another_keyspace() {
        let row = json!({ "key": "\\xff", "key_base64": "/w==", "value": "v".repeat(3_000) });
        let sample = Sample::take(|limit| Ok(vec![row.clone(); limit.min(20) as usize]));
        let mut shared = Statistics { sample, ..statistics() };
        assert!(shared.to_yaml("orders").unwrap().contains("value_bytes: 3000\n"));
        shared.after.operations.push(json!({ "keyspace": "carts", "operation": "transact", "ok": 70 }));
        let text = shared.to_yaml("orders").unwrap();
        let file = WorkloadFile::parse("x.yaml", &text).unwrap();
        assert_eq!((file.keys, file.key_bytes, file.value_bytes()), (20, 1, 3_000.0));
        assert!(text.contains("Their 70 requests"), "{text}");
        shared.sample = Sample::take(|_| Err("forbidden".to_string()));
        assert!(shared.to_yaml("orders").unwrap().contains("forbidden"));
        shared.keyspaces[0]["keyspace"] = json!("carts");
        assert!(shared.to_yaml("carts").unwrap_err().ends_with("do not model its requests: 70 transact"));
    }

    #[test]
    fn readings_that_show_no_workload_are_refused() {
        let error = |after: Reading| Statistics { after, ..statistics() }.to_yaml("orders").unwrap_err();
        assert!(error(reading(100, 100)).contains("no reads or writes"));
        assert!(error(reading(5, 5)).contains("restarted"));
        assert!(error(Reading::default()).contains("did not answer"));
        assert!(statistics().to_yaml("carts").unwrap_err().contains("no keyspace `carts`"));
    }
}
