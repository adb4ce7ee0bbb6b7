//! The settings that the seed draws, and how they become SlateDB's.
//!
//! They are applied to the JSON form of its defaults, so a version that lacks one of them ignores it.

use std::sync::Arc;

use slatedb::bytes::Bytes;
use slatedb::{Db, DbReader, DbReaderMode, MergeOperator, MergeOperatorError, Settings, SstBlockSize};
use stormglass_harness::{Error, Setting, Value, json, setting};

use crate::store::Connection;

pub const PATH: &str = "db";

pub const SETTINGS: &[Setting] = &[
    Setting::new("store_latency_ms", &["5", "1", "40"]),
    Setting::new("store_errors_percent", &["0", "1", "5"]),
    Setting::new("flush_interval", &["100ms", "10ms"]),
    Setting::new("wal_enabled", &["true", "false"]),
    Setting::new("l0_sst_size_bytes", &["67108864", "20000", "1000"]),
    Setting::new("l0_max_ssts", &["8", "64"]),
    Setting::new("l0_flush_parallelism", &["4", "1"]),
    Setting::new("max_unflushed_bytes", &["1073741824", "100000000"]),
    Setting::new("min_filter_keys", &["1000", "0"]),
    Setting::new("compression_codec", &["null", "Lz4"]),
    Setting::new("poll_interval", &["1s", "200ms"]),
    Setting::new("max_concurrent_compactions", &["4", "1"]),
    Setting::new("enable_trivial_move", &["false", "true"]),
    Setting::new("gc_interval", &["60s", "2s"]),
    Setting::new("gc_min_age", &["300s", "10s"]),
    Setting::new("small_blocks", &["false", "true"]),
];

/// A merge replaces the value, so that it is a write to a register.
struct Replace;

impl MergeOperator for Replace {
    fn merge(&self, _: &Bytes, _: Option<Bytes>, value: Bytes) -> Result<Bytes, MergeOperatorError> {
        Ok(value)
    }
}

fn settings() -> Result<Settings, Error> {
    let mut settings = serde_json::to_value(Settings::default())?;
    let mut set = |path: &str, name: &str| {
        let text: String = setting(name);
        let value: Value = text.parse().unwrap_or(json!(text));
        settings.pointer_mut(path).into_iter().for_each(|slot| *slot = value.clone());
    };
    let own = [
        "flush_interval",
        "wal_enabled",
        "l0_sst_size_bytes",
        "l0_max_ssts",
        "l0_flush_parallelism",
        "max_unflushed_bytes",
        "min_filter_keys",
        "compression_codec",
    ];
    own.into_iter().for_each(|name| set(&format!("/{name}"), name));
    for name in ["poll_interval", "max_concurrent_compactions", "enable_trivial_move"] {
        set(&format!("/compactor_options/{name}"), name);
    }
    set("/manifest_poll_interval", "poll_interval");
    set("/compactor_options/commit_compacted_interval", "poll_interval");
    set("/compactor_options/worker/compactions_poll_interval", "poll_interval");
    for directory in ["manifest", "wal", "compacted", "compactions"] {
        set(&format!("/garbage_collector_options/{directory}_options/interval"), "gc_interval");
        set(&format!("/garbage_collector_options/{directory}_options/min_age"), "gc_min_age");
    }
    Ok(serde_json::from_value(settings)?)
}

pub async fn writer(store: &Arc<Connection>) -> Result<Db, Error> {
    let block = if setting("small_blocks") { SstBlockSize::Block1Kib } else { SstBlockSize::default() };
    let builder = Db::builder(PATH, store.clone()).with_settings(settings()?).with_seed(store.draw(u64::MAX));
    Ok(builder.with_sst_block_size(block).with_merge_operator(Arc::new(Replace)).build().await?)
}

pub async fn reader(store: &Arc<Connection>, path: &str, mode: DbReaderMode) -> Result<DbReader, Error> {
    let builder = DbReader::builder(path, store.clone()).with_reader_mode(mode).with_seed(store.draw(u64::MAX));
    Ok(builder.with_merge_operator(Arc::new(Replace)).build().await?)
}
