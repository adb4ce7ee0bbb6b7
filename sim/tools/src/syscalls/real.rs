//! The exploration, compiled for the real disk.
//!
//! Generic code gets the optimisation of the crate that calls it, and the crate of `storm` is optimised only in shipped builds.

use std::ops::ControlFlow;

use engine::world::real::RealWorld;

use super::{Exploration, Failure, Reality, Settings, explore};

/// [`explore`] for `storm`. Not a stable API.
pub fn explore_real(
    seed: u64,
    reality: &Reality<'_, RealWorld>,
    settings: &Settings,
    watch: &mut dyn FnMut(u128) -> ControlFlow<()>,
) -> Result<Exploration, Failure> {
    explore(seed, reality, settings, watch)
}
