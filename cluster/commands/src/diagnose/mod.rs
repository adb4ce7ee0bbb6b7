//! Commands that inspect running nodes: health, hot keys, placement, system tables and slow reads.
//! The analysis that the dashboard shares is in `stormglass_server::diagnostics`.

pub(crate) mod health;
pub(crate) mod hot;
pub(crate) mod ring;
pub(crate) mod system;
pub(crate) mod top;
pub(crate) mod why;
