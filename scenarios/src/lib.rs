//! The built-in scenario library.
//! This crate re-exports the package `stormglass-scenarios`, in `library`, under its released paths.

pub use stormglass_scenarios::*;
