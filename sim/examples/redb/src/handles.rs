//! Opens the database, with the settings that the seed draws.
//!
//! From 5.0 on, further handles can share the file, as other processes would.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::{Builder, Database, DatabaseError};
#[cfg(five)]
use redb::{ConcurrencyMode, ReadOnlyDatabase};
use stormglass_harness::{Error, Host, invariant, probe, setting};

use crate::backend::Backend;

pub const FILE: &str = "data.redb";

pub struct Opener {
    host: Host,
    /// Whether the disk has failed a call of this process.
    has_failed: Arc<AtomicBool>,
    #[cfg(five)]
    locks: crate::locks::Locks,
}

#[cfg(five)]
pub fn concurrency() -> ConcurrencyMode {
    match setting::<String>("concurrency").as_str() {
        "exclusive_writer" => ConcurrencyMode::ExclusiveWriter,
        "single_writer" => ConcurrencyMode::SingleWriter,
        _ => ConcurrencyMode::MultiWriter,
    }
}

fn builder() -> Builder {
    let mut builder = Database::builder();
    builder.set_cache_size(setting("cache_bytes")).set_repair_callback(|_| probe("a database is repaired"));
    #[cfg(five)]
    builder.set_concurrency_mode(concurrency()).set_check_integrity_on_open(setting("check_on_open"));
    builder
}

impl Opener {
    pub fn new(host: Host) -> Self {
        Self {
            host,
            has_failed: Arc::default(),
            #[cfg(five)]
            locks: crate::locks::Locks::default(),
        }
    }

    /// Fails the run at an error that the disk has not caused.
    pub fn expect<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        let error = result.as_ref().err().filter(|_| !self.has_failed.load(Ordering::Relaxed));
        invariant("only a failing disk fails a valid call", || error.map_or(Ok(()), |error| Err(format!("{error:?}"))));
        result
    }

    fn backend(&self) -> Backend {
        Backend {
            file: self.host.file(FILE),
            has_failed: self.has_failed.clone(),
            #[cfg(five)]
            locks: self.locks.for_new_handle(),
        }
    }

    pub fn writer(&self) -> Result<Database, DatabaseError> {
        builder().create_with_backend(self.backend())
    }

    #[cfg(five)]
    pub fn reader(&self) -> Result<ReadOnlyDatabase, DatabaseError> {
        builder().open_read_only_with_backend(self.backend())
    }
}
