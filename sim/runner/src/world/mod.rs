//! The simulator of the package `stormglass-runtime`, set up for this database: it knows the wire protocol and the buggify sites.
//!
//! Its tests are here too, because they compare it with the production I/O layer.

mod probes;
pub(crate) mod protocol;
mod sites;

#[cfg(test)]
mod tests;

pub use stormglass_runtime::*;

pub use self::probes::{PROBES, Reach, probes_text};
pub use self::sites::BUGGIFY_SITES;

/// Runs `body` in a new simulation seeded by `seed`, on its own thread. A panic propagates to the caller.
pub fn run_sealed<T, F>(seed: u64, body: impl FnOnce(Simulator) -> F + Send + 'static) -> Sealed<T>
where
    F: Future<Output = T>,
    T: Send + 'static,
{
    run_sealed_recording(Recording::default(), seed, body)
}

/// Like [`run_sealed`], but also records events. If the run panics, the retained events are written to standard error.
pub fn run_sealed_recording<T, F>(
    recording: Recording,
    seed: u64,
    body: impl FnOnce(Simulator) -> F + Send + 'static,
) -> Sealed<T>
where
    F: Future<Output = T>,
    T: Send + 'static,
{
    stormglass_runtime::run_sealed_recording(recording, seed, |simulator| {
        simulator.set_protocol(protocol::protocol());
        body(simulator)
    })
}
