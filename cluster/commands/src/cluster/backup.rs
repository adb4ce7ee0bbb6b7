//! Backup and offline restore of a whole cluster. All nodes use the same backup number.
//!
//! ```text
//!   backup    connect to every member ─▶ `stormglass_node::backup::back_up_cluster` ─▶ the result of each node, and the coverage
//!   restore   the configurations on this machine ─▶ the latest complete backup in all of their folders ─▶ their data directories
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use engine::quantity::format_bytes;
use engine::world::World;
use engine::world::real::RealWorld;
use indicatif::ProgressBar;
use serde_json::{Value, json};
use stormglass_node::backup::ClusterBackup;
use stormglass_node::backup::Manifest;
use stormglass_node::backup::back_up_cluster;
use stormglass_node::config::{NodeConfig, ServeConfig};
use stormglass_node::node::usual_backups_folder;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::BackupState;
use stormglass_node::world::NodeId;

use super::arguments::{BackupCluster, RestoreCluster};
use crate::arguments::load_serve_config;
use crate::connection::{Grant, connect, connect_with};
use crate::error::{Failed, checked};
use crate::files::{Owners, keep_private};
use crate::output::{print, say};
use crate::storage::backup::{defect_of, restore_directory};
use crate::storage::degraded;

pub(crate) async fn backup(backup: &BackupCluster, json: bool) -> Result<ExitCode, Failed> {
    let BackupCluster { without, asked } = backup;
    let client = connect_with(Grant::ClusterAdmin, asked).await?;
    let metadata = client.admin().timeout(asked.timeout).topology(true).await?;
    if let Ok(Some(copy)) = stormglass_server::members::describe_copy(&client, asked.timeout).await {
        return Err(Failed::new(ErrorCode::NoCluster, format!("backup not started: {copy}")));
    }
    let members = metadata.members();
    for node in without.iter().filter(|node| !members.contains_key(node)) {
        say(&format!("stormglass: `--without {node}` has no effect: {node} is not a member"));
    }
    let mut clients = BTreeMap::new();
    for (node, member) in members.iter().filter(|(node, _)| !without.contains(node)) {
        let client = connect(&member.address).await.map_err(|failed| {
            Failed::new(
                failed.code(),
                format!(
                    "backup not started: {}; start {node}, or exclude it with `--without {node}`",
                    failed.message()
                ),
            )
        })?;
        clients.insert(*node, client.requester());
    }
    if clients.is_empty() {
        return Err(Failed::usage("no nodes to back up; see `stormglass cluster status`"));
    }
    let bar = if json || !std::io::stderr().is_terminal() { ProgressBar::hidden() } else { ProgressBar::new(0) };
    let progress = |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    };
    let made = back_up_cluster(metadata.cluster(), &mut clients, without, asked.timeout, progress).await;
    bar.finish_and_clear();
    let made = made.map_err(|failure| {
        Failed::new(
            failure.code,
            format!("backup not started: {}; to exclude a node, use `--without NODE`", failure.message),
        )
    })?;
    if json {
        show_json(&made)
    } else {
        show(&made)
    }
    let number = made.manifest.number;
    let Some(defect) = made.manifest.defect() else {
        if made.manifest.is_degraded() {
            degraded::warn(number);
        }
        return Ok(ExitCode::SUCCESS);
    };
    say(&format!("stormglass: backup {number} is INCOMPLETE: {defect}"));
    Ok(ExitCode::from(1))
}

fn show_json(ClusterBackup { manifest, nodes, .. }: &ClusterBackup) {
    let node = |(node, state): (&NodeId, &BackupState)| {
        let BackupState { folder, bytes_total, bytes_copied, failure, .. } = state;
        let error = match failure.as_str() {
            "" if manifest.is_committed => None,
            "" => Some("the backup failed on another node"),
            failure => Some(failure),
        };
        let facts = json!({ "folder": folder, "bytes": bytes_total, "bytes_copied": bytes_copied, "error": error });
        (node.to_string(), facts)
    };
    let nodes: serde_json::Map<String, Value> = nodes.iter().map(node).collect();
    let fields = json!({
        "number": manifest.number, "nodes": nodes, "complete": manifest.defect().is_none(), "epoch": manifest.epoch,
        "excluded": manifest.excluded, "coverage": manifest.coverage,
    });
    print(&fields.to_string());
}

fn show(ClusterBackup { manifest, nodes, .. }: &ClusterBackup) {
    for (node, BackupState { folder, bytes_total, bytes_copied, failure, .. }) in nodes {
        if manifest.is_committed {
            let number = manifest.number;
            let all = format_bytes(*bytes_total);
            let new = format_bytes(*bytes_copied);
            print(&format!("{node}: backup {number}, {all} ({new} new), in {folder}"));
        } else if !failure.is_empty() {
            print(&format!("{node}: NO BACKUP: {failure}"));
        }
    }
    if manifest.is_committed && !manifest.excluded.is_empty() {
        manifest.coverage.iter().for_each(|coverage| print(&coverage.to_string()));
    }
}

/// A node to restore, and where from.
struct Restored {
    config: NodeConfig,
    backups: PathBuf,
    numbers: BTreeSet<u32>,
}

pub(crate) async fn restore(restore: &RestoreCluster, json: bool) -> Result<ExitCode, Failed> {
    let mut nodes = Vec::new();
    for file in &restore.configs {
        nodes.push(found(file, restore).await?);
    }
    let number = choose(&nodes, restore.backup)?;
    if restore.backup.is_none() {
        warn_of_newer(&nodes, number).await;
    }
    require_one_backup(&nodes, number).await?;
    degraded::check_choice(nodes.iter().map(|node| node.backups.clone()), number, restore.backup).await?;
    for Restored { config, backups, .. } in &nodes {
        let node = config.node;
        let data = &config.data;
        keep_private(data);
        let _owners = Owners::of([data.as_path()]);
        let backup = restore_directory(backups, Some(number), data, restore.allow_incomplete).await?.backup;
        print(&if json {
            json!({ "node": node, "directory": data, "backup": backup }).to_string()
        } else {
            format!(
                "{node}: restored {} from backup {number}, {}, checksums verified",
                data.display(),
                format_bytes(backup.rows.bytes)
            )
        });
    }
    say("start the nodes; the cluster resumes once all of them are up");
    Ok(ExitCode::SUCCESS)
}

pub(super) fn require_empty(config: &NodeConfig) -> Result<(), Failed> {
    if std::fs::read_dir(&config.data).is_ok_and(|mut entries| entries.next().is_some()) {
        let node = config.node;
        let data = config.data.display();
        return Err(Failed::new(
            ErrorCode::InvalidState,
            format!("{data} is not empty: stop {node} and move the directory away; nothing was restored"),
        ));
    }
    Ok(())
}

/// Lists a node's backups. Fails if its data directory is not empty, before anything is restored.
async fn found(file: &Path, restore: &RestoreCluster) -> Result<Restored, Failed> {
    let ServeConfig { node: config, backups: configured, backup_store, .. } = load_serve_config(file)?;
    require_empty(&config)?;
    let backups = restore.backups.clone().or(configured).unwrap_or_else(|| usual_backups_folder(&config.data));
    let backups = backups.join(config.node.to_string());
    if restore.backups.is_none() && backup_store.is_some() && !backups.exists() {
        let advice = "to restore from the bucket, pass the URL of `backup_store` as `--backups`";
        return Err(Failed::new(ErrorCode::NotFound, format!("{} does not exist; {advice}", backups.display())));
    }
    let listed = stormglass_node::backup::list(&RealWorld::new(), &backups, false).await.map_err(checked)?;
    let mut numbers = BTreeSet::new();
    for listed in listed.iter().rev() {
        let node = config.node;
        let number = listed.number;
        let is_wanted = restore.backup.map_or(numbers.is_empty(), |wanted| wanted == number);
        match (&listed.backup, defect_of(&backups, listed).await) {
            (Ok(_), _) => _ = numbers.insert(number),
            (_, Some(_)) if restore.allow_incomplete => _ = numbers.insert(number),
            _ if !is_wanted => {}
            (_, Some(defect)) => {
                say(&format!("stormglass: {node}: skipping backup {number}, which is INCOMPLETE: {defect}"))
            }
            (Err(error), None) => {
                say(&format!("stormglass: {node}: skipping backup {number}, which is DAMAGED: {error}"))
            }
        }
    }
    Ok(Restored { config, backups, numbers })
}

/// Warns if a backup after `number` is complete, but left one of the named nodes out.
async fn warn_of_newer(nodes: &[Restored], number: u32) {
    for Restored { backups, numbers, .. } in nodes {
        for newer in numbers.iter().rev().take_while(|newer| **newer > number) {
            let Ok(Some(manifest)) = Manifest::load(RealWorld::new().disk(), backups, *newer).await else { continue };
            let named = nodes.iter().map(|node| node.config.node);
            let absent =
                Vec::from_iter(named.filter(|node| !manifest.nodes.contains_key(node)).map(|node| node.to_string()));
            if manifest.defect().is_none() && !absent.is_empty() {
                return say(&format!(
                    "warning: restoring backup {number}, because the newer backup {newer} was taken without {0}. To restore the newer \
                     one instead, empty the data directories again and leave {0} out of this command.",
                    absent.join(" and ")
                ));
            }
        }
    }
}

/// Refuses parts that share a number but come from different runs of `cluster backup`.
async fn require_one_backup(nodes: &[Restored], number: u32) -> Result<(), Failed> {
    let mut manifests = Vec::new();
    for Restored { config, backups, .. } in nodes {
        // `found` has already dealt with manifests that cannot be read.
        manifests.push((config.node, Manifest::load(RealWorld::new().disk(), backups, number).await.ok().flatten()));
    }
    let Some((first, manifest)) = manifests.iter().find_map(|(node, own)| Some((node, own.as_ref()?))) else {
        return Ok(());
    };
    for (node, own) in &manifests {
        if !manifest.nodes.contains_key(node) || own.as_ref().is_some_and(|own| own.id != manifest.id) {
            return Err(Failed::negative(
                ErrorCode::InvalidState,
                format!(
                    "backup {number} of {node} is not part of the cluster backup {number} that {first} has; choose another with `--backup`"
                ),
            ));
        }
    }
    if !manifest.excluded.is_empty() || manifest.is_degraded() {
        manifest.coverage.iter().for_each(|coverage| say(&format!("stormglass: backup {number}: {coverage}")));
    }
    Ok(())
}

/// The requested backup, or the latest one that all nodes have.
fn choose(nodes: &[Restored], wanted: Option<u32>) -> Result<u32, Failed> {
    let has_all = |number: &u32| nodes.iter().all(|node| node.numbers.contains(number));
    let number = match wanted {
        Some(number) => Some(number).filter(has_all),
        None => nodes[0].numbers.iter().rev().copied().find(has_all),
    };
    number.ok_or_else(|| {
        let list = |node: &Restored| {
            let numbers: Vec<String> = node.numbers.iter().map(ToString::to_string).collect();
            let numbers = if numbers.is_empty() { "none".to_string() } else { numbers.join(" ") };
            format!("{} in {}: {numbers}", node.config.node, node.backups.display())
        };
        let lists: Vec<String> = nodes.iter().map(list).collect();
        let wanted = wanted.map_or("no intact backup".to_string(), |number| format!("no intact backup {number}"));
        Failed::negative(
            ErrorCode::NotFound,
            format!("{wanted} is common to all of these nodes; found {}", lists.join("; ")),
        )
    })
}
