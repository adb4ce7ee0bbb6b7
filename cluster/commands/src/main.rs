//! The `stormglass` program: the production node and the operator's command line.
//! This file sets up the allocator. The commands are in the library beside it.

use std::ffi::c_long;
use std::process::ExitCode;
use std::thread;
use std::time::Duration;

use mimalloc::sys::{mi_option_arena_purge_mult, mi_option_purge_delay};

/// Requests make many small allocations that are freed on other threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The time for which freed memory stays resident.
const PURGE_DELAY_DEFAULT_MILLIS: c_long = 1_000;
const PURGE_DELAY_MILLIS: c_long = 100;

const PURGE_INTERVAL: Duration = Duration::from_millis(50);

/// Large values free hundreds of MiB a second, which would take a node above its `memory_limit`. `MIMALLOC_PURGE_DELAY` overrides the delay.
#[expect(clippy::disallowed_methods, reason = "the allocator serves the whole process, outside any world")]
fn return_freed_memory_soon() {
    if mimalloc::option_get(mi_option_purge_delay) == PURGE_DELAY_DEFAULT_MILLIS {
        mimalloc::option_set(mi_option_purge_delay, PURGE_DELAY_MILLIS);
    }
    mimalloc::option_set(mi_option_arena_purge_mult, 1);
    // By itself the allocator looks for expired memory once in 10,000 slow allocations, which takes seconds with large values.
    let purging = thread::Builder::new().name("purge".to_string()).spawn(|| {
        loop {
            thread::sleep(PURGE_INTERVAL);
            mimalloc::collect(false);
        }
    });
    if let Err(error) = purging {
        eprintln!("stormglass: warning: freed memory will stay resident for longer: {error}");
    }
}

fn main() -> ExitCode {
    return_freed_memory_soon();
    stormglass_commands::main()
}
