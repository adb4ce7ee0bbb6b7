//! Stores the description of a table, and keeps its change feed in step with its streams.
//! Every change is a compare-and-set on the description's revision.

use std::sync::Arc;

use stormglass_node::access::Need;

use super::Call;
use crate::error::Result;
use crate::table::{Description, Table};

/// Returns the table as it was created.
pub(super) async fn create(call: Call<'_>, mut table: Table) -> Result<Table> {
    let description = &mut table.description;
    let has_stream = description.stream.is_some();
    if has_stream && !call.is_extended() {
        // A node that has just started may not know the cluster's version yet.
        call.store.catch_up().await?;
    }
    if has_stream && call.is_extended() {
        description.open_stream(None, None, Vec::new(), description.created_micros);
    }
    call.store.define(&table.name, table.definition(), has_stream.then_some(true)).await?;
    Ok(with_current_feed(call, table).await)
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
        let mut after = Table::clone(&before);
        change(&mut after.description)?;
        let has_feed = switch_stream(call, &before, &mut after.description).await?;
        if call.store.define(name, after.definition(), has_feed).await? {
            return Ok((before, with_current_feed(call, after).await));
        }
    }
}

/// Notes where a stream begins or ends, if the change does that. Returns whether to enable or to disable the feed.
async fn switch_stream(call: Call<'_>, before: &Table, after: &mut Description) -> Result<Option<bool>> {
    let is_enabled = after.enabled_stream().is_some();
    if is_enabled == before.description.enabled_stream().is_some() {
        return Ok(None);
    }
    if call.is_extended() {
        let ends = if before.feed.is_some() { call.store.feed_ends(&before.name).await? } else { Vec::new() };
        if !is_enabled {
            after.close_stream(before.feed, ends, call.now_seconds());
            return Ok(None);
        }
        after.open_stream(before.description.stream.as_ref(), before.feed, ends, call.store.now_micros());
    }
    Ok(Some(is_enabled))
}

fn lacks_feed_id(description: &Description) -> bool {
    description.enabled_stream().and_then(|stream| stream.span.as_ref()).is_some_and(|span| span.feed.is_none())
}

async fn with_current_feed(call: Call<'_>, table: Table) -> Table {
    // The request has succeeded either way, and the next sweep tries again.
    if lacks_feed_id(&table.description)
        && let Err(error) = settle_streams(call, &table.name).await
    {
        tracing::debug!("cannot record the feed of `{}` now: {}", table.name, error.message);
    }
    let feed = call.store.feed(&table.name);
    table.with_feed(feed)
}

/// Records the id of a new stream's feed, forgets expired streams, and with the last of them disables the feed.
pub(crate) async fn settle_streams(call: Call<'_>, name: &str) -> Result<()> {
    let Some(definition) = call.store.table(name) else { return Ok(()) };
    let stored = Table::of(name, &definition)?;
    let has_expired = stored.description.streams().any(|stream| stream.has_expired(call.now_seconds()));
    if !has_expired && !lacks_feed_id(&stored.description) {
        return Ok(());
    }
    let mut table = stored.with_feed(call.store.feed(name));
    if has_expired {
        table.description.forget_expired_streams(call.store.agreed_micros().await / 1_000_000);
    }
    let ends_feed = has_expired && !table.description.needs_feed();
    call.store.define(name, table.definition(), ends_feed.then_some(false)).await.map(drop)
}
