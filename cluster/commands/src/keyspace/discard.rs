//! `keyspace drop` and `keyspace truncate`, which first say what they discard.
//!
//! The rows are counted by a scan with a time limit, so the count may be a lower bound. A count that fails stops neither command: they
//! must work on a cluster whose disks are full.

use std::process::ExitCode;
use std::time::Duration;

use bytes::Bytes;
use serde_json::json;
use stormglass_node::cells::{Rows, Selection};
use stormglass_node::client::Client;
use stormglass_node::metadata::{Command, Kind, TableDefinition};
use stormglass_node::outcome::{ErrorCode, Level};

use super::arguments::Discard;
use crate::arguments::Asked;
use crate::connection::{admin, change, document, print_entry};
use crate::error::Failed;
use crate::output::{print, say, wrapped};

/// How long a command may spend on the count. A dry run takes its whole `--timeout`.
const COUNT_TIME: Duration = Duration::from_secs(1);

/// What a keyspace holds.
#[derive(Debug, Default)]
struct Contents {
    /// Cells, in a wide keyspace.
    rows: usize,
    /// Otherwise `rows` is a lower bound.
    is_exact: bool,
    is_wide: bool,
}

impl Contents {
    async fn read(name: &str, asked: &Asked) -> Result<Self, Failed> {
        let mut admin = admin(asked).await?;
        let is_wide = matches!(admin.keyspace(name).await?.kind, Kind::Wide(_));
        let client = admin.into_client().keyspace(name);
        let mut contents = Self { is_wide, ..Self::default() };
        let counted = tokio::time::timeout(asked.timeout, contents.count(&client, asked.timeout)).await;
        contents.is_exact = counted.is_ok_and(|counted| counted.is_some());
        Ok(contents)
    }

    /// `None` if a read fails.
    async fn count(&mut self, client: &Client, timeout: Duration) -> Option<()> {
        if self.is_wide {
            let mut selection = Selection::of(&Rows::Between(Bytes::new(), Bytes::new()), &[]);
            loop {
                let page = client.cells(selection.clone()).level(Level::Quorum).timeout(timeout).page().await.ok()?;
                self.rows += page.cells.len();
                let Some(next) = page.next else { return Some(()) };
                selection = selection.after(next);
            }
        }
        let mut next = Some(Bytes::new());
        while let Some(from) = next {
            let page = client.scan().after(from).level(Level::Quorum).timeout(timeout).page().await.ok()?;
            self.rows += page.rows.len();
            next = page.next;
        }
        Some(())
    }

    fn describe(&self, name: &str) -> String {
        let unit = if self.is_wide { "cells" } else { "rows" };
        let count = match (self.rows, self.is_exact) {
            (0, false) => "not counted".to_string(),
            (rows, false) => format!("at least {rows}"),
            (rows, true) => rows.to_string(),
        };
        format!("all {unit} of keyspace `{}` ({count})", name.escape_debug())
    }
}

pub(super) async fn drop_keyspace(discard: &Discard, json: bool) -> Result<ExitCode, Failed> {
    announce(discard, true, json).await?;
    if discard.dry_run {
        return Ok(ExitCode::SUCCESS);
    }
    change(Command::DropKeyspace { name: discard.name.clone() }, &discard.asked, json).await
}

pub(super) async fn truncate(discard: &Discard, json: bool) -> Result<ExitCode, Failed> {
    let mut admin = admin(&discard.asked).await?;
    announce(discard, false, json).await?;
    if discard.dry_run {
        return Ok(ExitCode::SUCCESS);
    }
    let entry = admin.truncate(&discard.name).await?;
    Ok(print_entry(&format!("truncated keyspace `{}`", discard.name), entry, json))
}

/// Says on standard error what is discarded, and prints the result of a dry run. Only a dry run can fail.
async fn announce(Discard { name, dry_run, asked }: &Discard, definition: bool, json: bool) -> Result<(), Failed> {
    let table = async { document::<TableDefinition>(&format!("table/{name}"), asked).await };
    if *dry_run && table.await.is_ok_and(|table| table.is_some_and(|table| table.is_protected())) {
        let reason =
            format!("table `{}` has deletion protection, so the command would be refused", name.escape_debug());
        return Err(Failed::new(ErrorCode::InvalidState, reason));
    }
    let timeout = if *dry_run { asked.timeout } else { asked.timeout.min(COUNT_TIME) };
    let contents = match Contents::read(name, &Asked { timeout, ..asked.clone() }).await {
        Ok(contents) => contents,
        Err(failed) if *dry_run => return Err(failed),
        Err(failed) if matches!(failed.code(), ErrorCode::Timeout | ErrorCode::Overloaded) => Contents::default(),
        // The command is about to fail in the same way.
        Err(_) => return Ok(()),
    };
    let discards = json!({ "rows": contents.rows, "is_exact": contents.is_exact, "definition": definition });
    if json {
        say(&json!({ "keyspace": name, "discards": discards }).to_string());
    } else {
        let verb = if *dry_run { "would discard" } else { "about to discard" };
        let rest = if definition { ", and its settings, indexes and schema" } else { "" };
        wrapped(&format!("{verb} {}{rest}", contents.describe(name))).iter().for_each(|line| say(line));
    }
    if *dry_run {
        let preview = json!({ "dry_run": true, "keyspace": name, "discards": discards });
        print(&if json { preview.to_string() } else { "dry run: nothing was changed".to_string() });
    }
    Ok(())
}
