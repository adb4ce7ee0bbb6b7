//! Tests a system in the simulator. The modules:
//!
//! x

pub mod errors;
pub mod fault;
#[doc(hidden)]
pub mod file;
#[doc(hidden)]
pub mod inject;
#[doc(hidden)]
pub mod panics;
#[doc(hidden)]
pub mod schedule;
#[doc(hidden)]
pub mod yaml;
