//! `stormglass keyspace migration begin --dry-run`: converts every document here, and changes nothing.
//! It reads through an ordinary scan, so it does not see later writes.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use bytes::Bytes;
use serde_json::{Value, json};
use stormglass_node::client::Row;
use stormglass_node::documents::{Conversion, Reshape};
use stormglass_node::metadata::{Conflict, Keyspace, Kind};
use stormglass_node::outcome::ErrorCode;
use stormglass_server::render::{object_of_key, readable, unconverted_json};

use crate::arguments::Asked;
use crate::connection::{connect, document, require_keyspace};
use crate::error::{Failed, not_read};
use crate::output::{counted, harmless, print, say};

const PAGE: usize = 500;
const EXAMPLES: usize = 3;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// Examples are cut to this many characters on a terminal.
const EXAMPLE_WIDTH: usize = 70;

/// Prints each document that would stay unconverted, a few that would change, and the totals.
pub(super) async fn dry_run(
    keyspace: &str,
    changes: &[Reshape],
    asked: &Asked,
    json: bool,
) -> Result<ExitCode, Failed> {
    require_migratable(keyspace, asked).await?;
    let client = connect(&asked.address).await?.keyspace(keyspace);
    let conversion = Conversion::new(changes);
    if let Some(open) = client.admin().timeout(asked.timeout).migration(keyspace).await.map_err(not_read)? {
        return Err(Failed::new(ErrorCode::InvalidState, format!("migration {} is open; close it first", open.number)));
    }
    let mut seen = 0;
    let mut changed = 0;
    let mut unconverted = 0;
    let mut next = Some(Bytes::new());
    let mut shown = Instant::now();
    while let Some(from) = next {
        let page = client.scan().after(from).page_size(PAGE).timeout(asked.timeout).page().await.map_err(not_read)?;
        for Row { key, value: before, .. } in &page.rows {
            seen += 1;
            match conversion.apply(before) {
                Ok(None) => {}
                Ok(Some(after)) => {
                    changed += 1;
                    if changed <= EXAMPLES as u64 {
                        print_example(key, before, &after, json);
                    }
                }
                Err(reason) => {
                    unconverted += 1;
                    print(&if json {
                        unconverted_json(key, &reason).to_string()
                    } else {
                        unconverted_text(key, &reason)
                    });
                }
            }
        }
        next = page.next;
        if shown.elapsed() >= PROGRESS_INTERVAL {
            say(&format!("{seen} documents checked"));
            shown = Instant::now();
        }
    }
    print(&match json {
        true => json!({ "documents_seen": seen, "documents_changed": changed, "documents_unconverted": unconverted })
            .to_string(),
        false => format!(
            "dry run: of {}, {changed} would change and {unconverted} cannot be converted",
            counted(seen, "document", "documents")
        ),
    });
    Ok(ExitCode::from(u8::from(unconverted > 0)))
}

async fn require_migratable(name: &str, asked: &Asked) -> Result<(), Failed> {
    require_keyspace(name, asked).await?;
    let settings: Option<Keyspace> = document(&format!("keyspace/{name}"), asked).await?;
    let kind: Option<Kind> = document(&format!("kind/{name}"), asked).await?;
    if kind == Some(Kind::Document) && settings.is_some_and(|settings| settings.conflict == Conflict::Linearizable) {
        return Ok(());
    }
    Err(Failed::new(ErrorCode::UnsupportedOperation, "a migration needs a linearizable keyspace of kind `document`"))
}

fn print_example(key: &[u8], before: &[u8], after: &[u8], json: bool) {
    if json {
        let mut fields = object_of_key(key);
        fields.extend(
            [("before", before), ("after", after)].map(|(name, text)| (name.to_string(), readable(text).into())),
        );
        return print(&Value::Object(fields).to_string());
    }
    let short = |text: &[u8]| {
        let text = harmless(&readable(text));
        let cut = text.char_indices().nth(EXAMPLE_WIDTH).map(|(at, _)| format!("{}…", &text[..at]));
        cut.unwrap_or(text)
    };
    print(&format!("{}:\n  before {}\n  after  {}", harmless(&readable(key)), short(before), short(after)));
}

pub(super) fn unconverted_text(key: &[u8], reason: &str) -> String {
    harmless(&format!("{}: not converted: {reason}", readable(key)))
}
