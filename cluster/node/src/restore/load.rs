//! Writes a batch of rows through concurrent clients.
//!
//! ```text
//!   read the key ─▶ decide ─▶ write         a retry starts with the read, so it does not add a sibling that is already there
//! ```

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use engine::world::{Clock, probe};

use super::plan::{Plan, StatedVersions};
use super::rows::LiveRow;
use super::target::{Retry, first_cell};
use super::{Existing, Progress, describe_keyspace};
use crate::cells::{Address, Column, Rows, Selection};
use crate::client::requester::{Changed, Requester};
use crate::client::{Condition, Entry};
use crate::metadata::{Conflict, Kind};
use crate::outcome::{Error, FailureKind, Level};
use crate::rpc::together;
use crate::versioning::{Expiry, SIBLING_BYTES_MAX, has_expired};

/// How many siblings a replica accepts from clients (`versioning/siblings.rs`).
const SIBLINGS_MAX: usize = 100;

enum Outcome {
    Written,
    Unchanged,
    Kept,
    Expired,
    Rejected(String),
}

#[derive(Debug, PartialEq, Eq)]
enum Action {
    /// Write these values beside the current ones.
    Add(Vec<Bytes>),
    Replace,
    Keep,
}

/// A key that holds only some of the wanted siblings gets the rest under every policy: an interrupted restore leaves it so.
fn decide(wanted: &[Bytes], current: &[Bytes], overwrites: bool) -> Action {
    let mut missing = wanted.to_vec();
    for value in current {
        match missing.iter().rposition(|wanted| wanted == value) {
            Some(position) => _ = missing.remove(position),
            None if overwrites => return Action::Replace,
            None => return Action::Keep,
        }
    }
    Action::Add(missing)
}

/// The newest siblings that a client can write. Replicas that merge concurrent writes can exceed these limits.
fn writable(values: &[Bytes]) -> &[Bytes] {
    let mut bytes = 0;
    let older = values.iter().take(SIBLINGS_MAX).skip(1).take_while(|value| {
        bytes += value.len();
        bytes <= SIBLING_BYTES_MAX
    });
    &values[..values.len().min(1 + older.count())]
}

pub(super) struct Loader<'a> {
    retry: Retry<'a>,
    level: Level,
    overwrites: bool,
    is_wide: bool,
    is_linearizable: bool,
    schema_versions: Option<StatedVersions>,
}

impl<'a> Loader<'a> {
    pub(super) fn new(plan: &Plan, retry: Retry<'a>) -> Self {
        Self {
            schema_versions: plan.schema_versions,
            retry,
            level: plan.level(),
            overwrites: plan.record.existing == Some(Existing::Overwrite),
            is_wide: matches!(plan.source.kind, Kind::Wide(_)),
            is_linearizable: plan.settings.conflict == Conflict::Linearizable,
        }
    }

    /// Loads and counts the rows. Returns a message for each rejected one.
    pub(super) async fn load(
        &self,
        clients: &mut [Requester],
        batch: &[LiveRow],
        progress: &mut Progress,
    ) -> Result<Vec<String>, Error> {
        let next = AtomicUsize::new(0);
        let workers = clients.iter_mut().map(|client| Box::pin(self.work(client, batch, &next))).collect();
        let mut rejections = Vec::new();
        for outcomes in together(workers).await {
            for outcome in outcomes? {
                match outcome {
                    Outcome::Written => progress.written += 1,
                    Outcome::Unchanged => progress.unchanged += 1,
                    Outcome::Kept => progress.kept += 1,
                    Outcome::Expired => progress.expired += 1,
                    Outcome::Rejected(reason) => {
                        progress.rejected += 1;
                        rejections.push(format!("{} rejected {reason}", describe_keyspace(&progress.keyspace)));
                    }
                }
            }
        }
        Ok(rejections)
    }

    async fn work(&self, client: &mut Requester, batch: &[LiveRow], next: &AtomicUsize) -> Result<Vec<Outcome>, Error> {
        let mut outcomes = Vec::new();
        while let Some(row) = batch.get(next.fetch_add(1, Ordering::Relaxed)) {
            let outcome = self.load_row(client, row).await;
            // A final failure stops the other workers too.
            outcomes.push(outcome.inspect_err(|_| next.store(batch.len(), Ordering::Relaxed))?);
        }
        Ok(outcomes)
    }

    async fn load_row(&self, client: &mut Requester, row: &LiveRow) -> Result<Outcome, Error> {
        let rejected = |reason: String| Ok(Outcome::Rejected(format!("key `{}`: {reason}", row.key.escape_ascii())));
        let began = self.retry.clock.now();
        let values = writable(&row.values);
        client.set_schema_version(self.schema_versions.and_then(|versions| versions.of(row.side)));
        client.set_expiry(row.expires.map(|_| Expiry::of_stored(row.expires)));
        loop {
            match self.attempt(client, row, values).await {
                Ok(Outcome::Written | Outcome::Unchanged) if values.len() < row.values.len() => {
                    return rejected(format!("only the newest {} of {} siblings fit", values.len(), row.values.len()));
                }
                Err(failure) if failure.kind == FailureKind::BadRequest => {
                    return rejected(failure.message);
                }
                Err(failure) => self.retry.back_off(began, failure).await?,
                outcome => return outcome,
            }
        }
    }

    async fn attempt(
        &self,
        client: &mut Requester,
        LiveRow { key, expires, .. }: &LiveRow,
        wanted: &[Bytes],
    ) -> Result<Outcome, Error> {
        let level = self.level;
        let timeout = self.retry.timeout;
        let current = self.read(client, key).await?;
        // An expired row replaces nothing, like a deleted one. Where the key is absent, the cluster's clock decides.
        let seems_expired = has_expired(*expires, || self.retry.clock.wall());
        let overwrites = self.overwrites && !seems_expired;
        let is_same_expiry = current.expires.map(|time| time.micros) == expires.map(NonZeroU64::get);
        let (values, mut context) = match decide(wanted, &current.values, overwrites) {
            Action::Keep => {
                probe("restore: a newer value is kept");
                return Ok(Outcome::Kept);
            }
            Action::Add(_) if overwrites && !is_same_expiry => (wanted.to_vec(), current.context),
            Action::Add(missing) if missing.is_empty() => return Ok(Outcome::Unchanged),
            Action::Add(missing) => (missing, Bytes::new()),
            Action::Replace => (wanted.to_vec(), current.context),
        };
        // The oldest sibling goes first, which preserves their order.
        for value in values.into_iter().rev() {
            if self.is_linearizable && !overwrites {
                let changed = client
                    .put_or_delete_if(key.clone(), Some(value), Some(Condition::Absent), Some(level), timeout)
                    .await
                    .result?;
                if matches!(changed, Changed::Differs(_)) {
                    return Ok(Outcome::Kept);
                }
            } else {
                client
                    .put_knowing(key.clone(), value, std::mem::take(&mut context), Some(level), timeout)
                    .await
                    .result?;
            }
        }
        let is_expired = seems_expired && self.read(client, key).await?.values.is_empty();
        Ok(if is_expired { Outcome::Expired } else { Outcome::Written })
    }

    async fn read(&self, client: &mut Requester, key: &Bytes) -> Result<Entry, Error> {
        let stored = client.read(key.clone(), Some(self.level), self.retry.timeout).await.result?;
        if !self.is_wide || stored.values.is_empty() {
            return Ok(stored);
        }
        // A stored cell may be hidden by a tombstone of its row, family or column.
        let Address { row, family, qualifier, timestamp } = Address::of_key(key).map_err(Error::invalid_request)?;
        let column = Selection::of(&Rows::One(row), &[Column { family, qualifier: Some(qualifier) }]);
        let cell = Selection { since: timestamp, before: timestamp.saturating_add(1), ..column };
        let value = first_cell(client, cell, self.level, self.retry.timeout).await?;
        let mut visible = Entry::default();
        visible.values.extend(value);
        Ok(visible)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_load_adds_only_the_missing_siblings() {
        let values = |text: &'static str| text.split_whitespace().map(Bytes::from).collect::<Vec<_>>();
        let wanted = values("a b a");
        assert_eq!(decide(&wanted, &values("a"), false), Action::Add(values("a b")));
        assert_eq!(decide(&wanted, &values("b a a"), true), Action::Add(Vec::new()));
        assert_eq!(decide(&wanted, &values("a c"), false), Action::Keep);
        assert_eq!(decide(&wanted, &values("a c"), true), Action::Replace);
    }

    #[test]
    fn siblings_beyond_the_write_limits_are_detected() {
        assert_eq!(writable(&vec![Bytes::new(); 101]).len(), 100);
        assert_eq!(writable(&vec![Bytes::from(vec![0; SIBLING_BYTES_MAX]); 3]).len(), 2);
        assert_eq!(writable(&[Bytes::from(vec![0; 4 * SIBLING_BYTES_MAX])]).len(), 1);
    }
}
