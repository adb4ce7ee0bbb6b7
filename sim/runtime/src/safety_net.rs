//! A safety net for code that bypasses the I/O abstraction: madsim's runtime replaces libc's clock and entropy with seeded ones.
//!
//! ```text
//!   cfg(madsim)    body calls the system clock ─▶ madsim's clock: the same time in every run of the seed
//!   otherwise      body calls the system clock ─▶ the real clock: two runs would diverge
//! ```
//!
//! The repository's `.cargo/config.toml` sets the flag, so everything built in the checkout runs under madsim. Elsewhere it takes the
//! flag and the feature `madsim`. Programs built without them produce the same traces, because the simulator itself supplies tasks,
//! time, disk, network and entropy.
//!
//! The feature `interpose` takes madsim's place, and needs no flag. Both define the same C functions, so madsim is then not linked.

#[cfg(feature = "interpose")]
pub(super) use super::interpose::above;

/// Runs `body` inside madsim's runtime.
#[cfg(all(not(feature = "interpose"), madsim, any(feature = "madsim", stormglass_checkout)))]
#[inline(never)]
pub(super) fn above(seed: u64, body: &mut dyn FnMut()) {
    use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

    let runtime = madsim::runtime::Runtime::with_seed_and_config(seed, madsim::Config::default());
    // madsim prints a line about its own task for each panic that unwinds through it.
    let result = runtime.block_on(async move { catch_unwind(AssertUnwindSafe(body)) });
    result.unwrap_or_else(|panic| resume_unwind(panic));
}

/// Runs `body` without madsim.
#[cfg(not(any(feature = "interpose", all(madsim, any(feature = "madsim", stormglass_checkout)))))]
pub(super) fn above(_seed: u64, body: &mut dyn FnMut()) {
    body();
}
