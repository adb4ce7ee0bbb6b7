//! A simulated cluster that answers an application's requests, one at a time.
//!
//! Virtual time stands still while the cluster waits for a request, and advances by a fixed step before each. So the answers depend on
//! the seed and the sequence of requests, and not on how fast the application is.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;

use bytes::Bytes;
use engine::world::Rng;
use stormglass_dynamodb::{Endpoint, Error, ErrorKind, Response};
use stormglass_runner::run::application::{Stage, host};
use stormglass_runner::scenario::Scenario;
use tokio::sync::oneshot;

use crate::endpoints::Endpoints;
use crate::faults::{Fault, Faults};
use crate::store::{FaultyStore, Injector};

const STEP_MICROS: u64 = 20_000;

/// Expired items are deleted after this many requests.
const SWEEP_EVERY: u64 = 50;

/// A request with its answer.
#[derive(Debug, Clone)]
pub struct Exchange {
    /// Counts all requests from 1.
    pub number: u64,
    /// The time of its answer in the scenario.
    pub virtual_micros: u64,
    /// Such as `GetItem`.
    pub operation: String,
    /// JSON.
    pub request: Bytes,
    /// The answer.
    pub response: Response,
    /// Those that have changed the answer.
    pub faults: Vec<Fault>,
}

/// The header `X-Amz-Target`, the body, and where the answer goes. `None` ends the session.
type Request = Option<(String, Bytes, oneshot::Sender<Exchange>)>;

/// See the module.
pub struct Session {
    requests: Sender<Request>,
    thread: Mutex<Option<JoinHandle<Result<(), String>>>>,
}

impl Session {
    /// Starts the cluster on a thread of its own.
    pub fn start(plan: &Scenario, seed: u64, faults: Faults) -> Self {
        let (requests, received) = channel();
        let plan = plan.clone();
        let thread =
            std::thread::spawn(move || host(&plan, seed, move |stage| answer_all(stage, received, seed, faults)));
        Self { requests, thread: Mutex::new(Some(thread)) }
    }

    /// `None` if the simulation has ended.
    pub async fn send(&self, target: &str, body: Bytes) -> Option<Exchange> {
        let (answer, answered) = oneshot::channel();
        self.requests.send(Some((target.to_string(), body, answer))).ok()?;
        answered.await.ok()
    }

    /// Ends the simulation.
    ///
    /// # Errors
    ///
    /// The cluster did not start, or has failed one of its own checks.
    pub fn finish(&self) -> Result<(), String> {
        drop(self.requests.send(None));
        let thread = self.thread.lock().unwrap_or_else(PoisonError::into_inner).take();
        thread.map_or(Ok(()), |thread| thread.join().unwrap_or_else(|_| Err("the simulation has panicked".to_string())))
    }
}

async fn answer_all(stage: Stage, requests: Receiver<Request>, seed: u64, faults: Faults) {
    let (endpoints, injector) = (Endpoints::new(stage), Arc::new(Mutex::new(Injector::new())));
    // For each operation: its requests without the retries, and whether a fault has failed the last.
    let mut counts = BTreeMap::<String, (u64, bool)>::new();
    let zero = endpoints.stage.simulator.now_micros();
    for number in 1.. {
        let Ok(Some((target, request, answer))) = requests.recv() else { return };
        endpoints.stage.simulator.sleep_micros(STEP_MICROS).await;
        if number % SWEEP_EVERY == 0 {
            endpoints.sweep(number).await;
        }
        let operation: String =
            target.rsplit('.').next().unwrap_or_default().chars().filter(char::is_ascii_alphabetic).take(40).collect();
        let (count, is_retry) = counts.entry(operation.clone()).or_default();
        *count += u64::from(!*is_retry);
        let mut armed = faults.of_request(seed, &operation, *count);
        armed.retain(|kind| !(*is_retry && kind.is_error()));
        injector
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .begin(armed, Rng::from_seed(seed).fork(&format!("{operation}.{count}")));
        let (shared, is_batch) = (injector.clone(), operation.starts_with("Batch"));
        let response = endpoints.send(number, (target, request.clone()), move |node| FaultyStore {
            node,
            injector: shared,
            is_batch,
        });
        let lost = || {
            Endpoint::default()
                .refuse(Error::new(ErrorKind::InternalServerError, "the simulated node has not answered"))
        };
        let response = response.await.unwrap_or_else(lost);
        let struck = injector.lock().unwrap_or_else(PoisonError::into_inner).struck.clone();
        *is_retry = struck.iter().any(|kind| kind.is_error());
        let faults =
            struck.into_iter().map(|kind| Fault { kind, operation: operation.clone(), number: *count }).collect();
        let virtual_micros = endpoints.stage.simulator.now_micros() - zero;
        drop(answer.send(Exchange { number, virtual_micros, operation, request, response, faults }));
    }
}
