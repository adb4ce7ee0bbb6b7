//! Runs a target on seeded cases, and names the case that panics, hangs or ends the process.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use engine::world::Rng;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::inputs::Inputs;

/// The memory of a campaign. An allocation beyond it ends the process.
const MEMORY_BYTES_MAX: u64 = 1 << 30;

/// The time after which a case counts as a hang, generous enough for an unoptimised build on a busy machine.
const CASE_TIME_MAX: Duration = Duration::from_secs(60);

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} must be a number")))
}

pub(crate) fn run(name: &'static str, cases: u64, target: fn(&mut Inputs)) {
    if let Some(case) = setting("FUZZ_CASE") {
        return target(&mut Inputs::new(case, true));
    }
    let end = setting("FUZZ_SECONDS").map(|seconds| Instant::now() + Duration::from_secs(seconds));
    if end.is_some() {
        setrlimit(Resource::Data, Rlimit { current: Some(MEMORY_BYTES_MAX), ..getrlimit(Resource::Data) }).unwrap();
    }
    // A stack overflow or a failed allocation aborts, so the case is recorded beforehand.
    let record = File::create(Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("fuzz-{name}.case"))).unwrap();
    let (begins, begun) = mpsc::channel();
    std::thread::spawn(move || watch(name, &begun));
    let (mut seeds, mut count) = (Rng::from_seed(setting("FUZZ_SEED").unwrap_or(1)).fork(name), 0);
    while end.map_or(count < cases, |end| Instant::now() < end) {
        let case = seeds.next_u64();
        record.write_all_at(format!("FUZZ_CASE={case:020}\n").as_bytes(), 0).unwrap();
        begins.send(case).unwrap();
        let outcome = catch_unwind(|| target(&mut Inputs::new(case, false)));
        assert!(outcome.is_ok(), "{name} fails with FUZZ_CASE={case}");
        count += 1;
    }
    println!("{name}: {count} cases");
}

fn watch(name: &str, begun: &Receiver<u64>) {
    let mut case = 0;
    loop {
        match begun.recv_timeout(CASE_TIME_MAX) {
            Ok(next) => case = next,
            Err(RecvTimeoutError::Disconnected) => return,
            Err(RecvTimeoutError::Timeout) => {
                // Not `eprintln`, which the test harness would capture and lose.
                let message = format!("{name} hangs with FUZZ_CASE={case}\n");
                std::io::Write::write_all(&mut std::io::stderr(), message.as_bytes()).unwrap();
                std::process::abort();
            }
        }
    }
}
