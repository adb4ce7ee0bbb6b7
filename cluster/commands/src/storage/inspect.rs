//! `stormglass inspect wal|table|manifest|tree`: dumps on-disk files and locates corruption. For example, a WAL:
//!
//! ```text
//!   data/n1/wal-00000000000000000001.log, 246 bytes
//!       offset    sequence  operation  value bytes      synced  key
//!           16           1  start                            0  (no segment before it)
//!          136           2  put                 35         136  data/23/user1
//!   CORRUPT in data/n1/wal-00000000000000000001.log at offset 136, 110 bytes: ...
//! ```
//!
//! The engine defines the columns, and the cluster layer decodes the keys. The size is that of the stored row: value, timestamp and
//! framing.

use std::path::Path;
use std::process::ExitCode;

use engine::inspect::{ManifestLine, TableLine, WalLine};
use engine::world::World;
use engine::world::real::RealWorld;
use serde_json::json;
use stormglass_node::replica::readable_key;

use super::arguments::{Inspect, TableDump, TreeDump};
use crate::error::{Failed, checked};
use crate::output::print;

/// Prints one line of a dump as text or JSON.
fn show<L: std::fmt::Display + serde::Serialize>(line: &L, json: bool) {
    print(&if json { serde_json::to_string(line).expect("a line is serializable") } else { line.to_string() });
}

/// Prints a dump's summary and returns the exit code.
fn conclude<S: std::fmt::Display + serde::Serialize>(summary: &S, is_whole: bool, json: bool) -> ExitCode {
    print(&if json { json!({ "line": "summary", "summary": summary }).to_string() } else { summary.to_string() });
    if is_whole { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

pub(crate) async fn wal(path: &Path, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let show = |line: WalLine| show(&line, json);
    let summary = engine::inspect::wal(world.disk(), path, readable_key, show).await?;
    if summary.segments == 0 {
        return Err(Failed::usage(format!("{}: no write-ahead log in this folder", path.display())));
    }
    Ok(conclude(&summary, summary.corruptions == 0, json))
}

pub(crate) async fn table(wanted: &TableDump, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let show = |line: TableLine| show(&line, json);
    let summary = engine::inspect::table(world.disk(), &wanted.path, wanted.keys, readable_key, show).await?;
    Ok(conclude(&summary, summary.damages == 0, json))
}

pub(crate) async fn manifest(path: &Path, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let show = |line: ManifestLine| show(&line, json);
    let summary = engine::inspect::manifest(world.disk(), path, readable_key, show).await.map_err(checked)?;
    Ok(conclude(&summary, summary.corruptions == 0, json))
}

pub(crate) async fn tree(wanted: &TreeDump, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let TreeDump { path, strategy, count, .. } = wanted;
    let tree = engine::inspect::tree(world.disk(), path, strategy, *count, readable_key).await.map_err(checked)?;
    show(&tree, json);
    if wanted.tables && !json {
        tree.tables().for_each(|table| print(&table));
    }
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn inspect(what: &Inspect, json: bool) -> Result<ExitCode, Failed> {
    match what {
        Inspect::Wal(wal) => self::wal(&wal.path, json).await,
        Inspect::Table(table) => self::table(table, json).await,
        Inspect::Manifest(manifest) => self::manifest(&manifest.path, json).await,
        Inspect::Tree(tree) => self::tree(tree, json).await,
    }
}
