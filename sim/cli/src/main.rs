//! The `storm` program: the simulator's command line.
//! This file sets up the allocator. The commands are in the library beside it.

use std::process::ExitCode;

/// A run makes a million allocations per virtual minute on its own thread, and takes 25% longer with the system allocator. Traces contain
/// no addresses, so the allocator does not affect determinism.
#[global_allocator]
static ALLOCATOR: stormglass_sim_cli::CountingAllocator<mimalloc::MiMalloc> =
    stormglass_sim_cli::CountingAllocator::new(mimalloc::MiMalloc);

fn main() -> ExitCode {
    stormglass_sim_cli::main()
}
