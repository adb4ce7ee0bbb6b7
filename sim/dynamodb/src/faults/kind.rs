//! What DynamoDB may do to a correct request.
//! Each kind names the page of AWS's documentation that allows it.

const CONSISTENCY: &str = "amazondynamodb/latest/developerguide/HowItWorks.ReadConsistency.html";
const ERRORS: &str = "amazondynamodb/latest/developerguide/Programming.Errors.html";
const PAGES: &str = "amazondynamodb/latest/developerguide/Query.Pagination.html";
const TIME_TO_LIVE: &str = "amazondynamodb/latest/developerguide/TTL.html";
const TRANSACTIONS: &str = "amazondynamodb/latest/APIReference/API_TransactWriteItems.html";
const CREATE_TABLE: &str = "amazondynamodb/latest/APIReference/API_CreateTable.html";
const BATCH_GET: &str = "amazondynamodb/latest/APIReference/API_BatchGetItem.html";
const RETRIES: &str = "sdkref/latest/guide/feature-retry-behavior.html";

/// A kind of fault. A request meets at most one that is an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    StaleRead,
    IndexLag,
    Conflict,
    Throttling,
    Unprocessed,
    ShortPage,
    LostResponse,
    Capacity,
    Unavailable,
    ServerError,
    Reset,
    LateResponse,
    LateWrite,
    ReorderedWrite,
    Creating,
    Shuffled,
    Expiry,
}

/// The name, the effect and the source of each kind, in the order of the enum.
const KINDS: [(FaultKind, &str, &str, &str); 17] = [
    (FaultKind::StaleRead, "stale-read", "read the table as it was before recent writes", CONSISTENCY),
    (FaultKind::IndexLag, "index-lag", "read the index as it was before recent writes", CONSISTENCY),
    (FaultKind::Conflict, "conflict", "was cancelled by a TransactionConflict", TRANSACTIONS),
    (FaultKind::Throttling, "throttling", "was throttled", ERRORS),
    (FaultKind::Unprocessed, "unprocessed", "left some items unprocessed", ERRORS),
    (FaultKind::ShortPage, "short-page", "ended its page early", PAGES),
    (FaultKind::LostResponse, "lost-response", "was applied, but answered with an error 500", ERRORS),
    (FaultKind::Capacity, "capacity", "was cancelled for lack of capacity", TRANSACTIONS),
    (FaultKind::Unavailable, "unavailable", "was answered with an error 503", ERRORS),
    (FaultKind::ServerError, "server-error", "was not applied, and answered with an error 500", ERRORS),
    (FaultKind::Reset, "reset", "was executed, but its connection was reset", RETRIES),
    (FaultKind::LateResponse, "late-response", "was executed, but answered late", RETRIES),
    (FaultKind::LateWrite, "late-write", "got an error 500, and was applied after the next request", ERRORS),
    (FaultKind::ReorderedWrite, "reordered-write", "got an error 500, and was applied after a later write", ERRORS),
    (FaultKind::Creating, "creating", "left its table CREATING for a while", CREATE_TABLE),
    (FaultKind::Shuffled, "shuffled", "returned its items in another order", BATCH_GET),
    (FaultKind::Expiry, "expiry", "came just after the expired items were deleted", TIME_TO_LIVE),
];

impl FaultKind {
    /// Every kind.
    pub fn all() -> impl Iterator<Item = Self> {
        KINDS.into_iter().map(|(kind, ..)| kind)
    }

    /// As `--faults` takes it.
    pub fn name(self) -> &'static str {
        KINDS[self as usize].1
    }

    /// What it did to a request.
    pub fn effect(self) -> &'static str {
        KINDS[self as usize].2
    }

    /// The URL of the page that allows it.
    pub fn source(self) -> String {
        format!("https://docs.aws.amazon.com/{}", KINDS[self as usize].3)
    }

    /// Whether the request fails before it reads or writes an item.
    pub(crate) fn is_refusal(self) -> bool {
        self.is_cancellation() || matches!(self, Self::Throttling | Self::Unavailable | Self::ServerError)
    }

    pub(crate) fn is_cancellation(self) -> bool {
        matches!(self, Self::Conflict | Self::Capacity)
    }

    pub(crate) fn is_deferral(self) -> bool {
        matches!(self, Self::LateWrite | Self::ReorderedWrite)
    }

    pub(crate) fn is_staleness(self) -> bool {
        matches!(self, Self::StaleRead | Self::IndexLag)
    }

    /// Whether its effect ends after a time.
    pub(crate) fn is_timed(self) -> bool {
        self.is_staleness() || self.is_deferral() || self == Self::Creating
    }

    /// Whether the client may see the request fail.
    pub(crate) fn is_error(self) -> bool {
        self.is_refusal() || self.is_deferral() || matches!(self, Self::LostResponse | Self::Reset | Self::LateResponse)
    }

    /// Whether it can hit an operation. For the rest, what the request does to the store decides, so new operations need no entry.
    pub(crate) fn fits(self, operation: &str) -> bool {
        match self {
            Self::Conflict | Self::Capacity => operation.contains("Transact"),
            Self::Unprocessed => operation.starts_with("Batch"),
            Self::Shuffled => operation == "BatchGetItem",
            Self::Creating => operation == "CreateTable",
            Self::Expiry => super::ITEM_OPERATIONS.contains(&operation),
            _ => true,
        }
    }

    /// The percentages of requests, of which a seed picks one. Errors that resemble others are rarer, so that most requests succeed.
    pub(super) fn rates(self) -> [u64; 4] {
        match self {
            Self::Unavailable | Self::ServerError | Self::Reset | Self::LateResponse | Self::LateWrite => [0, 0, 5, 20],
            _ => [0, 5, 20, 50],
        }
    }
}
