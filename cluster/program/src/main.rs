//! The `stormglass` program: the production node and the operator's command line.
//! The commands are in the packages `stormglass-commands` and `stormglass-bench`.

use std::ffi::{c_int, c_long};
use std::process::ExitCode;

/// Requests make many small allocations that are freed on other threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// `mi_option_purge_delay` in `mimalloc.h`: the milliseconds for which freed memory stays resident.
const PURGE_DELAY: c_int = 15;
const PURGE_DELAY_DEFAULT_MILLIS: c_long = 1_000;
const PURGE_DELAY_MILLIS: c_long = 100;

/// Large values free hundreds of MiB a second, which would take a node above its `memory_limit`. `MIMALLOC_PURGE_DELAY` overrides this.
#[expect(unsafe_code, reason = "the allocator's options have only a C interface")]
fn return_freed_memory_soon() {
    unsafe extern "C" {
        fn mi_option_get(option: c_int) -> c_long;
        fn mi_option_set(option: c_int, value: c_long);
    }
    // SAFETY: the signatures are those of `mimalloc.h`, and no other thread has started.
    unsafe {
        if mi_option_get(PURGE_DELAY) == PURGE_DELAY_DEFAULT_MILLIS {
            mi_option_set(PURGE_DELAY, PURGE_DELAY_MILLIS);
        }
    }
}

fn main() -> ExitCode {
    return_freed_memory_soon();
    stormglass_cli::main()
}
