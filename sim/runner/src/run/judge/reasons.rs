//! The reasons for which a request may fail: one table over error codes.
//! A code that no row lists, such as `internal`, is always a violation. A campaign counts the use of each row.

use std::collections::BTreeMap;
use std::ops::Range;

use cluster::outcome::Cause;
use cluster::outcome::ErrorCode::{self, *};
use reports::facts::ExpectationFact;
use stormglass_harness::load::LoadRecord;
use stormglass_protocol::api::Kind;

use super::super::Observed;
use super::super::activity::Timeline;
use super::super::liveness::is_fast_enough;
use super::{Episode, FailedRequest, Log, MODEL_CLIENTS};
use crate::run::verdict;
use crate::scenario::{Scenario, WorkloadKind};

/// How long a fault or an episode may have effects: two elections, or the detection of a dead node.
const RECOVERY_MICROS: u64 = 4_000_000;

/// The linearizable writes of a transaction, in a row: its record, its intents, its claims or idempotency key, and its commit.
const TRANSACTION_STEPS: u64 = 4;

/// A backup's hold lasts about as long as this many: two rounds among all nodes, and a flush.
const HOLD_STEPS: u64 = 3;

/// A metadata change may have 1 MiB, with its name and its header.
const SETTING_BYTES_MAX: u32 = (1 << 20) - 1024;

/// The codes of a cluster that cannot serve a valid request now.
const OUTAGE: &[ErrorCode] = &[Timeout, Unavailable, Overloaded, Conflict, NoCluster, KeyspaceNotFound, ClockSkew];

/// This buggify site lasts as long as its process, and so into the calm phase.
const SMALL_OUTBOX: &str = "changes in an outbox";

struct Reason {
    /// The name of its counter.
    name: &'static str,
    codes: &'static [ErrorCode],
    applies: fn(&Case<'_>) -> bool,
}

/// The first row that applies counts.
const REASONS: &[Reason] = &[
    Reason {
        name: "excused: checked against the data",
        codes: &[ConditionFailed, SchemaViolation, UniqueViolation],
        applies: |_| true,
    },
    Reason {
        name: "excused: checked by the model",
        codes: &[
            InvalidRequest,
            InvalidConsistencyLevel,
            InvalidDocument,
            SchemaVersionMismatch,
            AmbiguousSchemaVersion,
            UnsupportedOperation,
            IndexNotFound,
            CursorExpired,
        ],
        // A node passes the error of a forwarded request on to its client.
        applies: |case| case.request.arrival.client.is_none_or(|client| MODEL_CLIENTS.contains(&client.0)),
    },
    Reason {
        name: "excused: no such keyspace",
        codes: &[KeyspaceNotFound],
        applies: |case| case.request.arrival.names_missing_keyspace,
    },
    Reason {
        name: "excused: not a replica of the key",
        codes: &[InvalidRequest],
        applies: |case| case.request.arrival.explains_a_key,
    },
    Reason {
        name: "excused: too few nodes after a drain",
        codes: &[InvalidRequest],
        applies: |case| case.log.may_lack_nodes(case.request.arrival.replication),
    },
    Reason {
        name: "excused: setting above the limit",
        codes: &[ValueTooLarge],
        applies: |case| {
            let workload = &case.plan.workload;
            case.request.arrival.kind == Kind::Metadata
                && workload.target == WorkloadKind::Settings
                && workload.value_bytes_most > SETTING_BYTES_MAX
        },
    },
    Reason {
        name: "excused: command refused",
        codes: &[AlreadyExists, NotFound, IndexNotFound, InvalidState, Conflict],
        applies: |case| case.request.arrival.kind == Kind::Metadata,
    },
    Reason {
        name: "excused: access control",
        codes: &[Unauthenticated, PermissionDenied],
        applies: |case| case.plan.operator.access && (!case.is_calm() || case.meets(Episode::Drill)),
    },
    Reason {
        name: "excused: older cluster version",
        codes: &[UpgradeRequired],
        applies: |case| case.plan.version.is_some(),
    },
    Reason {
        name: "excused: no local replica",
        codes: &[Unavailable, InvalidConsistencyLevel],
        applies: |case| case.request.error.cause == Some(Cause::NoLocalReplica),
    },
    Reason {
        name: "excused: forwarded attempt superseded",
        codes: &[ClockSkew],
        applies: |case| case.request.arrival.client.is_none(),
    },
    Reason {
        name: "excused: pages exceed the memory",
        codes: &[Overloaded],
        applies: |case| {
            let workload = &case.plan.workload;
            let in_progress = |micros: u64| case.load.in_progress(micros.saturating_sub(case.zero_micros));
            // The scans of such a moment stay in the queue for up to a timeout.
            let step_micros = case.plan.cluster.coordinator_timeout_micros / 4;
            let earlier = (0..=4).map(|steps| case.request.arrival.at_micros.saturating_sub(steps * step_micros));
            let pages = || earlier.clone().chain([case.request.ended_micros]).map(in_progress).max().unwrap_or(0);
            let page_bytes = workload.key_count as u64 * workload.value_bytes_least as u64;
            let mut memories = case.plan.load.machines.iter().map(|machine| machine.resources.memory_bytes);
            workload.read_by == crate::scenario::ReadBy::Scan
                && memories.any(|memory| memory > 0 && pages() * page_bytes > memory / 4)
        },
    },
    Reason {
        // The load checks bound what this lets pass.
        name: "excused: a resource is saturated",
        codes: &[Unavailable, Overloaded, Timeout],
        applies: |case| {
            // Admission control takes a timeout to learn that the pressure is gone.
            let from = case
                .request
                .arrival
                .at_micros
                .saturating_sub(case.zero_micros + case.plan.cluster.coordinator_timeout_micros);
            !case.is_calm()
                && case.load.is_saturated(&(from..case.request.ended_micros.saturating_sub(case.zero_micros)))
        },
    },
    Reason {
        name: "excused: buggify leaves little room",
        codes: &[Unavailable, Overloaded],
        applies: |case| case.request.error.cause == Some(Cause::Backlog) && case.has_site(|site| site == SMALL_OUTBOX),
    },
    Reason {
        name: "excused: contention",
        codes: &[Conflict, Timeout, Unavailable],
        applies: |case| {
            let FailedRequest { arrival, error, .. } = case.request;
            error.cause == Some(Cause::Contention)
                || (error.code == Conflict && matches!(arrival.kind, Kind::Transact | Kind::Register))
        },
    },
    Reason {
        name: "excused: index missing or being built",
        codes: &[Unavailable, IndexNotFound],
        applies: |case| {
            case.request.arrival.is_query
                && (case.request.error.code == IndexNotFound || case.meets(Episode::CatalogChange))
        },
    },
    Reason {
        name: "excused: catalog changing",
        codes: &[KeyspaceNotFound],
        applies: |case| case.meets(Episode::CatalogChange),
    },
    Reason {
        name: "excused: keyspace removed meanwhile",
        codes: &[KeyspaceNotFound, Unavailable],
        applies: |case| case.meets(Episode::Removal),
    },
    Reason {
        name: "excused: mistaken operator",
        codes: &[InvalidRequest],
        applies: |case| case.request.arrival.kind == Kind::Metadata && case.meets(Episode::Disaster),
    },
    Reason {
        name: "excused: feed restarted after a loss",
        codes: &[CursorExpired],
        applies: |case| case.meets(Episode::Disaster),
    },
    Reason { name: "excused: disaster", codes: OUTAGE, applies: |case| case.meets(Episode::Disaster) },
    Reason {
        name: "excused: fault",
        codes: OUTAGE,
        applies: |case| {
            case.timeline.disturbances.iter().any(|fault| case.overlaps(&fault.during)) || case.meets(Episode::Drill)
        },
    },
    Reason {
        name: "excused: node restarting",
        codes: OUTAGE,
        applies: |case| {
            case.log
                .episodes
                .iter()
                .any(|(episode, during)| matches!(episode, Episode::Restart(_)) && case.overlaps(during))
        },
    },
    Reason { name: "excused: reconfiguration", codes: OUTAGE, applies: |case| case.meets(Episode::Reconfiguration) },
    Reason {
        name: "excused: damaged disk",
        codes: &[Timeout, Unavailable, NoCluster, KeyspaceNotFound, CorruptData],
        applies: |case| {
            case.timeline
                .disturbances
                .iter()
                .any(|fault| fault.damages && case.overlaps(&(fault.during.start..u64::MAX)))
        },
    },
    Reason {
        name: "excused: wrong clock",
        codes: &[ClockSkew, Timeout, Unavailable],
        applies: |case| {
            // Timestamps from a fast clock outlast its correction.
            let mut begun =
                case.timeline.disturbances.iter().filter(|fault| fault.during.start <= case.request.ended_micros);
            let moves_clocks = |key| crate::fault::all().any(|declared| declared.key == key && declared.moves_clocks());
            let tolerated = case.plan.cluster.max_clock_offset_micros / 4;
            case.plan
                .clocks
                .iter()
                .any(|clock| clock.skew_micros.unsigned_abs() > tolerated || clock.drift_ppm.abs() > 100)
                || begun.any(|fault| moves_clocks(fault.key))
        },
    },
    Reason {
        name: "excused: lossy network",
        codes: OUTAGE,
        applies: |case| !case.is_calm() && case.plan.network.loss_ppm > 0,
    },
    Reason {
        name: "excused: buggify refuses or stalls",
        codes: &[Timeout, Unavailable, Overloaded],
        applies: |case| !case.is_calm() && case.has_site(is_disruptive),
    },
    Reason {
        name: "excused: hardware too slow for the timeout",
        codes: &[Timeout, Unavailable, Overloaded],
        applies: |case| {
            let arrival = case.request.arrival;
            let timeout_micros = arrival.timeout_micros / case.steps();
            // Admission refuses requests while the admitted ones take over half of the timeout.
            let timeout_micros = timeout_micros / if case.request.error.code == Overloaded { 2 } else { 1 };
            !case.is_calm() && case.plan.cluster.nodes().any(|node| !is_fast_enough(case.plan, node, timeout_micros))
        },
    },
];

/// Whether a buggify site makes a healthy node refuse a request, or holds one for a good part of a timeout.
pub(crate) fn is_disruptive(site: &str) -> bool {
    let refusing = ["a node has room for few requests", "a replica refuses although it has room", SMALL_OUTBOX];
    site.contains(" stalls") || refusing.contains(&site)
}

/// A failed request in its run.
struct Case<'r> {
    request: &'r FailedRequest,
    plan: &'r Scenario,
    timeline: &'r Timeline,
    log: &'r Log,
    load: &'r LoadRecord,
    zero_micros: u64,
}

impl Case<'_> {
    fn is_calm(&self) -> bool {
        self.log.calm_micros.is_some_and(|calm| self.request.arrival.at_micros >= calm)
    }

    fn overlaps(&self, during: &Range<u64>) -> bool {
        let is_over = self.is_calm() && Some(during.start) < self.log.calm_micros;
        !is_over
            && during.start <= self.request.ended_micros
            && self.request.arrival.at_micros <= during.end.saturating_add(RECOVERY_MICROS)
    }

    /// The consensus writes in a row that the request needs or waits for. A cluster's first transaction also changes the metadata.
    fn steps(&self) -> u64 {
        let FailedRequest { arrival, ended_micros, .. } = self.request;
        let is_first = self.log.first_transaction_micros.is_none_or(|first| arrival.at_micros < first);
        let own = if arrival.is_transaction { TRANSACTION_STEPS + u64::from(is_first) } else { 1 };
        // A node may forward a transaction's write to an internal keyspace.
        let may_be_held = arrival.is_transaction || arrival.client.is_none();
        let meets_hold = self.log.hold_micros.range(arrival.at_micros..=*ended_micros).next().is_some();
        if may_be_held && meets_hold { own + HOLD_STEPS } else { own }
    }

    fn has_site(&self, is_wanted: fn(&str) -> bool) -> bool {
        self.plan
            .buggify_sites
            .as_ref()
            .map_or(self.plan.cluster.buggify, |sites| sites.iter().any(|site| is_wanted(site)))
    }

    fn meets(&self, wanted: Episode) -> bool {
        self.log.episodes.iter().any(|(episode, during)| *episode == wanted && self.overlaps(during))
    }

    /// A node answers these from its memory, so nothing makes one time out before its time.
    fn times_out_without_waiting(&self) -> bool {
        use Kind::{AwaitTransaction, BackupHold, ExchangeMarks, Hot, IndexStatus, MigrationReport, Repair};
        let FailedRequest { arrival, ended_micros, error } = self.request;
        let is_local = matches!(
            arrival.kind,
            AwaitTransaction | BackupHold | ExchangeMarks | Hot | IndexStatus | MigrationReport | Repair
        );
        is_local && error.code == Timeout && *ended_micros < arrival.at_micros + arrival.timeout_micros
    }
}

/// The judge's result.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Ruling {
    requests: u64,
    /// How often each reason was used.
    pub(in crate::run) excused: BTreeMap<&'static str, u64>,
    unexplained: Vec<String>,
}

pub(in crate::run) fn rule(log: &Log, plan: &Scenario, observed: &Observed) -> Ruling {
    let zero_micros = observed.zero_micros;
    let mut ruling = Ruling { requests: log.requests, ..Ruling::default() };
    for request @ FailedRequest { arrival, error, ended_micros } in &log.failed {
        let case = Case { request, plan, timeline: &observed.timeline, log, load: &observed.load, zero_micros };
        let reason = REASONS.iter().find(|reason| reason.codes.contains(&error.code) && (reason.applies)(&case));
        match reason.filter(|_| !case.times_out_without_waiting()) {
            Some(reason) => *ruling.excused.entry(reason.name).or_default() += 1,
            None => ruling.unexplained.push(format!(
                "{:?} on {} at {:.3} s{} failed after {} ms as {}: {}",
                arrival.kind,
                arrival.node,
                (arrival.at_micros as f64 - zero_micros as f64) / 1e6,
                if case.is_calm() { ", in the calm phase," } else { "" },
                (ended_micros - arrival.at_micros) / 1_000,
                error.code,
                error.message
            )),
        }
    }
    for id in log.aborted.intersection(&log.committed) {
        ruling
            .unexplained
            .push(format!("transaction {id} was reported as aborted to a node, and as committed to its client"));
    }
    ruling
}

impl Ruling {
    pub(in crate::run) fn fact(&self) -> ExpectationFact {
        let observed = format!("{} without", self.unexplained.len());
        verdict::row("errors have a reason", "0 without", ["0 without", &observed], self.requests, &self.unexplained)
    }
}
