//! `stormglass bench --data DIR`: load on an engine in this process, without a server.
//!
//! ```text
//!   keys exist? ── no ─▶ load them, close and reopen, which resets the counters
//!     └─▶ tasks, each with one operation in flight ─▶ flush, close ─▶ statistics, /proc/self/io ─▶ full scan for the live size
//! ```

use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::AtomicU64;
use std::time::Instant;

use engine::world::Rng;
use engine::world::real::RealWorld;
use engine::{Db, Options};
use stormglass_node::embedded::Embedded;
use stormglass_server::workload::{self, Chooser, Load, Notes, Values};

use super::arguments::Bench;
use super::report::{Measured, ProcessBytes};
use crate::error::Failed;

/// The default operation count for workloads other than fills.
const OPERATIONS: u64 = 100_000;

/// The default number of distinct keys.
const KEYS: u64 = 100_000;

pub(crate) async fn bench(data: &Path, bench: &Bench, json: bool) -> Result<ExitCode, Failed> {
    let asked = &bench.embedded;
    if asked.threads == 0 || asked.batch == 0 || asked.scan == 0 {
        return Err(Failed::usage("--threads, --batch and --scan must be at least 1"));
    }
    if asked.batch > 1 && !asked.workload.batches() {
        return Err(Failed::usage(format!("--batch: {} writes one key at a time", asked.workload.name())));
    }
    if bench.value_bytes > stormglass_node::limits::MAX_VALUE_BYTES {
        return Err(Failed::usage(format!("--value-bytes: at most {}", stormglass_node::limits::MAX_VALUE_BYTES)));
    }
    let mut options = asked.engine.options(true);
    options.segment_bytes = asked.segment.map_or(options.segment_bytes, |bytes| bytes as u64);
    let keys = if bench.keys == 0 { KEYS } else { bench.keys };
    let mut database = Embedded::open(RealWorld::new(), data, options.clone()).await?;
    let random = Rng::from_seed(asked.seed);
    let create =
        |path: &Path| Notes::create(path).map_err(|error| Failed::environment(format!("{}: {error}", path.display())));
    let notes = bench.acked.as_deref().map(create).transpose()?;
    let mut values = Values::new(bench.value_bytes, asked.compressible, random.fork("values"));
    values.are_readable = notes.is_some();
    let mut loaded = None;
    if !asked.workload.fills() && !workload::is_filled(database.db(), keys).await? {
        let started = Instant::now();
        workload::fill(database.db(), keys, &values, notes.as_ref()).await?;
        loaded = Some((keys, started.elapsed()));
        database.close().await?;
        drop(database);
        database = Embedded::open(RealWorld::new(), data, options.clone()).await?;
    }
    let operations = match (bench.operations, bench.time) {
        (Some(operations), _) => operations,
        (None, Some(_)) => u64::MAX,
        (None, None) if asked.workload.fills() => keys,
        (None, None) => OPERATIONS,
    };
    let progress = super::progress(if operations == u64::MAX { 0 } else { operations }, json);
    let bar = progress.clone();
    let load = Load {
        chooser: Chooser::new(asked.workload, keys),
        values,
        next: AtomicU64::new(0),
        operations,
        until: bench.time.map(|time| Instant::now() + time),
        batch: asked.batch,
        scan: asked.scan,
        notes,
        progress: Box::new(move |number| bar.set_position(number)),
    };
    let before = ProcessBytes::now();
    let said_before = database.db().statistics().bytes_written();
    let started = Instant::now();
    let tally = load.run(database.db(), asked.threads, &random).await?;
    let took = started.elapsed();
    progress.finish_and_clear();
    let flushing = Instant::now();
    // Closing would cancel a running compaction, whose output the statistics never count.
    database.db().settle().await?;
    database.close().await?;
    let settled = flushing.elapsed();
    let statistics = database.db().statistics();
    let bytes_written = statistics.bytes_written().saturating_sub(said_before);
    let process = ProcessBytes::now().zip(before).map(|(now, before)| now.since(&before));
    let live_bytes = live_bytes(data, options).await?;
    let measured = Measured {
        workload: asked.workload,
        threads: asked.threads,
        loaded,
        tally,
        took,
        settled,
        statistics,
        bytes_written,
        process,
        live_bytes,
    };
    measured.show(json);
    Ok(ExitCode::SUCCESS)
}

async fn live_bytes(data: &Path, options: Options) -> Result<u64, Failed> {
    let (db, _) = Db::open_read_only(RealWorld::new(), data, options).await?;
    let bytes = workload::live_bytes(&db).await?;
    db.close().await?;
    Ok(bytes)
}
