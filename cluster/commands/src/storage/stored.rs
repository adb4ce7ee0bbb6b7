//! `stormglass backups s3://...`: lists and verifies the cluster backups in a bucket.
//! Backups that are still being uploaded are normal there, so only damage or the lack of a complete one is a failure.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use engine::quantity::format_bytes;
use serde::Serialize;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use stormglass_server::archive::{Catalog, Error, Index, StoredBackup, Verifier};

use super::arguments::Backups;
use crate::bucket::Bucket;
use crate::error::Failed;
use crate::output::print;

/// The last time that RFC 3339 can express.
const MICROS_MAX: u64 = 253_402_300_799_000_000;

/// When a backup was taken.
pub(crate) fn time_text(micros: u64) -> String {
    humantime::format_rfc3339_seconds(SystemTime::UNIX_EPOCH + Duration::from_micros(micros.min(MICROS_MAX)))
        .to_string()
}

#[derive(Default, Serialize)]
struct Row {
    cluster: String,
    number: u32,
    complete: bool,
    degraded: bool,
    created_micros: Option<u64>,
    bytes: u64,
    nodes: usize,
    uploaded: BTreeSet<NodeId>,
    excluded: BTreeSet<NodeId>,
    error: Option<String>,
}

pub(super) async fn list(url: &str, wanted: &Backups, json: bool) -> Result<ExitCode, Failed> {
    if wanted.remove.is_some() {
        return Err(Failed::usage(
            "`--remove` needs a folder; the nodes prune their bucket according to `backup_keep`",
        ));
    }
    let bucket = Bucket::open(url)?;
    let backups = Catalog::read(&bucket, None).await?.backups();
    if !json && !backups.is_empty() {
        print(&format!("{:<16}  {:>6}  {:<20}{:>12}  state", "cluster", "backup", "created", "size"));
    }
    let mut verifier = wanted.verify.then(Verifier::default);
    let mut code = ExitCode::SUCCESS;
    for backup in &backups {
        let mut row = Row::of(backup);
        match row.read(&bucket, backup, &mut verifier).await {
            Err(Error::Damaged { .. }) if is_pruned(&bucket, backup).await? => continue,
            Err(error @ Error::Damaged { .. }) => {
                row.error = Some(error.to_string());
                row.complete = false;
                code = ExitCode::from(1);
            }
            read => read?,
        }
        print(&if json { serde_json::json!(row).to_string() } else { row.text() });
    }
    if !backups.iter().any(StoredBackup::is_complete) {
        return Err(Failed::negative(ErrorCode::NotFound, format!("{url} has no complete backup")));
    }
    Ok(code)
}

/// Whether the retention has removed a part since the backup was listed.
pub(crate) async fn is_pruned(bucket: &Bucket, backup: &StoredBackup) -> Result<bool, Error> {
    let now = Catalog::read(bucket, Some(backup.cluster)).await?.backups();
    Ok(!now.iter().any(|now| now.id == backup.id && backup.parts.keys().all(|node| now.parts.contains_key(node))))
}

impl Row {
    fn of(backup: &StoredBackup) -> Self {
        Self {
            cluster: format!("{:016x}", backup.cluster),
            number: backup.number,
            complete: backup.is_complete(),
            degraded: backup.is_degraded(),
            nodes: backup.nodes,
            uploaded: backup.parts.keys().copied().collect(),
            ..Self::default()
        }
    }

    async fn read(
        &mut self,
        bucket: &Bucket,
        backup: &StoredBackup,
        verifier: &mut Option<Verifier>,
    ) -> Result<(), Error> {
        let mut verified = Ok(());
        for part in backup.parts.values() {
            let index = Index::read(bucket, part).await?;
            self.created_micros.get_or_insert(index.created_micros);
            self.bytes = self.bytes.saturating_add(index.bytes());
            self.excluded.extend(&index.excluded);
            if let Some(verifier) = verifier
                && verified.is_ok()
            {
                verified = verifier.verify(bucket, part, &index).await;
            }
        }
        verified
    }

    fn text(&self) -> String {
        let names = |nodes: &BTreeSet<NodeId>| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        let complete = if self.degraded { "DEGRADED" } else { "complete" };
        let state = match &self.error {
            Some(error) => format!("DAMAGED: {error}"),
            None if self.uploaded.is_empty() => format!("incomplete: none of {} nodes", self.nodes),
            None if !self.complete => format!("incomplete: only {} of {} nodes", names(&self.uploaded), self.nodes),
            None if self.excluded.is_empty() => complete.to_string(),
            None => format!("{complete}, without {}", names(&self.excluded)),
        };
        let created = self.created_micros.map(time_text).unwrap_or_default();
        // The size is that of the finished parts.
        let size = if self.uploaded.is_empty() { String::new() } else { format_bytes(self.bytes) };
        format!("{}  {:>6}  {created:<20}{size:>12}  {state}", self.cluster, self.number)
    }
}
