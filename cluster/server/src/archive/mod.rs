//! Scheduled cluster backups, their retention, and their copies in an object store.
//!
//! A backup is first made in each node's folder. Each node then copies its own part, so no backup and no request waits for the store.
//! All state is in the folder and the store, and a crash at any point loses only time.
//!
//! The modules, each depending only on those below it:
//!
//! ```text
//!   service                                what a node runs
//!   schedule, upload, download, prune      one job each
//!   folder, index                          the backups in a node's folder; the files of a part in the store
//!   catalog                                the names of objects, and the backups that a listing shows
//!   store, status, error                   the trait for object stores; what the metrics show
//! ```

mod catalog;
mod download;
mod error;
mod folder;
mod index;
mod prune;
mod schedule;
mod service;
mod status;
mod store;
mod upload;

pub use catalog::{Catalog, Part, StoredBackup};
pub use download::{Verifier, download};
pub use error::Error;
pub use index::Index;
pub use schedule::Connect;
pub use service::{Policy, run};
pub use status::{Report, Status, Task};
pub use store::{Object, Store};
