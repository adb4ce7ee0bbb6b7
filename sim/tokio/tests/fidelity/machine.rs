//! A node has its own clocks, entropy and log, and cannot change the real machine.

use std::hash::BuildHasher as _;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use stormglass_harness::Run;
use stormglass_harness::runtime::{Simulator, run_sealed};
use stormglass_harness::world::TaskHandle as _;
use stormglass_tokio::prelude::*;

use crate::{alone, machine, start};

#[test]
fn drift_reaches_timers_and_a_step_only_the_wall_clock() {
    run_sealed(1, async |simulator: Simulator| {
        let [fast, stepped] = [1, 2].map(|number| machine(&simulator, number));
        fast.clock().set_drift_ppm(250_000);
        let wait = async || {
            let wall = SystemTime::now();
            let monotonic = Instant::now();
            tokio::time::sleep(Duration::from_secs(100)).await;
            [monotonic.elapsed().as_secs(), wall.elapsed().unwrap().as_secs()]
        };
        let [first, second] = [&fast, &stepped].map(|machine| start(&simulator, machine, wait()));
        simulator.sleep_micros(1_000_000).await;
        stepped.clock().step_micros(-30_000_000);
        assert_eq!((first.join().await.unwrap(), simulator.now_micros() / 1_000_000), ([100, 100], 80));
        assert_eq!((second.join().await.unwrap(), simulator.now_micros() / 1_000_000), ([100, 70], 100));
    });
}

#[test]
#[allow(clippy::disallowed_types, reason = "it is what is tested")]
fn the_seed_decides_hash_orders_and_no_fact_of_the_real_machine_shows() {
    let hash = |seed| alone(seed, async { std::hash::RandomState::new().hash_one(0) });
    assert!(hash(1) == hash(1) && hash(1) != hash(2));
    assert_eq!(alone(1, async { std::thread::available_parallelism().unwrap().get() }), 1);
    assert_ne!(alone(1, async { std::process::id() }), std::process::id());
}

const SCRATCH: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/never-created");

/// Makes one call when it starts, and ignores its error.
#[derive(Default)]
struct Caller;

impl System for Caller {
    type Node = ();
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = &[Setting::new(
        "call",
        &["log", "read", "open", "mkdir", "rename", "socket", "getaddrinfo", "pthread_create", "posix_spawn"],
    )];

    async fn start(&self, _: Host) -> Result<(), Error> {
        match setting::<String>("call").as_str() {
            "open" => drop(std::fs::File::create(SCRATCH)),
            "mkdir" => drop(std::fs::create_dir(SCRATCH)),
            "rename" => drop(std::fs::rename(SCRATCH, SCRATCH)),
            "socket" => drop(std::net::TcpListener::bind("127.0.0.1:0")),
            "getaddrinfo" => drop(std::net::ToSocketAddrs::to_socket_addrs("localhost:0")),
            "pthread_create" => drop(std::thread::Builder::new().spawn(|| ())),
            "posix_spawn" => drop(Command::new("true").status()),
            "read" => {
                std::fs::read(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"))?;
                std::thread::sleep(SystemTime::now().elapsed()? + Duration::from_secs(3_600));
            }
            _ => {
                tokio::time::sleep(Duration::from_millis(250)).await;
                tracing::info!(target: "service", port = 80, "listening");
                tracing::debug!("too fine");
            }
        }
        Ok(())
    }
}

impl Workload<Self> for Caller {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;

    async fn invoke(&self, (): &(), operation: Operation) -> Result<Reply, Error> {
        Ok(if operation.request == Request::Read { Reply::Value(None) } else { Reply::Done })
    }
}

fn run(call: &str) -> Run {
    let text = format!("workload: {{ duration: 1s }}\nsettings: {{ call: {call} }}");
    Simulation::<Caller>::run(&Simulation::<Caller>::parse(&text).unwrap())
}

#[test]
fn a_call_with_a_real_effect_is_refused_by_name() {
    for call in ["open", "mkdir", "rename", "socket", "getaddrinfo", "pthread_create", "posix_spawn"] {
        let run = run(call);
        let anomaly = run.facts().anomalies.first().expect(call);
        assert!(
            anomaly.kind == "not simulated" && anomaly.sentence.contains(&format!("called `{call}(")),
            "{anomaly:?}"
        );
    }
    assert!(!Path::new(SCRATCH).exists());
}

#[test]
fn a_verdict_says_what_it_does_not_cover() {
    let [reading, plain] = ["read", "log"].map(run);
    assert!(reading.verdict() == Verdict::Holds && reading.text().contains("not covered: "));
    for words in ["Cargo.toml", "thread::sleep", "SystemTime"] {
        let names = |run: &Run| run.uncovered().iter().any(|phrase| phrase.contains(words));
        assert!(names(&reading) && !names(&plain), "{words}");
    }
}

#[test]
fn a_log_names_the_node_and_the_virtual_time() {
    if std::env::var_os("STORMGLASS_LOG").is_some() {
        return assert_eq!(run("log").verdict(), Verdict::Holds);
    }
    let mut again = Command::new(std::env::current_exe().unwrap());
    let log =
        String::from_utf8(again.arg("a_log_names").env("STORMGLASS_LOG", "info").output().unwrap().stderr).unwrap();
    assert!(log.contains("0.250000s n2  INFO service: listening port=80") && log.lines().count() == 3, "{log}");
}
