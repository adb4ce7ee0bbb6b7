//! Tests campaigns whose runs really spin, block and abort.
//! With `DEFECT` set, this program is `storm`, and its `tables` workload has that defect in seed 2.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::hint::black_box;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::pin::Pin;
use std::process::{Command, ExitCode, Stdio};
use std::task::Poll;
use std::time::Duration;
use std::{env, fs, thread};

use rustix::process::{Pid, Resource, Rlimit, Signal, kill_process, setrlimit};
use serde_json::Value;
use stormglass_runner::run::application::{Application, register};

const SCENARIO: &str = "name: defect\nabout: A workload with a defect.\ngenerated: true\nmodels: [tables]\n\
    cluster: { nodes: 1, replication: 1 }\nworkload: { duration: 200ms, rate: 100/s, clients: 1, keys: { count: 2 } }\n\
    expect: { lost_writes: 0 }\nat_least: { read: 0, write: 0 }\n";

fn main() -> ExitCode {
    if env::var_os("DEFECT").is_some() {
        setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();
        register(|_| Box::new(Defective));
        return stormglass_sim_cli::main();
    }
    let filters: Vec<String> = env::args().skip(1).collect();
    if filters.first().is_some_and(|first| first == "--list" || !(first.starts_with('-') || "watchdog".contains(first)))
    {
        return ExitCode::SUCCESS;
    }
    thread::scope(|scope| {
        for (defect, message) in [
            ("livelock", "polls without time advancing"),
            ("loop", "the run spins"),
            ("deadlock", "the run hangs"),
            ("recursion", "the run aborts"),
            ("allocation", "the run aborts"),
            ("double panic", "the run aborts"),
        ] {
            scope.spawn(move || only_the_defective_seed_fails_and_its_file_replays(defect, message));
        }
        for signal in [Signal::TERM, Signal::KILL] {
            a_signal_leaves_no_orphan(signal, "fuzz defect.yaml --seeds 2");
            a_signal_leaves_no_orphan(signal, "run defect.yaml --seed 2");
        }
    });
    println!("test watchdog ... ok");
    ExitCode::SUCCESS
}

fn storm(directory: &Path, defect: &str, arguments: &str) -> Command {
    fs::write(directory.join("defect.yaml"), SCENARIO).unwrap();
    let mut command = Command::new(env::current_exe().unwrap());
    command.current_dir(directory).args(arguments.split(' ')).envs([("DEFECT", defect), ("STORM_WATCHDOG", "1s")]);
    command.env_remove("RUST_BACKTRACE");
    command
}

fn only_the_defective_seed_fails_and_its_file_replays(defect: &str, message: &str) {
    let directory = tempfile::tempdir().unwrap();
    let fails = |arguments: &str| {
        let output = storm(directory.path(), defect, arguments).arg("--json").output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.code() == Some(1) && printed.contains(message), "{defect}: {output:?}");
        serde_json::from_str::<Value>(printed.lines().last().unwrap()).unwrap()
    };
    let summary = fails("fuzz defect.yaml --seeds 1..4 --jobs 2 --shrink-time 1s --out out");
    let cause = &summary["causes"][0];
    assert!(summary["runs"] == 4 && summary["failures"] == 1 && cause["first"][0]["seed"] == 2, "{summary}");
    let junit = fs::read_to_string(directory.path().join("out/junit.xml")).unwrap();
    assert!(junit.contains(message) && junit.contains("storm run defect.yaml --seed 2"), "{junit}");
    fails(&format!("run out/{}", cause["file"].as_str().unwrap()));
}

fn a_signal_leaves_no_orphan(signal: Signal, arguments: &str) {
    let directory = tempfile::tempdir().unwrap();
    let mut command = storm(directory.path(), "loop", arguments);
    let mut parent = command.env("STORM_WATCHDOG", "2m").stderr(Stdio::piped()).spawn().unwrap();
    let mut errors = BufReader::new(parent.stderr.take().unwrap()).lines();
    assert_eq!(errors.next().unwrap().unwrap(), "defect reached");
    kill_process(Pid::from_child(&parent), signal).unwrap();
    parent.wait().unwrap();
    let killed = std::time::Instant::now();
    // The pipe ends when the last process that inherited it does.
    assert_eq!(errors.count(), 0);
    assert!(killed.elapsed() < Duration::from_secs(100), "{arguments}: the child outlived its parent");
}

struct Defective;

impl Application for Defective {
    fn run(&mut self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        let defect = env::var("DEFECT").unwrap();
        Box::pin(std::future::poll_fn(move |context| {
            if thread::current().name() != Some("seed 2") {
                return Poll::Ready(());
            }
            match defect.as_str() {
                "livelock" => context.waker().wake_by_ref(),
                "loop" => {
                    eprintln!("defect reached");
                    while black_box(true) {}
                }
                "deadlock" => _ = std::sync::Barrier::new(2).wait(),
                "recursion" => _ = recurse(),
                "allocation" => _ = black_box(Vec::<u8>::with_capacity(1 << 62)),
                _ => drop([PanicsOnDrop, PanicsOnDrop]),
            }
            Poll::Pending
        }))
    }

    fn finish(&mut self, _: bool) -> Pin<Box<dyn Future<Output = (u64, Vec<String>)> + Send + '_>> {
        Box::pin(async { (1, Vec::new()) })
    }
}

fn recurse() -> u64 {
    if black_box(true) { black_box(recurse()) + 1 } else { 0 }
}

struct PanicsOnDrop;

impl Drop for PanicsOnDrop {
    fn drop(&mut self) {
        panic!("dropped");
    }
}
