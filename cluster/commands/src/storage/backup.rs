//! `verify`, `checkpoint`, `backup`, `backups` and `restore`: checking and copying a data directory.
//!
//! ```text
//!   verify       reads everything and changes nothing; safe while the node is running
//!   checkpoint   hard links, on the same file system
//!   backup       incremental copy ─▶ backups: list, verify, remove ─▶ restore: verifies every byte
//! ```

use std::io::IsTerminal;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use engine::quantity::format_bytes;
use engine::world::World;
use engine::world::real::RealWorld;
use engine::{Db, Options};
use serde::Serialize;
use serde_json::json;
use stormglass_node::backup::{Listed, Manifest, Restored};
use stormglass_node::outcome::ErrorCode;

use super::arguments::{Backup, Backups, Checkpoint, Restore, Verify};
use super::degraded;
use super::overlay::Overlay;
use crate::bucket::as_url;
use crate::error::{Failed, checked};
use crate::output::{print, say};

/// Advice for restoring a node backup that an earlier version made without metadata.
const WITHOUT_METADATA: &str = "stormglass: an earlier version made this backup, without its cluster's members and keyspaces. If \
 the rest of the cluster is running, start the node: it will be readmitted and rebuilt. If all nodes \
 are restored, initialize the cluster again with the same names, `--replication` and `--partitions`, \
 then recreate every keyspace that ever existed, in the original order";

/// Where a node keeps its metadata database, inside its data directory.
pub(super) const METADATA_FOLDER: &str = "metadata";

pub(crate) async fn verify(verify: &Verify, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let bar = if json || !std::io::stderr().is_terminal() {
        indicatif::ProgressBar::hidden()
    } else {
        indicatif::ProgressBar::new(0)
    };
    let progress = |done, all| {
        bar.set_length(all);
        bar.set_position(done);
    };
    let mut report = engine::verify::verify(world.disk(), &verify.directory, progress).await?;
    let folder = verify.directory.join(METADATA_FOLDER);
    let metadata = match engine::verify::verify(world.disk(), &folder, progress).await {
        // Embedded databases and checkpoints have none.
        Err(engine::Error::Missing { .. }) => None,
        verified => Some(verified?),
    };
    bar.finish_and_clear();
    if let Some(metadata) = &metadata {
        report.problems.extend(metadata.problems.iter().cloned());
        report.harmless.extend(metadata.harmless.iter().cloned());
        if !json {
            let engine::verify::Report { tables, table_bytes, log_writes, log_bytes, .. } = metadata;
            print(&format!(
                "metadata: {tables} tables, {table_bytes} bytes; log: {log_bytes} bytes, {log_writes} writes"
            ));
        }
    }
    print(&if json {
        json!({ "sound": report.is_sound(), "report": report, "metadata": metadata }).to_string()
    } else {
        report.to_string()
    });
    Ok(if report.is_sound() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Opens an embedded database's or a node's directory for copying, with compaction disabled.
async fn open(directory: &Path) -> Result<Db, Failed> {
    let options = Options { create_if_missing: false, compaction_jobs: 0, ..Options::default() };
    let (db, _) = Db::open(RealWorld::new(), directory, options).await?;
    Ok(db)
}

pub(crate) async fn checkpoint(checkpoint: &Checkpoint, json: bool) -> Result<ExitCode, Failed> {
    let db = open(&checkpoint.directory).await?;
    let made = db.checkpoint(&checkpoint.new).await;
    db.close().await?;
    let sequence = made.map_err(checked)?;
    let new = checkpoint.new.display();
    print(&if json {
        json!({ "directory": checkpoint.new, "sequence": sequence }).to_string()
    } else {
        format!("created checkpoint {new}, up to sequence {sequence}")
    });
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn backup(backup: &Backup, json: bool) -> Result<ExitCode, Failed> {
    if as_url(&backup.backups).is_some() {
        return Err(Failed::usage(
            "this command needs a folder; running nodes copy their backups to their `backup_store`",
        ));
    }
    let overlay = Overlay::if_read_only(&backup.directory)?;
    let directory = overlay.as_ref().map_or(backup.directory.as_path(), Overlay::path);
    let made = stormglass_node::backup::backup(RealWorld::new(), directory, &backup.backups).await;
    let made = made.map_err(|error| {
        // Name the original files.
        let failed = checked(error);
        failed.reworded(|text| text.replace(&*directory.to_string_lossy(), &backup.directory.to_string_lossy()))
    })?;
    print(&if json {
        serde_json::to_string(&made).expect("a backup is serializable")
    } else {
        let engine::backup::Backup { number, sequence, tables, bytes, .. } = made.rows.backup;
        let metadata = if made.metadata.is_some() { "; with the cluster's metadata" } else { "" };
        format!(
            "backup {number}, up to sequence {sequence}: {tables} tables, {}; {} of them new, {} copied{metadata}",
            format_bytes(bytes),
            made.rows.tables_copied,
            format_bytes(made.rows.bytes_copied)
        )
    });
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn backups(wanted: &Backups, json: bool) -> Result<ExitCode, Failed> {
    if let Some(url) = as_url(&wanted.backups) {
        return super::stored::list(url, wanted, json).await;
    }
    let world = RealWorld::new();
    if let Some(number) = wanted.remove {
        let removed = stormglass_node::backup::remove(&world, &wanted.backups, number).await.map_err(checked)?;
        print(&if json {
            serde_json::to_string(&removed).expect("the removal report is serializable")
        } else {
            format!("removed backup {number} and {} tables, {}", removed.tables, format_bytes(removed.bytes))
        });
        return Ok(ExitCode::SUCCESS);
    }
    let listed = stormglass_node::backup::list(&world, &wanted.backups, wanted.verify).await.map_err(checked)?;
    if !json {
        print(&format!("{:>6}  {:<20}{:>14}{:>8}{:>12}  metadata", "backup", "created", "sequence", "tables", "size"));
    }
    let is_sound = listed.iter().all(|listed| listed.backup.is_ok());
    for listed in &listed {
        match defect_of(&wanted.backups, listed).await {
            None => show_backup(listed, degraded::is_marked(&wanted.backups, listed.number).await, json),
            Some(defect) if json => {
                print(&json!({ "number": listed.number, "complete": false, "error": defect, "code": ErrorCode::InvalidState.as_str() }).to_string())
            }
            Some(defect) => print(&format!("{:>6}  INCOMPLETE: {defect}", listed.number)),
        }
    }
    Ok(if is_sound { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Why a backup whose data is intact does not count as a complete cluster backup.
pub(crate) async fn defect_of(backups: &Path, listed: &Listed) -> Option<String> {
    let Err(engine::Error::NotThis { .. }) = &listed.backup else { return None };
    match Manifest::load(RealWorld::new().disk(), backups, listed.number).await {
        Ok(manifest) => manifest?.defect(),
        Err(error) => Some(error.to_string()),
    }
}

/// Restores one data directory. An incomplete cluster backup is refused, or with `allow_incomplete` restored with a warning.
pub(crate) async fn restore_directory(
    backups: &Path,
    number: Option<u32>,
    directory: &Path,
    allow_incomplete: bool,
) -> Result<Restored, Failed> {
    let world = RealWorld::new();
    let all = stormglass_node::backup::list(&world, backups, false).await.map_err(checked)?;
    if let Some(listed) = all.iter().rfind(|listed| number.is_none_or(|number| number == listed.number))
        && let Some(defect) = defect_of(backups, listed).await
    {
        let problem = format!("backup {} is INCOMPLETE: {defect}", listed.number);
        if !allow_incomplete {
            return Err(Failed::negative(
                ErrorCode::InvalidState,
                format!("{problem}. Choose another with `--backup`, or pass `--allow-incomplete`"),
            ));
        }
        say(&format!("stormglass: {problem}"));
        return stormglass_node::backup::restore_incomplete(world, backups, Some(listed.number), directory)
            .await
            .map_err(checked);
    }
    stormglass_node::backup::restore(world, backups, number, directory).await.map_err(checked)
}

#[derive(Serialize)]
struct Shown<'a> {
    #[serde(flatten)]
    backup: &'a stormglass_node::backup::Backup,
    degraded: bool,
}

fn show_backup(listed: &Listed, is_degraded: bool, json: bool) {
    let number = listed.number;
    print(&match &listed.backup {
        Ok(backup) if json => {
            serde_json::to_string(&Shown { backup, degraded: is_degraded }).expect("a backup is serializable")
        }
        Err(error) if json => {
            json!({ "number": number, "error": error.to_string(), "code": ErrorCode::CorruptData.as_str() }).to_string()
        }
        Err(error) => format!("{number:>6}  DAMAGED: {error}"),
        Ok(stormglass_node::backup::Backup { rows, metadata }) => {
            let made = SystemTime::UNIX_EPOCH.checked_add(Duration::from_micros(rows.created_micros));
            let made = made.map(|made| humantime::format_rfc3339_seconds(made).to_string()).unwrap_or_default();
            let metadata = metadata.as_ref().map_or("none".to_string(), |metadata| format_bytes(metadata.bytes));
            let sequence = rows.sequence.0;
            let tables = rows.tables;
            let bytes = format_bytes(rows.bytes);
            format!("{number:>6}  {made:<20}{sequence:>14}{tables:>8}{bytes:>12}  {metadata}")
        }
    });
    if is_degraded && !json {
        degraded::warn(number);
    }
}

pub(crate) async fn restore(restore: &Restore, json: bool) -> Result<ExitCode, Failed> {
    if as_url(&restore.backups).is_some() {
        return Err(Failed::usage(
            "this command needs a folder; for a bucket, use `stormglass cluster restore --backups URL`",
        ));
    }
    let Restored { backup, lacks_metadata } =
        restore_directory(&restore.backups, restore.backup, &restore.new, restore.allow_incomplete).await?;
    print(&if json {
        json!({ "directory": restore.new, "backup": backup }).to_string()
    } else {
        let metadata = if backup.metadata.is_some() { "; with the cluster's metadata" } else { "" };
        format!(
            "restored {} from backup {}, up to sequence {}: {} tables, {}, checksums verified{metadata}",
            restore.new.display(),
            backup.rows.number,
            backup.rows.sequence,
            backup.rows.tables,
            format_bytes(backup.rows.bytes)
        )
    });
    if lacks_metadata {
        say(WITHOUT_METADATA);
    }
    Ok(ExitCode::SUCCESS)
}
