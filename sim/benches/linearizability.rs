//! Benchmarks the history checks.
//!
//! Runs the linearizability checker on three histories, each on one core: 100,000 operations over 100 keys and 10,000
//! on one key, both by 8 clients (Porcupine takes 0.10 s for each), and the first with 5% unknown outcomes. Then runs
//! every other check on the first.
//!
//! Run with `cargo bench -p sim --bench linearizability`.

mod timed;

use std::hint::black_box;

use sim::check::lost_writes::FinalValues;
use sim::check::{Index, availability, latency, linearizable, lost_writes, sessions, stale_reads};
use sim::history::History;
use sim::history::specimen::Specimen;
use timed::timed;

fn main() {
    let specimens = [
        ("100,000 operations, 100 keys", Specimen::new(100_000, 8, 100)),
        ("10,000 operations, 1 key", Specimen::new(10_000, 8, 1)),
        (
            "100,000 operations, 100 keys, 5 % unknown",
            Specimen { unknowns_percent: 5, ..Specimen::new(100_000, 8, 100) },
        ),
    ];
    for (name, specimen) in specimens {
        let history = specimen.draw();
        // Indexing is timed too: a history arrives as text, and the checker needs integers.
        timed(&format!("linearizability, {name}"), 20, || judge(black_box(&history)));
    }
    other_checks();
}

fn judge(history: &History) {
    let result = linearizable::check(&Index::of(history), linearizable::DEFAULT_STEPS_PER_KEY);
    assert!(
        result.findings.anomalies.is_empty() && result.undecided.is_empty(),
        "the generated history is linearizable"
    );
}

fn other_checks() {
    let history = Specimen::new(100_000, 8, 100).draw();
    let index = Index::of(&history);
    let last: FinalValues = (0..100).map(|key| (format!("k{key}"), None)).collect();
    timed("index", 20, || Index::of(black_box(&history)));
    timed("lost writes", 20, || lost_writes::check(black_box(&index), &last, u64::MAX));
    timed("stale reads", 20, || stale_reads::check(black_box(&index)));
    timed("sessions", 20, || sessions::check(black_box(&index)));
    timed("availability", 20, || availability::measure(black_box(&history), &[]));
    timed("latency", 20, || latency::measure(black_box(&history), &[]));
}
