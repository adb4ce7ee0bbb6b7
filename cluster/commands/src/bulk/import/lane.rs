//! Writes the items of an import. Each lane has its own connection, one batch in flight, and a fixed share of the keys.
//!
//! ```text
//!   item ─▶ written        the item is at fault ─▶ rejected        anything else ─▶ again, followed by the later items of its key
//! ```
//!
//! Writing a value twice is harmless, except that it would add a sibling. In such a keyspace, every attempt reads the keys first and
//! skips the values that are there.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use stormglass_client::{BatchPut, Written};
use stormglass_node::limits::MAX_BATCH_BYTES;
use stormglass_node::outcome::{Error, ErrorCode};
use stormglass_server::formats::{BadRow, Model};
use tokio::sync::mpsc;
use xxhash_rust::xxh3::xxh3_64;

use crate::bulk::keyspace::WriteArguments;
use crate::bulk::nodes::{Backoff, Connection, Nodes};
use crate::error::Failed;

const BATCH_SIZE_LEAST: usize = 8;

/// One write.
#[derive(Debug, Clone)]
pub(super) struct Item {
    /// The row's number and its line. A line may have many rows.
    pub(super) row: u64,
    pub(super) line: u64,
    pub(super) put: BatchPut,
    /// How many equal siblings precede it in the file.
    pub(super) repeat: usize,
}

/// What the user must be told about a row.
#[derive(Debug)]
pub(super) enum Remark {
    Rejected(BadRow),
    Warning(String),
}

/// Each with the number and the line of its row.
type Remarks = Vec<(u64, u64, Remark)>;

type Job = (Vec<Item>, mpsc::UnboundedSender<Result<Remarks, Failed>>);

pub(super) struct Lanes {
    queues: Vec<mpsc::UnboundedSender<Job>>,
    batch_size: usize,
}

impl Lanes {
    pub(super) async fn open(
        nodes: &Arc<Nodes>,
        (model, write): (Model, WriteArguments),
        count: usize,
        batch_size: usize,
    ) -> Result<Self, Failed> {
        let mut queues = Vec::new();
        for position in 0..count {
            let lane = Lane {
                connection: Connection::open(nodes.clone(), position).await?,
                model,
                write,
                batch_size,
                size_now: batch_size,
            };
            let (queue, jobs) = mpsc::unbounded_channel();
            tokio::spawn(lane.run(jobs));
            queues.push(queue);
        }
        Ok(Self { queues, batch_size })
    }

    /// The number of items that gives each lane one batch, with a margin for uneven shares.
    pub(super) fn capacity(&self) -> usize {
        self.queues.len() * (self.batch_size - self.batch_size / 8)
    }

    /// Does not wait: the caller limits what is in flight.
    pub(super) fn submit(&self, items: Vec<Item>) -> Submitted {
        let mut shares = vec![Vec::new(); self.queues.len()];
        for item in items {
            shares[(xxh3_64(&item.put.key) % self.queues.len() as u64) as usize].push(item);
        }
        let (sender, results) = mpsc::unbounded_channel();
        for (queue, share) in self.queues.iter().zip(shares) {
            // A lane that has ended has reported its failure with an earlier job.
            drop(queue.send((share, sender.clone())));
        }
        Submitted { results, missing: self.queues.len(), remarks: Vec::new() }
    }
}

/// Items that the lanes are writing.
pub(super) struct Submitted {
    results: mpsc::UnboundedReceiver<Result<Remarks, Failed>>,
    missing: usize,
    remarks: Remarks,
}

impl Submitted {
    /// Waits until every item is written or rejected. Cancel-safe.
    pub(super) async fn remarks(&mut self) -> Result<Remarks, Failed> {
        while self.missing > 0 {
            let result = self.results.recv().await;
            self.remarks
                .extend(result.ok_or_else(|| Failed::new(ErrorCode::Internal, "a writer of the import failed"))??);
            self.missing -= 1;
        }
        Ok(std::mem::take(&mut self.remarks))
    }
}

struct Lane {
    connection: Connection,
    model: Model,
    write: WriteArguments,
    batch_size: usize,
    /// Shrinks after a failure. A node runs a small batch with less concurrency, so overloaded replicas shed fewer writes.
    size_now: usize,
}

impl Lane {
    async fn run(mut self, mut jobs: mpsc::UnboundedReceiver<Job>) {
        while let Some((items, results)) = jobs.recv().await {
            let result = self.write(items.into()).await.map_err(Failed::from);
            let has_failed = result.is_err();
            if results.send(result).is_err() || has_failed {
                return;
            }
        }
    }

    async fn write(&mut self, mut items: VecDeque<Item>) -> Result<Remarks, Error> {
        let mut remarks = Vec::new();
        let mut backoff = Backoff::new();
        while !items.is_empty() {
            let batch = next_batch(&mut items, self.size_now, self.model);
            let sent = batch.len();
            let outcomes = self.attempt(&batch).await?;
            let (again, failure) = settle(batch, outcomes, &mut remarks);
            let size = if failure.is_some() { self.size_now / 2 } else { self.size_now + self.size_now / 4 };
            self.size_now = size.max(BATCH_SIZE_LEAST).min(self.batch_size);
            match failure {
                Some(failure) => self.connection.recover(&mut backoff, failure, again.len() < sent).await?,
                None => backoff = Backoff::new(),
            }
            again.into_iter().rev().for_each(|item| items.push_front(item));
        }
        Ok(remarks)
    }

    /// Returns the warnings or the failure of each item.
    async fn attempt(&mut self, batch: &[Item]) -> Result<Vec<Result<Vec<String>, Error>>, Error> {
        let Connection { client, nodes, .. } = &self.connection;
        let level = nodes.target.consistency;
        let mut outcomes = vec![None; batch.len()];
        if self.model == Model::Siblings {
            let keys: Vec<Bytes> = batch.iter().map(|item| item.put.key.clone()).collect();
            let reads = client.get_batch(&keys).level(level).await?;
            for ((item, read), outcome) in batch.iter().zip(reads).zip(&mut outcomes) {
                *outcome = match read {
                    Ok(read) => {
                        let copies = read.values.iter().filter(|value| **value == item.put.value).count();
                        (copies > item.repeat).then(|| Ok(Vec::new()))
                    }
                    Err(error) => Some(Err(error)),
                };
            }
        }
        let open = batch.iter().zip(&outcomes).filter(|(_, outcome)| outcome.is_none());
        let puts: Vec<BatchPut> = open.map(|(item, _)| item.put.clone()).collect();
        let written = if puts.is_empty() {
            Vec::new()
        } else {
            self.write.apply_to(client.write_batch(puts).level(level)).await?
        };
        for (outcome, written) in outcomes.iter_mut().filter(|outcome| outcome.is_none()).zip(written) {
            *outcome = Some(written.map(|Written { warnings, .. }| warnings));
        }
        Ok(outcomes.into_iter().map(|outcome| outcome.expect("a batch has an outcome for each item")).collect())
    }
}

/// Takes the first items that fit in a batch. With siblings, a key appears only once, because its read must follow its previous write.
fn next_batch(items: &mut VecDeque<Item>, batch_size: usize, model: Model) -> Vec<Item> {
    let mut batch = Vec::new();
    let mut later = Vec::new();
    let mut keys = BTreeSet::new();
    let mut bytes = 0;
    while batch.len() + later.len() < batch_size
        && items.front().is_some_and(|item| bytes + item.put.bytes() <= MAX_BATCH_BYTES)
        && let Some(item) = items.pop_front()
    {
        bytes += item.put.bytes();
        if model == Model::Siblings && !keys.insert(item.put.key.clone()) { later.push(item) } else { batch.push(item) }
    }
    later.into_iter().rev().for_each(|item| items.push_front(item));
    batch
}

/// Returns the items to send again, and the failure that decides whether to do so.
fn settle(
    batch: Vec<Item>,
    outcomes: Vec<Result<Vec<String>, Error>>,
    remarks: &mut Remarks,
) -> (Vec<Item>, Option<Error>) {
    let mut again = Vec::new();
    let mut failed_keys = BTreeSet::new();
    let mut failures = Vec::new();
    for (item, outcome) in batch.into_iter().zip(outcomes) {
        let remark = |remark| (item.row, item.line, remark);
        match outcome {
            // Otherwise the retry of the earlier row would overwrite this one.
            _ if failed_keys.contains(&item.put.key) => again.push(item),
            Ok(warnings) => remarks.extend(warnings.into_iter().map(Remark::Warning).map(remark)),
            Err(failure) if is_fault_of_row(&failure) => remarks.push(remark(Remark::Rejected(failure.into()))),
            Err(failure) => {
                failures.push(failure);
                failed_keys.insert(item.put.key.clone());
                again.push(item);
            }
        }
    }
    (again, failures.into_iter().max_by_key(|failure| (failure.code.is_caller_error(), failure.is_unknown())))
}

fn is_fault_of_row(failure: &Error) -> bool {
    let code = failure.code;
    let is_of_every_row = matches!(code, ErrorCode::KeyspaceNotFound | ErrorCode::InvalidConsistencyLevel);
    !failure.is_unknown() && code.is_caller_error() && !is_of_every_row
}

#[cfg(test)]
mod tests {

    use super::*;

    fn items(keys: &[&'static str]) -> Vec<Item> {
        (1..).zip(keys).map(|(row, key)| Item { row, line: row, put: BatchPut::new(*key, "v"), repeat: 0 }).collect()
    }

    fn rows<'a>(items: impl IntoIterator<Item = &'a Item>) -> Vec<u64> {
        items.into_iter().map(|item| item.row).collect()
    }

    #[test]
    fn a_retried_row_is_followed_by_the_later_rows_of_its_key_and_a_bad_row_is_not_retried() {
        let timeout = Error::unknown(ErrorCode::Timeout, "late");
        let outcomes = vec![Err(timeout.clone()), Err(Error::invalid_request("no")), Ok(Vec::new()), Ok(Vec::new())];
        let mut remarks = Vec::new();
        let (again, failure) = settle(items(&["a", "b", "a", "b"]), outcomes, &mut remarks);
        assert_eq!((rows(&again), failure), (vec![1, 3], Some(timeout)));
        assert!(matches!(remarks[..], [(2, 2, Remark::Rejected(_))]), "{remarks:?}");
    }

    #[test]
    fn a_batch_of_siblings_has_each_key_once_and_the_rest_keep_their_order() {
        let mut waiting = VecDeque::from(items(&["a", "a", "b", "a", "c"]));
        assert_eq!(rows(&next_batch(&mut waiting, 4, Model::Siblings)), [1, 3]);
        assert_eq!(rows(&waiting), [2, 4, 5]);
    }
}
