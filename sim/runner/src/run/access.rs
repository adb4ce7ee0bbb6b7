//! Checks grants and revocations under faults. An administrator keeps changing one principal, and clients try its tokens on every node.
//!
//! ```text
//!   state      0: no principal   1: token 0, may read   2: token 1, may not   3: token 1, may read   ...
//!   a node may act on a state from when it is proposed until the revocation timeout after the next one has committed
//! ```
//!
//! A node that cannot know may refuse as unavailable. Once the cluster has recovered, every node must act on the last state.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::access::{Principal, Token};
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::metadata::{Answer, Command, Request};
use cluster::outcome::ErrorCode;
use cluster::world::NodeId;
use engine::world::{Rng, TaskHandle as _};
use reports::facts::ExpectationFact;

use super::credentials::{self, REVOCATION_TIMEOUT};
use super::nodes::Cluster;
use crate::run::verdict;
use crate::scenario::Scenario;
use crate::world::{SimulatedTask, Simulator};

const NAME: &str = "app";
const TIMEOUT: Duration = Duration::from_millis(200);

/// The revocation timeout as a slow clock measures it.
const BOUND_MICROS: u64 = REVOCATION_TIMEOUT.as_micros() as u64 * 102 / 100;

/// How long the nodes of a recovered cluster may take to act on the last state.
const REST_MICROS: u64 = 20_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Decision {
    Allowed,
    Denied,
    Unauthenticated,
}

fn token_of(state: usize) -> u32 {
    (state / 2) as u32
}

fn may_read(state: usize) -> bool {
    state % 3 != 2
}

fn decision(state: usize, token: u32) -> Decision {
    match state > 0 && token == token_of(state) {
        false => Decision::Unauthenticated,
        true if may_read(state) => Decision::Allowed,
        true => Decision::Denied,
    }
}

/// When a state was first proposed, and when it was known to have committed.
#[derive(Debug, Clone, Copy)]
struct Change {
    proposed_micros: u64,
    committed_micros: Option<u64>,
}

#[derive(Debug, Clone, Copy)]
struct Attempt {
    node: NodeId,
    token: u32,
    began_micros: u64,
    ended_micros: u64,
    decision: Decision,
}

/// What a run observed.
#[derive(Debug, Clone, Default)]
pub(super) struct Record {
    /// By state.
    changes: Vec<Change>,
    attempts: Vec<Attempt>,
    /// The nodes that never acted on the last state.
    behind: Vec<NodeId>,
}

pub(super) struct Driver {
    simulator: Simulator,
    cluster: Cluster,
    rng: Rng,
    clients: BTreeMap<(u32, NodeId), Requester>,
    record: Record,
}

pub(super) fn begin(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Scenario,
    zero: u64,
) -> Option<SimulatedTask<Driver>> {
    plan.operator.access.then(|| {
        let record =
            Record { changes: vec![Change { proposed_micros: 0, committed_micros: Some(0) }], ..Record::default() };
        let (rng, end) = (simulator.rng("access"), zero + plan.workload.duration_micros);
        let mut driver =
            Driver { simulator: simulator.clone(), cluster: cluster.clone(), rng, clients: BTreeMap::new(), record };
        simulator.spawn(async move {
            while driver.simulator.now_micros() < end {
                driver.change().await;
                for node in Vec::from_iter(driver.cluster.nodes()) {
                    driver.try_tokens(node).await;
                }
                driver.simulator.sleep_micros(driver.rng.within(100_000..800_000)).await;
            }
            driver
        })
    })
}

/// If the cluster has recovered, first waits for every node to act on the last state.
pub(super) async fn finish(driver: Option<SimulatedTask<Driver>>, has_recovered: bool) -> Option<Record> {
    let mut driver = driver?.join().await.expect("the task is not cancelled");
    let deadline = driver.simulator.now_micros() + REST_MICROS;
    while has_recovered && !driver.change().await && driver.simulator.now_micros() < deadline {
        driver.simulator.sleep_micros(100_000).await;
    }
    let last = driver.record.changes.len() - 1;
    for node in Vec::from_iter(driver.cluster.nodes().filter(|_| has_recovered)) {
        while driver.attempt(node, token_of(last)).await != Some(decision(last, token_of(last))) {
            if driver.simulator.now_micros() >= deadline {
                driver.record.behind.push(node);
                break;
            }
            driver.simulator.sleep_micros(100_000).await;
        }
    }
    Some(driver.record)
}

impl Driver {
    /// Proposes the next state, or the same one again until it is known to have committed. Returns whether it has.
    async fn change(&mut self) -> bool {
        let changes = &mut self.record.changes;
        if changes.last().is_some_and(|change| change.committed_micros.is_some()) {
            changes.push(Change { proposed_micros: self.simulator.now_micros(), committed_micros: None });
        }
        let (state, name) = (changes.len() - 1, format!("principal/{NAME}"));
        let read = Request::Read { prefix: name.clone(), after: String::new(), stale: false };
        let Some(Ok(Answer::Documents { mut documents, .. })) = self.cluster.operate(read, 3 * TIMEOUT).await else {
            return false;
        };
        let index = documents.remove(&name).and_then(|stored| stored["index"].as_u64()).unwrap_or(0);
        let mut principal = Principal::default();
        principal.tokens.insert(credentials::digest(token_of(state)), Token::default());
        principal.grants.read.extend(may_read(state).then(String::new));
        // The condition keeps a delayed proposal from undoing a later one.
        let change =
            Request::Change(Command::SetPrincipal { name: NAME.to_string(), principal: Some(principal), index });
        let is_committed = matches!(self.cluster.operate(change, 3 * TIMEOUT).await, Some(Ok(_)));
        changes[state].committed_micros = is_committed.then(|| self.simulator.now_micros());
        is_committed
    }

    /// Tries the newest token, and the one that the node last accepted, which it keeps accepting if it is stuck.
    async fn try_tokens(&mut self, node: NodeId) {
        let is_accepted = |attempt: &&Attempt| attempt.node == node && attempt.decision != Decision::Unauthenticated;
        let accepted = self.record.attempts.iter().rev().find(is_accepted).map(|attempt| attempt.token);
        let newest = token_of(self.record.changes.len() - 1);
        for token in accepted.filter(|token| *token != newest).into_iter().chain([newest]) {
            self.attempt(node, token).await;
        }
    }

    /// `None` if the reply does not show what access control decided.
    async fn attempt(&mut self, node: NodeId, token: u32) -> Option<Decision> {
        let connect = || Requester::new(self.simulator.client(credentials::client(token, node), Some(node)), node);
        let client = self.clients.entry((token, node)).or_insert_with(|| connect().with_patience(TIMEOUT / 2));
        let began_micros = self.simulator.now_micros();
        let read = client.read(Bytes::from_static(b"access"), Some(Level::ONE), TIMEOUT).await;
        let decision = match read.result.map_err(|failure| failure.code) {
            Err(ErrorCode::Unauthenticated) => Decision::Unauthenticated,
            Err(ErrorCode::PermissionDenied) => Decision::Denied,
            Err(_) if read.report.is_none() => return None,
            Ok(_) | Err(_) => Decision::Allowed,
        };
        self.record.attempts.push(Attempt {
            node,
            token,
            began_micros,
            ended_micros: self.simulator.now_micros(),
            decision,
        });
        Some(decision)
    }
}

fn is_possible(changes: &[Change], attempt: &Attempt) -> bool {
    (0..changes.len()).any(|state| {
        let replaced = changes.get(state + 1).and_then(|next| next.committed_micros);
        changes[state].proposed_micros <= attempt.ended_micros
            && replaced.is_none_or(|replaced| attempt.began_micros <= replaced + BOUND_MICROS)
            && decision(state, attempt.token) == attempt.decision
    })
}

pub(super) fn judge(Record { changes, attempts, behind }: &Record) -> ExpectationFact {
    let describe = |Attempt { node, token, began_micros, decision, .. }: &Attempt| {
        format!(
            "{node} decided {decision:?} for token {token} at {began_micros} us, which no recent state of the principal explains"
        )
    };
    let impossible = attempts.iter().filter(|attempt| !is_possible(changes, attempt)).map(describe);
    let wrong: Vec<String> =
        impossible.chain(behind.iter().map(|node| format!("{node} never acted on the last grants"))).collect();
    verdict::row(
        "access control",
        "as granted",
        ["as granted", &format!("{} wrong", wrong.len())],
        attempts.len() as u64,
        &wrong,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_works_neither_before_its_grant_nor_long_after_its_revocation() {
        let changes = [0, 1, 2]
            .map(|second| Change { proposed_micros: second * 1_000_000, committed_micros: Some(second * 1_000_000) });
        let is_allowed_at = |millis: u64| {
            let (began_micros, ended_micros) = (millis * 1_000, millis * 1_000 + 500);
            is_possible(
                &changes,
                &Attempt { node: NodeId(1), token: 0, began_micros, ended_micros, decision: Decision::Allowed },
            )
        };
        assert_eq!([900, 1_500, 6_900, 7_200].map(is_allowed_at), [false, true, true, false]);
    }
}
