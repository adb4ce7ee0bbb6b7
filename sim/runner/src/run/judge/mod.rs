//! The judge of a generated run. It sees every request that a node serves: those of clients, of the operator and of other nodes.
//!
//! ```text
//!   an error, or no reply in time ─▶ does a row of reasons.rs explain it? ─▶ counted under that reason │ the run fails
//! ```
//!
//! It is also where a knock-out (`knock_outs.rs`) takes effect.

mod knock_outs;
mod reasons;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use cluster::interceptor::{InterceptedRequest, Interceptor, WorkerKind};
use cluster::metadata::{self, Command};
use cluster::outcome::{Error, ErrorCode};
use cluster::versioning::TransactionId;
use cluster::world::{ClientId, NodeId};
use parking_lot::{Mutex, MutexGuard};
use stormglass_protocol::api::{Kind, Phase, Reply, Request};

pub use self::knock_outs::KnockOut;
pub(crate) use self::reasons::is_disruptive;
pub(super) use self::reasons::{Ruling, rule};
use crate::scenario::Scenario;
use crate::world::Simulator;

/// The clients whose replies a reference model predicts, and the keyspace that they use to be refused.
pub(super) const MODEL_CLIENTS: Range<u64> = 5 << 45..6 << 45;
pub(super) const MISSING_KEYSPACE: &str = "missing";

/// A request that outlasts its timeout by this much has timed out, whatever its reply.
const LATE_MICROS: u64 = 1_000_000;

/// What the judge keeps of a request. Times count from the start of the run.
#[derive(Debug, Clone, Copy)]
struct Arrival {
    node: NodeId,
    kind: Kind,
    at_micros: u64,
    timeout_micros: u64,
    /// `None` for a node.
    client: Option<ClientId>,
    names_missing_keyspace: bool,
    is_query: bool,
    is_transaction: bool,
    explains_a_key: bool,
    /// The replication factor that it sets.
    replication: Option<usize>,
    awaited: Option<TransactionId>,
}

#[derive(Debug, Clone)]
struct FailedRequest {
    arrival: Arrival,
    ended_micros: u64,
    error: Error,
}

/// Something that the harness did, other than a fault, and that may make requests fail for a while.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Episode {
    Restart(NodeId),
    Reconfiguration,
    CatalogChange,
    /// A change that removes a keyspace, or the internal one of a feed or a unique index.
    Removal,
    Drill,
    /// The disasters and the restore at the end of a run, in which an operator also makes mistakes.
    Disaster,
}

/// What the judge has seen.
#[derive(Debug, Clone, Default)]
pub(super) struct Log {
    requests: u64,
    open: BTreeMap<u64, Arrival>,
    failed: Vec<FailedRequest>,
    /// When the requests of each client arrived; only in a run with meters.
    arrival_micros: Option<BTreeMap<ClientId, Vec<u64>>>,
    episodes: Vec<(Episode, Range<u64>)>,
    /// What coordinators have said about their transactions.
    aborted: BTreeSet<TransactionId>,
    committed: BTreeSet<TransactionId>,
    /// When a transaction first got a reply. Those before it may have had to create the keyspace of the records.
    first_transaction_micros: Option<u64>,
    /// The keyspaces that were to get a unique index, which makes their writes transactions.
    unique_keyspaces: BTreeSet<String>,
    /// When nodes asked each other about the hold of a backup.
    hold_micros: BTreeSet<u64>,
    /// The initial members that no operator has asked to drain.
    undrained: BTreeSet<NodeId>,
    calm_micros: Option<u64>,
    calm_kinds: BTreeSet<Kind>,
    /// The requests that succeeded in the calm phase.
    calm_successes: u64,
}

impl Log {
    fn may_lack_nodes(&self, replication: Option<usize>) -> bool {
        replication > Some(self.undrained.len().max(1))
    }

    fn fail_if_late(&mut self, arrival: Arrival, ended_micros: u64) {
        if ended_micros > arrival.at_micros + arrival.timeout_micros + LATE_MICROS {
            let error = Error::unknown(ErrorCode::Timeout, "no reply within the timeout");
            self.failed.push(FailedRequest { arrival, ended_micros, error });
        }
    }
}

/// Clones share their log.
#[derive(Clone)]
pub(super) struct Judge {
    simulator: Simulator,
    knock_out: Option<KnockOut>,
    log: Arc<Mutex<Log>>,
}

impl Judge {
    pub(super) fn new(simulator: &Simulator, plan: &Scenario, knock_out: Option<KnockOut>) -> Self {
        let arrival_micros = super::load::has_meters(plan).then(BTreeMap::new);
        let log = Log { arrival_micros, undrained: plan.cluster.nodes().collect(), ..Log::default() };
        Self { simulator: simulator.clone(), knock_out, log: Arc::new(Mutex::new(log)) }
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock()
    }

    pub(super) fn at(&self, node: NodeId) -> Box<dyn Interceptor> {
        Box::new(AtNode { judge: self.clone(), node })
    }

    pub(super) fn begin(&self, episode: Episode) {
        self.log().episodes.push((episode, self.simulator.now_micros()..u64::MAX));
    }

    pub(super) fn end(&self, ended: Episode) {
        let now = self.simulator.now_micros();
        for (_, during) in self.log().episodes.iter_mut().filter(|(episode, _)| *episode == ended) {
            during.end = during.end.min(now);
        }
    }

    /// From now on, nothing that happened earlier explains an error.
    pub(super) fn begin_calm(&self) {
        self.log().calm_micros = Some(self.simulator.now_micros());
    }

    /// Whether drains may have left too few nodes for a command.
    pub(super) fn may_lack_nodes(&self, command: &Command) -> bool {
        self.log().may_lack_nodes(replication_of(command))
    }

    pub(super) fn has_succeeded_in_calm(&self, kind: Kind) -> bool {
        self.log().calm_kinds.contains(&kind)
    }

    pub(super) fn calm_successes(&self) -> u64 {
        self.log().calm_successes
    }

    pub(super) fn take_arrival_micros(&self) -> BTreeMap<ClientId, Vec<u64>> {
        self.log().arrival_micros.take().unwrap_or_default()
    }

    pub(super) fn take(&self) -> Log {
        let mut log = std::mem::take(&mut *self.log());
        for arrival in std::mem::take(&mut log.open).into_values() {
            log.fail_if_late(arrival, self.simulator.now_micros());
        }
        log
    }
}

struct AtNode {
    judge: Judge,
    node: NodeId,
}

impl Interceptor for AtNode {
    fn begin(&self, request: &Request, client: Option<ClientId>, timeout: Duration) -> Box<dyn InterceptedRequest> {
        let operation = request.operation();
        let command = command_of(request);
        let mut log = self.judge.log();
        let is_write = matches!(request.kind(), Kind::Put | Kind::Register | Kind::PutBatch | Kind::WriteBatch);
        let takes_claims = is_write && log.unique_keyspaces.contains(operation.keyspace);
        let arrival = Arrival {
            node: self.node,
            kind: request.kind(),
            at_micros: self.judge.simulator.now_micros(),
            timeout_micros: timeout.as_micros() as u64,
            client,
            names_missing_keyspace: command.and_then(Command::keyspace) == Some(MISSING_KEYSPACE)
                || operation.keyspace == MISSING_KEYSPACE
                || operation.keyspace.starts_with('/'),
            is_transaction: request.kind() == Kind::Transact || request.has_idempotency_key() || takes_claims,
            is_query: operation.name == "query",
            explains_a_key: matches!(request, Request::SystemTable(table) if table.table == "explain"),
            replication: command.and_then(replication_of),
            awaited: if let Request::AwaitTransaction(request) = request { Some(request.id) } else { None },
        };
        if let Some(Command::MakeUnique { keyspace, .. }) = command {
            log.unique_keyspaces.insert(keyspace.clone());
        }
        if arrival.kind == Kind::BackupHold {
            log.hold_micros.insert(arrival.at_micros);
        }
        let episode = episode_of(request).map(|_| log.episodes.len());
        log.episodes.extend(episode_of(request).map(|episode| (episode, arrival.at_micros..arrival.at_micros)));
        if let Some(Command::DrainNode { node }) = command {
            log.undrained.remove(node);
        }
        if let Some((arrivals, client)) = log.arrival_micros.as_mut().zip(client) {
            arrivals.entry(client).or_default().push(arrival.at_micros);
        }
        log.requests += 1;
        let number = log.requests;
        log.open.insert(number, arrival);
        let substitute = self.judge.knock_out.and_then(|knock_out| knock_out.substitute(request, self.node));
        Box::new(Open { judge: self.judge.clone(), number, episode, substitute })
    }

    fn starts(&self, worker: WorkerKind) -> bool {
        self.judge.knock_out != Some(KnockOut::Worker(worker))
    }
}

fn command_of(request: &Request) -> Option<&Command> {
    let Request::Metadata(request) = request else { return None };
    if let metadata::Request::Change(command) = &**request { Some(command) } else { None }
}

/// The replication factor that a command sets.
fn replication_of(command: &Command) -> Option<usize> {
    match command {
        Command::SetReplication { replication, .. } => Some(*replication),
        Command::CreateKeyspace { keyspace, .. } | Command::CreateKeyspaceOfKind { keyspace, .. } => {
            Some(keyspace.replication)
        }
        _ => None,
    }
}

fn episode_of(request: &Request) -> Option<Episode> {
    let Request::Metadata(request) = request else { return None };
    match &**request {
        metadata::Request::Change(Command::SetReplication { .. }) => Some(Episode::Reconfiguration),
        metadata::Request::Change(Command::Set { .. } | Command::SetPrincipal { .. }) => None,
        metadata::Request::Change(
            Command::Truncate { .. }
            | Command::DropKeyspace { .. }
            | Command::ArchiveTable { .. }
            | Command::DropIndex { .. }
            | Command::SetFeed { retention_micros: None, .. },
        ) => Some(Episode::Removal),
        metadata::Request::Change(command) if command.keyspace().is_some() => Some(Episode::CatalogChange),
        metadata::Request::Change(_) | metadata::Request::Transfer { .. } => Some(Episode::Reconfiguration),
        _ => None,
    }
}

/// A request in progress.
struct Open {
    judge: Judge,
    number: u64,
    /// The position of the episode that it began.
    episode: Option<usize>,
    substitute: Option<Result<Reply, Error>>,
}

impl InterceptedRequest for Open {
    fn substitute(&mut self) -> Option<Result<Reply, Error>> {
        self.substitute.take()
    }

    fn end(self: Box<Self>, reply: Result<&Reply, &Error>) {
        let ended_micros = self.judge.simulator.now_micros();
        let mut log = self.judge.log();
        let Some(arrival) = log.open.remove(&self.number) else { return };
        match reply {
            Ok(Reply::AwaitTransaction(reply)) if reply.phase() == Phase::Aborted => {
                log.aborted.extend(arrival.awaited)
            }
            Ok(Reply::Transact(reply)) if reply.is_committed => log.committed.extend(reply.id),
            // A refused command changes nothing, and so excuses nothing.
            Err(error) if error.code.is_caller_error() => {
                if let Some(episode) = self.episode {
                    log.episodes[episode].1 = u64::MAX..u64::MAX;
                }
            }
            _ => {}
        }
        if arrival.is_transaction && reply.is_ok() {
            log.first_transaction_micros.get_or_insert(ended_micros);
        }
        let errors = reply.map_or_else(|error| vec![error.clone()], errors_of_items);
        if errors.is_empty() && log.calm_micros.is_some() {
            log.calm_kinds.insert(arrival.kind);
            log.calm_successes += 1;
        }
        log.fail_if_late(arrival, ended_micros);
        log.failed.extend(errors.into_iter().map(|error| FailedRequest { arrival, ended_micros, error }));
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.judge.log().open.remove(&self.number);
    }
}

fn errors_of_items(reply: &Reply) -> Vec<Error> {
    use stormglass_protocol::api::maintenance::MaintenanceReply;
    use stormglass_protocol::api::{ItemReply, WriteOutcomes};
    match reply {
        Reply::GetBatch(items) => items.iter().flatten().filter_map(|item| item.as_ref().err()).cloned().collect(),
        Reply::PutBatch(items) | Reply::WriteBatch(WriteOutcomes(items)) => {
            items.iter().filter_map(|item| item.as_ref().err()).cloned().collect()
        }
        Reply::Transact(reply) => reply.items.iter().filter_map(ItemReply::reason).collect(),
        Reply::Maintenance(MaintenanceReply::Failed(reason)) => {
            vec![Error::not_applied(ErrorCode::Unavailable, reason)]
        }
        _ => Vec::new(),
    }
}
