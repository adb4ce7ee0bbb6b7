//! A client that runs transactions in sequence, each with a few reads and writes of random keys and a commit.
//!
//! ```text
//!   begin ─▶ read 3 ─▶ think ─▶ append 2 ─▶ commit ─▶ committed │ conflict │ too old
//!                                              └ abandoned ─▶ unknown, and the client continues as a new process
//! ```

use std::future::Future;
use std::time::Duration;

use engine::world::{Clock, Rng, World};
use engine::{Db, Error, Outcome, Transaction};

use super::layout::{Layout, Object, Place, Unread};
use super::plan::Plan;
use super::record::{Begun, Ended, MicroOperation, Record};
use crate::history::transactions::TransactionModel;
use crate::world::turns;

/// The client abandons one commit in this many.
const GIVE_UP_ONE_IN: u64 = 24;

/// One single-operation transaction in this many is a plain get or put.
const ALONE_ONE_IN: u64 = 4;

/// One transaction in this many only reads one key and writes one. Two of them with swapped keys can cause write skew.
const CROSSES_ONE_IN: u64 = 2;

/// With `Layout::Shelves`, one transaction in this many is a batch with a range deletion.
const CLEARS_ONE_IN: u64 = 3;

/// One client, for one lifetime of the engine process.
pub(super) struct Client<W: World> {
    pub(super) world: W,
    pub(super) db: Db,
    pub(super) plan: std::sync::Arc<Plan>,
    pub(super) record: Record,
    pub(super) rng: Rng,
    pub(super) process: u64,
}

impl<W: World> Client<W> {
    /// Runs transactions. `Err` describes an unexpected error or an invalid read.
    pub(super) async fn run(mut self, transactions: u64) -> Result<(), String> {
        for _ in 0..transactions {
            self.think().await;
            let operations = 1 + self.rng.below(self.plan.operations);
            let begun = self.record.begin(self.process);
            let done = match self.plan.layout {
                Layout::Whole if operations == 1 && self.rng.chance(1, ALONE_ONE_IN) => self.alone(begun).await,
                Layout::Shelves if self.rng.chance(1, CLEARS_ONE_IN) => self.clear(begun).await,
                _ => self.transaction(begun, operations).await,
            };
            let ended = match done {
                Ok(ended) => ended,
                Err(Unread::Refused(Error::Conflict { .. } | Error::PreconditionFailed { .. })) => Ended::Conflict,
                Err(Unread::Refused(Error::SnapshotTooOld { .. })) => Ended::TooOld,
                Err(Unread::Refused(error)) => {
                    return Err(format!("a transaction of process {}: {error}", self.process));
                }
                Err(Unread::Wrong(wrong)) => return Err(format!("process {} found: {wrong}", self.process)),
            };
            self.record.end(begun, ended);
            if ended == Ended::GivenUp {
                self.process = self.record.process();
            }
        }
        Ok(())
    }

    /// Yields to other tasks, or occasionally sleeps.
    async fn think(&mut self) {
        if self.rng.chance(1, 6) {
            let clock = self.world.clock();
            clock.sleep_until(clock.now() + Duration::from_micros(self.rng.within(1..60))).await;
        } else {
            turns(self.rng.below(4)).await;
        }
    }

    fn place(&mut self) -> Place {
        Place { layout: self.plan.layout, key: self.rng.below(self.plan.keys) }
    }

    async fn transaction(&mut self, begun: Begun, operations: u64) -> Result<Ended, Unread> {
        let mut transaction = self.db.transaction(self.plan.isolation);
        let crosses = self.rng.chance(1, CROSSES_ONE_IN);
        let operations = if crosses { 2 } else { operations };
        for number in 0..operations {
            let place = self.place();
            let reads = if crosses { number == 0 } else { self.rng.chance(self.plan.reads_percent, 100) };
            if reads {
                let object = place.read(&mut transaction, &mut self.rng).await?;
                self.record.step(begun, &MicroOperation::read(self.plan.model, place.key, &object.values));
                if self.rng.chance(1, 6) {
                    place.join(&object, &mut transaction);
                }
            } else {
                self.write(begun, place, &mut transaction).await?;
            }
            if !crosses && self.rng.chance(1, 3) {
                self.think().await;
            }
        }
        self.record.commits(begun);
        self.commit(transaction).await
    }

    async fn write(&mut self, begun: Begun, place: Place, transaction: &mut Transaction) -> Result<(), Unread> {
        let value = self.record.value();
        let is_blind = self.plan.model == TransactionModel::RwRegister && place.layout == Layout::Whole;
        let object = if is_blind { Object::default() } else { place.read(transaction, &mut self.rng).await? };
        if self.plan.model == TransactionModel::ListAppend {
            place.append(&object, value, transaction, &mut self.rng);
            self.record.step(begun, &MicroOperation::Appended(place.key, value));
        } else {
            place.write(&object, &[value], transaction, &mut self.rng);
            self.record.step(begun, &MicroOperation::Wrote(place.key, value));
        }
        Ok(())
    }

    async fn commit(&mut self, transaction: Transaction) -> Result<Ended, Unread> {
        let patience = self.rng.chance(1, GIVE_UP_ONE_IN).then(|| self.rng.below(12));
        match in_turns(transaction.commit(), patience).await {
            None => Ok(Ended::GivenUp),
            Some(Ok(_)) => Ok(Ended::Committed),
            Some(Err(error)) if error.outcome() == Outcome::Unknown => Ok(Ended::GivenUp),
            Some(Err(error)) => Err(error.into()),
        }
    }

    /// A get or a put without a transaction.
    async fn alone(&mut self, begun: Begun) -> Result<Ended, Unread> {
        let place = self.place();
        if self.plan.model == TransactionModel::ListAppend || self.rng.chance(self.plan.reads_percent, 100) {
            let object = place.read_alone(&self.db).await?;
            self.record.step(begun, &MicroOperation::read(self.plan.model, place.key, &object.values));
        } else {
            let value = self.record.value();
            self.record.step(begun, &MicroOperation::Wrote(place.key, value));
            self.record.commits(begun);
            place.write_alone(&self.db, value).await?;
        }
        Ok(Ended::Committed)
    }

    /// Reads one register, then writes several in a batch that range-deletes their old rows and requires the row read to be unchanged.
    async fn clear(&mut self, begun: Begun) -> Result<Ended, Unread> {
        let (looked_at, place) = (self.place(), self.place());
        let found = looked_at.look(&self.db).await?;
        if let Some((_, _, object)) = &found {
            self.record.step(begun, &MicroOperation::read(self.plan.model, looked_at.key, &object.values));
        }
        let mut values = Vec::new();
        for key in place.key..self.plan.keys.min(place.key + 2 + self.rng.below(2)) {
            values.push(self.record.value());
            self.record.step(begun, &MicroOperation::Wrote(key, values[values.len() - 1]));
        }
        self.record.commits(begun);
        let seen = found.map(|(name, sequence, _)| (name, sequence));
        place.clear_and_write(&self.db, &values, seen, &mut self.rng).await?;
        Ok(Ended::Committed)
    }
}

/// Awaits a call, for at most `most` scheduler turns if given.
async fn in_turns<T>(call: impl Future<Output = T>, most: Option<u64>) -> Option<T> {
    let Some(most) = most else { return Some(call.await) };
    tokio::select! {
        biased;
        done = call => Some(done),
        () = turns(most) => None,
    }
}
