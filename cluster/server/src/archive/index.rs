//! The index of a part: the files of a node's backup folder that the backup needs, and their chunks.
//!
//! It is JSON, and a file is the concatenation of its chunks, so common tools can rebuild the folder too.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::catalog::Part;
use super::error::Error;
use super::store::{Store, get_checked};

pub(crate) const FORMAT_VERSION: u32 = 1;

/// The only subfolder of a node's backup folder.
pub(crate) const METADATA: &str = "metadata";

/// The contents of one part.
#[derive(Debug, Serialize, Deserialize)]
pub struct Index {
    pub(crate) format: u32,
    /// When the part was made, in microseconds since 1970.
    pub created_micros: u64,
    /// The members that the backup left out.
    pub excluded: BTreeSet<NodeId>,
    /// The id of the node's disk.
    pub(crate) disk: u64,
    pub(crate) files: Vec<StoredFile>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct StoredFile {
    /// Relative to the node's backup folder.
    pub(crate) path: String,
    pub(crate) chunks: Vec<Chunk>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Chunk {
    /// The number of the backup that first needed it.
    pub(crate) origin: u32,
    pub(crate) checksum: String,
    pub(crate) bytes: usize,
}

impl Chunk {
    pub(crate) fn name(&self, part: &Part) -> String {
        part.chunk_name(self.origin, &self.checksum)
    }
}

impl Index {
    /// Reads and checks the index of a part.
    pub async fn read(store: &dyn Store, part: &Part) -> Result<Self, Error> {
        let name = part.index_name();
        let content = get_checked(store, &name, &part.checksum).await?;
        Self::parse(&content).ok_or(Error::Damaged { name, problem: "is not an index that this version can read" })
    }

    fn parse(content: &[u8]) -> Option<Self> {
        let index: Self = serde_json::from_slice(content).ok()?;
        let stays_in_folder = |file: &StoredFile| {
            let steps: Vec<&str> = file.path.split('/').collect();
            matches!(steps[..], [name] | [METADATA, name] if !name.is_empty() && !name.starts_with('.'))
        };
        (index.format == FORMAT_VERSION && index.files.iter().all(stays_in_folder)).then_some(index)
    }

    /// The size of its files.
    pub fn bytes(&self) -> u64 {
        self.chunks().map(|chunk| chunk.bytes as u64).fold(0, u64::saturating_add)
    }

    pub(crate) fn chunks(&self) -> impl Iterator<Item = &Chunk> {
        self.files.iter().flat_map(|file| &file.chunks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_of_a_later_format_or_with_a_path_outside_the_folder_is_refused() {
        let bytes = |format: u32, path: &str| {
            let files =
                serde_json::json!([{ "path": path, "chunks": [{ "origin": 1, "checksum": "aa", "bytes": 9 }] }]);
            let index =
                serde_json::json!({ "format": format, "created_micros": 1, "excluded": [], "disk": 2, "files": files });
            Index::parse(index.to_string().as_bytes()).map(|index| index.bytes())
        };
        assert_eq!([bytes(1, "a.sst"), bytes(1, "metadata/a.sst"), bytes(2, "a.sst")], [Some(9), Some(9), None]);
        for path in ["", "..", "../a", "/a", "metadata/..", "metadata/../../a", "other/a"] {
            assert_eq!(bytes(1, path), None, "{path}");
        }
    }
}
