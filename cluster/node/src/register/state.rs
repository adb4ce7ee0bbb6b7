//! A register while a ballot works on it: its value, a transaction's intent, and the changes that its feed lacks.
//!
//! ```text
//!   resolve a decided intent ─▶ delete an expired value ─▶ write, or stage an intent ─▶ the row to propose
//! ```

use super::{Ballot, Current, Ended, Resolution, Written};
use stormglass_model::versioning::{Agreed, Cause, Holder, Intent, Outbox, ReadRow, Receipts, Row, Stamp, Tagged};

/// The newest row of the majority that promised a ballot.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Newest<'r> {
    pub row: Option<&'r ReadRow>,
    pub is_chosen: bool,
    /// If so, the batch begins by deleting the value.
    pub has_expired: bool,
    /// The same for the value of its intent, if that commits.
    pub staged_has_expired: bool,
    /// The keyspace's change feed in the ballot's epoch.
    pub feed: Option<u32>,
}

impl Newest<'_> {
    /// Whether enough versions lie between this row and `ballot` for one request, and for an expiry that precedes it.
    /// Otherwise the batch needs a higher ballot.
    pub(crate) fn has_room_below(&self, ballot: Ballot) -> bool {
        let may_expire = self.has_expired || self.staged_has_expired;
        !may_expire || self.versions_up_to(ballot) >= 2
    }

    /// How many versions of the ballot's node certainly exceed those of the row.
    pub(crate) fn versions_up_to(&self, ballot: Ballot) -> u64 {
        ballot.stamp.time.saturating_sub(self.row.map_or(0, |row| row.row.stamp.time))
    }
}

#[derive(Debug, Clone)]
pub(crate) struct State {
    pub(crate) current: Current,
    pub(crate) intent: Option<Intent>,
    /// The feed that gets the changes, if the keyspace has one.
    feed: Option<u32>,
    outbox: Outbox,
    has_expired: bool,
    staged_has_expired: bool,
    pub(crate) is_changed: bool,
    /// The stamp of the last version of this ballot, and how many versions are still to come.
    last: Stamp,
    versions_left: u64,
    pub(crate) versions_used: u64,
}

impl State {
    /// With 0 for `versions`, every write gets the ballot's stamp. That serves to count them.
    pub(crate) fn new(newest: Newest<'_>, ballot: Ballot, versions: u64) -> Self {
        let Newest { row, has_expired, staged_has_expired, feed, .. } = newest;
        Self {
            current: Current::of(row),
            intent: row.and_then(ReadRow::intent).cloned(),
            feed,
            outbox: row.zip(feed).map(|(row, feed)| row.outbox(feed)).unwrap_or_default(),
            has_expired,
            staged_has_expired,
            is_changed: false,
            last: ballot.stamp,
            versions_left: versions,
            versions_used: 0,
        }
    }

    fn next_version(&mut self) -> Stamp {
        self.versions_left = self.versions_left.saturating_sub(1);
        self.versions_used += 1;
        Stamp { time: self.last.time - self.versions_left, ..self.last }
    }

    fn replace(&mut self, version: Stamp, value: Option<Tagged>, cause: Cause) {
        if self.feed.is_some() && (value.is_some() || self.current.value.is_some()) {
            self.outbox.push(version, self.current.value.as_ref(), cause);
        }
        self.current = Current { value, version: Some(version) };
        (self.has_expired, self.is_changed) = (false, true);
    }

    /// Removes what stands before a request: the intent of a decided transaction, and then an expired value.
    pub(crate) fn clear(&mut self, resolution: Option<Resolution>) {
        if let Some(Resolution { transaction, is_committed, changes }) = resolution
            && let Some(intent) = self.intent.take_if(|intent| intent.holder.transaction == transaction)
        {
            self.is_changed = true;
            if let Some((version, value)) = intent.write.filter(|_| is_committed) {
                self.replace(version, value, Cause::Transaction { id: transaction, changes });
                self.has_expired = self.staged_has_expired;
            }
        }
        // The holder of an intent has seen the value alive.
        if self.has_expired && self.intent.is_none() {
            let version = self.next_version();
            self.replace(version, None, Cause::Expiry);
        }
    }

    pub(crate) fn write(&mut self, value: Option<Tagged>) -> Stamp {
        let version = self.next_version();
        self.replace(version, value, Cause::Write);
        version
    }

    /// Returns the version that a commit would give the key.
    pub(crate) fn stage(&mut self, holder: Holder, written: Option<&Written>) -> Stamp {
        let version = self.next_version();
        self.intent = Some(Intent { holder, write: written.map(|written| (version, written.value.clone())) });
        (self.staged_has_expired, self.is_changed) = (false, true);
        version
    }

    /// What a reader learns. An intent matters to it only if it writes, or keeps an expired value.
    pub(crate) fn read(&self) -> Ended {
        match self.intent.clone().filter(|intent| intent.write.is_some() || self.has_expired) {
            Some(intent) => Ended::Covered(self.current.clone(), Box::new(intent)),
            None => Ended::Holds(self.current.clone()),
        }
    }

    pub(crate) fn is_backlogged(&self) -> bool {
        self.outbox.is_full()
    }

    pub(crate) fn changes(&self, feed: u32) -> Ended {
        let outbox = (self.feed == Some(feed)).then_some(&self.outbox);
        Ended::Changes(outbox.map(|outbox| outbox.changes(self.current.value.as_ref())).unwrap_or_default())
    }

    pub(crate) fn trim(&mut self, published: Stamp) {
        self.is_changed |= self.outbox.trim(published);
    }

    /// The row that proposes this state in place of `newest`.
    pub(crate) fn into_row(self, newest: Option<&ReadRow>, ballot: Ballot, receipts: Receipts) -> ReadRow {
        let Current { value, version } = self.current;
        let version = version.unwrap_or(Stamp::NEVER);
        let agreed = match newest.filter(|row| row.version() == version) {
            Some(row) => row.agreed.as_deref().cloned().unwrap_or_else(|| Agreed::after(None, ballot.epoch, version)),
            None => Agreed::after(newest, ballot.epoch, version),
        };
        let expires = value.as_ref().and_then(|value| value.expires);
        let feed = self.feed.filter(|_| expires.is_some() || !self.outbox.is_empty());
        let agreed = (agreed.with_migration(value.as_ref().map_or(0, |value| value.migration)))
            .with_attachments(self.intent, feed.map(|feed| (feed, &self.outbox)))
            .under(ballot.epoch, ballot.partition_promise())
            .with_receipts(receipts, ballot.stamp.time);
        ReadRow::of_agreed(Row { stamp: ballot.stamp, value: value.map(|value| value.value) }, agreed, expires)
    }
}
