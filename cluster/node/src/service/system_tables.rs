//! System tables: a node's engine, request and cluster state as JSON rows.
//!
//! ```text
//!   SystemTable { "levels" } ─▶ rows_of ─▶ [{"level": 0, "runs": 3, ...}, ...]
//! ```
//!
//! Tables are computed on demand, from the same sources that other commands use.

use std::sync::atomic::Ordering;
use std::time::Duration;

use engine::{Backlog, Statistics};
use serde::Serialize;
use serde_json::{Map, Value, json};
use stormglass_group::Group;
use stormglass_world::{Clock, World};

use super::monitor::Monitor;
use crate::api::SystemTable;
use crate::context::{Call, Handler, Outcome};
use crate::metadata::Request;
use crate::metadata::{Answer, Change};
use crate::outcome::Error;
use crate::status;
use crate::system::{SYSTEM_TABLES, Sample, Totals, add_key};
use crate::wire::{HotState, RepairState};

/// The timeout for probing whether other nodes accept writes.
const PROBE: Duration = Duration::from_millis(500);

/// Limits on the rows in the `history` table and on the characters in each. `stormglass metadata history` shows everything.
const CHANGES_MAX: usize = 300;
const CHANGE_LENGTH_MAX: usize = 300;

impl Handler<SystemTable> for Monitor {
    async fn handle(&self, call: Call, request: SystemTable) -> Result<Outcome<(String, Vec<Value>)>, Error> {
        let mut rows = self.rows_of(&request).await?;
        call.caller.redact(&request.table, &mut rows);
        Ok(Outcome::of(Ok((request.table, rows))))
    }
}

impl Monitor {
    /// The rows of a system table.
    async fn rows_of(&self, ask: &SystemTable) -> Result<Vec<Value>, Error> {
        let coordinator = self.context.coordinator();
        let db = coordinator.replica().db();
        let engine = db.statistics();
        let backlog = db.backlog();
        Ok(match &ask.table[..] {
            "summary" => vec![self.summary(&engine, &backlog).await],
            "samples" => rows(&self.statistics.samples.all()),
            "requests" => self.statistics.requests.rows(),
            "pressure" => rows(&db.pressure()),
            "levels" => rows(&engine.levels),
            "compactions" => rows(&engine.recent_jobs),
            "tables_set_aside" => rows(&engine.tables_set_aside),
            "engine" => vec![flat(&engine)],
            "counters" => {
                let counters = self.context.metrics.described();
                counters
                    .into_iter()
                    .map(|(name, about, value)| json!({ "name": name, "value": value, "about": about }))
                    .collect()
            }
            "hints" => self.hints_rows(),
            "repair" => repair_rows(self.workers.repairs.report(&self.context.keyspaces())),
            "hot" => hot_rows(self.statistics.hot_state(&self.context)),
            "partitions" => {
                let placement = coordinator.placement();
                let row = |partition| {
                    let replicas: Vec<String> = placement.replicas(partition).iter().map(ToString::to_string).collect();
                    let next = placement.next_replicas(partition).iter().map(ToString::to_string);
                    let moves_to: Vec<String> = next.filter(|node| !replicas.contains(node)).collect();
                    json!({ "partition": partition.0, "replicas": replicas, "moves_to": moves_to })
                };
                placement.all().map(row).collect()
            }
            "history" => self.history_rows().await?,
            "operations" => rows(&self.statistics.operations(&self.context)),
            "keyspaces" => self.keyspace_rows(),
            "indexes" => self.index_rows(),
            "migrations" => self.migration_rows(),
            "backups" => vec![self.backups.row()],
            "explain" => vec![self.explain_key(ask).await?],
            other => {
                let known: Vec<&str> = SYSTEM_TABLES.iter().map(|(name, _)| *name).collect();
                let reason = format!("unknown system table `{other}`: expected one of {}", known.join(", "));
                return Err(Error::invalid_request(reason));
            }
        })
    }

    async fn summary(&self, engine: &Statistics, backlog: &Backlog) -> Value {
        let coordinator = self.context.coordinator();
        let placement = coordinator.placement();
        let status = &self.context.group.view().status;
        let health = self.health(&self.context.keyspaces(), PROBE).await;
        let obstacles = health.obstacles();
        let not_ready = health.not_ready();
        let repair = self.workers.repairs.report(&self.context.keyspaces());
        let held_back = repair.passes.iter().find(|pass| !pass.obstacle.is_empty()).map(|pass| pass.obstacle.clone());
        json!({
            "node": self.context.config.node.to_string(),
            "wall_micros": self.context.world.clock().wall().micros,
            "can_write": obstacles.is_empty(),
            "obstacles": obstacles,
            "ready": not_ready.is_none(),
            "not_ready_reason": not_ready,
            "not_in_quorums_reason": health.not_in_quorums(),
            "epoch": placement.epoch(),
            "members": placement.members().iter().map(ToString::to_string).collect::<Vec<_>>(),
            "replication": placement.replication(),
            "partitions": placement.partitions(),
            "partitions_held": placement.held_by(self.context.config.node).count(),
            "is_moving": placement.is_moving(),
            "role": status.role,
            "leader": status.leader.map(|leader| leader.to_string()),
            "term": status.term,
            "away": self.context.down.load().iter().map(ToString::to_string).collect::<Vec<_>>(),
            "filling": self.workers.streaming.progress().map(|progress| progress.to_string()),
            "is_rebuilding": coordinator.replica().is_rebuilding(),
            "is_slow": self.context.flow.slow_nodes.all().contains(&self.context.config.node),
            "engine_state": engine.poisoned.clone().or_else(|| engine.out_of_space.clone()).or_else(|| self.disk_fault()),
            "data_bytes": status::data_bytes(engine),
            "table_bytes": engine.table_bytes(),
            "sorted_runs": backlog.debt.runs,
            "debt_bytes": backlog.debt.bytes,
            "pressure": coordinator.replica().db().pressure(),
            "compactions_failed": engine.jobs_failed,
            "last_failure": engine.last_failure,
            "corruption": self.workers.maintenance.corruption(),
            "blocks_healed": self.workers.maintenance.blocks_healed(),
            "hints": self.hints_rows(),
            "partitions_behind": self.workers.repairs.hasty(),
            "repair": { "partitions": repair.partitions, "done": repair.done, "obstacle": held_back },
            "backup": self.backups.progress().map(|(done, all)| format!("{done} of {all} bytes")),
            "backup_task_failure": self.backups.task_failure(),
            "request_failure": self.statistics.requests.last_failure(self.context.world.clock().wall()),
            "latest": self.statistics.samples.latest(),
        })
    }

    fn hints_rows(&self) -> Vec<Value> {
        let nodes = self.workers.hints.nodes();
        nodes.into_iter().map(|(node, bytes)| json!({ "node": node.to_string(), "bytes": bytes })).collect()
    }

    /// The latest metadata changes applied on this node, newest first.
    async fn history_rows(&self) -> Result<Vec<Value>, Error> {
        let group = &self.context.group;
        let applied = group.view().status.applied;
        let mut entries = CHANGES_MAX as u64;
        loop {
            // Not every log entry is a change and reads only go forwards, so widen the window until it has enough.
            let first = applied.saturating_sub(entries);
            let rows = changes_after(group, first, self.context.access.security.get().is_some()).await?;
            if rows.len() >= CHANGES_MAX || first == 0 {
                return Ok(rows.into_iter().rev().take(CHANGES_MAX).collect());
            }
            entries *= 8;
        }
    }

    /// Adds a sample to the last hour's metrics.
    pub(crate) fn take_sample(&self, memory_bytes: u64) {
        let coordinator = self.context.coordinator();
        let db = coordinator.replica().db();
        let engine = db.statistics();
        let backlog = db.backlog();
        let (reads, writes) = self.statistics.requests.counts();
        let load = |counter: &std::sync::atomic::AtomicU64| counter.load(Ordering::Relaxed);
        let totals = Totals {
            at_micros: self.context.world.clock().wall().micros,
            reads,
            writes,
            not_applied: load(&self.context.metrics.operations_not_applied),
            unknown: load(&self.context.metrics.operations_unknown),
            delayed_micros: engine.delayed_micros,
            cache_hits: engine.cache.hits,
            cache_misses: engine.cache.misses,
            bytes_written: engine.bytes_written(),
            user_bytes_written: engine.user_bytes_written,
        };
        let present = Sample {
            pressure_percent: db.pressure().iter().map(|part| part.percent).max().unwrap_or(0),
            debt_bytes: backlog.debt.bytes,
            table_bytes: engine.table_bytes(),
            memory_bytes,
            hints_bytes: self.workers.hints.nodes().iter().map(|(_, bytes)| bytes).sum(),
            ..Sample::default()
        };
        self.statistics.samples.take(totals, present);
    }

    /// What reading a key costs here.
    async fn explain_key(&self, ask: &SystemTable) -> Result<Value, Error> {
        let coordinator = self.context.coordinator_of_name(&ask.keyspace)?;
        let replica = coordinator.replica();
        let explained = replica.explain(&ask.key).await;
        let explained = explained.map_err(|refusal| Error::invalid_request(refusal.message))?;
        Ok(serde_json::to_value(&explained).expect("an explanation serializes to JSON"))
    }
}

/// The metadata changes after Raft log index `entry`, oldest first, excluding consistency checks.
async fn changes_after(group: &Group, entry: u64, marks_restricted: bool) -> Result<Vec<Value>, Error> {
    let mut rows = Vec::new();
    let mut after = format!("change/{entry:016}");
    loop {
        let read = Request::Read { prefix: "change/".to_string(), after: after.clone(), stale: true };
        let Answer::Documents { documents, .. } = group.execute(read, (0, 0), PROBE).await? else { return Ok(rows) };
        let Some((last, _)) = documents.last_key_value() else { return Ok(rows) };
        after.clone_from(last);
        for (name, document) in documents {
            let entry: u64 = name.trim_start_matches("change/").parse().unwrap_or(0);
            let is_check = document["done"]["code"] == "compared";
            // Cluster version 1 stored only text, which may quote a setting too.
            let is_restricted = document["done"]["code"].as_str().is_none_or(|code| ["set", "unset"].contains(&code));
            if let Ok(Change { at_micros, epoch, what }) = serde_json::from_value(document)
                && !is_check
            {
                let what: String = what.chars().take(CHANGE_LENGTH_MAX).collect();
                let mut row = json!({ "at_micros": at_micros, "what": what, "epoch": epoch, "entry": entry });
                if is_restricted && marks_restricted {
                    row["restricted"] = true.into();
                }
                rows.push(row);
            }
        }
    }
}

fn rows(rows: &[impl Serialize]) -> Vec<Value> {
    rows.iter().map(|row| serde_json::to_value(row).expect("rows serialize to JSON")).collect()
}

/// Flattens the statistics into one row: nested fields are prefixed with their parent's name, and lists (separate tables) are omitted.
fn flat(engine: &Statistics) -> Value {
    let Ok(Value::Object(all)) = serde_json::to_value(engine) else { return Value::Null };
    let mut row = Map::new();
    for (name, value) in all {
        match value {
            Value::Array(_) => {}
            Value::Object(part) => {
                row.extend(part.into_iter().map(|(field, value)| (format!("{name}_{field}"), value)))
            }
            value => drop(row.insert(name, value)),
        }
    }
    Value::Object(row)
}

fn repair_rows(state: RepairState) -> Vec<Value> {
    let row = |pass: crate::wire::RepairPass| {
        json!({
            "keyspace": pass.keyspace,
            "partition": pass.partition,
            "ended_micros": pass.ended_micros,
            "equal_micros": pass.equal_micros,
            "rows": pass.rows,
            "sent_bytes": pass.sent_bytes,
            "healed_rows": pass.healed_rows,
            "obstacle": pass.obstacle,
        })
    };
    state.passes.into_iter().map(row).collect()
}

fn hot_rows(state: HotState) -> Vec<Value> {
    let seconds = state.period_micros.max(1_000_000) as f64 / 1e6;
    let rate = |count: u64| ((count * state.counted_one_in) as f64 / seconds * 10.0).round() / 10.0;
    let row = |count: &crate::wire::HotCount| {
        let mut row = Map::new();
        row.insert("keyspace".to_string(), count.keyspace.as_str().into());
        count.key.iter().for_each(|key| add_key(&mut row, key));
        row.insert("partition".to_string(), count.partition.into());
        row.insert("reads_per_second".to_string(), rate(count.reads).into());
        row.insert("writes_per_second".to_string(), rate(count.writes).into());
        Value::Object(row)
    };
    state.most.iter().map(row).collect()
}
