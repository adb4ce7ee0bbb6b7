//! `stormglass scan`: pages through a node or a directory until the end of the range or the limit.
//!
//! ```text
//!   standard output   KEY<TAB>VALUE, or one JSON object per row
//!   standard error    the resume key if the limit was reached; with --json {"more": true, "from": KEY}
//! ```
//!
//! The scan reads ahead to find out whether more rows exist, because only tombstones may follow the last row.

use std::path::Path;
use std::process::ExitCode;

use bytes::Bytes;
use clap::Args;

use engine::world::real::RealWorld;
use serde_json::{Map, Value};
use stormglass_client::{Row, Rows};
use stormglass_node::embedded::Embedded;
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_server::parse::narrowed;
use stormglass_server::render::{add_bytes, base64_unless_text, object_of_key, row_json};

use crate::arguments::Target;
use crate::connection::connect_to;
use crate::error::{Failed, not_read};
use crate::output::{counted, harmless, is_unread, print, say};
use crate::values::{row_text, typed_key};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass scan --prefix user/ --limit 10\n  \
    stormglass scan --from b --until d --data ./data\n  \
    stormglass scan --reverse --limit 1   # the last key\n  \
    stormglass scan --all --json > rows.json\n\n\
    Each line is one row: key, tab, value, and the number of its other siblings, if it has any. A newline within a row is shown as \\n. With --json, a key or value that is \
    not UTF-8 also has a key_base64 or value_base64 field; use that field when it is present. If rows remain at the \
    limit, the resume key is printed to standard error: with --json as {\"more\": true, \"from\": KEY}, or \"until\" with \
    --reverse.")]
pub(crate) struct Scan {
    /// Start key, inclusive.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) from: String,
    /// End key, exclusive; empty for no limit.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) until: String,
    /// Only keys with this prefix.
    #[arg(long, value_name = "PREFIX", default_value = "", allow_negative_numbers = true)]
    pub(crate) prefix: String,
    /// Scan in descending key order.
    #[arg(long)]
    pub(crate) reverse: bool,
    /// Maximum number of rows.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) limit: usize,
    /// Return all rows.
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long, conflicts_with = "data")]
    json_values: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

/// The key of a row, and its line.
type Line = (Bytes, String);

/// The flag and key that resume a truncated scan.
struct Cut {
    flag: &'static str,
    key: Bytes,
}

pub(crate) async fn on_node(scan: &Scan, json: bool) -> Result<ExitCode, Failed> {
    let (from, until) = range_of(scan)?;
    let target = &scan.target;
    if target.report {
        return Err(Failed::usage("--report cannot be used with a scan, which has no consistency report"));
    }
    let client = connect_to(target).await?;
    let json = json || scan.json_values;
    let range = client.scan().from(from).until(&until).level(target.consistency);
    let range = if scan.reverse { range.descending() } else { range };
    let line = |row: Row| {
        let line = match row.other_siblings {
            _ if json => row_json(&row, scan.json_values),
            0 => row_text(&row.key, &row.value),
            others => {
                format!("{}\t(and {})", row_text(&row.key, &row.value), counted(others as u64, "sibling", "siblings"))
            }
        };
        (row.key, line)
    };
    let page = async |after, limit| {
        let Rows { rows, next, .. } = range.clone().after(after).page_size(limit).page().await.map_err(not_read)?;
        Ok((rows.into_iter().map(line).collect(), next))
    };
    let cut = print_pages(scan, until, page).await?;
    tell(cut, json);
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn on_directory(data: &Path, scan: &Scan, json: bool) -> Result<ExitCode, Failed> {
    let (from, until) = range_of(scan)?;
    let database = Embedded::open_for_reading(RealWorld::new(), data, scan.target.engine.options(false)).await?;
    let page = async |after: Bytes, limit| {
        let (rows, next) = if scan.reverse {
            let rows = database.scan_back(&from, if after.is_empty() { &until } else { &after }, limit).await?;
            let next = rows.last().map(|(key, _)| key.clone());
            (rows, next)
        } else {
            database.scan(&after.max(from.clone()), &until, limit).await?
        };
        Ok((rows.into_iter().map(|(key, value)| (key.clone(), embedded_line(&key, &value, json))).collect(), next))
    };
    let cut = print_pages(scan, until.clone(), page).await?;
    database.close().await?;
    tell(cut, json);
    Ok(ExitCode::SUCCESS)
}

/// The maximum number of rows to print.
fn most(scan: &Scan) -> usize {
    if scan.all { usize::MAX } else { scan.limit }
}

/// The scan's inclusive start and exclusive end. An empty end is unbounded.
fn range_of(scan: &Scan) -> Result<(Bytes, Bytes), Failed> {
    let typed = |text: &str| typed_key(text, scan.target.key_base64);
    let from = typed(&scan.from)?;
    let until = typed(&scan.until)?;
    let prefix = typed(&scan.prefix)?;
    Ok(narrowed(from, until, &prefix))
}

/// Prints rows up to the limit. `page` takes the cursor of the previous page, which is empty at first.
async fn print_pages(
    scan: &Scan,
    mut until: Bytes,
    mut page: impl AsyncFnMut(Bytes, usize) -> Result<(Vec<Line>, Option<Bytes>), Failed>,
) -> Result<Option<Cut>, Failed> {
    let mut left = most(scan);
    let mut next = Some(Bytes::new());
    while let Some(after) = next.filter(|_| !is_unread()) {
        // At the limit, fetch one more row without printing it.
        let (rows, behind) = page(after, left.clamp(1, MAX_SCAN_ROWS)).await?;
        for (key, line) in rows {
            if left == 0 {
                return Ok(Some(if scan.reverse {
                    Cut { flag: "until", key: until }
                } else {
                    Cut { flag: "from", key }
                }));
            }
            print(&line);
            left -= 1;
            until = key;
        }
        next = behind;
    }
    Ok(None)
}

fn embedded_line(key: &[u8], value: &[u8], json: bool) -> String {
    if !json {
        return row_text(key, value);
    }
    let mut row = object_of_key(key);
    add_bytes(&mut row, "value", value);
    Value::Object(row).to_string()
}

/// Prints how to resume a truncated scan.
fn tell(cut: Option<Cut>, json: bool) {
    let Some(Cut { flag, key }) = cut else { return };
    if json {
        let mut fields = Map::from_iter([("more".to_string(), Value::from(true))]);
        add_bytes(&mut fields, flag, &key);
        return say(&Value::Object(fields).to_string());
    }
    let key = match base64_unless_text(&key) {
        Some(encoded) => format!("--key-base64 --{flag} {encoded}"),
        None => format!("--{flag} '{}'", harmless(&String::from_utf8_lossy(&key)).replace('\'', r"'\''")),
    };
    say(&format!("stormglass: limit reached, more rows remain: continue with {key}, or use --all"));
}
