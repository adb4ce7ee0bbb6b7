//! Times repeated runs and prints the median, minimum and maximum.
//!
//! ```text
//!   index                                            12.3 ms  (11.9 to 14.0, 20 runs)
//! ```

use std::hint::black_box;
use std::time::Instant;

/// Runs the work repeatedly after one warm-up run, and returns the median in milliseconds.
pub(crate) fn timed<T>(name: &str, times: usize, mut work: impl FnMut() -> T) -> f64 {
    drop(black_box(work()));
    let mut millis: Vec<f64> = (0..times)
        .map(|_| {
            let began = Instant::now();
            drop(black_box(work()));
            began.elapsed().as_secs_f64() * 1e3
        })
        .collect();
    millis.sort_by(f64::total_cmp);
    let (median, best, worst) = (millis[times / 2], millis[0], millis[times - 1]);
    println!("{name:55} {median:8.1} ms  ({best:.1} to {worst:.1}, {times} runs)");
    median
}
