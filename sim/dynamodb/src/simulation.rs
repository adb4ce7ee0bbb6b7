//! A simulated cluster on a thread of its own, behind blocking calls.
//! Virtual time stands still between two calls, so the answers do not depend on how fast the application is.

use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use futures_util::future::BoxFuture;
use stormglass_dynamodb::store::NodeStore;
use stormglass_dynamodb::{Endpoint, Error, ErrorKind};
use stormglass_runner::run::application::host;
use stormglass_runner::scenario::Scenario;

use crate::endpoints::Endpoints;

type Job = Box<dyn FnOnce(Endpoints) -> BoxFuture<'static, ()> + Send>;

pub(crate) struct Simulation {
    jobs: Sender<Job>,
    thread: JoinHandle<Result<(), String>>,
    /// Chooses the node.
    steps: u64,
    /// The virtual time that the calls have taken.
    pub(crate) elapsed_micros: u64,
    pub(crate) has_ended: bool,
}

impl Simulation {
    pub(crate) fn start(scenario: Scenario, seed: u64) -> Self {
        let (jobs, received) = channel::<Job>();
        let serve = move |stage| async move {
            let endpoints = Endpoints::new(stage);
            while let Ok(job) = received.recv() {
                job(endpoints.clone()).await;
            }
        };
        let thread = std::thread::spawn(move || host(&scenario, seed, serve));
        Self { jobs, thread, steps: 0, elapsed_micros: 0, has_ended: false }
    }

    /// `None` if the simulation has ended.
    fn run<T, F>(&mut self, work: impl FnOnce(Endpoints) -> F + Send + 'static) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let (sender, result) = channel();
        let job: Job = Box::new(move |endpoints| {
            Box::pin(async move {
                let simulator = endpoints.stage.simulator.clone();
                let began = simulator.now_micros();
                let value = work(endpoints).await;
                drop(sender.send((value, simulator.now_micros() - began)));
            })
        });
        let result = self.jobs.send(job).ok().and_then(|()| result.recv().ok());
        self.has_ended = result.is_none();
        let (value, micros) = result?;
        self.elapsed_micros += micros;
        Some(value)
    }

    /// Lets time pass, and moves on to the next node.
    pub(crate) fn step(&mut self, time: Duration) {
        self.steps += 1;
        self.run(move |endpoints| async move { endpoints.stage.simulator.sleep_micros(time.as_micros() as u64).await });
    }

    /// Runs `work` in the process of a node.
    pub(crate) fn call<T, F>(
        &mut self,
        work: impl FnOnce(Arc<Endpoint>, NodeStore) -> F + Send + 'static,
    ) -> Result<T, Error>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Error>> + Send + 'static,
    {
        let choice = self.steps;
        let result = self.run(move |endpoints| async move { endpoints.with_store(choice, work).await }).flatten();
        result.ok_or_else(|| Error::new(ErrorKind::InternalServerError, "the simulated node has not answered"))??
    }

    /// Fails if the cluster did not start, or has failed one of its own checks.
    pub(crate) fn finish(self) -> Result<(), String> {
        drop(self.jobs);
        self.thread.join().unwrap_or_else(|_| Err("the simulation has panicked".to_string()))
    }
}
