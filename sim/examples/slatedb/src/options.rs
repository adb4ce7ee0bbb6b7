//! The settings that the seed draws, and how they become SlateDB's.
//!
//! They are applied to the JSON form of its defaults, so a version that lacks one of them ignores it.

use std::time::Duration;

use slatedb::config::{CloseOptions, DbReaderOptions, FlushType};
use slatedb::{Settings, SstBlockSize};
use stormglass_harness::{Setting, Value, json, setting};

pub const SETTINGS: &[Setting] = &[
    Setting::new("store_latency_ms", &["5", "1", "40"]),
    Setting::new("store_errors_percent", &["0", "1", "5"]),
    Setting::new("object_store_max_retries", &["null", "1"]),
    Setting::new("wal_store", &["false", "true"]),
    Setting::new("ledger_changes", &["0", "10", "60"]),
    Setting::new("scan_by_recency", &["false", "true"]),
    Setting::new("seek_after_next", &["false", "true"]),
    // The writer.
    Setting::new("flush_interval", &["100ms", "10ms"]),
    Setting::new("wal_enabled", &["true", "false"]),
    Setting::new("l0_sst_size_bytes", &["67108864", "20000", "1000"]),
    Setting::new("l0_max_ssts", &["8", "64"]),
    Setting::new("l0_max_ssts_per_key", &["8", "64"]),
    Setting::new("l0_flush_parallelism", &["4", "1"]),
    Setting::new("backpressure", &["false", "true"]),
    Setting::new("default_ttl_millis", &["null", "86400000"]),
    Setting::new("flush_at_close", &["memtable", "wal", "none"]),
    Setting::new("segments", &["false", "true"]),
    Setting::new("expected_epoch", &["false", "true"]),
    // Tables and their cache.
    Setting::new("min_filter_keys", &["1000", "0"]),
    Setting::new("filter", &["keys", "prefixes", "both"]),
    Setting::new("compression_codec", &["null", "Lz4", "Snappy", "Zlib"]),
    Setting::new("block_kib", &["4", "1", "64"]),
    Setting::new("aligned_blocks", &["false", "true"]),
    Setting::new("block_transformer", &["false", "true"]),
    Setting::new("cache_entries", &["0", "4", "200"]),
    Setting::new("split_cache", &["false", "true"]),
    Setting::new("cache_new_tables", &["false", "true"]),
    // Compaction.
    Setting::new("compactor", &["embedded", "separate", "second_worker"]),
    Setting::new("compaction_filter", &["false", "true"]),
    Setting::new("poll_interval", &["1s", "200ms"]),
    Setting::new("max_concurrent_compactions", &["4", "1"]),
    Setting::new("enable_trivial_move", &["false", "true"]),
    Setting::new("enable_experimental_incremental_compaction", &["false", "true"]),
    Setting::new("worker_heartbeat_timeout", &["30s", "3s"]),
    Setting::new("heartbeat_interval", &["10s", "1s"]),
    Setting::new("max_sst_size", &["268435456", "4000"]),
    Setting::new("max_subcompactions", &["4", "1"]),
    Setting::new("max_fetch_tasks", &["4", "1"]),
    Setting::new("bytes_to_fetch", &["2097152", "1000"]),
    Setting::new("min_compaction_sources", &["4", "2"]),
    Setting::new("max_compaction_sources", &["8", "4"]),
    Setting::new("include_size_threshold", &["4.0", "1.5"]),
    Setting::new("sorted_run_consolidation_threshold", &["0", "2"]),
    // Garbage collection, and readers.
    Setting::new("gc_interval", &["60s", "2s"]),
    Setting::new("gc_min_age", &["300s", "10s"]),
    Setting::new("reader_poll_ms", &["10000", "300"]),
    Setting::new("reader_memtable_bytes", &["67108864", "1000"]),
    Setting::new("skip_wal_replay", &["false", "true"]),
];

/// Settings with the same name in SlateDB, by the object that has them.
const SAME_NAMES: &[(&str, &[&str])] = &[
    (
        "",
        &[
            "flush_interval",
            "wal_enabled",
            "l0_sst_size_bytes",
            "l0_max_ssts",
            "l0_max_ssts_per_key",
            "l0_flush_parallelism",
            "min_filter_keys",
            "compression_codec",
            "default_ttl_millis",
            "object_store_max_retries",
        ],
    ),
    (
        "/compactor_options",
        &[
            "poll_interval",
            "max_concurrent_compactions",
            "enable_trivial_move",
            "enable_experimental_incremental_compaction",
            "worker_heartbeat_timeout",
        ],
    ),
    (
        "/compactor_options/worker",
        &[
            "max_concurrent_compactions",
            "heartbeat_interval",
            "max_sst_size",
            "max_subcompactions",
            "max_fetch_tasks",
            "bytes_to_fetch",
            "min_filter_keys",
            "compression_codec",
        ],
    ),
];

const SCHEDULER: &[&str] = &[
    "min_compaction_sources",
    "max_compaction_sources",
    "include_size_threshold",
    "sorted_run_consolidation_threshold",
];

pub fn is(name: &str, value: &str) -> bool {
    setting::<String>(name) == value
}

pub fn settings() -> Settings {
    let mut settings = json!(Settings::default());
    let mut set = |path: &str, name: &str| {
        let text: String = setting(name);
        let value: Value = text.parse().unwrap_or(json!(text));
        settings.pointer_mut(path).into_iter().for_each(|slot| *slot = value.clone());
    };
    for (object, names) in SAME_NAMES {
        names.iter().for_each(|name| set(&format!("{object}/{name}"), name));
    }
    set("/manifest_poll_interval", "poll_interval");
    set("/compactor_options/commit_compacted_interval", "poll_interval");
    set("/compactor_options/worker/compactions_poll_interval", "poll_interval");
    set("/garbage_collector_options/detach_options/interval", "gc_interval");
    for directory in ["manifest", "wal", "compacted", "compactions"] {
        set(&format!("/garbage_collector_options/{directory}_options/interval"), "gc_interval");
        set(&format!("/garbage_collector_options/{directory}_options/min_age"), "gc_min_age");
    }
    settings["compactor_options"]["scheduler_options"] =
        SCHEDULER.iter().map(|name| (*name, setting::<String>(name))).collect();
    if setting("backpressure") {
        settings["max_unflushed_bytes"] = json!(4 * setting::<u64>("l0_sst_size_bytes"));
    }
    serde_json::from_value(settings).expect("each value has its setting's type")
}

pub fn block_size() -> SstBlockSize {
    match setting("block_kib") {
        1 => SstBlockSize::Block1Kib,
        4 => SstBlockSize::Block4Kib,
        _ => SstBlockSize::Block64Kib,
    }
}

/// SlateDB refuses to align compressed blocks.
#[cfg(since_0_18)]
pub fn aligns_blocks() -> bool {
    setting("aligned_blocks") && is("compression_codec", "null")
}

pub fn reader() -> DbReaderOptions {
    let manifest_poll_interval = Duration::from_millis(setting("reader_poll_ms"));
    DbReaderOptions {
        manifest_poll_interval,
        checkpoint_lifetime: 60 * manifest_poll_interval,
        max_memtable_bytes: setting("reader_memtable_bytes"),
        skip_wal_replay: setting("skip_wal_replay"),
        ..DbReaderOptions::default()
    }
}

pub fn close() -> CloseOptions {
    CloseOptions::default().with_flush_type(match setting::<String>("flush_at_close").as_str() {
        "memtable" => Some(FlushType::MemTable),
        "wal" if setting("wal_enabled") => Some(FlushType::Wal),
        _ => None,
    })
}
