//! The clients of a run. Each has one operation in flight, on one node.
//!
//! An operation is a task of that node, so it shares the node's pauses and crashes. Clients are not on the network.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use stormglass_world::{NodeId, Rng, TaskHandle as _};

use super::locked;
use super::nodes::Nodes;
use super::record::{Call, Record};
use crate::host::{Setting, ViolationKind};
use crate::scenario::Scenario;
use crate::system::{Error, Model, Operation, Reply, Request, System, Workload};

/// How long the system may take to answer a read, once all faults have healed.
pub(super) const RECOVERY_MICROS: u64 = 60_000_000;
const RETRY_MICROS: u64 = 50_000;

/// The timeout of the final reads doubles up to this, so that a slow system is not taken for a dead one.
const PATIENCE_MICROS_MAX: u64 = RECOVERY_MICROS / 4;

/// What the clients of a run share.
pub(super) struct Clients<S: System, W> {
    pub(super) workload: Arc<W>,
    pub(super) nodes: Nodes<S>,
    pub(super) setting: Arc<Setting>,
    pub(super) scenario: Scenario,
    pub(super) record: Arc<Mutex<Record>>,
    /// The last value that a client saw in each key.
    pub(super) seen: Mutex<BTreeMap<u64, u64>>,
}

/// One client.
struct Session {
    client: u32,
    process: u64,
    timeout_micros: u64,
    rng: Rng,
}

impl<S: System, W: Workload<S>> Clients<S, W> {
    fn session(&self, client: u32) -> Session {
        let rng = self.setting.simulator.rng(&format!("client {client}"));
        Session { client, process: client.into(), timeout_micros: self.scenario.timeout_micros, rng }
    }

    /// Sends random operations until the workload ends.
    pub(super) async fn work(&self, client: u32) {
        let (simulator, scenario, mut session) = (&self.setting.simulator, &self.scenario, self.session(client));
        let gap_micros = u64::from(scenario.clients) * 1_000_000 / scenario.operations_per_second.max(1);
        let mut next_micros = 0;
        loop {
            next_micros = simulator.now_micros().max(next_micros + 1 + session.rng.below(2 * gap_micros + 1));
            if next_micros >= scenario.duration_micros {
                return;
            }
            simulator.sleep_until_micros(next_micros).await;
            let key = session.rng.below(scenario.keys);
            let request = self.draw_request(key, &mut session.rng);
            // The record has the outcome.
            let _ = self.call(&mut session, key, request).await;
        }
    }

    fn draw_request(&self, key: u64, rng: &mut Rng) -> Request {
        let unique = locked(&self.record).calls.len() as u64 + 1;
        let (reads, seen) = (rng.chance(1, 2), locked(&self.seen).get(&key).copied());
        match (W::MODEL, seen) {
            (Model::Queue, _) if reads => Request::Dequeue,
            (Model::Queue, _) => Request::Enqueue(unique),
            _ if reads => Request::Read,
            (Model::CasRegister, Some(expected)) if rng.chance(1, 2) => Request::Cas { expected, new: unique },
            (Model::Register | Model::CasRegister, _) => Request::Write(unique),
            (Model::Counter, _) => Request::Add(rng.within(1..6)),
            (Model::Set, _) => Request::Add(unique),
        }
    }

    /// Reads every key, so that a lost write shows in the history. A queue is drained.
    pub(super) async fn read_everything(&self) {
        let (simulator, mut session) = (&self.setting.simulator, self.session(self.scenario.clients));
        let request = if W::MODEL == Model::Queue { Request::Dequeue } else { Request::Read };
        for key in 0..self.scenario.keys {
            let mut deadline = simulator.now_micros() + RECOVERY_MICROS;
            // A queue that returns more values than were enqueued has already failed the check.
            let mut dequeues_left = locked(&self.record).calls.len();
            loop {
                match self.call(&mut session, key, request).await {
                    Ok(Reply::Value(Some(_))) if request == Request::Dequeue && dequeues_left > 0 => {
                        (deadline, dequeues_left) = (simulator.now_micros() + RECOVERY_MICROS, dequeues_left - 1);
                    }
                    Ok(_) => break,
                    Err(_) if simulator.now_micros() < deadline => {
                        let timeout_micros = session.timeout_micros;
                        session.timeout_micros = PATIENCE_MICROS_MAX.min(2 * timeout_micros).max(timeout_micros);
                        simulator.sleep_micros(RETRY_MICROS).await;
                    }
                    Err(error) => {
                        let sentence =
                            format!("k{key} cannot be read although all faults have healed: {}", error.message);
                        return self.setting.fail(ViolationKind::NoRecovery, sentence);
                    }
                }
            }
            locked(&self.record).keys_recovered += 1;
        }
    }

    async fn call(&self, session: &mut Session, key: u64, request: Request) -> Result<Reply, Error> {
        let (simulator, (least, most)) = (&self.setting.simulator, self.scenario.value_bytes);
        let any = *session.rng.pick(&self.setting.nodes).expect("a cluster has nodes");
        let operation = Operation { key, request, value_bytes: session.rng.within(least..most + 1) as usize };
        let node = self.workload.node_for(&operation).unwrap_or(any);
        assert!(
            self.setting.nodes.contains(&node),
            "`Workload::node_for` returned {node}, which is not in the cluster"
        );
        let (client, process, invoked_micros) = (session.client, session.process, simulator.now_micros());
        let call = locked(&self.record).invoke(Call { client, process, node, operation, invoked_micros, ended: None });
        let result =
            self.perform(node, operation, session.timeout_micros).await.and_then(|reply| self.accept(operation, reply));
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

    async fn perform(&self, node: NodeId, operation: Operation, timeout_micros: u64) -> Result<Reply, Error> {
        let (host, serving) = self.nodes.serving(node).ok_or_else(|| Error::not_applied(format!("{node} is down")))?;
        let workload = self.workload.clone();
        let task = host.clone().spawn(async move {
            // A process that is blocked in I/O takes no request.
            host.unblocked().await;
            let result = workload.invoke(&serving, operation).await;
            host.unblocked().await;
            result
        });
        tokio::select! {
            biased;
            joined = task.join() => joined.unwrap_or_else(|_| Err(format!("{node} crashed").into())),
            () = self.setting.simulator.sleep_micros(timeout_micros) => Err("timed out".into()),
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
                self.setting.fail(
                    ViolationKind::WrongReply,
                    format!("k{key} was read as {sum}, which is more than was ever added"),
                );
                return Err("an impossible sum".into());
            }
            (Model::Counter, Request::Read, Reply::Value(None)) => return Ok(Reply::Value(Some(0))),
            (Model::Register | Model::CasRegister | Model::Counter, Request::Read, Reply::Value(_))
            | (Model::Set, Request::Read, Reply::Values(_))
            | (_, Request::Dequeue, Reply::Value(_))
            | (_, Request::Add(_) | Request::Enqueue(_), Reply::Done) => {}
            (model, ..) => {
                let sentence = format!("the workload replied {reply:?} to {request:?}; see `Model::{model:?}`");
                self.setting.fail(ViolationKind::WrongReply, sentence.clone());
                return Err(sentence.into());
            }
        }
        Ok(reply)
    }
}
