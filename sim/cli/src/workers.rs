//! A pool of worker processes, each with one run at a time. A run that ends its worker fails, and the next gets a new one.
//!
//! ```text
//!   campaign, shrinker ── Job ──▶ storm worker ── Reply::Replay ... Reply::Done ──▶      one line of JSON each
//! ```

use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, ExitCode, Stdio};

use parking_lot::Mutex;
use rustix::process::Signal;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use stormglass_harness::campaign::{CaseResult, Judgement};
use stormglass_runner::scenario::Scenario;
use stormglass_tools::campaign::shrink::Trial;
use stormglass_tools::campaign::{catch_harness_panic, run_scenario, search_watched};

use crate::watchdog::{self, Watch};
use crate::{Failed, print};

/// These may be meant for the whole campaign, or be caused by another run's memory, so the run gets a second attempt.
const EXTERNAL_SIGNALS: [Signal; 5] = [Signal::INT, Signal::TERM, Signal::HUP, Signal::QUIT, Signal::KILL];

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Task {
    Run { seed: u64 },
    Search,
    Trial,
}

#[derive(Serialize, Deserialize)]
struct Job {
    task: Task,
    file: String,
    yaml: String,
}

/// The value of a task, or the failure that interrupted it.
type Completion<T> = Result<T, Box<CaseResult>>;

#[derive(Serialize, Deserialize)]
enum Reply {
    /// The replay that starts now, as YAML.
    Replay(String),
    Done(Completion<Value>),
}

/// `storm worker`: executes jobs until its input ends.
pub(crate) fn serve() -> Result<ExitCode, Failed> {
    for line in io::stdin().lines() {
        let job: Job = serde_json::from_str(&line.map_err(Failed::environment)?).map_err(Failed::usage)?;
        let scenario = Scenario::parse(&job.file, &job.yaml).map_err(Failed::usage)?;
        // The code under test may have printed part of a line.
        let send = |reply: Reply| print(&format!("\n{}", json!(reply)));
        let watch = Watch { is_generated: scenario.is_generated, may_block: false };
        send(Reply::Done(watch.during(|| execute(job.task, &scenario, &|yaml| send(Reply::Replay(yaml))))));
    }
    Ok(ExitCode::SUCCESS)
}

fn execute(task: Task, scenario: &Scenario, on_replay: &dyn Fn(String)) -> Completion<Value> {
    catch_harness_panic(|| match task {
        Task::Run { seed } => json!(run_scenario(scenario, seed)),
        Task::Search => json!(search_watched(scenario, &|replay| on_replay(replay.to_yaml(&[]))).result),
        Task::Trial => json!(Trial::by_running(scenario)),
    })
}

/// Starts as many workers as there are concurrent calls.
pub(crate) struct Workers {
    idle: Mutex<Vec<Child>>,
    is_enabled: bool,
}

impl Workers {
    pub(crate) fn new() -> Result<Self, Failed> {
        Ok(Self { idle: Mutex::default(), is_enabled: !watchdog::limit()?.is_zero() })
    }

    /// Uses other processes even without a watchdog.
    pub(crate) fn enabled() -> Self {
        Self { idle: Mutex::default(), is_enabled: true }
    }

    pub(crate) fn run(&self, scenario: &Scenario, seed: u64) -> CaseResult {
        self.call(Task::Run { seed }, scenario, &drop).unwrap_or_else(|failure| *failure)
    }

    pub(crate) fn trial(&self, scenario: &Scenario) -> Trial {
        self.call(Task::Trial, scenario, &drop).unwrap_or_else(|failure| Trial::broken_off(*failure))
    }

    /// Runs a generated scenario and its replays. Also returns the replay that fails, or else the scenario.
    pub(crate) fn search(&self, scenario: &Scenario) -> (CaseResult, Scenario) {
        let last = std::cell::Cell::new(None);
        let result = self.call(Task::Search, scenario, &|yaml| last.set(Some(yaml))).unwrap_or_else(|failure| *failure);
        let failing = last.take().filter(|_| result.verdict == Judgement::Fails);
        let failing = failing.and_then(|yaml| Scenario::parse(&scenario.file, &yaml).ok());
        (result, failing.unwrap_or_else(|| scenario.clone()))
    }

    fn call<T: DeserializeOwned>(&self, task: Task, scenario: &Scenario, on_replay: &dyn Fn(String)) -> Completion<T> {
        let value = if self.is_enabled {
            let job = Job { task, file: scenario.file.clone(), yaml: scenario.to_yaml(&[]) };
            self.delegate(&job, on_replay).unwrap_or_else(|error| {
                // This is no verdict on the run, so it must not be stored. The campaign can be resumed.
                let _same_code = watchdog::cannot_start(error).report(false);
                std::process::exit(3)
            })
        } else {
            execute(task, scenario, on_replay)
        };
        Ok(serde_json::from_value(value?).expect("a worker is the same build"))
    }

    fn delegate(&self, job: &Job, on_replay: &dyn Fn(String)) -> io::Result<Completion<Value>> {
        let idle = || self.idle.lock();
        let start = || watchdog::child().arg("worker").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut reused = idle().pop();
        let mut is_retry = false;
        loop {
            let mut worker = reused.take().map_or_else(start, Ok)?;
            if let Some(completion) = exchange(&mut worker, job, on_replay) {
                idle().push(worker);
                return Ok(completion);
            }
            let status = worker.wait()?;
            if is_retry || !EXTERNAL_SIGNALS.iter().any(|signal| status.signal() == Some(signal.as_raw())) {
                let (signature, description) = watchdog::failure(status);
                return Ok(Err(Box::new(CaseResult::fails(signature, format!("{signature}: {description}")))));
            }
            is_retry = true;
        }
    }
}

/// `None` if the worker has exited.
fn exchange(worker: &mut Child, job: &Job, on_replay: &dyn Fn(String)) -> Option<Completion<Value>> {
    worker.stdin.as_mut()?.write_all(format!("{}\n", json!(job)).as_bytes()).ok()?;
    for line in BufReader::new(worker.stdout.as_mut()?).split(b'\n').map_while(Result::ok) {
        match serde_json::from_slice(&line) {
            Ok(Reply::Replay(yaml)) => on_replay(yaml),
            Ok(Reply::Done(completion)) => return Some(completion),
            Err(_) if line.is_empty() => {}
            Err(_) => print(&String::from_utf8_lossy(&line)),
        }
    }
    None
}

impl Drop for Workers {
    /// Waiting closes a worker's input, and adds its CPU time to what this process reports.
    fn drop(&mut self) {
        for worker in self.idle.get_mut() {
            let _ = worker.wait();
        }
    }
}
