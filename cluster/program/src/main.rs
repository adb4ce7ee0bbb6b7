//! The `stormglass` program: the production node and the operator's command line.
//! The commands are in the packages `stormglass-commands` and `stormglass-bench`.

use std::process::ExitCode;

/// Requests make many small allocations that are freed on other threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    stormglass_cli::main()
}
