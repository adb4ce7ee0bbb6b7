//! Opens a database with defaults, so that the caller need not choose a `World`, a runtime or options.
//!
//! ```text
//!   open("data")  =  BlockingDb::open(RealWorld::standalone(), real::wait, "data", Options::default())
//!                    real disk, clock and threads; every write is synced before it is acknowledged
//! ```
//!
//! Apart from `world::real`, this is the only library module that refers to `RealWorld`: like the binaries, it is a composition root.
//! Use the longer form to get the WAL recovery report.

use std::path::Path;

use crate::blocking::BlockingDb;
use crate::db::Options;
use crate::error::Error;
use crate::world::real::{self, RealWorld};

/// A blocking database on the local disk.
///
/// Clones share the engine, and can be used from any thread. Data outlives the process:
///
/// ```
/// # let folder = tempfile::tempdir()?;
/// # let directory = folder.path().join("data");
/// let db: stormglass_engine::Database = stormglass_engine::open(&directory)?;
/// let writer = db.clone();
/// std::thread::spawn(move || writer.put("storm", "glass")).join().expect("the thread does not panic")?;
/// db.close()?;
///
/// let db = stormglass_engine::open(&directory)?;
/// assert!(db.get(b"storm")?.is_some());
/// db.delete("storm")?;
/// assert!(db.get(b"storm")?.is_none());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub type Database = BlockingDb;

/// Opens the database in `directory`, creating it if necessary.
///
/// ```
/// # let folder = tempfile::tempdir()?;
/// # let directory = folder.path().join("data");
/// let db = stormglass_engine::open(directory)?;
/// db.put("storm", "glass")?;
/// assert_eq!(db.get(b"storm")?.map(|entry| entry.value), Some("glass".into()));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Those of [`BlockingDb::open`].
pub fn open(directory: impl AsRef<Path>) -> Result<Database, Error> {
    let (db, _) = BlockingDb::open(RealWorld::standalone(), real::wait, directory.as_ref(), Options::default())?;
    Ok(db)
}
