//! The state behind the faulty store: what may strike the current request, what it has done, and the recent writes.
//!
//! A stale read returns an item as it was before writes of the last second, so it returns only what was committed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use stormglass_dynamodb::store::{Address, Stored};
use stormglass_dynamodb::{Error, ErrorKind};

use crate::faults::FaultKind;
use crate::reply::throttled;

/// For how long a write can be missed or deferred.
pub(crate) const LAG: Duration = Duration::from_secs(1);

/// For how long DynamoDB remembers a `ClientRequestToken`.
const TOKEN_LIFETIME: Duration = Duration::from_secs(600);

/// An item before and after a write.
#[derive(Debug, Clone)]
pub(crate) struct Written {
    pub(crate) before: Option<Bytes>,
    pub(crate) after: Option<Bytes>,
}

/// One execution of a request.
#[derive(Debug, Clone, Default)]
pub(crate) struct Attempt {
    /// The kinds that may hit it, and those of them that the plan has chosen.
    pub(crate) eligible: BTreeSet<FaultKind>,
    pub(crate) armed: BTreeSet<FaultKind>,
    /// Whether later reads can miss its writes.
    pub(crate) lags: bool,
    /// The eligible kinds that had an opportunity, and the armed ones that took it.
    pub(crate) possible: BTreeSet<FaultKind>,
    pub(crate) struck: BTreeSet<FaultKind>,
    /// Whether only `ConsistentRead` has kept it from a stale read.
    pub(crate) has_withstood: bool,
    pub(crate) keys: BTreeSet<Address>,
    pub(crate) searched_table: Option<String>,
    pub(crate) unprocessed: BTreeSet<Address>,
    pub(crate) written: BTreeMap<Address, Written>,
}

impl Attempt {
    /// Notes an opportunity for a fault, and returns whether it strikes.
    pub(crate) fn strikes(&mut self, kind: FaultKind) -> bool {
        if !self.eligible.contains(&kind) {
            return false;
        }
        self.possible.insert(kind);
        if self.armed.contains(&kind) && !(kind.is_error() && self.error().is_some()) {
            self.struck.insert(kind);
        }
        self.struck.contains(&kind)
    }

    pub(crate) fn error(&self) -> Option<FaultKind> {
        self.struck.iter().copied().find(|kind| kind.is_error())
    }

    /// Stops the request if one of these kinds strikes. The session then answers with that kind's error.
    pub(crate) fn pass(&mut self, is_wanted: fn(FaultKind) -> bool) -> Result<(), Error> {
        if FaultKind::all().any(|kind| is_wanted(kind) && self.strikes(kind)) { Err(throttled()) } else { Ok(()) }
    }

    pub(crate) fn touches(&self, address: &Address) -> bool {
        self.keys.contains(address) || self.searched_table.as_ref() == Some(&address.table)
    }
}

pub(crate) struct RecentWrite {
    at: Duration,
    pub(crate) address: Address,
    pub(crate) before: Stored,
}

/// A table that takes no requests yet.
pub(crate) struct Creating {
    pub(crate) until: Duration,
    pub(crate) was_described: bool,
}

pub(crate) struct TokenUse {
    /// What the node sees instead, so that a test can use its token again in the next run.
    pub(crate) alias: u64,
    pub(crate) is_committed: bool,
    since: Duration,
}

#[derive(Default)]
pub(crate) struct Injector {
    pub(crate) attempt: Attempt,
    pub(crate) seed: u64,
    pub(crate) date: Duration,
    /// Whether answers have that date. Otherwise they have the nodes', which is the same in every run.
    pub(crate) shows_date: bool,
    /// Whether the endpoint has compared a time of expiry with it.
    pub(crate) has_used_date: bool,
    elapsed: Duration,
    pub(crate) recent: Vec<RecentWrite>,
    pub(crate) creating: BTreeMap<String, Creating>,
    pub(crate) tokens: BTreeMap<Bytes, TokenUse>,
    aliases: u64,
    /// The key attributes of all tables.
    pub(crate) key_names: BTreeSet<String>,
    /// The tables that may have been written since the last snapshot.
    pub(crate) dirty: BTreeSet<String>,
}

impl Injector {
    pub(crate) fn set_time(&mut self, elapsed: Duration, date: Duration) {
        self.elapsed = elapsed;
        self.date = date;
        self.recent.retain(|write| write.at + LAG >= elapsed);
        self.creating.retain(|_, table| table.until > elapsed);
        self.tokens.retain(|_, token| token.since + TOKEN_LIFETIME > elapsed);
    }

    /// A number from 1 to `most`. It depends on the seed alone, so a fault does the same under each of its names.
    pub(crate) fn extent(&self, most: usize) -> usize {
        1 + (self.seed.wrapping_sub(1) % most.max(1) as u64) as usize
    }

    pub(crate) fn admit_table(&mut self, table: &str) -> Result<(), Error> {
        if self.creating.contains_key(table) {
            return Err(Error::new(ErrorKind::ResourceNotFound, "Requested resource not found"));
        }
        self.attempt.pass(FaultKind::is_refusal)
    }

    /// In a batch, the first key is never left unprocessed, the second always, and of the others every second one.
    pub(crate) fn admit(&mut self, address: &Address) -> Result<(), Error> {
        self.admit_table(&address.table)?;
        let attempt = &mut self.attempt;
        let place = attempt.keys.len() as u64;
        let is_chosen = place == 1 || (place > 1 && place % 2 == self.seed % 2);
        if attempt.keys.insert(address.clone()) && is_chosen && attempt.strikes(FaultKind::Unprocessed) {
            attempt.unprocessed.insert(address.clone());
        }
        if attempt.unprocessed.contains(address) { Err(throttled()) } else { Ok(()) }
    }

    pub(crate) fn note_write(&mut self, address: Address, before: Stored, after: Option<Bytes>) {
        self.attempt.written.insert(address.clone(), Written { before: item_of(&before).cloned(), after });
        if self.attempt.lags {
            self.recent.push(RecentWrite { at: self.elapsed, address, before });
        } else {
            self.recent.retain(|write| write.address != address);
        }
    }

    /// Whether a read that could miss a write does.
    pub(crate) fn misses(&mut self, kind: FaultKind, is_consistent: bool) -> bool {
        self.attempt.has_withstood |= is_consistent && self.attempt.armed.contains(&kind);
        !is_consistent && self.attempt.strikes(kind)
    }

    /// Another item that a key has recently had.
    pub(crate) fn earlier(&self, address: &Address, current: &Stored) -> Option<Stored> {
        let differs = |write: &&RecentWrite| write.address == *address && item_of(&write.before) != item_of(current);
        let writes: Vec<_> = self.recent.iter().rev().filter(differs).collect();
        writes.get(self.extent(writes.len()) - 1).map(|write| write.before.clone())
    }

    pub(crate) fn token(&mut self, token: &Bytes) -> &mut TokenUse {
        self.aliases += 1;
        let unused = TokenUse { alias: self.aliases, is_committed: false, since: self.elapsed };
        self.tokens.entry(token.clone()).or_insert(unused)
    }
}

fn item_of(stored: &Stored) -> Option<&Bytes> {
    stored.as_ref().map(|(item, _)| item)
}
