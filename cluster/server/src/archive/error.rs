//! Why a backup could not be made, copied or removed.
//! A node logs the error and tries again. A command derives its exit code from the variant.

use stormglass_world::DiskError;

/// A failure of this package.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A request to the store failed. It may have taken effect, or may still.
    #[error("the backup store failed: {0}")]
    Store(String),
    /// An object or a file does not have the content that a backup needs.
    #[error("{name} {problem}")]
    Damaged {
        /// The object or the file.
        name: String,
        /// What is wrong with it.
        problem: &'static str,
    },
    /// A local folder cannot be read or written.
    #[error(transparent)]
    Folder(#[from] engine::Error),
    /// The nodes did not make a complete backup.
    #[error("{0}")]
    Cluster(String),
}

impl From<DiskError> for Error {
    fn from(error: DiskError) -> Self {
        Self::Folder(error.into())
    }
}
