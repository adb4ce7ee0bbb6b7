//! Reads one page of a feed: from each shard, a run of the changes after the cursor.
//!
//! A shard that cannot be read holds up no other. Its failure is returned once they have nothing more.

use engine::world::{Clock, Instant, World, probe};
use prost::Message;
use tokio::sync::Notify;

use super::Cursor;
use super::barrier::Barrier;
use super::run::{Round, RunReader, SHARDS_AT_ONCE};
use super::store::head;
use crate::api::{FeedPage, ReadFeed, Sequenced};
use crate::context::{NodeContext, Target};
use crate::coordinator::caspaxos::Store;
use crate::limits::MAX_SCAN_ROWS;
use crate::outcome::{Error, ErrorCode};
use crate::replica::PAGE_BYTES;
use crate::ring::PartitionId;
use crate::rpc::together;

/// The shards whose heads are read at a time, where no changes are expected.
const HEADS_AT_ONCE: usize = 64;

fn expired(why: &str) -> Error {
    probe("feed: a cursor has expired");
    Error::invalid(ErrorCode::CursorExpired, format!("{why}; read all rows again, and follow from there"))
}

fn gone() -> Error {
    expired(
        "the cursor's feed is gone: it was disabled, its keyspace was truncated or dropped, or a loss of data was accepted",
    )
}

pub(crate) async fn read(
    context: &NodeContext,
    target: &Target,
    request: ReadFeed,
    deadline: Instant,
) -> Result<FeedPage, Error> {
    let placement = target.coordinator.placement();
    if let Some(shard) = request.shard.filter(|shard| *shard >= placement.partitions()) {
        return Err(Error::invalid_request(format!(
            "invalid shard {shard}: expected 0 to {}",
            placement.partitions() - 1
        )));
    }
    if let Some(after) = &request.after {
        if after.cluster != placement.cluster() || after.positions.len() != placement.partitions() as usize {
            return Err(expired("the cursor is of another cluster, or from before a restore or a recovery"));
        }
        // This also waits for a node that is behind.
        Store::numbered(context, after.feed, Some(deadline)).await?.ok_or_else(gone)?;
    }
    let rules = target.current_rules(context, deadline).await?;
    let disabled = || {
        let name = &target.keyspace;
        let reason = format!("keyspace `{name}` has no change feed; run `stormglass keyspace feed enable {name}`");
        Error::invalid(ErrorCode::InvalidState, reason)
    };
    let settings = rules.tracking(placement.keyspace()).and_then(|it| it.feed).ok_or_else(disabled)?;
    let feed = Store::numbered(context, settings.store.ok_or_else(disabled)?, Some(deadline)).await?;
    let feed = feed.ok_or_else(gone)?;
    let is_wanted = |shard: &u16| request.shard.is_none_or(|wanted| wanted == u32::from(*shard));
    let shards = Vec::from_iter(placement.all().map(|partition| partition.0).filter(is_wanted));
    let shard = request.shard.map(|shard| PartitionId(shard as u16));
    let Some(after) = request.after else {
        if request.starts_with_barrier {
            let rows = Store::numbered(context, placement.keyspace(), Some(deadline)).await?.ok_or_else(gone)?;
            if !Box::pin(Barrier { context, rows, feed: feed.id(), shard, deadline }.pass()).await? {
                return Err(Error::not_applied(ErrorCode::Timeout, "the feed still lacks committed changes"));
            }
        }
        let mut positions = vec![0; placement.partitions() as usize];
        for (shard, end) in shards.iter().zip(ends(&feed, &shards, request.is_from_oldest).await?) {
            positions[usize::from(*shard)] = end;
        }
        let next = Cursor { cluster: placement.cluster(), feed: feed.id(), positions };
        return Ok(FeedPage {
            changes: Vec::new(),
            next,
            is_at_end: !request.is_from_oldest,
            is_built: settings.is_built,
        });
    };
    if after.feed != feed.id() {
        // It may have been truncated just now.
        return Err(match Store::numbered(context, after.feed, Some(deadline)).await? {
            None => gone(),
            Some(_) => Error::invalid_request("the cursor belongs to the feed of another keyspace"),
        });
    }
    let limit = request.limit as usize;
    if !(1..=MAX_SCAN_ROWS).contains(&limit) {
        return Err(Error::invalid_request(format!(
            "invalid page size {limit}: expected 1 to {MAX_SCAN_ROWS} changes"
        )));
    }
    let shards = in_turn(shards, &after);
    let page = FeedPage { changes: Vec::new(), next: after, is_at_end: true, is_built: settings.is_built };
    let now = context.world.clock().now();
    let hurries_from = now + deadline.saturating_since(now) / 4;
    let reader = RunReader { context, feed, may_lag: request.skips_barrier, limit, hurries_from };
    let looks_idle = Notify::new();
    if request.skips_barrier {
        return fill(&reader, page, &shards, SHARDS_AT_ONCE, &looks_idle).await;
    }
    let mut barrier = Box::pin(async {
        looks_idle.notified().await;
        let rows = Store::numbered(context, placement.keyspace(), Some(deadline)).await?.ok_or_else(gone)?;
        Barrier { context, rows, feed: reader.feed.id(), shard, deadline }.pass().await
    });
    // The barrier begins after the first round without changes. If it passes early, one reading of the other shards is enough.
    let mut first = Box::pin(fill(&reader, page.clone(), &shards, SHARDS_AT_ONCE, &looks_idle));
    let (page, passed) = tokio::select! {
        biased;
        page = &mut first => {
            let page = page?;
            if !page.is_at_end {
                return Ok(page);
            }
            looks_idle.notify_one();
            (page, barrier.await)
        }
        passed = &mut barrier => match passed {
            Ok(true) => (page, passed),
            _ => (first.as_mut().await?, passed),
        },
    };
    drop(first);
    match passed {
        Ok(true) => fill(&reader, page, &shards, HEADS_AT_ONCE, &looks_idle).await,
        Err(error) if page.changes.is_empty() && page.is_at_end => Err(error),
        _ => Ok(FeedPage { is_at_end: false, ..page }),
    }
}

/// Each page begins at another shard, so that a busy one does not starve the others.
fn in_turn(mut shards: Vec<u16>, cursor: &Cursor) -> Vec<u16> {
    let turn = xxhash_rust::xxh3::xxh3_64(&cursor.encode_to_vec()) as usize % shards.len();
    shards.rotate_left(turn);
    shards
}

/// Reads the shards at once. Replicas with little room would refuse every such burst, so the refused ones are read again, as many at a
/// time as were last served. Only the refusal of a single read is final.
async fn read_each<T, F>(shards: &[u16], read: impl Fn(u16) -> F) -> Vec<Result<T, Error>>
where
    F: Future<Output = Result<T, Error>>,
{
    let mut results = together(shards.iter().map(|shard| Box::pin(read(*shard))).collect()).await;
    let is_refused = |result: &Result<T, Error>| {
        result.as_ref().is_err_and(|error| matches!(error.code, ErrorCode::Unavailable | ErrorCode::Overloaded))
    };
    let mut refused: Vec<usize> = (0..shards.len()).filter(|place| is_refused(&results[*place])).collect();
    let mut width = shards.len() - refused.len();
    while !refused.is_empty() {
        let asked: Vec<usize> = refused.drain(..width.clamp(1, refused.len())).collect();
        let again = together(asked.iter().map(|place| Box::pin(read(shards[*place]))).collect()).await;
        width = again.iter().filter(|result| !is_refused(result)).count();
        for (place, result) in asked.iter().zip(again) {
            if is_refused(&result) && asked.len() > 1 {
                refused.push(*place);
            }
            results[*place] = result;
        }
    }
    results
}

async fn ends(feed: &Store<'_>, shards: &[u16], is_oldest: bool) -> Result<Vec<u64>, Error> {
    let mut positions = Vec::new();
    for shards in shards.chunks(HEADS_AT_ONCE) {
        for read in read_each(shards, |shard| head(feed, shard)).await {
            let (head, _) = read?;
            positions.push(if is_oldest { head.horizon } else { head.end() });
        }
    }
    Ok(positions)
}

/// `width` is the number of shards in the first round. A round without changes notifies `looks_idle`, and is followed by a wider one, so
/// that the end of a feed with many shards takes few round trips.
async fn fill(
    reader: &RunReader<'_>,
    mut page: FeedPage,
    shards: &[u16],
    mut width: usize,
    looks_idle: &Notify,
) -> Result<FeedPage, Error> {
    let mut bytes: usize = page.changes.iter().map(|earlier| earlier.change.encoded_len()).sum();
    let mut failure = None;
    let mut unread = shards;
    while !unread.is_empty() {
        let (shards, later) = unread.split_at(width.min(unread.len()));
        let round = Round::after(page.changes.len(), bytes);
        let runs = read_each(shards, |shard| reader.read(&round, shard, page.next.positions[usize::from(shard)])).await;
        let has_changes = runs.iter().flatten().flatten().any(|run| !run.changes.is_empty());
        width = if has_changes { SHARDS_AT_ONCE } else { HEADS_AT_ONCE };
        unread = later;
        // The barrier relies on the epoch in which a shard was read.
        if !has_changes && runs.iter().all(Result::is_ok) && page.changes.is_empty() && !unread.is_empty() {
            looks_idle.notify_one();
        }
        for (shard, run) in shards.iter().zip(runs) {
            let run = match run {
                Ok(run) => run.ok_or_else(|| expired("the feed no longer has the changes after the cursor"))?,
                Err(error) if error.code.is_caller_error() => return Err(error),
                Err(error) => {
                    failure = failure.or(Some(error));
                    page.is_at_end = false;
                    continue;
                }
            };
            let next = &mut page.next.positions[usize::from(*shard)];
            for (sequence, change) in run.changes {
                bytes += change.encoded_len();
                if page.changes.len() == reader.limit || (bytes > PAGE_BYTES && !page.changes.is_empty()) {
                    return Ok(FeedPage { is_at_end: false, ..page });
                }
                page.changes.push(Sequenced { shard: (*shard).into(), sequence, change });
                *next = sequence + 1;
            }
            *next = run.next;
            page.is_at_end &= run.is_at_end;
        }
    }
    failure.filter(|_| page.changes.is_empty()).map_or(Ok(page), Err)
}
