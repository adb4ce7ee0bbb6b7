//! The clients of a run. Each has one operation in flight, on one node.
//!
//! An operation is a task of that node, so it shares the node's pauses and crashes. A remote client is instead a host on the
//! network, which never crashes.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use stormglass_world::{ClientId, NodeId, Rng, TaskHandle};

use super::locked;
use super::nodes::Nodes;
use super::record::{Call, Record};
use crate::executor::Process;
use crate::host::{RunState, ViolationKind};
use crate::scenario::Scenario;
use crate::system::{Draw, Error, Model, Operation, Reply, Request, System, Workload};

/// How long the system may take to answer a read, once all faults have healed.
pub(super) const RECOVERY_MICROS: u64 = 60_000_000;

pub(super) const TIMED_OUT: &str = "timed out";

/// What the clients of a run share.
pub(super) struct Clients<S: System, W> {
    pub(super) workload: Arc<W>,
    pub(super) nodes: Nodes<S>,
    pub(super) run: Arc<RunState>,
    pub(super) scenario: Scenario,
    pub(super) record: Arc<Mutex<Record>>,
    /// The last value that a client saw in each key.
    pub(super) seen: Mutex<BTreeMap<u64, u64>>,
}

/// One client.
pub(super) struct Session {
    client: u32,
    process: u64,
    pub(super) timeout_micros: u64,
    rng: Rng,
    /// The process of a remote client.
    host: Option<Process>,
}

impl<S: System, W: Workload<S>> Clients<S, W> {
    pub(super) fn session(&self, client: u32) -> Session {
        let simulator = &self.run.simulator;
        let rng = simulator.rng(&format!("client {client}"));
        let host = W::REMOTE.then(|| S::EXECUTOR.start(simulator, &simulator.client(ClientId(client.into()), None)));
        Session { client, process: client.into(), timeout_micros: self.scenario.timeout_micros, rng, host }
    }

    /// Sends random operations until the workload ends.
    pub(super) async fn work(&self, client: u32) {
        let (simulator, scenario, mut session) = (&self.run.simulator, &self.scenario, self.session(client));
        let gap_micros = u64::from(scenario.clients) * 1_000_000 / scenario.operations_per_second.max(1);
        let mut next_micros = 0;
        loop {
            next_micros = simulator.now_micros().max(next_micros + 1 + session.rng.below(2 * gap_micros + 1));
            if let Some(idle) =
                scenario.idle.filter(|idle| (idle.least_micros..idle.most_micros).contains(&next_micros))
            {
                next_micros = idle.most_micros;
            }
            if next_micros >= scenario.duration_micros {
                return;
            }
            // All that are due within one period are sent from its start on.
            let burst_micros = next_micros - next_micros % scenario.burst_micros.max(1);
            let is_idle =
                scenario.idle.is_some_and(|idle| (idle.least_micros..idle.most_micros).contains(&burst_micros));
            simulator.sleep_until_micros(if is_idle { next_micros } else { burst_micros }).await;
            let key = session.rng.below(scenario.keys);
            let request = self.draw_request(client, key, &mut session.rng);
            // The record has the outcome.
            let _ = self.call(&mut session, key, request).await;
        }
    }

    /// In a run with meters, operations arrive at their rate however slow the system is. One that finds no idle client gets a new one.
    pub(super) async fn work_in_open_loop(self: Arc<Self>) {
        let simulator = &self.run.simulator;
        let scenario = &self.scenario;
        let rng = &mut simulator.rng("arrivals");
        let count = scenario.operations_per_second * scenario.duration_micros / 1_000_000;
        let mut times: Vec<u64> = (0..count).map(|_| rng.below(scenario.duration_micros)).collect();
        times.iter_mut().for_each(|micros| *micros -= *micros % scenario.burst_micros.max(1));
        times.retain(|micros| scenario.idle.is_none_or(|idle| !(idle.least_micros..idle.most_micros).contains(micros)));
        times.extend(scenario.load.spike_arrivals(rng));
        let mut arrivals: Vec<(u64, u64)> = times.into_iter().zip(1..).collect();
        arrivals.sort_unstable();
        let idle: Arc<Mutex<Vec<Session>>> = Arc::default();
        let mut numbers = (0..).filter(|client| *client != scenario.clients);
        let mut tasks = Vec::new();
        for (micros, number) in arrivals {
            simulator.sleep_until_micros(micros).await;
            let Some(mut session) = locked(&idle).pop().or_else(|| numbers.next().map(|client| self.session(client)))
            else {
                break;
            };
            // The twin then has the same operation, whichever client sends it.
            session.rng = simulator.rng(&format!("arrival {number}"));
            session.process = number << 24;
            let clients = self.clone();
            let idle = idle.clone();
            tasks.push(simulator.spawn(async move {
                clients.call_with_retries(&mut session).await;
                locked(&idle).push(session);
            }));
        }
        for task in tasks {
            task.join().await.expect("the harness's tasks are not cancelled");
        }
    }

    async fn call_with_retries(&self, session: &mut Session) {
        let key = session.rng.below(self.scenario.keys);
        for retries in 0.. {
            // The same kind of request each time, with a new value.
            let request = self.draw_request(session.client, key, &mut session.rng.fork("request"));
            if retries > 0 {
                let mut record = locked(&self.record);
                let index = record.calls.len();
                record.retries.insert(index);
            }
            let has_failed = self.call(session, key, request).await.is_err();
            let Some(micros) = self.scenario.load.backoff_micros(retries, &mut session.rng).filter(|_| has_failed)
            else {
                return;
            };
            self.run.simulator.sleep_micros(micros).await;
        }
    }

    fn unique(&self) -> u64 {
        locked(&self.record).calls.len() as u64 + 1
    }

    pub(super) fn draw_request(&self, client: u32, key: u64, rng: &mut Rng) -> Request {
        let unique = self.unique();
        let (reads, seen) = (rng.chance(1, 2), locked(&self.seen).get(&key).copied());
        match (W::MODEL, seen) {
            (Model::Custom, _) => self.workload.custom_request(&mut Draw { rng, unique, key, client }, false),
            (Model::Queue, _) if reads => Request::Dequeue,
            (Model::Queue, _) => Request::Enqueue(unique),
            _ if reads => Request::Read,
            (Model::CasRegister, Some(expected)) if rng.chance(1, 2) => Request::Cas { expected, new: unique },
            (Model::Register | Model::CasRegister, _) => Request::Write(unique),
            (Model::Counter, _) => Request::Add(rng.within(1..6)),
            (Model::Set, _) => Request::Add(unique),
        }
    }

    /// A change that no state of a built-in model refuses.
    pub(super) fn plain_change(&self) -> Request {
        match W::MODEL {
            Model::Queue => Request::Enqueue(self.unique()),
            Model::Counter => Request::Add(1),
            Model::Set => Request::Add(self.unique()),
            _ => Request::Write(self.unique()),
        }
    }

    /// A request that shows the state of a key.
    pub(super) fn final_request(&self, session: &mut Session, key: u64) -> Request {
        let draw = &mut Draw { rng: &mut session.rng, unique: self.unique(), key, client: session.client };
        match W::MODEL {
            Model::Custom => self.workload.custom_request(draw, true),
            Model::Queue => Request::Dequeue,
            _ => Request::Read,
        }
    }

    pub(super) async fn call(&self, session: &mut Session, key: u64, request: Request) -> Result<Reply, Error> {
        let (simulator, (least, most)) = (&self.run.simulator, self.scenario.value_bytes);
        let any = *session.rng.pick(&self.run.nodes).expect("a cluster has nodes");
        let value_bytes = self.scenario.load.value_bytes(session.rng.within(least..most + 1), &mut session.rng);
        let operation = Operation { key, request, value_bytes, client: session.client };
        let node = self.workload.node_for(&operation).unwrap_or(any);
        assert!(self.run.nodes.contains(&node), "`Workload::node_for` returned {node}, which is not in the cluster");
        let (client, process, invoked_micros) = (session.client, session.process, simulator.now_micros());
        let call = Call {
            client,
            process,
            node,
            operation,
            invoked_micros,
            ended: None,
            request_text: None,
            reply_text: None,
        };
        let call = locked(&self.record).invoke(call);
        let result = self.perform(session, node, operation).await.and_then(|reply| self.accept(operation, reply));
        let outcome = match &result {
            Ok(Reply::Done) => 0,
            Ok(Reply::Value(value)) => value.unwrap_or(0),
            Ok(Reply::Values(values)) => values.iter().fold(0, |sum: u64, value| sum.wrapping_add(*value)),
            Err(error) => u64::MAX - u64::from(error.may_have_applied),
        };
        simulator.trace("operation", &[call as u64, outcome]);
        if result.as_ref().is_err_and(|error| error.may_have_applied) {
            session.process += u64::from(self.scenario.clients) + 1;
        }
        locked(&self.record).complete(call, simulator.now_micros(), result.clone());
        result
    }

    async fn perform(&self, session: &Session, node: NodeId, operation: Operation) -> Result<Reply, Error> {
        let workload = self.workload.clone();
        let reply = async {
            if let Some(host) = &session.host {
                let reply = host.run_attached(async move { workload.request(node, operation).await }).await;
                return reply.expect("clients do not crash");
            }
            let serving = self.nodes.serving(node).ok_or_else(|| Error::not_applied(format!("{node} is down")))?;
            serving.call(async move |node| workload.invoke(&node, operation).await).await
        };
        tokio::select! {
            biased;
            reply = reply => reply,
            () = self.run.simulator.sleep_micros(session.timeout_micros) => Err(TIMED_OUT.into()),
        }
    }

    /// Checks that a reply has the shape that the model gives it.
    fn accept(&self, Operation { key, request, .. }: Operation, reply: Reply) -> Result<Reply, Error> {
        match (W::MODEL, request, &reply) {
            (_, Request::Write(value) | Request::Cas { new: value, .. }, Reply::Done)
            | (Model::CasRegister, Request::Read, &Reply::Value(Some(value))) => {
                locked(&self.seen).insert(key, value);
            }
            (Model::Counter, Request::Read, &Reply::Value(Some(sum))) if i64::try_from(sum).is_err() => {
                self.run.fail(
                    ViolationKind::WrongReply,
                    format!("k{key} was read as {sum}, which is more than was ever added"),
                );
                return Err("an impossible sum".into());
            }
            (Model::Counter, Request::Read, Reply::Value(None)) => return Ok(Reply::Value(Some(0))),
            (Model::Register | Model::CasRegister | Model::Counter, Request::Read, Reply::Value(_))
            | (Model::Set, Request::Read, Reply::Values(_))
            | (_, Request::Dequeue, Reply::Value(_))
            | (_, Request::Add(_) | Request::Enqueue(_) | Request::Custom { .. }, Reply::Done) => {}
            (model, ..) => {
                let sentence = format!("the workload replied {reply:?} to {request:?}; see `Model::{model:?}`");
                self.run.fail(ViolationKind::WrongReply, sentence.clone());
                return Err(sentence.into());
            }
        }
        Ok(reply)
    }
}
