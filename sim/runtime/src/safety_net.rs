//! A safety net for code that bypasses the I/O abstraction: madsim's runtime replaces libc's clock and entropy with seeded ones.
//!
//! ```text
//!   cfg(madsim)    body calls the system clock ─▶ madsim's clock: the same time in every run of the seed
//!   otherwise      body calls the system clock ─▶ the real clock: two runs would diverge
//! ```
//!
//! The repository's `.cargo/config.toml` sets the flag, so every test and campaign runs under madsim. `cargo replay`, installed
//! binaries and dependent crates run without it and produce the same traces, because the simulator itself supplies tasks, time,
//! disk, network and entropy.

/// Runs `body` inside madsim's runtime.
#[cfg(all(madsim, feature = "madsim"))]
pub(super) fn above<T>(seed: u64, body: impl FnOnce() -> T) -> T {
    let runtime = madsim::runtime::Runtime::with_seed_and_config(seed, madsim::Config::default());
    runtime.block_on(async move { body() })
}

/// Runs `body` without madsim.
#[cfg(not(all(madsim, feature = "madsim")))]
pub(super) fn above<T>(_seed: u64, body: impl FnOnce() -> T) -> T {
    body()
}
