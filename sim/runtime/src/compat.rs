//! Former names of released items.
//!
//! They are aliases, so programs can mix them with the current names.

pub use crate::harness::{Simulator as Laboratory, simulator_rng as laboratory_rng};
