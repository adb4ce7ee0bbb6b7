//! Each run has a process of its own: whatever ends or stops it is a finding, and its statics are fresh.

use std::hint::black_box;
use std::ops::RangeInclusive;
use std::sync::Barrier;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_harness::{
    Error, Host, Limits, Model, Operation, Reply, Request, Setting, Simulation, System, Workload, setting,
};

/// Dies at its second start.
#[derive(Default)]
struct Mortal;

struct Bomb;

impl Drop for Bomb {
    fn drop(&mut self) {
        panic!("the second panic");
    }
}

fn recurse(depth: u64) -> u64 {
    if black_box(depth) == u64::MAX { 0 } else { black_box(recurse(depth + 1)) + 1 }
}

impl System for Mortal {
    type Node = ();
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "pause"];
    const WATCHDOG: Duration = Duration::from_millis(500);
    const SETTINGS: &[Setting] =
        &[Setting::new("death", &["abort", "panics", "stack", "exit", "block", "spin", "yield"])];

    async fn start(&self, _: Host) -> Result<(), Error> {
        static STARTS: AtomicU64 = AtomicU64::new(0);
        match setting::<String>("death").as_str() {
            _ if STARTS.fetch_add(1, Ordering::Relaxed) == 0 => Ok(()),
            "abort" => std::process::abort(),
            "exit" => std::process::exit(0),
            "stack" => Err(recurse(0).into()),
            "panics" => {
                let _bomb = Bomb;
                panic!("the first panic")
            }
            "block" => loop {
                std::thread::park();
            },
            "spin" => loop {
                std::hint::spin_loop();
            },
            _ => {
                std::future::poll_fn(|context| {
                    context.waker().wake_by_ref();
                    Poll::Pending
                })
                .await
            }
        }
    }
}

impl Workload<Self> for Mortal {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;

    async fn invoke(&self, (): &(), operation: Operation) -> Result<Reply, Error> {
        Ok(if operation.request == Request::Read { Reply::Value(None) } else { Reply::Done })
    }
}

fn scenario(death: &str) -> stormglass_harness::Scenario {
    let faults = "[{ at: 10ms, for: 10ms, pause: { node: n1 } }, { at: 90ms, crash: { node: n1, down: 10ms } }]";
    let text = format!(
        "workload: {{ duration: 200ms, clients: 1, keys: 1 }}\nsettings: {{ death: {death} }}\nfaults: {faults}"
    );
    Simulation::<Mortal>::parse(&text).expect("it is valid")
}

#[test]
fn each_death_is_a_finding_with_its_node_time_and_history() {
    for (death, kind, words) in [
        ("abort", "abort", "SIGABRT"),
        ("panics", "abort", "the first panic"),
        ("stack", "abort", "stack overflow"),
        ("exit", "exit", "`std::process::exit`"),
        ("block", "deadlock", "blocks"),
        ("spin", "endless loop", "without yielding"),
        ("yield", "endless loop", "no time passes"),
    ] {
        let run = Simulation::<Mortal>::run(&scenario(death));
        let anomaly = &run.facts().anomalies[0];
        assert_eq!((anomaly.kind.as_str(), anomaly.at_micros), (kind, 100_000), "{anomaly:?}");
        assert!(anomaly.sentence.contains(words) && anomaly.sentence.contains("of n1"), "{anomaly:?}");
        assert!(run.facts().phases[0].ok > 0 && run.facts().faults.len() == 2, "{death}");
    }
}

#[test]
#[ignore = "slow"]
fn an_abort_and_a_deadlock_shrink() {
    for (death, kind) in [("abort", "abort"), ("block", "deadlock")] {
        let run = Simulation::<Mortal>::shrink(&scenario(death), Duration::from_secs(60));
        assert_eq!((run.facts().anomalies[0].kind.as_str(), run.facts().faults.len()), (kind, 1));
    }
}

#[test]
fn a_campaign_goes_on_after_a_death_with_fresh_statics() {
    let results = Simulation::<Mortal>::fuzz(&Limits::seeds(1..=8));
    let failed: u64 = results.causes.iter().map(|cause| cause.runs).sum();
    assert!(results.runs == 8 && (2..8).contains(&failed), "{results:?}");
    assert!(!results.causes.iter().any(|cause| cause.is_nondeterminism), "{results:?}");
}

/// Takes a lock that it shares with the other threads of the test program, as printing a backtrace does.
#[derive(Default)]
struct Sharing;

static SHARED: Mutex<()> = Mutex::new(());

impl System for Sharing {
    type Node = ();
    const NODES: RangeInclusive<u16> = 1..=1;

    async fn start(&self, _: Host) -> Result<(), Error> {
        drop(SHARED.lock());
        Ok(())
    }
}

impl Workload<Self> for Sharing {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;

    async fn invoke(&self, (): &(), operation: Operation) -> Result<Reply, Error> {
        Ok(if operation.request == Request::Read { Reply::Value(None) } else { Reply::Done })
    }
}

#[test]
fn a_lock_that_another_thread_holds_during_two_forks_is_no_deadlock() {
    let scenario = Simulation::<Sharing>::parse("workload: { duration: 200ms }").expect("it is valid");
    let is_held = Barrier::new(2);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let _guard = SHARED.lock();
            is_held.wait();
            std::thread::sleep(Duration::from_millis(600));
        });
        is_held.wait();
        let run = Simulation::<Sharing>::run(&scenario);
        assert!(run.facts().anomalies.is_empty(), "{:?}", run.facts().anomalies);
    });
}
