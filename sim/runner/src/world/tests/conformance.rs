//! The conformance suites that the real world passes too.

use super::*;

#[test]
fn the_sealed_world_keeps_every_promise_of_the_engines_seam() {
    for seed in 0..10 {
        run_sealed(seed, async |simulator: Simulator| {
            let world = probe(&simulator, 1);
            engine::world::contract::conforms(&world, path("/")).await;
        });
    }
}

#[test]
fn the_sealed_network_keeps_every_promise_of_the_clusters_seam() {
    for seed in 0..10 {
        run_sealed(seed, async |simulator: Simulator| {
            let link = LinkSettings { loss_ppm: 20_000, duplicate_ppm: 20_000, ..LinkSettings::default() };
            simulator.network().set_default_link(link);
            let start = |node| simulator.node(node, NodeSettings::default()).start(|world| async { world });
            let first = start(N1).join().await.unwrap();
            let second = start(N2).join().await.unwrap();
            let client = probe(&simulator, 1);
            let (first, second) = (first.network(), second.network());
            cluster::world::contract::network_conforms(client.clock(), first, second, client.network()).await;
        });
    }
}
