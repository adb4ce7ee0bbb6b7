//! The solo world conforms to the engine's I/O abstraction and is deterministic.

use std::path::Path;

use stormglass_world::contract;

use super::*;

#[test]
fn the_solo_world_keeps_every_promise_of_the_engines_seam() {
    for seed in 0..20 {
        // Polls take time in every other run.
        let machine = SoloMachine::new(DiskSettings::default(), seed).with_polls_of(seed % 2 * 300);
        machine.run(seed, |world| async move { contract::conforms(&world, Path::new("/")).await });
    }
}
