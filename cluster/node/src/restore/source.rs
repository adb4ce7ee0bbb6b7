//! Finds the parts of a cluster backup, checks that they are complete, and opens verified copies of them.
//!
//! ```text
//!   backups/n1/metadata ─▶ scratch/n1-metadata       the newest metadata of any node defines the keyspaces
//!   backups/n1          ─▶ scratch/n1                the backup itself is only read
//! ```
//!
//! A backup without a manifest counts as complete if it has every node of its placement, and all rows are of one placement epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use engine::world::{Disk, World};
use engine::{Db, Error, ScanLimits, prefix_range};
use serde_json::Value;
use stormglass_world::any::AnyWorld;
use xxhash_rust::xxh3::xxh3_64;

use super::rows::Replica;
use super::{Event, RestoreError};
use crate::backup::Manifest;
use crate::metadata::{FOLDER, Metadata};
use crate::replica::system_key;
use crate::world::NodeId;

/// The engine memory for each node of the backup. Its tables are read once, in order.
const MEMORY_BYTES: usize = 8 << 20;

/// One cluster backup.
#[derive(Debug, Clone)]
pub struct Source {
    number: u32,
    parts: BTreeMap<NodeId, Part>,
    allow_incomplete: bool,
    notices: Vec<String>,
}

#[derive(Debug, Clone)]
struct Part {
    folder: PathBuf,
    created_micros: u64,
    manifest: Option<Manifest>,
}

impl Source {
    /// Finds backup `number` in a folder with one subfolder for each node. The default is the latest that is not marked incomplete, or
    /// with `allow_incomplete` the latest of all.
    ///
    /// # Errors
    ///
    /// `Unusable`, `Incomplete`, `Storage`.
    pub async fn find<D: Disk>(
        disk: &D,
        backups: &Path,
        number: Option<u32>,
        allow_incomplete: bool,
    ) -> Result<Self, RestoreError> {
        let mut listed = BTreeMap::<u32, Vec<_>>::new();
        for entry in disk.list(backups).await.map_err(Error::from)? {
            let Ok(node) = entry.name.parse::<NodeId>() else { continue };
            let folder = backups.join(&entry.name);
            let found = match engine::backup::list(disk, &folder).await {
                Err(Error::NotThis { .. }) => continue,
                found => found?,
            };
            for part in found.into_iter().filter(|part| number.is_none_or(|number| number == part.number)) {
                listed.entry(part.number).or_default().push((node, folder.clone(), part.backup));
            }
        }
        let mut skipped = Vec::new();
        for (number, found) in listed.into_iter().rev() {
            let mut parts = BTreeMap::new();
            for (node, folder, backup) in found {
                let manifest = Manifest::load(disk, &folder, number).await?;
                parts.insert(node, Part { folder, created_micros: backup?.created_micros, manifest });
            }
            let notices = skipped.iter().map(|error| format!("skipped: {error}")).collect();
            let source = Self { number, parts, allow_incomplete, notices };
            match source.defect() {
                Some(defect) if !allow_incomplete => skipped.push(RestoreError::Incomplete { number, defect }),
                _ => return Ok(source),
            }
        }
        Err(skipped.into_iter().next().unwrap_or_else(|| {
            RestoreError::Unusable(format!(
                "{} has no cluster backup{}: expected one folder of backups for each node (n1, n2, ...)",
                backups.display(),
                number.map(|number| format!(" {number}")).unwrap_or_default()
            ))
        }))
    }

    /// The number of the backup.
    pub fn number(&self) -> u32 {
        self.number
    }

    /// Identifies this set of parts, wherever it is stored.
    pub fn id(&self) -> u64 {
        let numbers = self.parts.iter().flat_map(|(node, part)| [u64::from(node.0), part.created_micros]);
        xxh3_64(&numbers.chain([u64::from(self.number)]).flat_map(u64::to_be_bytes).collect::<Vec<_>>())
    }

    fn manifests(&self) -> impl Iterator<Item = &Manifest> {
        self.parts.values().filter_map(|part| part.manifest.as_ref())
    }

    fn defect(&self) -> Option<String> {
        self.manifests().find_map(Manifest::defect)
    }

    /// Fails, or only warns if incomplete backups are allowed.
    fn incomplete(&self, defect: String, report: &mut impl FnMut(Event<'_>)) -> Result<(), RestoreError> {
        let error = RestoreError::Incomplete { number: self.number, defect };
        if !self.allow_incomplete {
            return Err(error);
        }
        report(Event::Notice(&error.to_string()));
        Ok(())
    }

    /// Reads the newest metadata in the backup, and checks the parts against it and against the manifest.
    pub(super) async fn read_metadata(
        &self,
        world: &AnyWorld,
        scratch: &Path,
        report: &mut impl FnMut(Event<'_>),
    ) -> Result<Metadata, RestoreError> {
        self.notices.iter().for_each(|notice| report(Event::Notice(notice)));
        let mut clusters: BTreeSet<u64> = self.manifests().map(|manifest| manifest.cluster).collect();
        let mut newest = (0, Metadata::default());
        for (node, part) in &self.parts {
            let entries = world.disk().list(&part.folder).await.map_err(Error::from)?;
            if !entries.iter().any(|entry| entry.name == FOLDER) {
                continue;
            }
            let db = self.open(world, &part.folder.join(FOLDER), &scratch.join(format!("{node}-{FOLDER}"))).await?;
            let Some((applied, metadata)) = applied_state(&db).await? else { continue };
            clusters.insert(metadata.cluster());
            if applied > newest.0 {
                newest = (applied, metadata);
            }
        }
        let ((_, metadata), number) = (newest, self.number);
        let Some(plan) = metadata.plan() else {
            return Err(RestoreError::Unusable(format!(
                "backup {number} has no cluster metadata, so it can only be restored into stopped nodes"
            )));
        };
        let manifest = self.manifests().next();
        let is_mixed = |first: &Manifest| {
            self.manifests().any(|other| other.id != first.id)
                || self.parts.keys().any(|node| !first.nodes.contains_key(node))
        };
        if clusters.len() > 1 || manifest.is_some_and(is_mixed) {
            return Err(RestoreError::Unusable(format!(
                "the parts with number {number} belong to different backups or clusters"
            )));
        }
        let expected = manifest.map_or_else(|| plan.nodes.clone(), |manifest| manifest.nodes.keys().copied().collect());
        let missing = expected.iter().filter(|node| !self.parts.contains_key(node));
        for defect in self.defect().into_iter().chain(missing.map(|node| format!("the part of {node} is missing"))) {
            self.incomplete(defect, report)?;
        }
        if let Some(manifest) = manifest.filter(|manifest| !manifest.excluded.is_empty() || manifest.is_degraded()) {
            manifest.coverage.iter().for_each(|coverage| report(Event::Notice(&coverage.to_string())));
        }
        Ok(metadata)
    }

    /// Copies, verifies and opens the rows of every node.
    pub(super) async fn open_rows(
        &self,
        world: &AnyWorld,
        scratch: &Path,
        report: &mut impl FnMut(Event<'_>),
    ) -> Result<Vec<Replica>, RestoreError> {
        let (mut replicas, mut epochs) = (Vec::new(), BTreeSet::new());
        for (node, part) in &self.parts {
            report(Event::Notice(&format!("verifying backup {} of {node}", self.number)));
            let db = self.open(world, &part.folder, &scratch.join(node.to_string())).await?;
            let record = db.get(&system_key(b"placement")).await?;
            let record = record.and_then(|record| serde_json::from_slice::<Value>(&record.value).ok());
            epochs.extend(record.and_then(|record| record["plan"]["epoch"].as_u64()));
            replicas.push(Replica::new(world, db).await?);
        }
        if epochs.len() > 1 && self.manifests().next().is_none() {
            self.incomplete("the placement changed between its parts, so moved rows may be missing".into(), report)?;
        }
        Ok(replicas)
    }

    async fn open(&self, world: &AnyWorld, folder: &Path, copy: &Path) -> Result<Db, Error> {
        engine::backup::restore(world.disk(), folder, Some(self.number), copy).await?;
        let options = engine::Options {
            memory_bytes: MEMORY_BYTES,
            memtable_bytes: MEMORY_BYTES / 8,
            open_files_most: world.disk().open_files_most().map(|most| (most / self.parts.len()).max(16)),
            ..engine::Options::default()
        };
        Ok(Db::open_read_only(world.clone(), copy, options).await?.0)
    }
}

/// The applied index and state of a metadata store (`group/src/store.rs`); `None` if it is empty or was in the middle of a large write.
async fn applied_state(db: &Db) -> Result<Option<(u64, Metadata)>, RestoreError> {
    const STATE: &[u8] = b"state/";
    let applied = db.get(b"applied").await?.and_then(|entry| entry.value.first_chunk::<8>().copied());
    let Some(applied) = applied.map(u64::from_be_bytes).filter(|applied| *applied > 0) else { return Ok(None) };
    let unreadable = |reason: String| RestoreError::Unusable(format!("cannot read the backup's metadata: {reason}"));
    let limits = ScanLimits { entries: usize::MAX, bytes: usize::MAX };
    let mut documents = BTreeMap::new();
    for (key, entry) in db.scan(prefix_range(STATE), limits, &db.snapshot()).await?.entries {
        let document = serde_json::from_slice(&entry.value).map_err(|error| unreadable(error.to_string()))?;
        documents.insert(String::from_utf8_lossy(&key[STATE.len()..]).into_owned(), document);
    }
    let metadata = Metadata::told(documents).map_err(|error| unreadable(error.to_string()))?;
    Ok((metadata.cluster() != 0).then_some((applied, metadata)))
}
