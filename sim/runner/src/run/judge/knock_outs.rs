//! Knock-outs: a whole request or worker is disabled on every node, which the default campaign must notice.
//! The list comes from the node's own tables.

use std::fmt;

use cluster::interceptor::WorkerKind;
use cluster::metadata::{self, Answer};
use cluster::outcome::{Error, ErrorCode};
use cluster::versioning::Stamp;
use cluster::wire::{BackupState, RepairState};
use cluster::world::NodeId;
use stormglass_protocol::api::maintenance::{MaintenanceReply, MaintenanceReport};
use stormglass_protocol::api::{
    BackupReply, ChangeReply, ItemReply, Kind, MarksSeen, Phase, PhaseReply, RegisterReply, Reply, Request,
    TransactReply, WriteOutcomes, WriteReply,
};

/// One way to break every node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum KnockOut {
    /// Requests of this type are answered with a timeout.
    TimesOut(Kind),
    /// Requests of this type that change something are acknowledged, but not executed.
    DoesNothing(Kind),
    /// This worker never starts.
    Worker(WorkerKind),
}

impl KnockOut {
    /// All of them.
    pub fn all() -> Vec<Self> {
        let kinds = || Kind::ALL.iter().copied();
        let requests =
            kinds().map(Self::TimesOut).chain(kinds().filter(|kind| has_effect(*kind)).map(Self::DoesNothing));
        requests.chain(WorkerKind::ALL.iter().copied().map(Self::Worker)).collect()
    }

    pub(super) fn substitute(self, request: &Request, node: NodeId) -> Option<Result<Reply, Error>> {
        match self {
            Self::TimesOut(kind) if kind == request.kind() => {
                Some(Err(Error::unknown(ErrorCode::Timeout, "timed out")))
            }
            Self::DoesNothing(kind) if kind == request.kind() => acknowledgement(request, node).map(Ok),
            _ => None,
        }
    }
}

impl fmt::Display for KnockOut {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TimesOut(kind) => write!(formatter, "{kind:?} times out"),
            Self::DoesNothing(kind) => write!(formatter, "{kind:?} does nothing"),
            Self::Worker(worker) => write!(formatter, "{worker:?} is off"),
        }
    }
}

fn has_effect(kind: Kind) -> bool {
    use Kind::*;
    match kind {
        Put | Delete | Change | Register | PutBatch | WriteBatch | Transact | Metadata => true,
        Repair | Maintenance | NodeBackup | ClusterBackup | ExchangeMarks | AwaitTransaction => true,
        Get | GetBatch | Scan | ReadPage | Cells | ReadFeed | BackupHold => false,
        BuildStatus | IndexStatus | MigrationReport | NodeStatus | SystemTable | Hot => false,
    }
}

/// A plausible success; `None` for a request that only reads.
fn acknowledgement(request: &Request, node: NodeId) -> Option<Reply> {
    let written = || WriteReply { version: Stamp { time: 1, node }, warnings: Vec::new() };
    Some(match request {
        Request::Put(_) => Reply::Put(written()),
        Request::Delete(_) => Reply::Delete(written()),
        Request::Change(_) => Reply::Change(ChangeReply::Applied(written())),
        Request::Register(request) if request.command.is_write() => {
            Reply::Register(RegisterReply::Applied(written(), None))
        }
        Request::PutBatch(batch) => Reply::PutBatch(batch.items.iter().map(|_| Ok(written())).collect()),
        Request::WriteBatch(batch) => {
            Reply::WriteBatch(WriteOutcomes(batch.items.iter().map(|_| Ok(written())).collect()))
        }
        Request::Transact(request) if request.is_write() => {
            let items = vec![ItemReply::unread(); request.items.len()];
            Reply::Transact(TransactReply { is_committed: true, items, ..TransactReply::default() })
        }
        Request::Metadata(request) if matches!(**request, metadata::Request::Change(_)) => {
            Reply::Metadata(Answer::Changed { index: 1 })
        }
        Request::Repair(repair) if repair.begin => Reply::Repair(RepairState { begun: 1, ..RepairState::default() }),
        Request::Maintenance(_) => Reply::Maintenance(MaintenanceReply::Done(MaintenanceReport::new(2, 1, 0, None))),
        Request::NodeBackup(backup) if backup.number > 0 => {
            Reply::NodeBackup(BackupState { making: backup.number, ..BackupState::default() })
        }
        Request::ClusterBackup(_) => Reply::ClusterBackup((BackupReply::Done, BackupState::default())),
        Request::ExchangeMarks(request) => {
            Reply::ExchangeMarks(MarksSeen { marks: request.mark.into_iter().collect(), ..MarksSeen::default() })
        }
        Request::AwaitTransaction(request) if request.wounds => {
            Reply::AwaitTransaction(PhaseReply::from(Phase::Aborted))
        }
        _ => return None,
    })
}
