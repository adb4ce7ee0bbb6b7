//! Renders the results of simulation runs as text, tables, charts and HTML.
//! This crate re-exports the package `stormglass-reports`, in `render`, under its released paths.

pub use stormglass_reports::*;
