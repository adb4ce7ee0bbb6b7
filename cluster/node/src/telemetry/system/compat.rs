//! The released list of system tables. Its length is part of its type, so it cannot grow.
//! [`SYSTEM_TABLES`] has them all.

use crate::system::SYSTEM_TABLES;

/// The first fifteen of [`SYSTEM_TABLES`].
pub const TABLES: [(&str, &str); 15] = *SYSTEM_TABLES.first_chunk().expect("no table is removed");
