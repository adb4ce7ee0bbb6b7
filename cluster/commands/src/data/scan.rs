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
use engine::world::WallTime;
use engine::world::real::RealWorld;
use serde_json::{Map, Value};
use stormglass_node::client::Rows;
use stormglass_node::embedded::Embedded;
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_server::parse::narrowed;
use stormglass_server::render::{add_bytes, base64_unless_text, object_of_key, with_expiry};

use crate::arguments::Target;
use crate::connection::connect_to;
use crate::error::{Failed, not_read};
use crate::output::{harmless, is_unread, print, say};
use crate::values::{row_text, typed_key};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass scan --prefix user/ --limit 10\n  \
    stormglass scan --from b --until d --data ./data\n  \
    stormglass scan --reverse --limit 1 --data ./data   # the last key\n  \
    stormglass scan --all --json > rows.json\n\n\
    Each line is one row: key, tab, value. A newline within a row is shown as \\n. With --json, a key or value that is \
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
    /// Scan in descending key order (with --data).
    #[arg(long, requires = "data")]
    pub(crate) reverse: bool,
    /// Maximum number of rows.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) limit: usize,
    /// Return all rows.
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

/// The expiry, key and value of a row.
type Row = (Option<WallTime>, Bytes, Bytes);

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
    let mut client = connect_to(target).await?;
    let page = async |start, limit| {
        let page = client.read_range(start, until.clone(), limit, target.consistency, target.timeout).await;
        let Rows { rows, next, .. } = page.result.map_err(|error| not_read(error.into()))?;
        Ok((rows.into_iter().map(|row| (row.expires, row.key, row.value)).collect(), next))
    };
    let cut = forwards(from, most(scan), page, json).await?;
    tell(cut, json);
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn on_directory(data: &Path, scan: &Scan, json: bool) -> Result<ExitCode, Failed> {
    let (from, until) = range_of(scan)?;
    let database = Embedded::open_for_reading(RealWorld::new(), data, scan.target.engine.options(false)).await?;
    let cut = if scan.reverse {
        backwards(&database, &from, until, most(scan), json).await?
    } else {
        let page = async |start: Bytes, limit| {
            let (rows, next) = database.scan(&start, &until, limit).await?;
            Ok((rows.into_iter().map(|(key, value)| (None, key, value)).collect(), next))
        };
        forwards(from, most(scan), page, json).await?
    };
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

async fn forwards(
    from: Bytes,
    mut left: usize,
    mut page: impl AsyncFnMut(Bytes, usize) -> Result<(Vec<Row>, Option<Bytes>), Failed>,
    json: bool,
) -> Result<Option<Cut>, Failed> {
    let mut next = Some(from);
    while let Some(start) = next.filter(|_| !is_unread()) {
        // At the limit, fetch one more row without printing it.
        let (rows, behind) = page(start, left.clamp(1, MAX_SCAN_ROWS)).await?;
        for (expires, key, value) in rows {
            if left == 0 {
                return Ok(Some(Cut { flag: "from", key }));
            }
            print_row(&key, &value, expires, json);
            left -= 1;
        }
        next = behind;
    }
    Ok(None)
}

async fn backwards(
    database: &Embedded<RealWorld>,
    from: &[u8],
    mut until: Bytes,
    mut left: usize,
    json: bool,
) -> Result<Option<Cut>, Failed> {
    while !is_unread() {
        let rows = database.scan_back(from, &until, left.clamp(1, MAX_SCAN_ROWS)).await?;
        if rows.is_empty() {
            break;
        }
        if left == 0 {
            return Ok(Some(Cut { flag: "until", key: until }));
        }
        for (key, value) in rows {
            print_row(&key, &value, None, json);
            left -= 1;
            until = key;
        }
    }
    Ok(None)
}

fn print_row(key: &[u8], value: &[u8], expires: Option<WallTime>, json: bool) {
    if !json {
        return print(&row_text(key, value));
    }
    let mut row = object_of_key(key);
    add_bytes(&mut row, "value", value);
    print(&Value::Object(with_expiry(row, expires)).to_string());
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
