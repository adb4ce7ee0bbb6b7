//! `stormglass watch`: prints a keyspace's changes, and continues on another node when one fails.
//! A cursor is saved after its page has been printed, so a watch that is killed repeats at most that page.

use std::io::{ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use stormglass_client::calls::Feed;
use stormglass_client::{Cursor, Error, ErrorCode, Event, Start};
use stormglass_server::parse::feed_start;
use stormglass_server::render::event_json;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::Instant;

use super::keys::warn;
use crate::arguments::Asked;
use crate::connection::connect_in;
use crate::error::{Failed, not_read};
use crate::output::{is_unread, print, say};
use crate::values::row_text;

/// How long `--no-follow` waits for a feed that gets none of its unpublished changes.
const STALL_MAX: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass keyspace feed enable orders\n  \
    stormglass watch --keyspace orders\n  \
    stormglass watch --keyspace orders --start rows --cursor-file place --json\n\n\
    Each line has a type (row, insert, update, delete or expire), a key and the new value. --json adds the old value, the \
    version and the transaction, and prints the cursor after each page.\n\n\
    Exit codes: 2 the keyspace has no feed, or the cursor has expired.")]
pub(crate) struct Watch {
    /// A keyspace with a change feed.
    #[arg(long, value_name = "NAME")]
    keyspace: String,
    /// Where to begin without a cursor: now, oldest, or rows, which prints every row and then follows without a gap.
    #[arg(long, value_name = "WHERE", default_value = "now", value_parser = feed_start)]
    start: Start,
    /// Continue after this cursor.
    #[arg(long, value_name = "CURSOR", conflicts_with_all = ["start", "cursor_file"])]
    after: Option<Cursor>,
    /// Continue after the cursor in this file, if it exists, and keep it up to date.
    #[arg(long, value_name = "FILE")]
    cursor_file: Option<PathBuf>,
    /// Only the changes of this shard.
    #[arg(long, value_name = "N")]
    shard: Option<u16>,
    /// Exit once everything that was committed before has been printed.
    #[arg(long)]
    no_follow: bool,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long)]
    json_values: bool,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn watch(arguments: &Watch, json: bool) -> Result<ExitCode, Failed> {
    let json = json || arguments.json_values;
    let saved = arguments.cursor_file.as_deref().map(load).transpose()?.flatten();
    let start = saved.or(arguments.after.clone()).map_or(arguments.start.clone(), Start::After);
    let first_cursor = if let Start::After(cursor) = &start { Some(cursor.clone()) } else { None };
    let mut feed = None;
    let listen = |kind| signal(kind).map_err(|error| Failed::environment(format!("cannot handle signals: {error}")));
    let mut interrupt = listen(SignalKind::interrupt())?;
    let mut terminate = listen(SignalKind::terminate())?;
    let following = async {
        let client = connect_in(&arguments.keyspace, &arguments.asked).await?;
        let reader = client.watch(start).shard(arguments.shard);
        follow(feed.insert(if arguments.no_follow { reader } else { reader.without_barrier() }), arguments, json).await
    };
    tokio::select! {
        biased;
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
        followed = following => match (followed, &arguments.cursor_file) {
            (Err(failed), Some(file)) if failed.code() == ErrorCode::CursorExpired => {
                return Err(failed.reworded(|reason| format!("{reason}: delete {}, and use --start rows", file.display())));
            }
            (followed, _) => followed?,
        },
    }
    let cursor = feed.as_ref().map_or(first_cursor.as_ref(), Feed::cursor);
    if let Some(cursor) = cursor.filter(|_| !json && arguments.cursor_file.is_none() && !is_unread()) {
        say(&format!("to continue: --after {cursor}"));
    }
    Ok(ExitCode::SUCCESS)
}

async fn follow(feed: &mut Feed, arguments: &Watch, json: bool) -> Result<(), Failed> {
    let mut addresses: Vec<&str> = arguments.asked.address.split(',').collect();
    let mut is_failing = false;
    let mut advanced = Instant::now();
    loop {
        let events = match feed.page().await {
            Ok(events) => events,
            Err(error) if error.code.is_caller_error() || arguments.no_follow => {
                return Err(not_read(error));
            }
            Err(error) => {
                if !std::mem::replace(&mut is_failing, true) {
                    warn(&format!("{}; trying again", error.message.split("; try ").next().unwrap_or_default()), json);
                }
                addresses.rotate_left(1);
                let asked = Asked { address: addresses.join(","), ..arguments.asked };
                if let Ok(client) = connect_in(&arguments.keyspace, &asked).await {
                    feed.set_client(client);
                }
                continue;
            }
        };
        is_failing = false;
        for event in &events {
            show(event, json, arguments.json_values);
            if is_unread() {
                return Ok(());
            }
            if let (Event::Cursor(cursor), Some(file)) = (event, &arguments.cursor_file) {
                save(file, cursor).map_err(|error| Failed::environment(format!("{}: {error}", file.display())))?;
            }
        }
        if arguments.no_follow && feed.is_at_end() {
            return Ok(());
        }
        if !events.is_empty() || feed.cursor().is_none() {
            advanced = Instant::now();
        } else if arguments.no_follow && advanced.elapsed() > STALL_MAX {
            let reason =
                "committed changes are not reaching the feed; see `stormglass cluster status`, or raise --timeout";
            return Err(not_read(Error::not_applied(ErrorCode::Timeout, reason)));
        }
    }
}

fn show(event: &Event, json: bool, as_document: bool) {
    let row = match event {
        _ if json => return print(&event_json(event, as_document)),
        Event::Row(row) => row_text(&row.key, &row.value),
        Event::Change(change) => row_text(&change.key, change.value.as_deref().unwrap_or_default()),
        _ => return,
    };
    print(&format!("{}\t{row}", event.name()));
}

fn load(file: &Path) -> Result<Option<Cursor>, Failed> {
    let wrong = |reason: String| Failed::usage(format!("{}: {reason}", file.display()));
    let mut bytes = Vec::new();
    match std::fs::File::open(file).and_then(|file| file.take(1 << 20).read_to_end(&mut bytes)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.map_err(|error| wrong(error.to_string()))?,
    };
    let text = stormglass_node::text::decode(bytes).map_err(wrong)?;
    text.parse::<Cursor>().map(Some).map_err(|error| wrong(error.to_string()))
}

/// A crash leaves the old cursor or the new one.
fn save(file: &Path, cursor: &Cursor) -> std::io::Result<()> {
    let mut partial = file.as_os_str().to_owned();
    partial.push(".partial");
    let mut written = std::fs::File::create(&partial)?;
    written.write_all(format!("{cursor}\n").as_bytes())?;
    written.sync_data()?;
    std::fs::rename(partial, file)
}
