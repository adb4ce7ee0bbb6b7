//! The tables of one test worker, and the thread that serves its requests and its calls of the control API.
//!
//! ```text
//!   plugin   search ─────▶ runs the test ─▶ next ─────▶ runs it again ─▶ next ─────▶ reports
//!   world           again                        again                         done
//! ```
//!
//! The search is ordinary code on this thread: to run the test, it answers the plugin's call and serves requests until the next.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use stormglass_dynamodb::{Error, ErrorKind};
use tokio::sync::oneshot;

use crate::findings::{Failure, Report, Run, Test, TestResult};
use crate::plan::Plan;
use crate::reply::Reply;
use crate::request::{Origin, Request};
use crate::schedule::Scheduler;
use crate::search::{Bench, Experience, SearchOptions, search};
use crate::session::Session;
use crate::snapshot::Snapshot;
use crate::trace::Exchange;

/// The requests of one run.
const REQUESTS_MAX: usize = 100_000;

/// A run that sends this many requests more than ten clean runs is in an endless loop.
const EXTRA_REQUESTS_MAX: usize = 1_000;

const ADVANCE_SECONDS_MAX: f64 = 1e9;

/// A call of the control API.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Control {
    Search(Test),
    Next {
        failure: Option<Failure>,
    },
    Begin {
        plan: String,
    },
    End {},
    Checkpoint {},
    Reset {},
    Settle {},
    Advance {
        seconds: f64,
    },
    /// The service turns this into an export from the world `storm`, and an import.
    Copy {},
    #[serde(skip)]
    Export(Sender<Snapshot>),
    #[serde(skip)]
    Import(Receiver<Snapshot>),
    /// The service then closes the inbox.
    Close {},
}

pub(crate) enum Message {
    Request(Box<Request>),
    Control(Control),
}

pub(crate) type Answer = oneshot::Sender<Reply>;

/// Sees each request outside a test before its client gets the answer.
pub type Observer = Arc<dyn Fn(&Exchange) + Send + Sync>;

pub(crate) struct World {
    inbox: Receiver<(Message, Answer)>,
    session: Session,
    scheduler: Scheduler<Answer>,
    observe: Observer,
    /// The seed of the run in progress.
    running: Option<u64>,
    requests_max: usize,
    checkpoint: Snapshot,
    /// The tables with which the current test starts, or the last one has ended.
    start: Snapshot,
}

fn failed(error: Error) -> String {
    format!("the simulated cluster failed: {error:?}")
}

/// The receiver is gone if the client has disconnected.
fn reply(answer: Answer, result: Result<Json, String>) {
    drop(answer.send(Reply::control(result)));
}

impl World {
    pub(crate) fn new(inbox: Receiver<(Message, Answer)>, session: Session, observe: Observer) -> Self {
        Self {
            inbox,
            session,
            scheduler: Scheduler::new(&Plan::clean()),
            observe,
            running: None,
            requests_max: REQUESTS_MAX,
            checkpoint: Snapshot::default(),
            start: Snapshot::default(),
        }
    }

    /// Serves until the inbox closes or the simulation fails.
    pub(crate) fn serve(mut self, options: &SearchOptions, report: &Mutex<Report>) -> Result<(), String> {
        let mut experience = Experience::default();
        while let Some((control, answer)) = self.next_control() {
            let Control::Search(test) = control else {
                reply(answer, self.execute(control));
                continue;
            };
            let report = || report.lock();
            report().begin(test.name.clone());
            let mut bench = PluginBench { world: &mut self, waiting: Some(answer), runs: 0 };
            let result = bench.search(&test, options, &mut experience).map(|result| {
                let shown_run = result.shown_run;
                let failure = report().add(test.name, result);
                json!({ "again": false, "shown_run": shown_run, "failure": failure })
            });
            if let Some(answer) = bench.waiting {
                reply(answer, result);
            }
            self.requests_max = REQUESTS_MAX;
        }
        self.session.simulation.finish()
    }

    /// Answers requests until the control API is called.
    fn next_control(&mut self) -> Option<(Control, Answer)> {
        while !self.session.simulation.has_ended {
            if let Some(released) = self.scheduler.release() {
                self.answer(released);
                continue;
            }
            match self.inbox.recv_timeout(self.scheduler.timeout().unwrap_or(Duration::MAX)) {
                Ok((Message::Request(request), answer)) => self.scheduler.hold(*request, answer),
                Ok((Message::Control(control), answer)) => return Some((control, answer)),
                Err(RecvTimeoutError::Timeout) => {
                    let released = self.scheduler.release_after_silence()?;
                    self.answer(released);
                }
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        None
    }

    fn answer(&mut self, (request, answer): (Request, Answer)) {
        let reply = if self.session.exchanges.len() < self.requests_max || request.caller.origin == Origin::Fixture {
            self.session.answer(request)
        } else {
            let message = format!("storm: the test has sent {} requests, and seems to loop", self.requests_max);
            Reply::error(ErrorKind::Validation, &message)
        };
        if self.running.is_none() {
            for exchange in self.session.exchanges.drain(..).filter(|exchange| !exchange.is_deferred) {
                (self.observe)(&exchange);
            }
        }
        if !self.session.simulation.has_ended {
            drop(answer.send(reply));
        }
    }

    /// Finishes the work of the current plan, and returns its trace.
    fn switch_to(&mut self, plan: &Plan) -> Vec<Exchange> {
        while let Some(released) = self.scheduler.release_after_silence() {
            self.answer(released);
        }
        self.scheduler = Scheduler::new(plan);
        self.session.begin(plan.clone());
        std::mem::take(&mut self.session.exchanges)
    }

    fn begin(&mut self, plan: &Plan) {
        self.switch_to(plan);
        self.running = Some(plan.seed);
    }

    fn end(&mut self) -> Result<Run, String> {
        let seed = self.running.ok_or("no run has begun")?;
        let date = self.session.first_date();
        let trace = self.switch_to(&Plan::clean());
        self.running = None;
        Ok(Run { number: 0, seed, date, trace, failure: None })
    }

    fn execute(&mut self, control: Control) -> Result<Json, String> {
        match control {
            Control::Search(_) | Control::Next { .. } => return Err("no search is in progress".to_string()),
            Control::Begin { plan } => self.begin(&plan.parse()?),
            Control::End {} => {
                let run = self.end()?;
                let trace: Json = run.trace.iter().map(Exchange::json).collect();
                return Ok(json!({ "trace": trace, "plan": run.plan().to_string() }));
            }
            Control::Checkpoint {} => {
                self.checkpoint = self.session.snapshot().map_err(failed)?;
                self.start = self.checkpoint.clone();
            }
            Control::Reset {} => self.session.restore(&self.checkpoint).map_err(failed)?,
            Control::Copy {} | Control::Close {} => {}
            Control::Export(copy) => drop(copy.send(self.session.snapshot().map_err(failed)?)),
            Control::Import(copy) => {
                let tables = copy.recv().map_err(|_| "the world `storm` has failed")?;
                self.session.restore(&tables).map_err(failed)?;
            }
            Control::Settle {} => {
                self.session.settle();
                self.session.expire(true).map_err(failed)?;
            }
            Control::Advance { seconds } if (0.0..=ADVANCE_SECONDS_MAX).contains(&seconds) => {
                self.session.advance(Duration::from_secs_f64(seconds));
            }
            Control::Advance { .. } => return Err(format!("`seconds` must be from 0 to {ADVANCE_SECONDS_MAX}")),
        }
        Ok(json!({}))
    }
}

/// Runs a test by asking the plugin to.
struct PluginBench<'a> {
    world: &'a mut World,
    /// The plugin's call of `search` or `next`.
    waiting: Option<Answer>,
    runs: usize,
}

impl PluginBench<'_> {
    fn search(
        &mut self,
        test: &Test,
        options: &SearchOptions,
        experience: &mut Experience,
    ) -> Result<TestResult, String> {
        // What changes between two tests is the work of shared fixtures.
        if self.snapshot()? != self.world.start {
            self.world.execute(Control::Checkpoint {})?;
        }
        let result = search(self, test, options, experience)?;
        self.world.start = self.snapshot()?;
        Ok(TestResult { runs: self.runs, ..result })
    }
}

impl Bench for PluginBench<'_> {
    fn run(&mut self, plan: &Plan) -> Result<Run, String> {
        self.world.session.restore(&self.world.start).map_err(failed)?;
        self.world.begin(plan);
        reply(self.waiting.take().expect("the plugin waits between two runs"), Ok(json!({ "again": true })));
        loop {
            match self.world.next_control().ok_or("the world has ended")? {
                (Control::Next { failure }, answer) => {
                    self.waiting = Some(answer);
                    let run = Run { number: self.runs, failure, ..self.world.end()? };
                    self.runs += 1;
                    if run.failure.is_none() && plan.faults.is_none() {
                        self.world.requests_max = REQUESTS_MAX.min(10 * run.trace.len() + EXTRA_REQUESTS_MAX);
                    }
                    return Ok(run);
                }
                (Control::Search(_) | Control::Begin { .. } | Control::End {}, answer) => {
                    reply(answer, Err("a search is in progress in this world: call `next`".to_string()));
                }
                (control, answer) => reply(answer, self.world.execute(control)),
            }
        }
    }

    fn isolate(&mut self) -> Option<Snapshot> {
        let inherited = std::mem::replace(&mut self.world.start, self.world.checkpoint.clone());
        (inherited != self.world.checkpoint).then_some(inherited)
    }

    fn start_from(&mut self, tables: Snapshot) {
        self.world.start = tables;
    }

    fn snapshot(&mut self) -> Result<Snapshot, String> {
        self.world.session.snapshot().map_err(failed)
    }

    fn restore(&mut self, snapshot: &Snapshot) -> Result<(), String> {
        self.world.session.restore(snapshot).map_err(failed)
    }
}
