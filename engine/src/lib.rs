//! The storage engine under its released name.
//! The code and its documentation are in [`stormglass_engine`], which this crate re-exports. It has no modules.

pub use stormglass_engine::*;
