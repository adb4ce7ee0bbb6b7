//! The `storm` program: the simulator's command line.
//! The commands are in the package `stormglass-sim-cli`.

use std::process::ExitCode;

/// A run makes a million allocations per virtual minute on its own thread, and takes 25% longer with the system allocator. Traces contain
/// no addresses, so the allocator does not affect determinism.
#[global_allocator]
static ALLOCATOR: stormglass_sim_cli::CountingAllocator<mimalloc::MiMalloc> =
    stormglass_sim_cli::CountingAllocator::new(mimalloc::MiMalloc);

fn main() -> ExitCode {
    stormglass_sim_cli::main()
}
