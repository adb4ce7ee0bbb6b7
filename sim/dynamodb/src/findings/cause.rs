//! The mistakes that faults expose, with their usual remedies.
//! Several kinds of fault expose the same mistake, which is then reported once.

use crate::faults::FaultKind;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Cause {
    pub(crate) name: &'static str,
    pub(crate) remedy: &'static str,
}

const STALE_READ: Cause =
    Cause { name: "stale-read", remedy: "Read with ConsistentRead, or use the values that the write returns." };
const INDEX_LAG: Cause = Cause {
    name: "index-lag",
    remedy: "A global index is never consistent. Read the table with ConsistentRead, or enforce the rule with a condition.",
};
pub(super) const UNPROCESSED: Cause = Cause {
    name: "unprocessed",
    remedy: "Send UnprocessedItems or UnprocessedKeys again, with backoff, until none are left.",
};
const PAGINATION: Cause = Cause {
    name: "pagination",
    remedy: "Continue from LastEvaluatedKey until there is none, even after a short or empty page.",
};
const CANCELLED: Cause = Cause {
    name: "cancelled",
    remedy: "SDKs do not retry a cancelled transaction. Retry it if its reasons are TransactionConflict, \
             ThrottlingError or ProvisionedThroughputExceeded.",
};
pub(super) const REPEATED_WRITE: Cause = Cause {
    name: "repeated-write",
    remedy: "A retry may follow a write that was applied. Use a transaction, which has a ClientRequestToken, \
             or store an id of the request in the item and check for it.",
};
const REORDERED_WRITE: Cause =
    Cause { name: "reordered-write", remedy: "Make the write conditional on the item's version." };
const NOT_RETRIED: Cause = Cause {
    name: "not-retried",
    remedy: "Retry throttling, errors 500 and 503, timeouts and reset connections, with backoff. \
             A write that failed may have been applied, or may still be.",
};
const RETRY: Cause = Cause {
    name: "retry",
    remedy: "The retry changed the result. Check what the code keeps or counts between two attempts.",
};
const TABLE_NOT_READY: Cause =
    Cause { name: "table-not-ready", remedy: "Wait until DescribeTable says ACTIVE, as the SDK's waiter does." };
const BATCH_ORDER: Cause =
    Cause { name: "batch-order", remedy: "Match the items of a batch by their keys, not by their positions." };
const EXPIRY: Cause = Cause {
    name: "expiry",
    remedy: "An expired item is deleted at any time within days. Treat expired and missing items alike.",
};
pub(super) const RACE: Cause = Cause {
    name: "race",
    remedy: "Update the item with one expression, or write on condition that it is unchanged and retry.",
};

pub(super) const ALL: [Cause; 13] = [
    STALE_READ,
    INDEX_LAG,
    UNPROCESSED,
    PAGINATION,
    CANCELLED,
    REPEATED_WRITE,
    REORDERED_WRITE,
    NOT_RETRIED,
    RETRY,
    TABLE_NOT_READY,
    BATCH_ORDER,
    EXPIRY,
    RACE,
];

pub(super) fn of_fault(kind: FaultKind, was_retried: bool, has_written: bool) -> Cause {
    match kind {
        FaultKind::StaleRead => STALE_READ,
        FaultKind::IndexLag => INDEX_LAG,
        FaultKind::Unprocessed => UNPROCESSED,
        FaultKind::ShortPage => PAGINATION,
        FaultKind::Conflict | FaultKind::Capacity => CANCELLED,
        FaultKind::Creating => TABLE_NOT_READY,
        FaultKind::Shuffled => BATCH_ORDER,
        FaultKind::Expiry => EXPIRY,
        _ if !was_retried => NOT_RETRIED,
        FaultKind::ReorderedWrite => REORDERED_WRITE,
        _ if has_written || kind == FaultKind::LateWrite => REPEATED_WRITE,
        _ => RETRY,
    }
}
