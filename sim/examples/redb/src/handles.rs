//! Opens the database, with the settings that the seed draws.
//!
//! From 5.0 on, further handles can share the file, as other processes would.

use redb::{Builder, Database, DatabaseError};
#[cfg(five)]
use redb::{ConcurrencyMode, ReadOnlyDatabase};
use stormglass_harness::{Host, probe, setting};

use crate::backend::Backend;

pub const FILE: &str = "data.redb";

pub struct Opener {
    host: Host,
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
            #[cfg(five)]
            locks: crate::locks::Locks::default(),
        }
    }

    fn backend(&self) -> Backend {
        Backend {
            file: self.host.file(FILE),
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
