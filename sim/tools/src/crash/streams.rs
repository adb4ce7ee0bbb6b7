//! Checks change streams: each must return every write from its position in order, or report that the changes are no longer retained.
//!
//! ```text
//!   follow ─▶ a few changes ─▶ (writes, flushes, segments are removed) ─▶ follow ─▶ the next ones ─▶ ... ─▶ the last
//!                                                                          ╰─ not retained: resume at the oldest change
//! ```
//!
//! Most reads happen with no writes in flight, so the expected changes are all acknowledged writes from the position on. A stream
//! that is read during writes is checked after they finish.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use engine::world::World;
use engine::{Change, ChangeKind, Changes, Error, Sequence};

use super::ledger::Log;
use super::live::{Handles, Process, end_writing};
use super::plan::{Action, Change as PlannedChange};
use super::recover::Unfit;

/// Maximum number of open streams per process.
const STREAMS_MOST: usize = 3;

impl<W: World> Process<W> {
    /// Opens a stream `most` sequences back if below the limit, then reads about `most` changes from each stream.
    pub(super) async fn follow(&mut self, most: u64) -> Result<(), String> {
        let log = self.ledger.log();
        if self.streams.len() < STREAMS_MOST {
            let last = log.sequence_after(self.ledger.acknowledged().len());
            self.streams.push(self.handles.db().changes(Sequence(last.saturating_sub(most) + 1)));
        }
        for stream in &mut self.streams {
            read_on(&self.handles, stream, &log, most as usize).await?;
        }
        Ok(())
    }

    /// Writes batches while a stream of them is read, a few changes at a time.
    pub(super) async fn write_followed(&mut self, batches: &[Vec<PlannedChange>]) -> Result<(), Unfit> {
        let from = Sequence(self.ledger.log().sequence_after(self.ledger.acknowledged().len()) + 1);
        let mut stream = self.handles.db().changes(from);
        let has_ended = AtomicBool::new(false);
        let write = async {
            let written = end_writing(self.begin_writing(batches)).await;
            has_ended.store(true, Ordering::Relaxed);
            written
        };
        let follow = async {
            let mut found = Vec::new();
            while !has_ended.load(Ordering::Relaxed) {
                found.extend(stream.next(1).await?);
                self.sleep(Duration::from_micros(7)).await;
            }
            Ok(found)
        };
        let (written, found) = tokio::join!(write, follow);
        // The writers report engine failures.
        written?;
        let found: Vec<Change> = match found {
            Ok(found) => found,
            Err(Error::ChangesGone { .. }) => return Ok(()),
            Err(error) => return Err(format!("cannot read the change stream from {}: {error}", from.0).into()),
        };
        is_beginning(&found, &changes_from(&self.handles, &self.ledger.log(), from), from)?;
        self.streams.truncate(STREAMS_MOST - 1);
        self.streams.push(stream);
        Ok(())
    }

    /// Reads every stream to its end.
    pub(super) async fn follow_to_the_end(&mut self) -> Result<(), String> {
        let log = self.ledger.log();
        for stream in &mut self.streams {
            while read_on(&self.handles, stream, &log, usize::MAX).await? {}
        }
        Ok(())
    }
}

/// Reads the next changes, and compares them with what was written. Returns whether there may be more.
async fn read_on(handles: &Handles, stream: &mut Changes, log: &Log, most: usize) -> Result<bool, String> {
    let from = stream.position();
    let expected = changes_from(handles, log, from);
    let found = match stream.next(most).await {
        Ok(found) => found,
        Err(Error::ChangesGone { oldest, .. }) => {
            *stream = handles.db().changes(oldest.max(Sequence(from.0 + 1)));
            return Ok(true);
        }
        Err(error) => return Err(format!("cannot read the change stream from {}: {error}", from.0)),
    };
    if found.is_empty() && !expected.is_empty() {
        return Err(format!("the change stream from {} reports no changes yet, but has {expected:?}", from.0));
    }
    is_beginning(&found, &expected, from)?;
    Ok(!found.is_empty())
}

/// Checks that `found` is a prefix of `written`.
fn is_beginning(found: &[Change], written: &[Change], from: Sequence) -> Result<(), String> {
    match found.iter().enumerate().find(|(index, change)| written.get(*index) != Some(change)) {
        Some((index, change)) => {
            let written = written.get(index);
            Err(format!("the change stream from {} returned {change:?}, but {written:?} was written", from.0))
        }
        None => Ok(()),
    }
}

/// The acknowledged changes from sequence `from` on, in change stream format.
fn changes_from(handles: &Handles, log: &Log, from: Sequence) -> Vec<Change> {
    let mut changes = Vec::new();
    for write in (0..log.len()).map(|index| log.write(index)) {
        let Some(last) = write.sequence.filter(|last| *last >= from.0) else { continue };
        let first = last + 1 - write.changes.len() as u64;
        for (sequence, ((space, key), action)) in (first..).zip(&write.changes).filter(|(at, _)| *at >= from.0) {
            let key = key.clone();
            let what = match action {
                Action::Put(value) => ChangeKind::Put { key, value: value.clone(), expires_micros: 0 },
                Action::PutUntil(value, expiry) => {
                    let expires_micros = expiry.of(write.asked).micros;
                    ChangeKind::Put { key, value: value.clone(), expires_micros }
                }
                Action::Delete => ChangeKind::Delete { key },
                Action::DeleteRange(end) => ChangeKind::DeleteRange { start: key, end: Some(end.clone()) },
            };
            changes.push(Change { sequence: Sequence(sequence), keyspace: handles.keyspace(*space), what });
        }
    }
    changes
}
