//! Which request meets which fault. A single fault is named after its call:
//!
//! ```text
//!   stale-read@GetItem.3                 the third GetItem
//!   stale-read@GetItem:key-5f0c11aa.1    the first GetItem of one key, whatever other requests come before it
//!   stale-read@GetItem:shop.py:32.2      the second GetItem that this line sends
//! ```
//!
//! A retry keeps the names of the request that failed, so leaving out one fault seldom moves another.

mod kind;

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use engine::world::Rng;

pub use self::kind::FaultKind;

const ITEM_OPERATIONS: [&str; 13] = [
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
    "ExecuteStatement",
    "BatchExecuteStatement",
    "ExecuteTransaction",
];

/// Whether faults can hit an operation. All others pass through unchanged.
pub(crate) fn can_hit(operation: &str) -> bool {
    operation == "CreateTable" || ITEM_OPERATIONS.contains(&operation)
}

/// Identifies a call among those of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallName {
    /// Such as `GetItem`.
    pub operation: String,
    /// A call site or a key.
    pub scope: Option<String>,
    /// Counts the calls of that operation and scope from 1.
    pub number: u64,
}

/// One fault of one call.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fault {
    /// What happens.
    pub kind: FaultKind,
    /// To which call.
    pub call: CallName,
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CallName { operation, scope, number } = &self.call;
        let scope = scope.as_ref().map(|scope| format!(":{scope}")).unwrap_or_default();
        write!(formatter, "{}@{operation}{scope}.{number}", self.kind.name())
    }
}

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = || {
            let (name, call) = text.split_once('@')?;
            let (call, number) = call.rsplit_once('.')?;
            Some((kind_named(name)?, call, number.parse().ok().filter(|number| *number > 0)?))
        };
        let Some((kind, call, number)) = parts() else {
            let names: Vec<_> = FaultKind::all().map(FaultKind::name).collect();
            let names = names.join(", ");
            return Err(format!(
                "unknown fault `{text}`: expected all, none, one of {names}, or one such as stale-read@GetItem.3"
            ));
        };
        let (operation, scope) = call.split_once(':').map_or((call, None), |(name, scope)| (name, Some(scope.into())));
        if !can_hit(operation) {
            return Err(format!("no fault hits `{operation}`: expected CreateTable, {}", ITEM_OPERATIONS.join(", ")));
        }
        Ok(Self { kind, call: CallName { operation: operation.to_string(), scope, number } })
    }
}

fn kind_named(name: &str) -> Option<FaultKind> {
    FaultKind::all().find(|kind| kind.name() == name)
}

/// The faults of a run: some kinds at the seed's rates, and some single ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Faults {
    has_all: bool,
    kinds: BTreeSet<FaultKind>,
    single: BTreeSet<Fault>,
}

impl Faults {
    /// Exactly these.
    pub fn only(faults: impl IntoIterator<Item = Fault>) -> Self {
        Self { single: faults.into_iter().collect(), ..Self::default() }
    }

    /// Whether it is `none`.
    pub fn is_none(&self) -> bool {
        *self == Self::default()
    }

    /// The single faults.
    pub fn single(&self) -> &BTreeSet<Fault> {
        &self.single
    }

    /// Whether a kind was asked for by its name.
    pub(crate) fn names(&self, kind: FaultKind) -> bool {
        self.kinds.contains(&kind)
    }

    /// `all` leaves out reordered writes, which fail nearly every application that has an unconditional write.
    pub(crate) fn includes(&self, kind: FaultKind) -> bool {
        self.names(kind) || (self.has_all && kind != FaultKind::ReorderedWrite)
    }

    /// Whether the seed chooses a fault. Each seed leaves some kinds out, and makes others frequent.
    pub(crate) fn draws(&self, seed: u64, fault: &Fault) -> bool {
        self.includes(fault.kind) && {
            let rng = Rng::from_seed(seed);
            let percent = *rng.fork(fault.kind.name()).pick(&fault.kind.rates()).expect("there are rates");
            rng.fork(&fault.to_string()).chance(percent, 100)
        }
    }
}

impl fmt::Display for Faults {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = self.has_all.then_some("all").into_iter().chain(self.kinds.iter().map(|kind| kind.name()));
        let parts: Vec<_> = kinds.map(String::from).chain(self.single.iter().map(Fault::to_string)).collect();
        if parts.is_empty() { formatter.write_str("none") } else { formatter.write_str(&parts.join(",")) }
    }
}

impl FromStr for Faults {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut faults = Self::default();
        for part in text.split(',').map(str::trim).filter(|part| *part != "none") {
            if part == "all" {
                faults.has_all = true;
            } else if let Some(kind) = kind_named(part) {
                faults.kinds.insert(kind);
            } else {
                faults.single.insert(part.parse()?);
            }
        }
        Ok(faults)
    }
}
