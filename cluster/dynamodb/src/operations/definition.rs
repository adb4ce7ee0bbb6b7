//! Stores the description of a table, and keeps its change feed in step with its streams.
//! Every change is a compare-and-set on the description's revision.
//!
//! A table with streams is deleted in steps, which the sweep of any node can finish:
//!
//! ```text
//!   mark it as deleting ─▶ cut the end of its stream ─▶ drop it, and move its feed to an archive ─▶ a day later, drop that
//! ```

use std::sync::Arc;

use stormglass_node::access::Need;

use super::Call;
use crate::error::{Error, ErrorKind, Result};
use crate::table::{Cut, Description, Stream, Table};

/// Returns the table as it was created.
pub(super) async fn create(call: Call<'_>, mut table: Table) -> Result<Table> {
    if call.known_table(&table.name)?.is_some_and(|existing| existing.description.is_deleting) {
        try_to_settle(call, &table.name).await;
    }
    let description = &mut table.description;
    let has_stream = description.stream.is_some();
    if has_stream {
        description.open_stream(None, None, Cut::default(), description.created_micros);
    }
    call.store.define(&table.name, table.definition(), has_stream.then_some(true)).await?;
    Ok(settled(call, table).await)
}

/// Returns the table before and after.
pub(super) async fn change_table(
    call: Call<'_>,
    name: &str,
    change: impl Fn(&mut Description) -> Result<()>,
) -> Result<(Arc<Table>, Table)> {
    call.store.authorize(Need::Admin(name))?;
    loop {
        let before = call.latest_table(name).await?;
        if before.description.is_deleting {
            let reason = format!("Attempt to change a resource which is still in use: Table is being deleted: {name}");
            return Err(Error::new(ErrorKind::ResourceInUse, reason));
        }
        let mut after = Table::clone(&before);
        change(&mut after.description)?;
        let has_feed = switch_stream(call, &before, &mut after.description).await?;
        if call.store.define(name, after.definition(), has_feed).await? {
            return Ok((before, settled(call, after).await));
        }
    }
}

/// Returns `false` if the table has changed meanwhile.
pub(super) async fn delete(call: Call<'_>, table: &Table) -> Result<bool> {
    let is_readable = |stream: &Stream| stream.is_in(table.feed) && !stream.has_expired(call.now_seconds());
    if !table.description.streams().any(is_readable) {
        return call.store.drop_table(&table.name).await.map(|()| true);
    }
    if !table.description.is_deleting {
        let mut marked = table.clone();
        marked.description.is_deleting = true;
        if let Some(stream) = marked.description.stream.as_mut().filter(|stream| stream.is_enabled) {
            stream.disable(table.feed, call.now_seconds());
        }
        if !call.store.define(&table.name, marked.definition(), None).await? {
            return Ok(false);
        }
    }
    try_to_settle(call, &table.name).await;
    Ok(true)
}

/// Notes where a stream begins or ends, if the change does that. Returns whether to enable or to disable the feed.
async fn switch_stream(call: Call<'_>, before: &Table, after: &mut Description) -> Result<Option<bool>> {
    let is_enabled = after.enabled_stream().is_some();
    if is_enabled == before.description.enabled_stream().is_some() {
        return Ok(None);
    }
    if is_enabled {
        let start = cut(call, before).await?;
        after.open_stream(before.description.stream.as_ref(), before.feed, start, call.store.now_micros());
    } else if let Some(stream) = &mut after.stream {
        stream.disable(before.feed, call.now_seconds());
    }
    Ok(is_enabled.then_some(true))
}

async fn cut(call: Call<'_>, table: &Table) -> Result<Cut> {
    if table.feed.is_some() { call.store.cut_feed(&table.name).await } else { Ok(Cut::default()) }
}

fn lacks_feed_id(description: &Description) -> bool {
    description.enabled_stream().and_then(|stream| stream.span.as_ref()).is_some_and(|span| span.feed.is_none())
}

fn is_unsettled(description: &Description) -> bool {
    description.is_deleting || lacks_feed_id(description) || description.stream.as_ref().is_some_and(Stream::is_ending)
}

/// Takes the steps that follow a change.
async fn settled(call: Call<'_>, table: Table) -> Table {
    if is_unsettled(&table.description) {
        try_to_settle(call, &table.name).await;
    }
    let feed = call.store.feed(&table.name);
    table.with_feed(feed)
}

/// A failure fails no request, and the next sweep tries again.
async fn try_to_settle(call: Call<'_>, name: &str) {
    if let Err(error) = settle(call, name).await {
        tracing::debug!("cannot update the streams of `{name}` now: {}", error.message);
    }
}

/// Records the id of a new stream's feed and the end of a disabled stream, and finishes a deletion.
/// Forgets expired streams, and with the last of them the feed or the archive.
pub(crate) async fn settle(call: Call<'_>, name: &str) -> Result<()> {
    while let Some(definition) = call.store.table(name) {
        let stored = Table::of(name, &definition)?;
        let has_expired = stored.description.streams().any(|stream| stream.has_expired(call.now_seconds()));
        if !has_expired && !is_unsettled(&stored.description) {
            break;
        }
        let mut table = stored.with_feed(call.store.feed(name));
        // An archive begins with its streams, so that their expiry drops it.
        if has_expired && !table.description.is_deleting {
            table.description.forget_expired_streams(call.store.agreed_micros().await / 1_000_000);
        }
        if let Some(mut stream) = table.description.stream.take_if(|stream| stream.is_ending()) {
            stream.finish(&cut(call, &table).await?);
            table.description.stream = Some(stream);
        }
        let ends_feed = has_expired && !table.description.needs_feed();
        let is_done = if table.description.is_deleting {
            call.store.archive_table(name, table.archive().definition()).await?
        } else if ends_feed && table.former_name().is_some() {
            return call.store.drop_table(name).await;
        } else {
            call.store.define(name, table.definition(), ends_feed.then_some(false)).await?
        };
        if is_done {
            break;
        }
        call.store.catch_up().await?;
    }
    Ok(())
}
