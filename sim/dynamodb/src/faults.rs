//! Which request meets which fault. A fault is named after its request: `stale-read@GetItem.3` hits the third GetItem.
//!
//! A retry keeps the number of the request that failed, so leaving out one fault seldom moves another. No retry fails, so an SDK's
//! default number of attempts is always enough.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use engine::world::Rng;

/// The operations that a fault can hit.
const OPERATIONS: [&str; 10] = [
    "GetItem",
    "PutItem",
    "UpdateItem",
    "DeleteItem",
    "Query",
    "Scan",
    "BatchGetItem",
    "BatchWriteItem",
    "TransactGetItems",
    "TransactWriteItems",
];

/// What DynamoDB may do to a correct request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    /// An eventually consistent read misses recent writes.
    StaleRead,
    /// So does a read of an index.
    IndexLag,
    /// A transaction meets another client's.
    Conflict,
    /// The request is throttled.
    Throttling,
    /// Some items of a batch are.
    Unprocessed,
    /// A page ends early.
    ShortPage,
    /// A write is applied, and the response is an error.
    LostResponse,
}

impl FaultKind {
    /// With their names, and what they do.
    pub const ALL: [(Self, &str, &str); 7] = [
        (Self::StaleRead, "stale-read", "read the table as it was before recent writes"),
        (Self::IndexLag, "index-lag", "read the index as it was before recent writes"),
        (Self::Conflict, "conflict", "was cancelled by a TransactionConflict"),
        (Self::Throttling, "throttling", "was throttled"),
        (Self::Unprocessed, "unprocessed", "left some items unprocessed"),
        (Self::ShortPage, "short-page", "ended its page early"),
        (Self::LostResponse, "lost-response", "was applied, but answered with an error 500"),
    ];

    /// As `--faults` takes it.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// What it did to a request.
    pub fn effect(self) -> &'static str {
        Self::ALL[self as usize].2
    }

    pub(crate) fn is_error(self) -> bool {
        matches!(self, Self::Conflict | Self::Throttling | Self::LostResponse)
    }
}

/// One fault of one request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fault {
    /// What happens.
    pub kind: FaultKind,
    /// Such as `GetItem`.
    pub operation: String,
    /// Counts the requests of that operation from 1, without the retries.
    pub number: u64,
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}@{}.{}", self.kind.name(), self.operation, self.number)
    }
}

/// The faults of a run: some kinds at the seed's rates, and some single ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Faults {
    kinds: BTreeSet<FaultKind>,
    single: BTreeSet<Fault>,
}

impl Faults {
    /// Exactly these.
    pub fn only(faults: impl IntoIterator<Item = Fault>) -> Self {
        Self { kinds: BTreeSet::new(), single: faults.into_iter().collect() }
    }

    /// The kinds that a request meets if they apply to it. Each seed leaves some kinds out, and makes others frequent.
    pub(crate) fn of_request(&self, seed: u64, operation: &str, number: u64) -> BTreeSet<FaultKind> {
        let strikes = |kind: &FaultKind| {
            let fault = Fault { kind: *kind, operation: operation.to_string(), number };
            let rng = Rng::from_seed(seed);
            let percent = *rng.fork(kind.name()).pick(&[0, 5, 20, 50]).expect("there are rates");
            self.single.contains(&fault)
                || (self.kinds.contains(kind) && rng.fork(&fault.to_string()).chance(percent, 100))
        };
        FaultKind::ALL.into_iter().map(|(kind, ..)| kind).filter(strikes).collect()
    }
}

impl FromStr for Faults {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut faults = Self::default();
        for part in text.split(',').map(str::trim).filter(|part| *part != "none") {
            let (name, request) = part.split_once('@').map_or((part, None), |(name, request)| (name, Some(request)));
            let kinds =
                Vec::from_iter(FaultKind::ALL.into_iter().filter(|it| it.1 == name || part == "all").map(|it| it.0));
            let request = request
                .map(|it| it.split_once('.').and_then(|(operation, number)| Some((operation, number.parse().ok()?))));
            match (&kinds[..], request) {
                ([_, ..], None) => faults.kinds.extend(kinds),
                ([_], Some(Some((operation, _)))) if !OPERATIONS.contains(&operation) => {
                    return Err(format!("no fault hits `{operation}`: expected one of {}", OPERATIONS.join(", ")));
                }
                ([kind], Some(Some((operation, number @ 1..)))) => {
                    faults.single.insert(Fault { kind: *kind, operation: operation.to_string(), number });
                }
                _ => {
                    let names = FaultKind::ALL.map(|it| it.1).join(", ");
                    return Err(format!(
                        "unknown fault `{part}`: expected all, none, one of {names}, or one such as stale-read@GetItem.3"
                    ));
                }
            }
        }
        Ok(faults)
    }
}
