//! The state that a manifest's edits produce, kept in memory so that a new manifest can start with a snapshot of it.
//!
//! ```text
//!   edit ─▶ applied to the state ─▶ appended and synced (the state is rolled back on error)
//!                                       └ manifest too long? start a new one with the full state
//! ```

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::edit::{TableRecord, VersionEdit};
use super::manifest::{ADVICE, ManifestContent, ManifestWriter};
use super::names::manifest_name;
use crate::erased::AnyDisk;
use crate::error::Error;
use crate::format::{Fault, Sequence};
use crate::shape::{Added, Edit, HasFacts, Place, Shape, apply};
use crate::wal::LogStart;
use crate::world::{Disk, DiskError, DiskErrorKind};

/// The tables, log position and keyspaces that the manifest records.
#[derive(Debug, Clone, Default)]
pub(crate) struct VersionState {
    pub(crate) shape: Shape<TableRecord>,
    pub(crate) log: Option<LogStart>,
    pub(crate) next_table: u64,
    /// The last sequence number flushed to tables.
    pub(crate) last_sequence: Sequence,
    pub(crate) keyspaces: BTreeMap<u16, String>,
}

impl VersionState {
    /// Replays the edits of a manifest.
    pub(crate) fn of(content: &ManifestContent, path: &Path) -> Result<Self, Error> {
        let mut state = Self::default();
        for (offset, payload) in &content.edits {
            let applied = VersionEdit::decode(payload).and_then(|edit| state.apply(&edit));
            applied.map_err(|fault| {
                let length = payload.len() as u64;
                Error::Corrupt { file: path.to_path_buf(), offset: *offset, length, fault, advice: ADVICE }
            })?;
        }
        Ok(state)
    }

    /// Applies an edit. Fails if it contradicts the state, which must then be discarded.
    pub(crate) fn apply(&mut self, edit: &VersionEdit) -> Result<(), Fault> {
        if apply(&mut self.shape, &edit.tables).is_err() {
            return Err(Fault::ImpossibleHeader {
                what: "the edit does not apply to the tables left by earlier edits",
            });
        }
        self.log = edit.log.or(self.log);
        self.next_table = self.next_table.max(edit.next_table.unwrap_or(0));
        self.last_sequence = self.last_sequence.max(edit.last_sequence.unwrap_or_default());
        self.keyspaces.extend(edit.keyspaces.iter().map(|(number, name)| (*number, name.clone())));
        for number in &edit.keyspaces_dropped {
            self.keyspaces.remove(number);
        }
        Ok(())
    }

    /// The full state as one edit.
    pub(crate) fn everything(&self) -> VersionEdit {
        VersionEdit {
            tables: placing_all(&self.shape),
            log: self.log,
            next_table: Some(self.next_table),
            last_sequence: Some(self.last_sequence),
            keyspaces: self.keyspaces.clone(),
            ..VersionEdit::default()
        }
    }
}

/// The edit that builds `shape` from empty, adding each level's oldest run first.
pub(crate) fn placing_all<T: HasFacts + Clone>(shape: &Shape<T>) -> Edit<T> {
    let runs = shape.newest_first().collect::<Vec<_>>().into_iter().rev();
    let added = runs.map(|(level, run)| Added { level, place: Place::Newest, tables: run.iter().cloned().collect() });
    Edit { removed: Vec::new(), added: added.collect() }
}

/// The open manifest and its current state.
pub(crate) struct ManifestState {
    disk: AnyDisk,
    directory: PathBuf,
    writer: ManifestWriter,
    pub(crate) state: VersionState,
    /// Length at which the manifest is rotated.
    rotate_at_bytes: u64,
    /// Lower bound of `rotate_at_bytes`.
    rotate_bytes_min: u64,
    bytes_before: u64,
    /// A rotation is in progress or has failed.
    is_switching: bool,
}

impl ManifestState {
    /// Creates manifest `number` with `state` and makes it current.
    pub(crate) async fn begin(
        disk: AnyDisk,
        directory: PathBuf,
        number: u32,
        state: VersionState,
        rotate_bytes_min: u64,
    ) -> Result<Self, DiskError> {
        let writer = ManifestWriter::begin(&disk, &directory, number, &state.everything().encode()).await?;
        let rotate_at_bytes = rotate_at(writer.length(), rotate_bytes_min);
        Ok(Self {
            disk,
            directory,
            writer,
            state,
            rotate_at_bytes,
            rotate_bytes_min,
            bytes_before: 0,
            is_switching: false,
        })
    }

    /// Commits an edit durably. After an error the outcome is unknown and the engine must be reopened, unless the manifest
    /// [is intact](Self::is_intact): then the disk was full and the edit was not committed.
    pub(crate) async fn commit(&mut self, edit: &VersionEdit) -> Result<(), DiskError> {
        let before = self.state.clone();
        self.state.apply(edit).expect("an edit built by the engine applies to the manifest state");
        if let Err(error) = self.writer.append(&self.disk, &edit.encode()).await {
            self.state = before;
            return Err(error);
        }
        if self.writer.length() < self.rotate_at_bytes {
            return Ok(());
        }
        self.is_switching = true;
        self.replace().await?;
        self.is_switching = false;
        Ok(())
    }

    /// Rotates the manifest. If the disk is full, keeps using the current one.
    async fn replace(&mut self) -> Result<(), DiskError> {
        let everything = self.state.everything().encode();
        let number = self.writer.number();
        let next = number.checked_add(1).expect("manifest numbers last a century at one per second");
        let prepared = match ManifestWriter::prepare(&self.disk, &self.directory, next, &everything).await {
            Err(error) if error.kind == DiskErrorKind::NoSpace => {
                self.rotate_at_bytes = self.writer.length() * 2;
                return match self.disk.remove(&self.directory.join(manifest_name(next))).await {
                    Err(error) if error.kind != DiskErrorKind::NotFound => Err(error),
                    _ => Ok(()),
                };
            }
            prepared => prepared?,
        };
        self.bytes_before += self.writer.length();
        self.writer = prepared.switch(&self.disk, &self.directory).await?;
        self.rotate_at_bytes = rotate_at(self.writer.length(), self.rotate_bytes_min);
        // The old manifest is unreferenced. If removal fails, the next open removes it.
        let _ = self.disk.remove(&self.directory.join(manifest_name(number))).await;
        Ok(())
    }

    /// Whether the manifest is known to hold exactly the edits whose commit succeeded.
    pub(crate) fn is_intact(&self) -> bool {
        self.writer.is_intact() && !self.is_switching
    }

    /// Forces a rotation after the next edit.
    pub(crate) fn replace_soon(&mut self) {
        self.rotate_at_bytes = 0;
    }

    /// Bytes written to manifests since the engine was opened.
    pub(crate) fn bytes_written(&self) -> u64 {
        self.bytes_before + self.writer.length()
    }
}

/// A manifest is rotated at four times the size of its initial snapshot.
fn rotate_at(length: u64, rotate_bytes_min: u64) -> u64 {
    rotate_bytes_min.max(length * 4)
}
