//! Routes the requests of one port to their worlds. The caller owns the sockets.
//!
//! ```text
//!   POST /                     DynamoDB, in the world that the access key names, or else in the world `storm`
//!   POST /storm/WORLD/ACTION   the control API; the first call creates the world
//!   POST /storm/report         the findings of all worlds
//!   POST /storm/fail           the test runner has failed
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value as Json, json};
use stormglass_dynamodb::ErrorKind;
use stormglass_runner::scenario::Scenario;
use tokio::sync::oneshot;

use crate::findings::{Accepted, Report};
use crate::plan::Plan;
use crate::reply::Reply;
use crate::request::Request;
use crate::search::SearchOptions;
use crate::session::Session;
use crate::simulation::Simulation;
use crate::world::{Answer, Control, Message, Observer, World};

const DEFAULT_WORLD: &str = "storm";
const WORLDS_MAX: usize = 256;
const ENDED: &str = "the simulation has ended";

type Inbox = Sender<(Message, Answer)>;

/// What all worlds share.
#[derive(Clone)]
pub struct Settings {
    /// The cluster behind each world.
    pub scenario: Scenario,
    /// The faults of the world `storm`, until the control API begins a run there.
    pub plan: Plan,
    /// For the control API's `search`.
    pub search: SearchOptions,
    /// Sees the requests outside the control API's runs.
    pub observe: Observer,
}

struct Handle {
    inbox: Inbox,
    thread: JoinHandle<Result<(), String>>,
}

/// The simulated endpoint with its control API.
pub struct Service {
    settings: Settings,
    worlds: Mutex<BTreeMap<String, Handle>>,
    report: Arc<Mutex<Report>>,
}

impl Service {
    /// Starts the world `storm`.
    pub fn start(settings: Settings, accepted: Accepted) -> Self {
        let report = Arc::new(Mutex::new(Report::new(accepted, !settings.search.faults.is_none())));
        let service = Self { settings, worlds: Mutex::default(), report };
        service.worlds().insert(DEFAULT_WORLD.to_string(), service.spawn(service.settings.plan.clone()));
        service
    }

    fn worlds(&self) -> MutexGuard<'_, BTreeMap<String, Handle>> {
        self.worlds.lock()
    }

    fn spawn(&self, plan: Plan) -> Handle {
        let (inbox, received) = channel();
        let Settings { scenario, search, observe, .. } = self.settings.clone();
        let report = self.report.clone();
        let thread = std::thread::spawn(move || {
            let session = Session::new(Simulation::start(scenario, plan.seed), plan);
            World::new(received, session, observe).serve(&search, &report)
        });
        Handle { inbox, thread }
    }

    /// Takes a POST request. `header` looks up a name in lower case. The receiver fails if the simulation has ended.
    pub fn post(&self, path: &str, header: &dyn Fn(&str) -> Option<String>, body: Bytes) -> oneshot::Receiver<Reply> {
        let (answer, receiver) = oneshot::channel();
        let routed = match path.strip_prefix("/storm/") {
            Some(_) if header("origin").is_some() => Err(Reply::control(Err("browsers may not call this".into()))),
            Some("report") => Err(Reply::control(Ok(self.report().json()))),
            Some("fail") => {
                self.report().has_runner_failed = true;
                Err(Reply::control(Ok(json!({}))))
            }
            Some(path) => self.route_control(path, &body).map_err(|error| Reply::control(Err(error))),
            None => self.route_request(header, body).map_err(|error| Reply::error(ErrorKind::Validation, &error)),
        };
        match routed {
            Ok((inbox, message)) => drop(inbox.send((message, answer))),
            Err(reply) => drop(answer.send(reply)),
        }
        receiver
    }

    fn route_request(&self, header: &dyn Fn(&str) -> Option<String>, body: Bytes) -> Result<(Inbox, Message), String> {
        let request = Request::read(header, body)?;
        let worlds = self.worlds();
        let named = request.caller.world.as_ref().and_then(|name| worlds.get(name));
        let world = named.or_else(|| worlds.get(DEFAULT_WORLD)).ok_or(ENDED)?;
        Ok((world.inbox.clone(), Message::Request(Box::new(request))))
    }

    fn route_control(&self, path: &str, body: &[u8]) -> Result<(Inbox, Message), String> {
        let (name, action) =
            path.split_once('/').ok_or("expected /storm/WORLD/ACTION, /storm/report or /storm/fail")?;
        let invalid = |error| format!("invalid call of `{action:.40}`: {error}");
        let arguments: Json =
            if body.is_empty() { json!({}) } else { serde_json::from_slice(body).map_err(invalid)? };
        let mut control = serde_json::from_value(json!({ action: arguments })).map_err(invalid)?;
        let mut worlds = self.worlds();
        let default = worlds.get(DEFAULT_WORLD).ok_or(ENDED)?.inbox.clone();
        if worlds.len() == WORLDS_MAX && !worlds.contains_key(name) {
            return Err(format!("there can be at most {WORLDS_MAX} worlds: close one"));
        }
        let inbox = worlds.entry(name.to_string()).or_insert_with(|| self.spawn(Plan::clean())).inbox.clone();
        match control {
            Control::Close {} if name == DEFAULT_WORLD => return Err("the world `storm` cannot be closed".to_string()),
            Control::Close {} => drop(worlds.remove(name)),
            Control::Copy {} => {
                let (export, import) = channel();
                drop(default.send((Message::Control(Control::Export(export)), oneshot::channel().0)));
                control = Control::Import(import);
            }
            _ => {}
        }
        Ok((inbox, Message::Control(control)))
    }

    /// The findings so far.
    pub fn report(&self) -> MutexGuard<'_, Report> {
        self.report.lock()
    }

    /// Whether a simulation has ended by itself.
    pub fn has_failed(&self) -> bool {
        self.worlds().values().any(|world| world.thread.is_finished())
    }

    /// Ends all simulations.
    ///
    /// # Errors
    ///
    /// A cluster did not start, or has failed one of its own checks.
    pub fn finish(&self) -> Result<(), String> {
        let worlds = std::mem::take(&mut *self.worlds());
        worlds.into_values().try_for_each(|Handle { inbox, thread }| {
            drop(inbox);
            thread.join().unwrap_or_else(|_| Err("the simulation has panicked".to_string()))
        })
    }
}
