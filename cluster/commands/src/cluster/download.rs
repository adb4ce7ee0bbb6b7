//! `cluster restore --backups s3://...`: chooses a backup in a bucket, and downloads it to a scratch folder.
//! The restore then proceeds as from any folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use engine::world::real::RealWorld;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::archive::{Catalog, Error, Index, StoredBackup};
use stormglass_world::AnyWorld;

use super::arguments::RestoreCluster;
use super::backup::require_empty;
use super::restore::Scratch;
use crate::arguments::load_serve_config;
use crate::bucket::Bucket;
use crate::error::Failed;
use crate::output::say;
use crate::storage::degraded;
use crate::storage::stored::{is_pruned, time_text};

pub(super) struct Downloaded {
    /// Has a backup folder for each node.
    pub(super) scratch: Scratch,
    /// The configurations whose nodes have a part.
    pub(super) configs: Vec<PathBuf>,
}

/// Downloads the parts of the configured nodes beside the first one's data, or without configurations all parts into `scratch`.
pub(super) async fn download(url: &str, arguments: &RestoreCluster, scratch: &Path) -> Result<Downloaded, Failed> {
    let mut files = BTreeMap::new();
    let mut beside_data = None;
    for file in &arguments.configs {
        let config = load_serve_config(file)?.node;
        require_empty(&config)?;
        beside_data.get_or_insert_with(|| config.data.parent().unwrap_or(scratch).to_path_buf());
        if files.insert(config.node, file).is_some() {
            return Err(Failed::usage(format!("two of the configurations are of {}", config.node)));
        }
    }
    let bucket = Bucket::open(url)?;
    let backup = choose(Catalog::read(&bucket, arguments.cluster).await?.backups(), arguments)?;
    let StoredBackup { cluster, number, parts, .. } = &backup;
    for node in files.keys().filter(|node| !parts.contains_key(node)) {
        let any = parts.values().next().expect("the chosen backup has a part");
        if backup.is_complete() && !Index::read(&bucket, any).await?.excluded.contains(node) {
            return Err(Failed::usage(format!("{node} was not a member at backup {number}; nothing was restored")));
        }
        say(&format!(
            "stormglass: backup {number} has no part of {node}; start {node} with an empty directory, and it is rebuilt"
        ));
    }
    let parent = beside_data.as_deref().unwrap_or(scratch);
    let scratch = Scratch::claim(parent, backup.id)
        .map_err(|error| Failed::environment(format!("cannot download into `{}`: {error}", parent.display())))?;
    let world = AnyWorld::new(RealWorld::new());
    for (node, part) in parts.iter().filter(|(node, _)| files.is_empty() || files.contains_key(node)) {
        let folder = scratch.path.join(node.to_string());
        let downloading = async {
            let taken = time_text(Index::read(&bucket, part).await?.created_micros);
            say(&format!(
                "stormglass: downloading backup {number} of {node}, cluster {cluster:016x}, taken at {taken}"
            ));
            stormglass_server::archive::download(&world, &bucket, part, &folder).await
        };
        match downloading.await {
            Err(Error::Damaged { .. }) if is_pruned(&bucket, &backup).await? => {
                return Err(Failed::negative(
                    ErrorCode::NotFound,
                    format!("backup {number} was pruned during the download"),
                ));
            }
            Err(error @ Error::Damaged { .. }) if files.is_empty() && parts.len() > 1 => {
                if !arguments.allow_incomplete {
                    let message = format!(
                        "{error}; `--backup {number} --allow-incomplete` restores the parts of the other nodes"
                    );
                    return Err(Failed::negative(ErrorCode::CorruptData, message));
                }
                say(&format!("warning: leaving out the part of {node}: {error}"));
                discard(&folder)?;
            }
            downloaded => downloaded?,
        }
    }
    files.retain(|node, _| parts.contains_key(node));
    Ok(Downloaded { scratch, configs: files.into_values().cloned().collect() })
}

/// The folder is missing if the index was damaged.
fn discard(folder: &Path) -> Result<(), Failed> {
    match std::fs::remove_dir_all(folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Failed::environment(format!("cannot remove `{}`: {error}", folder.display())))
        }
        _ => Ok(()),
    }
}

fn choose(mut backups: Vec<StoredBackup>, arguments: &RestoreCluster) -> Result<StoredBackup, Failed> {
    // The newest cluster may be a drill, or an empty one that formed after the loss.
    let clusters: BTreeSet<String> = backups.iter().map(|backup| format!("{:016x}", backup.cluster)).collect();
    if clusters.len() > 1 {
        let clusters = clusters.into_iter().collect::<Vec<_>>().join(", ");
        return Err(Failed::usage(format!(
            "the bucket has backups of several clusters; choose one with `--cluster`: {clusters}"
        )));
    }
    let newest_sound =
        backups.iter().rfind(|backup| backup.is_complete() && !backup.is_degraded()).map(|backup| backup.number);
    backups.retain(|backup| arguments.backup.is_none_or(|number| number == backup.number));
    let newest = backups.last().map(|backup| backup.number);
    backups.retain(|backup| backup.is_complete() || (arguments.allow_incomplete && !backup.parts.is_empty()));
    let backup = backups.pop().ok_or_else(|| {
        let number = arguments.backup.map(|number| format!(" {number}")).unwrap_or_default();
        let cluster = arguments.cluster.map(|cluster| format!(" of cluster {cluster:016x}")).unwrap_or_default();
        let message =
            format!("the bucket has no complete backup{number}{cluster}; `stormglass backups URL` lists what it has");
        Failed::negative(ErrorCode::NotFound, message)
    })?;
    if let Some(newest) = newest.filter(|newest| *newest > backup.number) {
        let number = backup.number;
        say(&format!(
            "warning: restoring backup {number}, because the newer ones, up to {newest}, are incomplete in the bucket"
        ));
    }
    if backup.is_degraded() {
        degraded::admit(backup.number, arguments.backup, newest_sound)?;
    }
    if !backup.is_complete() {
        let StoredBackup { number, nodes, parts, .. } = &backup;
        say(&format!("stormglass: backup {number} is INCOMPLETE: the bucket has {} of its {nodes} parts", parts.len()));
    }
    Ok(backup)
}
